{{- $name := .Release.Name }}
{{- $key := .Values.keySecret | default $name }}
{{- $data := .Values.dataPath | default "/var/lib/grapevine" }}
{{- $config := include "grapevine.config" . }}
{{- $checksum := sha256sum (.Values.webhooks | empty | ternary $config (print $config .Values.webhooks)) }}
{{- with .Values.heartbeats }}{{ $checksum = sha256sum (print $checksum .) }}{{ end }}
{{- $heartbeats := .Values.heartbeatSecret | default (.Values.heartbeats | empty | ternary "" (print $name "-heartbeats")) }}
{{- $webhooks := .Values.webhookSecret | default (.Values.webhooks | empty | ternary "" (print $name "-webhooks")) }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
spec:
  selector: {matchLabels: {{ include "grapevine.labels" . }}}
  updateStrategy: {{ include "grapevine.updateStrategy" . }}
  # A new agent has the results of all others by then. If one of them stopped earlier, the new one would lack its series.
  minReadySeconds: 10
  template:
    metadata:
      labels: {{ merge (include "grapevine.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ merge (dict "checksum/config" $checksum) (.Values.podAnnotations | default dict) | toJson }}
    spec:
      serviceAccountName: {{ $name }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      hostNetwork: true
      {{- with include "grapevine.priorityClassName" . }}
      priorityClassName: {{ quote . }}
      {{- end }}
      tolerations: {{ include "grapevine.tolerations" . }}
      nodeSelector: {{ include "grapevine.nodeSelector" . }}
      affinity: {{ include "grapevine.affinity" . }}
      terminationGracePeriodSeconds: 10
      containers:
        - name: agent
          image: {{ include "grapevine.image" . }}
          imagePullPolicy: {{ include "grapevine.agentPullPolicy" . }}
          args:
            - agent
            - --node.name=$(NODE_NAME)
            - --config.file=/etc/grapevine/grapevine.yaml
            - --mesh.key-file=/etc/grapevine/mesh.key
            {{- if ne $data "/var/lib/grapevine" }}
            - --storage.path={{ $data }}
            {{- end }}
            {{- if not (contains "--mesh.advertise" (toJson .Values.args)) }}
            - --mesh.advertise=$(NODE_IP)
            {{- end }}
            # The address of the Service leads to any other agent, without DNS. From then on the agent
            # knows the addresses of all nodes, and keeps them in its directory.
            - --mesh.join=$({{ $name | upper | replace "-" "_" }}_SERVICE_HOST)
            # If Services are broken, the API server has the addresses.
            - --mesh.join-service={{ .Release.Namespace }}/{{ $name }}
            {{- if .Values.nodeConditions }}
            - --kubernetes.node-conditions
            {{- else if .Values.events }}
            - --kubernetes.events
            {{- end }}
            {{- range .Values.args }}
            - {{ toJson . }}
            {{- end }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NODE_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: GRAPEVINE_ROOTFS, value: /host}
            - {name: GRAPEVINE_PROBE_NAMESPACE, value: {{ quote .Release.Namespace }}}
            {{- with .Values.clusterName }}
            - {name: GRAPEVINE_CLUSTER_NAME, value: {{ quote . }}}
            {{- end }}
            {{- with $webhooks }}
            - {name: GRAPEVINE_WEBHOOK_URL, valueFrom: {secretKeyRef: {name: {{ . }}, key: urls}}}
            {{- end }}
            {{- with $heartbeats }}
            - {name: GRAPEVINE_HEARTBEAT_URL, valueFrom: {secretKeyRef: {name: {{ . }}, key: urls}}}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports: [{name: web, containerPort: 9797}]
          readinessProbe: {tcpSocket: {port: 7997}, periodSeconds: 5}
          terminationMessagePolicy: FallbackToLogsOnError # kubectl describe shows why an agent does not start
          resources: {{ toJson .Values.resources }}
          securityContext:
            # Root reads the certificates and kubeconfigs of the node, measures the disk of etcd, and
            # connects to the container runtime. Only a privileged container may read the kernel's log;
            # on nodes with SELinux that holds for the rest, too.
            privileged: true
            runAsUser: 0
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: host, mountPath: /host, readOnly: true, mountPropagation: {{ .Values.mountPropagation | default "HostToContainer" }}}
            - {name: config, mountPath: /etc/grapevine, readOnly: true}
            - {name: data, mountPath: {{ $data }}}
            - {name: data, mountPath: /host{{ $data }}} # where the check disk may write
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: host, hostPath: {path: /}}
        - {name: data, hostPath: {path: {{ $data }}, type: DirectoryOrCreate}}
        - name: config
          projected:
            defaultMode: 0400
            sources: [{configMap: {name: {{ $name }}}}, {secret: {name: {{ $key }}}}]
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
spec:
  selector: {{ include "grapevine.labels" . }}
  ports: [{name: web, port: 9797}, {name: gossip, port: 7996}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
data:
  grapevine.yaml: |
    {{- $config | nindent 4 }}
---
{{- if and .Values.webhooks (not .Values.webhookSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $webhooks }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
data:
  urls: {{ join "\n" .Values.webhooks | b64enc }}
---
{{- end }}
{{- if and .Values.heartbeats (not .Values.heartbeatSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $heartbeats }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
data:
  urls: {{ join "\n" .Values.heartbeats | b64enc }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
---
# The agents use the credentials of the kubelet on their node. Where these need an exec credential plugin, as on
# EKS, they read the same objects by these rights.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{ include "grapevine.labels" . }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims, persistentvolumes], verbs: [get]}
  - {apiGroups: [storage.k8s.io], resources: [csinodes], verbs: [get]}
  # For what a kubelet may not read. docs/security.md says what each right is for.
  - {apiGroups: [""], resources: [events], verbs: [list]}
  - {apiGroups: [apps], resources: [deployments, daemonsets], verbs: [list, watch]}
  - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [list, watch]}
  - {apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations], verbs: [list]}
  - {nonResourceURLs: [/metrics, /debug/api_priority_and_fairness/dump_requests], verbs: [get]}
  {{- if .Values.nodeConditions }}
  - {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
  {{- end }}
  {{- if or .Values.nodeConditions .Values.events }}
  - {apiGroups: [""], resources: [events], verbs: [create, update]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{ include "grapevine.labels" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}]
