kind: KubeletConfiguration
clusterDNS: [169.254.25.10]
healthzBindAddress: 127.0.0.1
