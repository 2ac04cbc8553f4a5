# The faults of whole machines: they hang, or are switched off. The type fault explains the fields.

- name: most-nodes-dead
  injected: four of six nodes are switched off, among them two of three etcd members
  cause: ['\|mesh\|', '\|silent\|', '\|etcd\|members']
  inject: {power-off: cp-2 cp-3 node-1 node-2}
  skips: [Log in to a node of the other side, find where packets stop]
  after: {check power: {power-on: cp-2 cp-3 node-1 node-2}}

- name: node-hangs
  injected: SIGSTOP to all processes on node-1; its kernel still answers pings
  cause: ['^node-1\|silent']
  inject: {freeze: node-1}
  after: {from outside: {thaw: node-1}}

- name: node-rebooted
  injected: node-1 is switched off without being drained, and boots 30 s later
  cause: ['^node-1\|silent']
  hold: 30s
  inject: {power-off: node-1}
  after: {from outside: {power-on: node-1}}

- name: node-returns-elsewhere
  injected: node-2 is switched off, and boots with another address
  cause: ['^node-2\|silent']
  inject: {power-off: node-2}
  after: {from outside: {change-address: node-2, power-on: node-2}}

- name: node-removed
  injected: node-1 is drained, removed from the cluster, and shut down; at the end it joins again
  inject:
    cp-1: drain node-1; kubectl delete node node-1
    node-1: rm /etc/cni/net.d/10-podnetwork.conflist; ip link delete cni0 # its pods get other addresses when it joins again
    shut-down: node-1
  heal:
    power-on: node-1
    cp-1: until kubectl get node node-1; do sleep 1; done
    node-1: systemctl restart kubelet # it registers the node, but does not get ready before its next start
