# What teams do in a healthy cluster. It ends when the large image has been pulled, and fails if a situation has not arisen.
set -e
image=$(pause_image)
processors=$(kubectl get node node-1 --output=jsonpath='{.status.allocatable.cpu}')

create_failing_applications
team create deployment large --image=$registry/large:1
team create deployment web --replicas=4 --image="$image"

# Each worker has room for one pod of the queue.
team create --filename=- <<END
apiVersion: batch/v1
kind: Job
metadata: {name: queue}
spec:
  parallelism: 15
  completions: 15
  template:
    spec:
      restartPolicy: Never
      containers: [{name: work, image: "$image", resources: {requests: {cpu: $((processors * 550))m}}}]
END

team rollout status deployment web
for version in 2 3; do
	sleep 20
	team set env deployment web VERSION=$version
	team rollout status deployment web
done
team rollout status deployment large

expect_failing_applications
expect_events 'Insufficient cpu' 'large:1" in [2-9]m'
