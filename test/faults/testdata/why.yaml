# Scenes for TestWhy, which writes the recordings in why/. The tests of agent/why replay them.

- name: applications
  inject:
    - cp-1: |
        . ./why.sh; begin applications
        kubectl create --filename=- <<END
        {apiVersion: v1, kind: LimitRange, metadata: {name: defaults}, spec: {limits: [{type: Container, default: {memory: 32Mi}}]}}
        END
        deployment healthy
        kubectl expose deployment healthy --port=80
        kubectl expose deployment healthy --name=wrong-port --port=80 --target-port=http
        kubectl expose deployment healthy --name=wrong-selector --port=80 --selector=app=healty
        kubectl create deployment wrong-tag --replicas=3 --image=$registry/large:no-such-tag
        deployment missing-secret "$mounts" 'volumes: [{name: data, secret: {secretName: login}}]'
        deployment missing-variable 'envFrom: [{configMapRef: {name: settings}}]'
        deployment wrong-command 'command: [/no-such-program]'
        deployment not-ready 'readinessProbe: {httpGet: {port: 8080, path: /ready}, periodSeconds: 5}'
        kubectl expose deployment not-ready --port=80
        deployment not-alive 'livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2, failureThreshold: 1}'
        deployment too-large 'resources: {limits: {memory: 100Ti}}'
        deployment wrong-node '' "$(on node-9)"
        deployment no-account '' 'serviceAccountName: shop'
        deployment no-replicas '' '' 'replicas: 0'
        shell Deployment crash 'echo starting; echo "FATAL: cannot log in to postgres://shop:hunter2@db/shop: role does not exist"; exit 1'
        shell Deployment out-of-memory 'exec tail /dev/zero'
        shell Job failing 'echo "Error: table orders does not exist"; exit 3' 'restartPolicy: Never' 'backoffLimit: 0'
        workload Job complete 'args: [exit, "0"]' 'restartPolicy: Never'
        claim wrong-class 'storageClassName: fsat'
        workload StatefulSet database "$mounts" "$(uses wrong-class)"
        kubectl create priorityclass batch
        kubectl create --filename=- <<END
        {apiVersion: v1, kind: ResourceQuota, metadata: {name: batch}, spec: {hard: {pods: 1},
          scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [batch]}]}}}
        END
        kubectl wait quota/batch --for=jsonpath='{.status.used.pods}'
        deployment over-quota '' 'priorityClassName: batch' 'replicas: 3'
        csi_claim disk
        deployment no-driver "$mounts" "$(uses disk), $(on node-1)"
        attach_volumes
        deployment held-volume "$mounts" "$(uses disk), $(on node-2)"
    - cp-1: . ./why.sh; await_events Multi-Attach 'driver name' 'Back-off restarting.*'{crash,out-of-memory,not-alive,wrong-command}
    - wait: 30s
  heal: {cp-1: . ./why.sh; end applications; kubectl delete priorityclass batch; kubectl delete pv disk --wait=false}
  questions:
    - {ask: deployment/healthy}

- name: nodes
  prepare:
    cp-1: |
      . ./why.sh; begin nodes
      deployment unaffected '' 'nodeName: cp-1'
      workload StatefulSet database '' "$(on node-2)"
      kubectl create service clusterip database --tcp=80
      workload DaemonSet everywhere
      image=$registry/large:no-such-tag deployment wrong-tag '' "$(on node-1)"
      kubectl rollout status statefulset/database
      kubectl rollout status daemonset/everywhere
      await_events 'no-such-tag: not found'
  faults: [pod-addresses-leaked, cni-program-missing]
  inject:
    - power-off: node-2
    - cp-1: |
        . ./why.sh
        kubectl delete deployment,service shop
        deployment no-addresses '' "$(on node-1)" 'replicas: 2'
        workload Job no-plugin '' "$(on node-3), restartPolicy: Never"
        kubectl wait node/node-2 --for=condition=Ready=Unknown --timeout=3m
        deployment pinned '' "$(on node-2)"
        await_cause pod-start
    - wait: 20s
  heal:
    - power-on: node-2
    - cp-1: . ./why.sh; end nodes
  questions:
    - {ask: deployment/unaffected}

- name: network
  prepare:
    cp-1: |
      . ./why.sh; begin network
      deployment running '' "$(on node-3)"
      deployment unaffected '' "$(on node-2)"
      deployment no-kubelet '' "$(on node-1)"
      kubectl wait deployments --all --for=condition=Available --timeout=2m
  faults: [vxlan-port-blocked, kubelet-config-wrong-type]
  inject:
    - cp-1: |
        . ./why.sh
        shell Deployment no-names 'getent hosts db || echo "FATAL: lookup db: Temporary failure in name resolution"; exit 1' "$(on node-3)"
        shell Deployment crash 'echo "FATAL: unknown flag --prot"; exit 2' "$(on node-3)"
        await_cause overlay
        kubectl wait node/node-1 --for=condition=Ready=Unknown --timeout=3m
        await_events 'Back-off restarting.*'{crash,no-names}
  heal: {cp-1: . ./why.sh; end network}
  questions:
    - {ask: deployment/unaffected}

- name: registry
  prepare: {cp-1: . ./why.sh; begin registry}
  faults: [registry-refuses]
  inject:
    - cp-1: |
        . ./why.sh
        kubectl create deployment wrong-tag --image=$registry/large:no-such-tag
        await_events 'no-such-tag: not found'
        await_cause registry
        kubectl taint nodes node-1 node-2 node-3 maintenance=true:NoSchedule
        deployment tainted
        await_cause scheduling
  heal: {cp-1: . ./why.sh; kubectl taint nodes node-1 node-2 node-3 maintenance-; end registry}
  questions:
    - {ask: deployment/tainted}

- name: scheduler
  prepare:
    cp-1: |
      . ./why.sh; begin scheduler
      deployment unaffected
      kubectl rollout status deployment/unaffected
  faults: [scheduler-wrong-server]
  inject:
    - cp-1: . ./why.sh; deployment unscheduled; await_cause scheduler
    - wait: 30s
  heal: {cp-1: . ./why.sh; end scheduler}
  questions:
    - {ask: deployment/unaffected}

- name: admission
  prepare: {cp-1: . ./why.sh; begin admission}
  faults: [webhook-wrong-ca]
  inject:
    - cp-1: . ./why.sh; await_cause admission; stop_static_pod kube-controller-manager; await_cause controller-manager; deployment unnoticed
    - wait: 30s
  heal: {cp-1: . ./why.sh; mv /etc/kubernetes/kube-controller-manager.yaml /etc/kubernetes/manifests/; end admission}
  questions:
    - {ask: deployment/shop}
