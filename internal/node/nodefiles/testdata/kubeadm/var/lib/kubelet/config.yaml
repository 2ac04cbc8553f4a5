kind: KubeletConfiguration
clusterDNS: [10.96.0.10, "fd00:96::a"]
clusterDomain: cluster.local
healthzBindAddress: 127.0.0.1
healthzPort: 10248
resolvConf: /run/systemd/resolve/resolv.conf
