{{- /* The objects of deploy/probe.yaml, with the image of the agents and on their nodes. */}}
{{- $imageHasProbe := not (has (toString .Values.image.tag) (list "0.1.0" "0.2.0")) }}
{{- if and (dig "enabled" true (.Values.probe | default dict)) $imageHasProbe }}
{{- $file := .Files.Get "files/probe.yaml" | required "the chart is incomplete: files/probe.yaml is missing" }}
{{- range splitList "\n---\n" $file }}
  {{- $object := fromYaml . }}
  {{- $_ := set $object.metadata "name" (print $.Release.Name "-probe") }}
  {{- if $object.metadata.namespace }}
    {{- $_ := set $object.metadata "namespace" $.Release.Namespace }}
  {{- end }}
  {{- if eq $object.kind "DaemonSet" }}
    {{- $_ := merge $object.spec.template.metadata.labels ($.Values.podLabels | default dict) }}
    {{- $pod := $object.spec.template.spec }}
    {{- $_ := set $pod "nodeSelector" (include "grapevine.nodeSelector" $ | mustFromJson) }}
    {{- $_ := set $pod "affinity" (include "grapevine.affinity" $ | mustFromJson) }}
    {{- $_ := set $pod "tolerations" (include "grapevine.tolerations" $ | mustFromJson) }}
    {{- $_ := set $pod "priorityClassName" $object.metadata.name }}
    {{- with $.Values.imagePullSecrets }}
      {{- $_ := set $pod "imagePullSecrets" . }}
    {{- end }}
    {{- $_ := set (first $pod.containers) "image" (include "grapevine.image" $) }}
    {{- $_ := set (first $pod.containers) "imagePullPolicy" (include "grapevine.agentPullPolicy" $) }}
  {{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
