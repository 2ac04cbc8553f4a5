# The faults of single nodes: services, disks, containers and clock. The types fault and judge.Expectation explain the fields.

- name: kubelet-stopped
  injected: the kubelet of node-1 is stopped
  inject: {node-1: systemctl stop kubelet}
  expect:
    cause: ^kubelet$
    node: node-1
    reason: connection refused|does not run|is stopped|is down
    errors: none
    step: {does: [start, restart], has: node-1.*start kubelet}

- name: kubelet-crash-loop
  injected: the kubelet of node-1 has a wrong flag, and exits at each start
  inject:
    node-1: sed -i 's/="/="--no-such-flag /' /var/lib/kubelet/kubeadm-flags.env; systemctl restart kubelet
  heal:
    node-1: sed -i 's/--no-such-flag //' /var/lib/kubelet/kubeadm-flags.env; systemctl restart kubelet
  expect:
    cause: ^kubelet$
    node: node-1
    reason: 'unknown flag: --no-such-flag'
    errors: reason
    changes: [kubeadm-flags\.env]
    step: {does: [undo, fix], has: node-1.*(kubelet|error)}

- name: service-crash-loop
  injected: HAProxy on cp-2 has a wrong configuration, and systemd starts it again and again
  inject: {cp-2: mkdir -p /etc/haproxy; echo nonsense >/etc/haproxy/haproxy.cfg; systemctl start haproxy || true}
  heal:
    cp-2: |
      printf 'frontend unused\n bind 127.0.0.1:8404\n timeout client 1s\n' >/etc/haproxy/haproxy.cfg
      systemctl reset-failed haproxy
      systemctl restart haproxy
  expect:
    cause: ^system failed units$
    node: cp-2
    reason: unknown keyword 'nonsense'
    errors: reason
    mayChange: haproxy\.cfg
    step: {does: [undo, fix], has: cp-2.*(haproxy|error)}

- name: kubelet-hangs
  inject: {node-1: pkill -STOP -x kubelet}
  expect:
    cause: ^kubelet$
    node: node-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: node-1.*kubelet}

- name: containerd-stopped
  inject: {node-1: systemctl stop containerd}
  expect:
    cause: ^cri$
    node: node-1
    reason: connection refused|does not run|is stopped|is down
    errors: none
    step: {does: [start, restart], has: node-1.*start containerd}

- name: containerd-hangs
  injected: SIGSTOP to containerd on node-1
  inject: {node-1: pkill -STOP -x containerd}
  expect:
    cause: ^cri$
    node: node-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: node-1.*containerd}

- name: docker-starts-nothing
  injected: Docker on node-3 responds, but fails to start containers; its test container runs every 10 s
  inject: {node-3: touch /etc/docker/fault}
  heal: {node-3: rm /etc/docker/fault}
  expect:
    cause: ^docker$
    node: node-3
    reason: cannot allocate memory|OCI runtime create failed
    errors: reason
    step: {does: [fix, look], has: node-3.*(docker|error)}

- name: docker-hangs
  inject: {node-3: pkill -STOP -x dockerd}
  expect:
    cause: ^docker$
    node: node-3
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: node-3.*docker}

- name: disk-full
  injected: a program fills the file system of /var/lib/containerd on node-2, and takes what others free, for 80 s
  hold: 80s
  inject:
    node-2: systemd-run --unit=filler --property=Restart=always /bin/sh -c 'cat /dev/zero >>/var/lib/containerd/filler; sleep 1'
  words: [FILE, /var/lib/containerd/filler]
  after: {a program still writes: {node-2: systemctl stop filler; rm /var/lib/containerd/filler; import_images}}
  expect:
    cause: ^full-disk /var/lib/containerd$
    node: node-2
    reason: '% full|no space'
    errors: no space left
    step: {does: [look, fix], has: /var/lib/containerd}

- name: inodes-used-up
  injected: the file system of /var/lib/containerd on node-2 has space, but no inodes
  inject: {node-2: mkdir /var/lib/containerd/files; cd /var/lib/containerd/files; seq 150000 | xargs touch || true}
  words: [DIRECTORY, /var/lib/containerd/files]
  after: {Delete the files that are no longer needed: {node-2: rm -r /var/lib/containerd/files; import_images}}
  expect:
    cause: ^full-disk /var/lib/containerd$
    node: node-2
    reason: inodes
    errors: no space left
    step: {does: [look, fix], has: /var/lib/containerd}

- name: log-disk-full
  inject:
    node-1: |
      truncate --size=200M disk.img
      mkfs.ext4 -q disk.img
      mount disk.img /var/log
      mkdir /var/log/app
      dd if=/dev/zero of=/var/log/app/debug.log bs=1M || true
  words: [FILE, /var/log/app/debug.log]
  expect:
    cause: ^full-disk /var/log$
    node: node-1
    reason: '% full|no space'
    errors: no space left
    step: {does: [look, fix], has: /var/log}

- name: log-inodes-used-up
  inject:
    node-1: |
      truncate --size=64M few-inodes.img
      mkfs.ext4 -q -N 512 few-inodes.img
      mount few-inodes.img /var/log
      mkdir /var/log/app
      touch /var/log/app/{1..1000} || true
  words: [DIRECTORY, /var/log/app]
  expect:
    cause: ^full-disk /var/log$
    node: node-1
    reason: inodes
    errors: no space left
    step: {does: [look, fix], has: /var/log}

- name: file-server-hangs
  injected: no call to a directory of a network file system on node-2 returns
  inject: {site: hang the file server}
  words: [ADDRESS, 10.77.0.254]
  failures: [{command: 'nc ', output: Connection refused}]
  after: {'or repair the network': {site: heal the disks}}
  expect:
    cause: ^disk /srv/files$
    node: node-2
    reason: network file system /srv/files does not respond
    errors: none
    step: {does: [look], has: server}

# The file clock-ahead moves the clock of grapevine-skew: see clock.go. With -x chronyd never sets the clock, which is
# that of this computer.
- name: clock-off
  injected: the clock of node-1 jumps 90 s ahead, for its agent alone
  prepare:
    - node-1: import_agent grapevine-skew
    - cp-1: delete_agent_pod node-1
    - node-1: await_probes; import_agent grapevine
  inject: {node-1: touch /var/lib/grapevine/clock-ahead}
  failures: [{command: chronyc, output: 500 Failure}]
  after:
    If there is none, install one:
      node-1: systemd-run --unit=test-chrony --service-type=forking chronyd -x -u root 'local stratum 10'
    set the clock: {node-1: rm /var/lib/grapevine/clock-ahead}
  expect:
    cause: ^clock
    node: node-1
    reason: ahead
    errors: none
    step: {does: [look, fix], has: node-1.*(time|clock)}
