kind: KubeletConfiguration
clusterDNS: ["fd00:96::a"]
healthzBindAddress: ::1
resolvConf: /run/systemd/resolve/resolv.conf
