apiVersion: v1
kind: Pod
metadata: {name: kube-scheduler, namespace: kube-system}
spec:
  containers:
    - name: kube-scheduler
      command: [kube-scheduler]
      args: [--permit-port-sharing=true, --secure-port=10259]
