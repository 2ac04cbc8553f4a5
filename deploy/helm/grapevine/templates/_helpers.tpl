{{- /*
With --reuse-values, Helm takes the defaults of the installed chart instead of those in values.yaml. So the templates
also have a default for each value that version 0.1.0 does not have.
*/}}

{{- define "grapevine.labels" }}{app.kubernetes.io/name: grapevine, app.kubernetes.io/instance: {{ .Release.Name }}}{{ end }}

{{- /* Empty if Helm renders the chart without access to the cluster, as for helm template and Argo CD. */}}
{{- define "grapevine.seesCluster" }}{{ if lookup "v1" "Namespace" "" "kube-system" }}true{{ end }}{{ end }}

{{- /* The configuration file of the agents. Tests run the image of the agents, because it is on every node. */}}
{{- define "grapevine.config" }}
  {{- $image := include "grapevine.image" . }}
  {{- $checks := dict "smoke" (dict "image" $image "priority_class" "grapevine-smoke") }}
  {{- $_ := set $checks "cri" (dict "canary" (dict "image" $image)) }}
  {{- /* Docker lists images by tag or by digest, but not by both. */}}
  {{- $_ := set $checks "docker" (dict "canary" (dict "image" (regexReplaceAll ":[^:/]+@" $image "@"))) }}
  {{- /* Agents of these versions do not know pull_secrets. */}}
  {{- if and (dig "smoke" "enabled" false (.Values.checks | default dict)) (not (has .Values.image.tag (list "0.1.0" "0.2.0"))) }}
    {{- range .Values.imagePullSecrets }}
      {{- $_ := set $checks.smoke "pull_secrets" (append ($checks.smoke.pull_secrets | default list) .name) }}
    {{- end }}
  {{- end }}
  {{- $checks = mergeOverwrite $checks (.Values.checks | default dict | deepCopy) }}
  {{- with $checks.smoke }}
    {{- $policy := .pull_policy }}
    {{- if and (eq .image $image) (eq (include "grapevine.agentPullPolicy" $) "Never") }}
      {{- $policy = $policy | default "Never" }}
    {{- end }}
    {{- $_ := set . "pull_policy" (include "grapevine.pullPolicy" (dict "image" .image "policy" $policy)) }}
  {{- end }}
  {{- $config := dict "checks" $checks }}
  {{- with .Values.ignore }}
    {{- $_ := set $config "ignore" . }}
  {{- end }}
  {{- toYaml $config }}
{{- end }}
