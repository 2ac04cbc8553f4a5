# All settings, with their defaults: none has to be set.

# The name of this cluster on the status page, and in the status, messages and reports, such as prod-paris.
# It can be set or changed at any time, and changes no labels of alerts and series.
clusterName: ""

# The image of the agents. Test containers and the pods of smoke tests run it, too.
image:
  repository: localhost/grapevine
  tag: "" # empty: the version of the chart, so that an upgrade of the chart upgrades the agents
  digest: "" # sha256:...; it takes precedence over the tag
  pullPolicy: "" # empty: Never for localhost/grapevine, which is loaded on the nodes, otherwise IfNotPresent
imagePullSecrets: [] # [{name: registry}]

# The Secret with the key of the mesh, as mesh.key. Without a name, the first installation creates
# one, and upgrades keep it. With helm template and Argo CD, a Job creates it if it is missing.
keySecret: ""

# Further flags of the agents, such as --alertmanager.url=http://10.0.0.5:9093. Files of the node are
# below /host, and $(NODE_NAME) is its name:
# --mesh.tls-cert=/host/etc/grapevine/$(NODE_NAME).crt
# The agents use the DNS of the nodes, which does not know Services: give their addresses.
args: []

# Where to send a message when a root cause begins or ends: Slack, Mattermost, Discord, Teams, ntfy, or a
# receiver for Alertmanager's webhooks. A prefix names the format: [ntfy+https://ntfy.example.org/TOPIC].
# The URLs are stored in a Secret. To keep them out of the values, name a
# Secret of your own, which has them under the key urls, one in each line.
webhooks: []
webhookSecret: ""

# Monitors outside of the cluster, which one agent calls every minute, so that they notice a dead site:
# Healthchecks, Uptime Kuma, Gatus, or any that accepts POST. The URLs are stored like those of webhooks.
heartbeats: []
heartbeatSecret: ""

# Settings of the checks, as in docs/checks.md.
checks:
  # One of the agents tests every five minutes whether pods are scheduled, run and reach each other.
  # The pods and the rights for this are in the namespace grapevine-smoke.
  smoke: {enabled: false}

# Problems that are harmless, and count as OK:
# - {check: link, subject: eth1, node: node-1, reason: "no cable"}
ignore: []

# Root causes that are on a node become conditions of this node, such as StorageReady=False, and all root causes
# become events. Tools such as MachineHealthCheck and Karpenter can replace nodes by their conditions.
nodeConditions: false
events: false # without conditions

# A small unprivileged pod beside each agent, through which it tests the network as pods see it. It takes one pod
# address on each node, and has a NetworkPolicy that allows its traffic. With its own PriorityClass it displaces no pod.
probe:
  enabled: true

# Policies that let the pods of smoke tests reach each other, for clusters that deny traffic by default.
# They do not apply to the agents, which use the network of the nodes.
networkPolicies: false

# For the Prometheus Operator, and for the sidecar that loads Grafana's dashboards.
monitoring:
  podMonitor: false
  rules: false
  dashboards: false
  labels: {} # by which your Prometheus selects: {release: kube-prometheus-stack}

resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 256Mi}

# Where agents run. Nodes without Linux, nodes of Fargate and virtual nodes are always left out.
nodeSelector: {}
affinity: {}
tolerations: [{operator: Exists}]
priorityClassName: system-node-critical

# That of the DaemonSet. Empty: 10 % of the agents are replaced at a time, and dead nodes do not count.
updateStrategy: {}

podLabels: {}
podAnnotations: {}
env: [] # [{name: HTTPS_PROXY, value: "http://10.0.0.5:3128"}]
extraVolumes: [] # [{name: tls, secret: {secretName: grapevine-tls}}]
extraVolumeMounts: [] # [{name: tls, mountPath: /tls}]

# With HostToContainer, the agents see what the node mounts and unmounts after their start. Set None if the
# runtime reports: path "/" is mounted on "/" but it is not a shared or slave mount.
mountPropagation: HostToContainer

# The directory on each node for the history and the addresses of the other nodes.
dataPath: /var/lib/grapevine
