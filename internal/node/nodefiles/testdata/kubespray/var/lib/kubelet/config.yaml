kind: KubeletConfiguration
clusterDNS: [10.233.0.3]
