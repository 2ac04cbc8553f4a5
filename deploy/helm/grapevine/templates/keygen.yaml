{{- /*
The key of the mesh, if Helm cannot read the cluster. A rendered key would replace the existing one, so a Job creates the
Secret if it is missing. The Job is no hook of Helm, because helm template --no-hooks would leave it out.
*/}}
{{- if not (or .Values.keySecret (include "grapevine.seesCluster" .)) }}
{{- if has (toString .Values.image.tag) (list "0.1.0" "0.2.0" "0.3.0") }}
# The image of version {{ .Values.image.tag }} cannot create the key of the mesh. The agents wait until it exists. This command keeps an existing key:
#   {{ include "grapevine.createKey" . }}
{{- else }}
{{- $name := print .Release.Name "-keygen" }}
{{- $job := include "grapevine.keygenJob" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "grapevine.keygenMetadata" . }}
---
# Kubernetes cannot limit the right to create to one name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  {{- include "grapevine.keygenMetadata" . }}
rules: [{apiGroups: [""], resources: [secrets], verbs: [create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  {{- include "grapevine.keygenMetadata" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}]
---
# Creates the Secret with the key of the mesh if it is missing. A Job cannot be changed, so its name depends on its content.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 54 $name }}-{{ sha256sum $job | trunc 8 }}
  {{- include "grapevine.keygenMetadata" . }}
spec:
  {{- $job }}
{{- end }}
{{- end }}

{{- define "grapevine.createKey" -}}
  kubectl -n {{ .Release.Namespace }} create secret generic {{ .Release.Name }} --from-file=mesh.key=<(openssl rand -base64 32)
{{- end }}

{{- /* With the labels of the agents, their Service and their DaemonSet would select the pod. */}}
{{- define "grapevine.keygenLabels" }}{app.kubernetes.io/name: grapevine-keygen, app.kubernetes.io/instance: {{ .Release.Name }}}{{ end }}

{{- /* Argo CD runs the Job beside the agents, and then removes it and its rights. */}}
{{- define "grapevine.keygenMetadata" }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.keygenLabels" . }}
  annotations:
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
{{- end }}

{{- define "grapevine.keygenJob" }}
  activeDeadlineSeconds: 600 # Argo CD starts no other sync while the Job runs
  ttlSecondsAfterFinished: 600
  template:
    metadata:
      labels: {{ merge (include "grapevine.keygenLabels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ .Release.Name }}-keygen
      hostNetwork: true # the pod network may be broken
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with include "grapevine.priorityClassName" . }}
      priorityClassName: {{ quote . }}
      {{- end }}
      nodeSelector: {{ include "grapevine.nodeSelector" . }}
      affinity: {{ include "grapevine.affinity" . }}
      # Those of the agents, but not for the taint unreachable:NoExecute of a dead node. The first one matches no taint,
      # and keeps the API server from adding one that does.
      tolerations:
        - {key: node.kubernetes.io/unreachable, value: never, effect: NoExecute}
        {{- range include "grapevine.tolerations" . | fromJsonArray }}
        {{- if .key }}
        - {{ toJson . }}
        {{- else if has (.effect | default "") (list "" "NoSchedule") }}
        - {operator: Exists, effect: NoSchedule}
        {{- end }}
        {{- end }}
      containers:
        - name: keygen
          image: {{ include "grapevine.image" . }}
          imagePullPolicy: {{ include "grapevine.agentPullPolicy" . }}
          args: [keygen-pod, --namespace={{ .Release.Namespace }}, --release={{ .Release.Name }}]
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.resources }}
          securityContext:
            runAsNonRoot: true
            runAsUser: 65534
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
{{- end }}
