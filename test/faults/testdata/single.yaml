# The faults of a cluster with one control plane node, where no other instance takes over and the advice often has to
# work without kubectl. The types fault and judge.Expectation explain the fields.

- name: single-scheduler-hangs
  inject: {cp-1: pkill -STOP -x kube-scheduler}
  expect:
    cause: ^scheduler$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: kube-scheduler}

- name: single-scheduler-wrong-flag
  inject: {cp-1: add_wrong_flag kube-scheduler}
  heal: {cp-1: remove_wrong_flag kube-scheduler}
  expect:
    cause: ^scheduler$
    node: cp-1
    reason: 'unknown flag: --no-such-flag'
    errors: reason
    changes: [kube-scheduler\.yaml]
    step: {does: [undo, fix], has: cp-1.*(kube-scheduler|error)}

- name: single-controller-manager-hangs
  inject: {cp-1: pkill -STOP -x kube-controller}
  expect:
    cause: ^controller-manager$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: kube-controller-manager}

- name: single-controller-manager-stopped
  inject: {cp-1: mv /etc/kubernetes/manifests/kube-controller-manager.yaml .}
  heal: {cp-1: mv kube-controller-manager.yaml /etc/kubernetes/manifests/}
  expect:
    cause: ^controller-manager$
    node: cp-1
    reason: connection refused|does not run|is stopped|is down|removed
    errors: none
    changes: [kube-controller-manager\.yaml]
    step: {does: [undo], has: kube-controller-manager|manifest}

- name: single-apiserver-hangs
  inject: {cp-1: pkill -STOP -x kube-apiserver}
  expect:
    cause: ^apiserver$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: kube-apiserver}

- name: single-apiserver-wrong-flag
  inject: {cp-1: add_wrong_flag kube-apiserver}
  heal: {cp-1: remove_wrong_flag kube-apiserver}
  expect:
    cause: ^apiserver$
    node: cp-1
    reason: 'unknown flag: --no-such-flag'
    errors: reason
    changes: [kube-apiserver\.yaml]
    step: {does: [undo, fix], has: cp-1.*(kube-apiserver|error)}

- name: single-etcd-hangs
  inject: {cp-1: pkill -STOP -x etcd}
  after: {Restart only this etcd member: {cp-1: await_etcd}}
  expect:
    cause: ^etcd$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: etcd}

- name: single-etcd-stopped
  inject: {cp-1: stop_static_pod etcd}
  heal: {cp-1: start_etcd}
  expect:
    cause: ^etcd$
    node: cp-1
    reason: connection refused|does not run|is stopped|is down|removed
    errors: none
    changes: [etcd\.yaml]
    step: {does: [undo], has: etcd|manifest}

- name: single-etcd-database-full
  inject: {cp-1: fill_etcd}
  expect:
    cause: ^etcd$
    node: cp-1
    says: database quota|NOSPACE
    reason: NOSPACE
    errors: no space|space (quota )?exceeded|NOSPACE
    step: {does: [fix], has: compaction}

- name: single-network-split
  inject: {separate: cp-1 node-1}
  words: [ADDRESS, 10.77.0.3] # node-2
  failures: [{command: grapevine status, output: 'CAUSE: '}] # it ends with 2
  after: {find where packets stop: {site: heal the network}}
  expect:
    cause: ^split$
    reason: node-2 reaches none of the other
    errors: none
    step: {does: [look], has: other side|console}

- name: single-certificate-expired
  inject: {cp-1: expire_certificate}
  expect:
    cause: ^certificates$
    node: cp-1
    reason: apiserver\.crt (has )?expired
    errors: expired
    mayChange: apiserver\.crt
    step: {does: [fix], has: renew}
