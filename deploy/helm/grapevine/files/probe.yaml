# A pod on each node, through whose network the agent tests the pod network, Services and DNS. The Helm chart includes it.
# For agents from packages, load the image on each node, or name one in a registry below:
#
#     grapevine image --name=localhost/grapevine:probe | ctr -n k8s.io images import -
#     kubectl apply -f probe.yaml
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: grapevine-probe
  labels: {app.kubernetes.io/name: grapevine-probe}
value: -10
preemptionPolicy: Never
description: Probe pods of Grapevine. On a full node they wait, and give their place to other pods.
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: grapevine-probe
  namespace: kube-system
  labels: {app.kubernetes.io/name: grapevine-probe}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: grapevine-probe}}
  # Nothing depends on these pods, so a rollout does not have to wait for a node that is broken or full.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      # The proxy of a service mesh would answer in place of the network.
      labels: {app.kubernetes.io/name: grapevine-probe, sidecar.istio.io/inject: "false", istio.io/dataplane-mode: none}
      annotations: {linkerd.io/inject: disabled}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      nodeSelector: {kubernetes.io/os: linux}
      priorityClassName: grapevine-probe
      tolerations: [{operator: Exists}]
      terminationGracePeriodSeconds: 10
      containers:
        - name: probe
          image: localhost/grapevine:probe
          imagePullPolicy: Never
          args: [probe-pod, --addresses=$(POD_IPS)]
          env:
            - {name: POD_IPS, valueFrom: {fieldRef: {fieldPath: status.podIPs}}}
            - {name: GOMAXPROCS, value: "1"}
            - {name: GOGC, value: "25"}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 5m, memory: 10Mi}
            limits: {memory: 64Mi} # also counts the cached pages of the program
          securityContext:
            runAsNonRoot: true
            runAsUser: 65534
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts: [{name: grapevine-probe, mountPath: /probe}]
      volumes: [{name: grapevine-probe, emptyDir: {}}] # the agent finds the pod's socket by this name
---
# Policies add up, so this one exempts the probe pods from a default-deny policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: grapevine-probe
  namespace: kube-system
  labels: {app.kubernetes.io/name: grapevine-probe}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: grapevine-probe}}
  policyTypes: [Ingress, Egress]
  ingress: [{}]
  egress: [{}]
