# The faults of the API servers and the programs that use them. The type fault explains the fields.

- name: apiserver-hangs
  injected: SIGSTOP to one of three API servers
  cause: ['\|apiserver\|10.77.0.1:']
  inject: {cp-1: pkill -STOP -x kube-apiserver}

- name: apiservers-stopped
  injected: all API servers are stopped
  cause: ['\|apiserver\|']
  inject: {cp-1 cp-2 cp-3: stop_static_pod kube-apiserver}
  after: {whether its manifest exists: {cp-1 cp-2 cp-3: mv /etc/kubernetes/kube-apiserver.yaml /etc/kubernetes/manifests/}}

- name: balancer-stopped
  injected: HAProxy, which is the address of the API servers, is stopped
  cause: ['\|apiserver\|api.example.internal']
  inject: {site: stop the balancer}
  after: {Start the load balancer: {site: start the balancer}}

- name: certificate-expired
  injected: the certificate of an API server expires
  cause: ['\|apiserver\|10.77.0.1:', '^cp-1\|certificates\|']
  inject: {cp-1: expire_certificate}

- name: ca-expired
  injected: the certificate of the cluster's CA expires on all control plane nodes
  cause: ['\|certificates\|.*/ca.crt']
  inject:
    cp-1 cp-2 cp-3: |
      cd /etc/kubernetes/pki
      openssl x509 -in ca.crt -signkey ca.key -days 0 -out ca.new
      mv ca.new ca.crt
  after: {Copy the new ca.crt: {site: copy the CA of cp-1}}

- name: schedulers-hang
  injected: SIGSTOP to all schedulers
  cause: ['\|scheduler\|']
  inject: {cp-1 cp-2 cp-3: pkill -STOP -x kube-scheduler}

- name: controller-managers-stopped
  injected: all controller managers are stopped
  cause: ['\|controller-manager\|']
  inject: {cp-1 cp-2 cp-3: stop_static_pod kube-controller-manager}
  after:
    whether its manifest exists:
      site: write the manifests of the controller managers as the runbook says
      cp-1 cp-2 cp-3: diff /etc/kubernetes/kube-controller-manager.yaml /etc/kubernetes/manifests/

- name: webhook-without-pod
  injected: a webhook has to accept each new pod, and its Service has no pod, for 2 minutes
  id: ^admission
  cause: ['\|cluster\|policy.example.internal', '\|smoke\|admit']
  hold: 2m
  inject:
    cp-1: |
      kubectl apply --filename=- <<END
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: policy}
      webhooks:
        - name: policy.example.internal
          clientConfig: {service: {namespace: default, name: policy}, caBundle: ""}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
          admissionReviewVersions: [v1]
          sideEffects: None
          failurePolicy: Fail
          namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}]}
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: policy, namespace: default}
      spec: {selector: {app: policy}, ports: [{port: 443}]}
      END
  after: {its failurePolicy to Ignore: {cp-1: kubectl delete validatingwebhookconfiguration policy}}

- name: dns-crash-loop
  injected: the Corefile is broken and both DNS servers are restarted, so that they exit at each start
  cause: ['\|pods\|kube-system/coredns', '\|dns\|10.96.0.10:53']
  inject: {cp-1: edit_corefile forward forwrad; delete_dns_pods}
  skips: [undo the rollout]
  after: &corrects-corefile {correct the ConfigMap: {cp-1: edit_corefile forwrad forward; delete_dns_pods}}

- name: dns-without-pods
  id: ^dns
  details: no ready endpoint
  inject: {cp-1: kubectl -n kube-system scale deployment coredns --replicas=0}
  after: {start two pods: {cp-1: kubectl -n kube-system rollout status deployment coredns}}

- name: dns-rollout-fails
  id: ^pods kube-system/coredns
  inject: {cp-1: edit_corefile forward forwrad; kubectl -n kube-system rollout restart deployment coredns}
  after: *corrects-corefile

- name: image-missing
  id: ^pods kube-system/reporter
  inject: # without the label it is only a warning
    cp-1: |
      kubectl -n kube-system create deployment reporter --image=registry.example.internal/reporter:1 --dry-run=client -o yaml |
        sed 's|app: reporter|grapevine.io/system: reporter|' | kubectl create -f -
  words: [IMAGE, 'registry.example.internal/reporter:1']
  failures: [{command: crictl pull, output: failed to resolve reference}]
  after: {what the registry answers: {cp-1: kubectl -n kube-system delete deployment reporter}}

- name: resolver-dead
  injected: the name server that the nodes and the cluster's DNS use for outside names receives no requests
  cause: &outside-names ['\|dns\|10.77.0.254:53', '\|dns\|/etc/resolv.conf']
  inject: {site: drop queries to the name server}
  after: &repairs-name-server {Repair them: {site: heal the network}}

- name: resolver-slow
  injected: the name server for outside names takes 3 s for each response
  cause: *outside-names
  inject: {site: delay queries to the name server}
  after: *repairs-name-server
