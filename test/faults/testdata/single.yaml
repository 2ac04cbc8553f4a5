# The faults of a cluster with one control plane node, where no other instance takes over and the advice often has to
# work without kubectl. The type fault explains the fields.

- name: single-scheduler-hangs
  id: ^scheduler
  inject: {cp-1: pkill -STOP -x kube-scheduler}

- name: single-scheduler-wrong-flag
  id: ^scheduler
  lastError: 'unknown flag: --no-such-flag'
  inject: {cp-1: add_wrong_flag kube-scheduler}
  after: {the last error: {cp-1: remove_wrong_flag kube-scheduler}}

- name: single-controller-manager-hangs
  id: ^controller-manager
  inject: {cp-1: pkill -STOP -x kube-controller}

- name: single-controller-manager-stopped
  id: ^controller-manager
  inject: {cp-1: mv /etc/kubernetes/manifests/kube-controller-manager.yaml .}
  after: {whether its manifest exists: {cp-1: mv kube-controller-manager.yaml /etc/kubernetes/manifests/}}

- name: single-apiserver-hangs
  id: ^apiserver
  inject: {cp-1: pkill -STOP -x kube-apiserver}

- name: single-apiserver-wrong-flag
  id: ^apiserver
  lastError: 'unknown flag: --no-such-flag'
  inject: {cp-1: add_wrong_flag kube-apiserver}
  after: {the last error: {cp-1: remove_wrong_flag kube-apiserver}}

- name: single-etcd-hangs
  id: ^etcd
  inject: {cp-1: pkill -STOP -x etcd}
  after: {Restart only this etcd member: {cp-1: await_etcd}}

- name: single-etcd-stopped
  id: ^etcd
  inject: {cp-1: stop_static_pod etcd}
  after: {whether etcd.yaml exists: {cp-1: mv /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/}}

- name: single-etcd-database-full
  id: ^etcd
  details: NOSPACE
  inject: {cp-1: fill_etcd}

- name: single-network-split
  id: ^split
  inject: {separate: cp-1 node-1}
  words: [ADDRESS, 10.77.0.3] # node-2
  failures: [{command: grapevine status, output: 'CAUSE: '}] # it ends with 2
  after: {find where packets stop: {site: heal the network}}

- name: single-certificate-expired
  id: ^certificates
  inject: {cp-1: expire_certificate}
