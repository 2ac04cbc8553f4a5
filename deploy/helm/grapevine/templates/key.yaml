{{- /* The key of the mesh, if Helm can read the cluster. Otherwise keygen.yaml provides it. */}}
{{- if include "grapevine.seesCluster" . }}
{{- $name := .Release.Name }}
{{- $secret := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* Helm deletes what it owns and no longer renders, even if keySecret names it. */}}
{{- $isOwned := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $secret) $name }}
{{- $isNamed := eq (toString .Values.keySecret) $name }}
{{- if or (not .Values.keySecret) (and $isOwned $isNamed) }}
{{- $key := dig "data" "mesh.key" "" $secret | default (include "grapevine.mountedKey" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "grapevine.labels" . }}
  annotations:
    # If Argo CD takes over the installation, its manifests do not have this Secret.
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    {{- if $isNamed }}
    helm.sh/resource-policy: keep
    {{- end }}
data:
  mesh.key: {{ $key | default (randBytes 32 | printf "%s\n" | b64enc) | quote }}
{{- end }}
{{- end }}

{{- /* The key of the installed agents, in base64, or nothing. They keep it if an upgrade leaves out keySecret. */}}
{{- define "grapevine.mountedKey" }}
  {{- $agents := lookup "apps/v1" "DaemonSet" .Release.Namespace .Release.Name }}
  {{- range dig "spec" "template" "spec" "volumes" list $agents }}
    {{- if eq .name "config" }}
      {{- range dig "projected" "sources" list . }}
        {{- with .secret }}
          {{- dig "data" "mesh.key" "" (lookup "v1" "Secret" $.Release.Namespace .name) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
