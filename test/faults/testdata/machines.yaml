# The faults of whole machines: they hang, or are switched off. The types fault and judge.Expectation explain the fields.

- name: most-nodes-dead
  injected: four of six nodes are switched off, among them two of three etcd members
  inject: {power-off: cp-2 cp-3 node-1 node-2}
  skips: [Log in to a node of the other side, find where packets stop]
  after: # the status has one of these steps, depending on whether it knows that etcd has no quorum
    from outside: &all-on {power-on: cp-2 cp-3 node-1 node-2}
    check power: *all-on
  expect:
    cause: ^(split|silent|lost-quorum)$
    reason: partitioned|unreachable|lost its quorum
    errors: :2380|leader|peer|quorum|timed out|deadline exceeded|[Rr]ead ?[Ii]ndex
    step: {does: [look], has: other side|console}

- name: node-hangs
  injected: SIGSTOP to all processes on node-1; its kernel still answers pings, for 90 s
  hold: 90s
  notifies: true
  inject: {freeze: node-1}
  after: {from outside: {thaw: node-1}}
  expect:
    cause: ^silent$
    node: node-1
    says: stopped answering at the same time
    warning: ^agent$ # until another program on the node is missed
    reason: does not respond|unreachable
    errors: none
    step: {does: [look], has: console}

- name: node-rebooted
  injected: node-1 is switched off without being drained, and boots 30 s later
  hold: 30s
  inject: {power-off: node-1}
  after: {from outside: {power-on: node-1}}
  expect:
    cause: ^silent$
    node: node-1
    reason: unreachable
    errors: none
    step: {does: [look], has: console}

- name: node-returns-elsewhere
  injected: node-2 is switched off, and boots with another address
  inject: {power-off: node-2}
  after: {from outside: {change-address: node-2, power-on: node-2}}
  expect:
    cause: ^silent$
    node: node-2
    reason: unreachable
    errors: none
    step: {does: [look], has: console}

- name: worker-shut-down
  injected: node-1 is shut down in order, without a cordon, for 150 s
  hold: 150s
  notifies: true
  inject: {shut-down: node-1}
  skips: [off on purpose]
  after: {look at its console: {power-on: node-1}}
  expect:
    cause: ^silent$
    node: node-1
    says: was shut down and has not come back
    warning: ^silent
    reason: was shut down
    errors: none
    step: {does: [start, fix], has: Switch node-1 on}

- name: kubelet-fails-at-boot
  injected: node-1 reboots, and its kubelet exits at each start because of a wrong flag, for 150 s
  hold: 150s
  notifies: true
  inject:
    node-1: echo KUBELET_EXTRA_ARGS=--no-such-flag | install -D /dev/stdin /etc/default/kubelet
    shut-down: node-1
    wait: 20s
    power-on: node-1
  after: {what the log names: {node-1: rm /etc/default/kubelet; systemctl restart kubelet}}
  expect:
    cause: ^silent kubelet-stopped$
    node: node-1
    critical: true
    warning: ^silent
    reason: its kubelet does not run
    errors: none
    step: {does: [look], has: journalctl.*kubelet}

- name: worker-rebooted
  injected: node-1 is shut down in order, without a cordon, and boots 45 s later
  hold: 2m
  inject: {shut-down: node-1, wait: 45s, power-on: node-1}
  expect: {cause: none, warning: ^(silent|dns)}

- name: drained-node-shut-down
  injected: node-1 is drained and shut down, for 150 s
  hold: 150s
  inject: {cp-1: drain node-1, shut-down: node-1}
  heal: {power-on: node-1, node-1: await_probes, cp-1: kubectl uncordon node-1}
  expect: {cause: none}

- name: node-removed
  injected: node-1 is drained and removed from the cluster, and is shut down a minute later; at the end it joins again
  hold: 2m
  inject:
    cp-1: drain node-1; kubectl delete node node-1
    wait: 1m
    node-1: forget_pod_network
    shut-down: node-1
  heal:
    power-on: node-1
    cp-1: until kubectl get node node-1; do sleep 1; done
    node-1: systemctl restart kubelet # it registers the node, but does not get ready before its next start
  expect: {cause: none}
