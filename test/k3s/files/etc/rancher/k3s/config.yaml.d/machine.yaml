# Some computers that run tests have version 1 of control groups.
kubelet-arg+: [fail-cgroupv1=false]
