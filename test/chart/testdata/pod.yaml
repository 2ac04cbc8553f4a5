nodeSelector: {pool: a}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions: [{key: zone, operator: Exists}]
        - matchExpressions: [{key: rack, operator: Exists}]
tolerations: [{key: gpu, operator: Exists}]
priorityClassName: monitoring
updateStrategy: {type: OnDelete}
podLabels: {team: platform, app.kubernetes.io/name: must-not-change-the-selector}
podAnnotations: {prometheus.io/scrape: "true"}
env: [{name: TZ, value: UTC}]
extraVolumes: [{name: tls, secret: {secretName: tls}}]
extraVolumeMounts: [{name: tls, mountPath: /tls}]
mountPropagation: None
clusterName: "Paris: 1"
dataPath: /data/grapevine
