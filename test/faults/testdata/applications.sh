# What teams get wrong in a healthy cluster. All scripts may call these functions.

registry=10.77.0.254:5001 # kubeadm.AppsRegistry

team() { kubectl --namespace=team-a "$@"; }

create_failing_applications() {
	image=$(pause_image)
	kubectl create namespace team-a
	kubectl create namespace team-b
	team create deployment wrong-tag --replicas=3 --image=$registry/large:no-such-tag
	team create deployment crash-loop --replicas=3 --image="$image" -- /pause exit 1
	team create job failing --image="$image" -- /pause exit 1
	kubectl --namespace=team-b create quota pods --hard=pods=1
	kubectl --namespace=team-b create deployment over-quota --replicas=4 --image="$image"
	team create --filename=- <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: missing-secret}
spec:
  replicas: 3
  selector: {matchLabels: {app: missing-secret}}
  template:
    metadata: {labels: {app: missing-secret}}
    spec:
      containers: [{name: app, image: "$image", volumeMounts: [{name: login, mountPath: /login}]}]
      volumes: [{name: login, secret: {secretName: login}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: missing-variable}
spec:
  selector: {matchLabels: {app: missing-variable}}
  template:
    metadata: {labels: {app: missing-variable}}
    spec:
      containers: [{name: app, image: "$image", envFrom: [{secretRef: {name: login}}]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: too-large}
spec:
  selector: {matchLabels: {app: too-large}}
  template:
    metadata: {labels: {app: too-large}}
    spec:
      containers: [{name: app, image: "$image", resources: {requests: {memory: 100Ti}}}]
END
}

# expect_events fails unless each argument matches an event: the situation has not arisen then.
expect_events() {
	events=$(kubectl get events --all-namespaces)
	for expected in "$@"; do
		grep --quiet "$expected" <<<"$events" || { echo "no event says: $expected"; return 1; }
	done
}

expect_failing_applications() {
	expect_events 'no-such-tag: not found' 'Back-off restarting .*crash-loop' 'Created pod: failing' 'exceeded quota' \
		'FailedMount' 'Error: secret "login" not found' 'Insufficient memory'
}

delete_applications() { kubectl delete namespace team-a team-b --wait=false --ignore-not-found; }
