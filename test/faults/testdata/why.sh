# The scenes of why.yaml call these functions on cp-1.

image=$(pause_image)

kubectl() { command kubectl --namespace="$(cat ~/namespace)" "$@"; }

# begin NAMESPACE creates the namespace of a scene. Cluster DNS moves to cp-1, so that no fault of a worker affects it.
begin() {
	echo $1 >~/namespace
	kubectl -n kube-system patch deployment coredns --patch='{"spec": {"template": {"spec": {"nodeName": "cp-1"}}}}'
	kubectl -n kube-system rollout status deployment coredns
	await 'grapevine status || [ $? = 1 ]'
	kubectl create namespace $1
	await 'kubectl get serviceaccount default'
}

end() { kubectl delete namespace $1 --wait=false; }

await() { until eval "$1" >/dev/null 2>&1; do sleep 2; done; }

# await_cause ID ignores what has recovered, which the status lists after the causes.
await_cause() { await "grapevine status -o json | sed '/^  .unexplained/,\$d' | grep '.id.: .$1'"; }

await_events() { for expected in "$@"; do await "kubectl get events | grep '$expected'"; done; }

# workload KIND NAME [CONTAINER [POD [SPEC]]] takes further fields of the container, the pod and the workload.
workload() {
	version=apps/v1
	selector="selector: {matchLabels: {app: $2}},"
	[ $1 != Job ] || { version=batch/v1; selector=; }
	kubectl create --filename=- <<END
apiVersion: $version
kind: $1
metadata: {name: $2}
spec: {$selector ${5:+$5,} template: {metadata: {labels: {app: $2}}, spec: {
  terminationGracePeriodSeconds: 1, ${4:+$4,} containers: [{name: app, image: "$image", $3}]}}}
END
}

deployment() { workload Deployment "$@"; }

on() { echo "nodeSelector: {kubernetes.io/hostname: $1}"; }

# shell KIND NAME COMMANDS [POD [SPEC]] runs commands with the programs of the node, because the image has no shell.
shell() {
	workload $1 $2 "command: [/usr/bin/bash, -c, '$3'], volumeMounts: [{name: usr, mountPath: /usr, readOnly: true},
    {name: usr, mountPath: /lib, subPath: lib, readOnly: true}, {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}]" \
		"volumes: [{name: usr, hostPath: {path: /usr}}]${4:+, $4}" "$5"
}

# claim NAME FIELDS
claim() {
	kubectl create --filename=- <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, $2}
END
}

mounts='volumeMounts: [{name: data, mountPath: /data}]'

uses() { echo "volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}]"; }

# csi_claim NAME binds a claim to a volume of a driver that no node has.
csi_claim() {
	kubectl create --filename=- <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: disk.example.com, volumeHandle: $1}}
END
	claim $1 "volumeName: $1, storageClassName: ''"
}

# attach_volumes does what the attacher of a CSI driver does.
attach_volumes() {
	await 'kubectl get volumeattachments | grep false'
	kubectl patch $(kubectl get volumeattachments --output=name) --subresource=status --type=merge --patch='{"status": {"attached": true}}'
}
