# The scripts of all faults may call these functions.

# etcd asks the member of this node.
etcd() {
	etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt \
		--cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key --command-timeout=30s "$@"
}

# lead_etcd makes the member of this node the leader.
lead_etcd() {
	if etcd endpoint status | cut -d, -f9 | grep false; then
		etcd --endpoints="$(etcd member list | cut -d, -f5 | paste -sd,)" move-leader $(etcd endpoint status | cut -d, -f2)
	fi
}

await_etcd() { until curl -m 5 -fs http://127.0.0.1:2381/health; do sleep 1; done; }

await_apiserver() { until kubectl get --raw=/readyz --request-timeout=5s; do sleep 1; done; }

# fill_etcd writes until the quota of the database is used up. All versions of the value are kept.
fill_etcd() {
	while head --bytes=1000000 /dev/zero | etcd put /filler >/dev/null; do :; done
	etcd alarm list | grep NOSPACE
}

# start_etcd puts the manifest back. The kubelet alone would wait for minutes, also because the API server of its node
# hangs without etcd.
start_etcd() {
	mv /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/
	stop_container kube-apiserver
	systemctl restart kubelet
}

stop_container() { crictl stop $(crictl ps -q --name "^$1\$"); }

# stop_static_pod moves a manifest to /etc/kubernetes.
stop_static_pod() { mv /etc/kubernetes/manifests/$1.yaml /etc/kubernetes/; }

# edit_manifest COMPONENT SED writes no other file to the directory, which the kubelet would take for a further pod.
edit_manifest() { sed "$2" /etc/kubernetes/manifests/$1.yaml >manifest && cat manifest >/etc/kubernetes/manifests/$1.yaml; }

add_wrong_flag() { edit_manifest $1 "s/^    - $1\$/&\n    - --no-such-flag/"; }

remove_wrong_flag() { edit_manifest $1 /no-such-flag/d && systemctl restart kubelet; }

# expire_certificate signs the certificate of the API server again, so that it expires at once.
expire_certificate() {
	cd /etc/kubernetes/pki
	openssl x509 -in apiserver.crt -x509toreq -signkey apiserver.key -copy_extensions copyall -out /tmp/apiserver.csr
	openssl x509 -req -in /tmp/apiserver.csr -copy_extensions copyall -CA ca.crt -CAkey ca.key -CAcreateserial -days 0 -out apiserver.crt
	stop_container kube-apiserver
}

# edit_corefile WORD REPLACEMENT changes the configuration of cluster DNS.
edit_corefile() { edit_configmap kube-system coredns "s,$1 ,$2 ,"; }

restart_dns() {
	kubectl -n kube-system rollout restart deployment coredns
	kubectl -n kube-system rollout status deployment coredns
}

set_dns_target_port() {
	for port in 0 1; do # UDP and TCP
		kubectl -n kube-system patch service kube-dns --type=json --patch='[{"op": "replace", "path": "/spec/ports/'$port'/targetPort", "value": '$1'}]'
	done
}

delete_dns_pods() { kubectl -n kube-system delete pod --selector=k8s-app=kube-dns --wait=false; }

# edit_configmap NAMESPACE NAME SED
edit_configmap() { kubectl -n $1 get configmap $2 --output=yaml | sed -E "$3" | kubectl replace --filename=-; }

# replace_pods NAMESPACE LABEL [NODE] deletes the pods of a workload, on all nodes or on one.
replace_pods() { kubectl -n $1 delete pods --selector=$2 --field-selector=${3:+spec.nodeName=$3}; }

# import_images is needed after a full disk, for which the kubelet removes images: no registry has them.
import_images() {
	ctr -n k8s.io images import /usr/share/kubeadm-images.tar
	import_agent grapevine
}

# import_agent PROGRAM selects the program that new pods of the agent run on this node.
import_agent() { $1 image | ctr -n k8s.io images import -; }

delete_agent_pod() { kubectl -n kube-system delete pod --selector=app.kubernetes.io/name=grapevine --field-selector=spec.nodeName=$1; }

# await_probes returns when the agent of this node has probed other nodes.
await_probes() { until curl -s http://127.0.0.1:9797/metrics/local | grep grapevine_clock_offset_seconds; do sleep 1; done; }

restart_agents() {
	kubectl -n kube-system rollout restart daemonset grapevine
	kubectl -n kube-system rollout status daemonset grapevine
}

drain() { kubectl drain $1 --ignore-daemonsets --delete-emptydir-data --force --timeout=3m; }

# forget_pod_network prepares a node whose Node is deleted. Its pods get other addresses when it joins again.
forget_pod_network() { rm /etc/cni/net.d/*; ip link delete cni0; }

# drop_pods_of ADDRESS drops packets from the pods of another node.
drop_pods_of() { iptables -t raw -A PREROUTING -i eth0 -s $(ip route show via $1 | cut -d ' ' -f 1) -j DROP; }

# pause_image has the program /pause. With the arguments "exit 1" it fails.
pause_image() { kubectl get daemonset workload --output=jsonpath='{..image}'; }

# pull_on NODE starts a pod with an image from a registry that has a name, and refuses connections.
pull_on() {
	kubectl run pull-$1 --labels=app=pull --image=cp-1.example.internal:5000/shop:1 --overrides='{"spec": {"nodeName": "'$1'"}}'
}

delete_pulling_pods() { kubectl delete pods --selector=app=pull --grace-period=1; }

# deploy_application starts a pod on each worker.
deploy_application() {
	kubectl create --filename=- <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: shop}}}
      containers: [{name: shop, image: "$(pause_image)"}]
END
	kubectl expose deployment shop --port=80
}

delete_application() { kubectl delete deployment,service shop --ignore-not-found; }
