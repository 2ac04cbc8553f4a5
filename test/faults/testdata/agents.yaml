# The faults of the agents themselves. The types fault and judge.Expectation explain the fields.
# If an earlier fault has restarted an agent, the kubelet waits before it starts the same pod again. A new pod starts at once.

- name: agent-killed
  injected: the agent of node-1 is killed, and the kubelet starts it again
  prepare: {cp-1: delete_agent_pod node-1, node-1: await_probes}
  inject: {node-1: pkill -KILL -x grapevine}
  expect: {cause: none}

- name: agent-hangs
  injected: SIGSTOP to the agent of node-1
  inject: {node-1: pkill -STOP -x grapevine}
  expect:
    cause: ^agent$
    node: node-1
    reason: Grapevine agent on node-1 does not respond
    errors: none
    step: {does: [look, restart], has: grapevine}

- name: agent-storage-lost
  injected: the agent of node-2 loses all that it has stored, is killed, and gets a new pod
  inject:
    node-2: rm -r /var/lib/grapevine/* || true; pkill -KILL -x grapevine # the agent may write a file meanwhile
    cp-1: delete_agent_pod node-2
  expect: {cause: none}

- name: agents-restarted
  injected: all agents are replaced, one after the other
  inject: {cp-1: restart_agents}
  expect: {cause: none}

- name: agents-alone
  injected: all agents are killed and start again while no etcd member runs
  inject:
    cp-1 cp-2 cp-3: stop_static_pod etcd
    cp-1 cp-2 cp-3 node-1 node-2 node-3: pkill -KILL -x grapevine
  heal: {cp-1 cp-2 cp-3: start_etcd}
  expect:
    cause: ^(lost-quorum|etcd)$
    reason: connection refused|does not run|is stopped|is down|lost its quorum
    errors: none
    changes: [etcd\.yaml on cp-1 and 2 more]
    mayChange: etcd\.yaml # until the results of all three nodes have arrived
    step: {does: [undo], has: cp-1.*cp-2.*cp-3}
