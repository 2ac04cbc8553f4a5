apiVersion: v1
kind: Pod
metadata: {name: kube-apiserver, namespace: kube-system}
spec:
  containers:
    - name: kube-apiserver
      command: [kube-apiserver, --advertise-address=10.0.0.1, --secure-port=6443, "--service-cluster-ip-range=10.96.0.0/16,fd00:96::/112"]
