# Agents test the pod network between nodes that have pods.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: workload, namespace: default}
spec:
  selector: {matchLabels: {app: workload}}
  template:
    metadata: {labels: {app: workload}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: workload, image: "rancher/mirrored-pause:3.6"}]
