# The faults of make test-reasons. The type fault explains the fields. No script is typed on node-2, whose screen is read.
# Those that restart the API server come last, since the cluster recovers slowly from them.

- name: kubelet-config-wrong-type
  injected: a value in the config.yaml of the kubelet of node-1 has the wrong type
  inject:
    node-1: |
      echo 'maxPods: many' >>/var/lib/kubelet/config.yaml
      systemctl restart kubelet
  heal: {node-1: sed -i /^maxPods/d /var/lib/kubelet/config.yaml && systemctl restart kubelet}
  id: ^kubelet( |$)
  node: node-1
  screen: cannot unmarshal string into Go struct field
  changed: /var/lib/kubelet/config.yaml
  stays: 45s

- name: cgroup-drivers-differ
  injected: containerd on node-3 uses the cgroup driver systemd, and the kubelet cgroupfs
  inject:
    node-3: |
      cp /etc/containerd/config.toml .
      cat >>/etc/containerd/config.toml <<END
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      SystemdCgroup = true
      END
      systemctl restart containerd
  heal: {node-3: cp config.toml /etc/containerd/ && systemctl restart containerd}
  deploys: true
  id: ^(cri|pod-start)
  node: node-3
  screen: expected cgroupsPath to be of format

- name: sandbox-image-removed
  injected: the sandbox image is removed from node-1, which reaches no registry
  inject:
    node-1: |
      image=$(grep sandbox_image /etc/containerd/config.toml | cut -d'"' -f2)
      ctr -n k8s.io images export sandbox.tar $image
      crictl rmi $image
  heal: {node-1: ctr -n k8s.io images import sandbox.tar}
  deploys: true
  id: ^(cri|pod-start)
  node: node-1
  screen: failed to get sandbox image

- name: cni-program-missing
  injected: the CNI program flannel is removed from node-3
  inject: {node-3: mv /opt/cni/bin/flannel .}
  heal: {node-3: mv flannel /opt/cni/bin/}
  deploys: true
  id: ^pod-start
  node: node-3
  screen: failed to find plugin "flannel"

# The rules of flannel accept its packets in the chain FORWARD of iptables, so the policy of that chain does no harm.
- name: forward-policy-drop
  injected: a new nftables table on node-1 has a forward chain with the policy drop
  inject:
    node-1: |
      nft add table inet firewall
      nft add chain inet firewall forward '{ type filter hook forward priority 0; policy drop; }'
  heal: {node-1: nft delete table inet firewall}
  deploys: true
  id: ^overlay
  node: node-1
  screen: policy of chain forward .{0,40}drop

- name: apiservice-without-backend
  injected: an APIService has no backend, and a namespace hangs in Terminating
  inject:
    cp-1: |
      kubectl create namespace old-team
      kubectl create --filename=- <<END
      apiVersion: apiregistration.k8s.io/v1
      kind: APIService
      metadata: {name: v1beta1.metrics.k8s.io}
      spec:
        group: metrics.k8s.io
        version: v1beta1
        service: {namespace: kube-system, name: metrics-server}
        insecureSkipTLSVerify: true
        groupPriorityMinimum: 100
        versionPriority: 100
      END
      kubectl delete namespace old-team --wait=false
  heal: {cp-1: kubectl delete apiservice v1beta1.metrics.k8s.io}
  id: ^aggregated-api
  screen: ServiceNotFound|service/metrics-server in "kube-system" is not present

- name: kube-proxy-forbidden
  injected: the role binding of kube-proxy is deleted, and its pods are replaced
  inject:
    cp-1: |
      kubectl delete clusterrolebinding kubeadm:node-proxier
      kubectl -n kube-system delete pods --selector=k8s-app=kube-proxy
  heal:
    cp-1: |
      kubectl create clusterrolebinding kubeadm:node-proxier --clusterrole=system:node-proxier --serviceaccount=kube-system:kube-proxy
      kubectl -n kube-system delete pods --selector=k8s-app=kube-proxy
      kubectl -n kube-system rollout status daemonset kube-proxy
  deploys: true
  id: ^service
  screen: cannot (list|get|watch) resource

- name: dns-wrong-selector
  injected: the Service of cluster DNS has a wrong selector
  inject: {cp-1: kubectl -n kube-system set selector service kube-dns k8s-app=coredns}
  heal: {cp-1: kubectl -n kube-system set selector service kube-dns k8s-app=kube-dns}
  id: ^dns
  screen: selector.{0,60}no pod|selects no pod

- name: dns-port-blocked
  injected: the firewall of node-3 drops forwarded packets to port 53
  inject: {node-3: for protocol in udp tcp; do iptables --insert FORWARD -p $protocol --dport 53 -j DROP; done}
  heal: {node-3: for protocol in udp tcp; do iptables --delete FORWARD -p $protocol --dport 53 -j DROP; done}
  id: ^dns
  node: node-3
  screen: chain FORWARD

- name: workers-tainted
  injected: all workers get a taint
  inject: {cp-1: kubectl taint nodes node-1 node-2 node-3 maintenance=true:NoSchedule}
  heal: {cp-1: kubectl taint nodes node-1 node-2 node-3 maintenance-}
  deploys: true
  id: ^scheduling
  screen: untolerated taint

- name: kubelet-port-blocked
  injected: the firewall of node-1 drops packets from other nodes to port 10250
  inject: {node-1: iptables --insert INPUT -i eth0 -p tcp --dport 10250 -j DROP}
  heal: {node-1: iptables --delete INPUT -i eth0 -p tcp --dport 10250 -j DROP}
  id: ^kubelet-access
  node: node-1
  screen: 10250.{0,60}no answer

- name: webhook-wrong-ca
  injected: a webhook has to accept each new pod, and its configuration has the wrong CA
  inject:
    cp-1: |
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=policy -addext subjectAltName=IP:10.77.0.1 -keyout webhook.key -out webhook.crt
      systemd-run --collect --unit=webhook openssl s_server -www -accept 8443 -key ~/webhook.key -cert ~/webhook.crt
      kubectl create --filename=- <<END
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: policy}
      webhooks:
        - name: policy.example.internal
          clientConfig: {url: "https://10.77.0.1:8443/", caBundle: $(base64 --wrap=0 /etc/kubernetes/pki/ca.crt)}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
          admissionReviewVersions: [v1]
          sideEffects: None
      END
      while kubectl run trial --image=none --dry-run=server; do sleep 1; done
  heal: {cp-1: kubectl delete validatingwebhookconfiguration policy && systemctl stop webhook}
  deploys: true
  id: ^admission
  screen: certificate signed by unknown authority

- name: old-manifest-left
  injected: a copy of the scheduler's manifest with an older image is left in the directory of static pods
  inject:
    cp-1: |
      cd /etc/kubernetes/manifests
      sed -E 's/(image: .*):v.*/\1:v1.20.0/' kube-scheduler.yaml >kube-scheduler.yaml.bak
  heal: {cp-1: rm /etc/kubernetes/manifests/kube-scheduler.yaml.bak && systemctl restart kubelet}
  id: ^pods kube-system/kube-scheduler
  node: cp-1
  screen: kube-scheduler\.yaml\.bak

- name: containerd-config-broken
  injected: a quotation mark is missing in the config.toml of containerd on node-3
  inject:
    node-3: |
      cp /etc/containerd/config.toml .
      echo '    snapshotter = "overlayfs' >>/etc/containerd/config.toml
      systemctl restart containerd || true
  heal: {node-3: cp config.toml /etc/containerd/ && systemctl restart containerd}
  id: ^cri
  node: node-3
  screen: failed to load TOML

- name: kubelet-ca-missing
  injected: the CA certificate is removed from node-1, and its kubelet is restarted
  inject: {node-1: mv /etc/kubernetes/pki/ca.crt . && systemctl restart kubelet}
  heal: {node-1: mv ca.crt /etc/kubernetes/pki/ && systemctl restart kubelet}
  id: ^kubelet( |$)
  node: node-1
  screen: 'ca\.crt: no such file'

- name: cni-config-broken
  injected: the configuration of the network plugin on node-3 is cut off, in a file that sorts first
  inject:
    node-3: |
      echo '{"cniVersion": "1.0.0", "name": "multus", "plugins": [' >/etc/cni/net.d/00-multus.conflist
  heal: {node-3: rm /etc/cni/net.d/00-multus.conflist}
  deploys: true
  id: ^overlay
  node: node-3
  screen: unexpected end of JSON input
  changed: 00-multus.conflist

- name: pod-addresses-leaked
  injected: all pod addresses of node-1 are reserved for pods that no longer exist
  inject:
    node-1: |
      cd /var/lib/cni/networks/*/
      network=$(cut -d. -f1-3 last_reserved_ip.0)
      for i in $(seq 2 254); do [ -e $network.$i ] || echo leaked >$network.$i; done
  heal: {node-1: grep -rl leaked /var/lib/cni/networks | xargs rm}
  deploys: true
  id: ^pod-start
  node: node-1
  screen: no IP addresses available

- name: vxlan-port-blocked
  injected: a new nftables table on node-3 drops the packets of the VXLAN overlay
  inject:
    node-3: |
      nft add table inet hardening
      nft add chain inet hardening inbound '{ type filter hook input priority 0; }'
      nft add rule inet hardening inbound udp dport '{ 4789, 8472 }' drop
  heal: {node-3: nft delete table inet hardening}
  id: ^overlay
  node: node-3
  screen: chain inbound|table (inet )?hardening

- name: coredns-forbidden
  injected: the role binding of CoreDNS is deleted, and its pods are replaced
  inject:
    cp-1: |
      kubectl delete clusterrolebinding system:coredns
      kubectl -n kube-system delete pods --selector=k8s-app=kube-dns
  heal:
    cp-1: |
      kubectl create clusterrolebinding system:coredns --clusterrole=system:coredns --serviceaccount=kube-system:coredns
      kubectl -n kube-system delete pods --selector=k8s-app=kube-dns
  id: ^dns|^pods kube-system/coredns
  screen: Failed to watch # CoreDNS does not log the refusal

# It comes before the faults of the scheduler, which exits in a flood: after their restarts, that would be critical for minutes.
- name: apiserver-flooded
  injected: a service account keeps 300 large LIST requests open
  inject:
    cp-1: |
      kubectl create serviceaccount inventory
      kubectl create rolebinding inventory --clusterrole=view --serviceaccount=default:inventory
      head --bytes=15000 /dev/urandom | base64 --wrap=0 >item
      for i in $(seq 300); do
        echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "item-'$i'", "labels": {"app": "inventory"}}, "data": {"item": "'$(<item)'"}}'
      done | kubectl create --filename=-
      systemd-run --collect --unit=inventory --property=StandardOutput=null --property=StandardError=null \
        curl --parallel --parallel-max 300 --http1.1 --cacert /etc/kubernetes/pki/ca.crt --oauth2-bearer $(kubectl create token inventory) \
        'https://10.77.0.1:6443/api/v1/namespaces/default/configmaps?request=[1-1000000]'
  heal:
    cp-1: |
      systemctl stop inventory
      kubectl delete serviceaccount,rolebinding inventory
      kubectl delete --raw '/api/v1/namespaces/default/configmaps?labelSelector=app=inventory' >/dev/null
  id: ^flood
  screen: default[:/]inventory

- name: scheduler-wrong-server
  injected: the kubeconfig of the scheduler gets a wrong port, and the scheduler is restarted
  inject:
    cp-1: |
      cp /etc/kubernetes/scheduler.conf .
      sed -E 's/(server: .*):[0-9]+$/\1:6444/' scheduler.conf >/etc/kubernetes/scheduler.conf
      stop_container kube-scheduler
  heal:
    cp-1: |
      cp scheduler.conf /etc/kubernetes/
      crictl rmp --force $(crictl pods -q --name '^kube-scheduler')
      systemctl restart kubelet
  id: ^scheduler
  node: cp-1
  screen: '6444: connect: connection refused'

- name: controller-manager-wrong-range
  injected: the manifest of the controller manager gets a pod range that does not contain those of the nodes
  inject:
    cp-1: |
      cp /etc/kubernetes/manifests/kube-controller-manager.yaml .
      sed 's/cluster-cidr=10.244/cluster-cidr=10.245/' kube-controller-manager.yaml >/etc/kubernetes/manifests/kube-controller-manager.yaml
  heal: {cp-1: cp kube-controller-manager.yaml /etc/kubernetes/manifests/}
  id: ^controller-manager
  node: cp-1
  screen: out (of )?the range of cluster cidr

- name: kube-proxy-config-broken
  injected: the configuration of kube-proxy gets a mode that does not exist, and its pod on node-1 is replaced
  inject:
    cp-1: |
      kubectl -n kube-system get configmap kube-proxy --output=yaml | sed 's/mode: nftables/mode: nft/' | kubectl replace --filename=-
      kubectl -n kube-system delete pods --selector=k8s-app=kube-proxy --field-selector=spec.nodeName=node-1
  heal:
    cp-1: |
      kubectl -n kube-system get configmap kube-proxy --output=yaml | sed 's/mode: nft$/mode: nftables/' | kubectl replace --filename=-
      kubectl -n kube-system delete pods --selector=k8s-app=kube-proxy --field-selector=spec.nodeName=node-1
  id: ^service|^pods kube-system/kube-proxy
  node: node-1
  screen: 'Invalid value: \\?"nft'

- name: apiserver-unknown-flag
  injected: the manifest of the API server gets an unknown flag
  inject:
    cp-1: |
      cp /etc/kubernetes/manifests/kube-apiserver.yaml .
      sed 's/^    - kube-apiserver$/&\n    - --audit-log-maxages=7/' kube-apiserver.yaml >/etc/kubernetes/manifests/kube-apiserver.yaml
  heal:
    cp-1: |
      cp kube-apiserver.yaml /etc/kubernetes/manifests/
      systemctl restart kubelet
      until kubectl get --raw=/readyz; do sleep 1; done
  id: ^apiserver
  node: cp-1
  screen: 'unknown flag: --audit-log-maxages'

- name: service-account-key-replaced
  injected: the key of service accounts is replaced, and the API server is restarted
  inject:
    cp-1: |
      cd /etc/kubernetes/pki
      cp sa.key sa.pub ~
      openssl genrsa -out sa.key 2048
      openssl rsa -in sa.key -pubout -out sa.pub
      stop_container kube-apiserver
  heal:
    cp-1: |
      cp sa.key sa.pub /etc/kubernetes/pki/
      crictl stop $(crictl ps -q --name '^kube-(apiserver|controller-manager)$')
      systemctl restart kubelet
      until kubectl get --raw=/readyz; do sleep 1; done
  id: ^tokens
  screen: invalid bearer token|pki/sa\.(key|pub)

- name: etcd-key-mismatch
  injected: the key of etcd's peer certificate is replaced without the certificate, and etcd is restarted
  inject:
    cp-1: |
      cp /etc/kubernetes/pki/etcd/peer.key .
      openssl genrsa -out /etc/kubernetes/pki/etcd/peer.key 2048
      stop_container etcd
  heal:
    cp-1: |
      cp peer.key /etc/kubernetes/pki/etcd/
      systemctl restart kubelet
      until kubectl get --raw=/readyz; do sleep 1; done
  id: ^certificates
  node: cp-1
  screen: peer.crt does not match its private key
  changed: peer.key

- name: etcd-filled-by-secrets
  injected: large Secrets are created until the database of etcd is at its quota
  inject:
    cp-1: |
      kubectl create namespace releases
      head --bytes=900000 /dev/urandom >release
      for i in $(seq 100); do kubectl -n releases create secret generic release-$i --from-file=release || break; done
  heal:
    cp-1: |
      etcd compact --physical $(etcd del --prefix /registry/secrets/releases/ --write-out=fields | grep '"Revision"' | cut -d: -f2)
      etcd defrag
      etcd alarm disarm
      kubectl delete namespace releases --wait=false
  id: ^etcd
  node: cp-1
  screen: largest resource is secrets
