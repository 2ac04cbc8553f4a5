apiVersion: v1
kind: Pod
metadata: {name: kube-scheduler, namespace: kube-system}
spec:
  containers:
    - name: kube-scheduler
      command: [kube-scheduler, --bind-address=127.0.0.1, --leader-elect=true]
