# The faults of the API servers and the programs that use them. The types fault and judge.Expectation explain the fields.

- name: apiserver-hangs
  injected: SIGSTOP to one of three API servers
  inject: {cp-1: pkill -STOP -x kube-apiserver}
  expect:
    cause: ^apiserver$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: cp-1.*kube-apiserver}

- name: apiservers-stopped
  injected: all API servers are stopped
  inject: {cp-1 cp-2 cp-3: stop_static_pod kube-apiserver}
  heal: {cp-1 cp-2 cp-3: mv /etc/kubernetes/kube-apiserver.yaml /etc/kubernetes/manifests/}
  expect:
    cause: ^apiserver$
    reason: connection refused|does not run|is stopped|is down|removed
    errors: none
    changes: [kube-apiserver\.yaml]
    step: {does: [undo], has: kube-apiserver|manifest}

- name: balancer-stopped
  injected: HAProxy, which is the address of the API servers, is stopped
  inject: {site: stop the balancer}
  after: {Start the load balancer: {site: start the balancer}}
  expect:
    cause: ^apiserver$
    says: api\.example\.internal
    reason: connection refused
    errors: none
    step: {does: [look, start, fix], has: api\.example\.internal}

- name: certificate-expired
  injected: the certificate of an API server expires
  inject: {cp-1: expire_certificate}
  expect:
    cause: ^certificates$
    node: cp-1
    reason: apiserver\.crt (has )?expired
    errors: expired
    mayChange: apiserver\.crt
    step: {does: [fix], has: renew}

- name: ca-expired
  injected: the certificate of the cluster's CA expires on all control plane nodes
  inject:
    cp-1 cp-2 cp-3: |
      cd /etc/kubernetes/pki
      openssl x509 -in ca.crt -signkey ca.key -days 0 -out ca.new
      mv ca.new ca.crt
  after: {Copy the new ca.crt: {site: copy the CA of cp-1}}
  expect:
    cause: ^certificates$
    reason: ca\.crt (has )?expired
    errors: expired
    mayChange: ca\.crt
    step: {does: [fix], has: renew}

- name: schedulers-hang
  injected: SIGSTOP to all schedulers
  inject: {cp-1 cp-2 cp-3: pkill -STOP -x kube-scheduler}
  expect:
    cause: ^scheduler$
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: kube-scheduler}

- name: controller-managers-stopped
  injected: all controller managers are stopped
  inject: {cp-1 cp-2 cp-3: stop_static_pod kube-controller-manager}
  heal:
    site: write the manifests of the controller managers as the runbook says
    cp-1 cp-2 cp-3: diff /etc/kubernetes/kube-controller-manager.yaml /etc/kubernetes/manifests/
  expect:
    cause: ^controller-manager$
    reason: connection refused|does not run|is stopped|is down|removed
    errors: none
    changes: [kube-controller-manager\.yaml]
    step: {does: [undo], has: kube-controller-manager|manifest}

- name: webhook-without-pod
  injected: a webhook has to accept each new pod, and its Service has no pod, for 2 minutes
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
  expect:
    cause: ^admission policy
    reason: connection refused|no endpoints
    errors: policy\.example\.internal
    step: {does: [look, fix], has: policy\.example\.internal|error}

- name: dns-crash-loop
  injected: the Corefile is broken and both DNS servers are restarted, so that they exit at each start
  inject: {cp-1: edit_corefile forward forwrad; delete_dns_pods}
  heal: {cp-1: edit_corefile forwrad forward; delete_dns_pods}
  expect:
    cause: ^pods kube-system/coredns|^dns$
    reason: Unknown directive 'forwrad'
    errors: reason
    changes: [Corefile|ConfigMap.*coredns]
    step: {does: [undo, fix], has: Corefile|ConfigMap|error}

- name: dns-without-pods
  inject: {cp-1: kubectl -n kube-system scale deployment coredns --replicas=0}
  after: {start two pods: {cp-1: kubectl -n kube-system rollout status deployment coredns}}
  expect:
    cause: ^dns$
    says: no (ready )?(endpoint|pod)
    reason: no (ready )?(endpoint|pod)
    errors: none
    step: {does: [look, fix, start], has: deployment}

- name: dns-rollout-fails
  inject: {cp-1: edit_corefile forward forwrad; kubectl -n kube-system rollout restart deployment coredns}
  heal: {cp-1: edit_corefile forwrad forward; delete_dns_pods}
  expect:
    cause: ^pods kube-system/coredns|^dns$
    reason: Unknown directive 'forwrad'
    errors: reason
    changes: [Corefile|ConfigMap.*coredns]
    step: {does: [undo, fix], has: Corefile|ConfigMap|error}

- name: image-missing
  inject: # without the label it is only a warning
    cp-1: |
      kubectl -n kube-system create deployment reporter --image=registry.example.internal/reporter:1 --dry-run=client -o yaml |
        sed 's|app: reporter|grapevine.io/system: reporter|' | kubectl create -f -
  words: [IMAGE, 'registry.example.internal/reporter:1']
  failures: [{command: crictl pull, output: failed to resolve reference}]
  after: {what the registry answers: {cp-1: kubectl -n kube-system delete deployment reporter}}
  expect:
    cause: ^pods kube-system/reporter
    reason: cannot pull
    errors: registry\.example\.internal
    mayChange: image of reporter
    step: {does: [look, fix], has: events|image|registry}

- name: resolver-dead
  injected: the name server that the nodes and the cluster's DNS use for outside names receives no requests
  inject: {site: drop queries to the name server}
  after: &repairs-name-server {Repair them: {site: heal the network}}
  expect:
    cause: ^resolver$
    reason: not over UDP|does not answer
    errors: 10\.77\.0\.254:53
    step: {does: [look, fix], has: name server}

- name: resolver-slow
  injected: the name server for outside names takes 3 s for each response
  inject: {site: delay queries to the name server}
  after: *repairs-name-server
  expect:
    cause: ^resolver$
    reason: took .* to answer
    errors: 10\.77\.0\.254:53
    step: {does: [look, fix], has: name server}
