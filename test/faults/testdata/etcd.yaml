# The faults of etcd and its disks. The types fault and judge.Expectation explain the fields.

- name: slow-disk
  injected: each fsync on the disk of the etcd leader takes 1.5 s
  inject: {cp-1: lead_etcd, site: slow down the disk of etcd}
  after: {what else writes to the disk: {site: heal the disks}}
  words: [move-leader ID, 'move-leader $(etcdctl member list | grep cp-2 | cut -d, -f1)']
  failures: [{command: etcdctl, output: no leader endpoint}] # the members may have elected another one meanwhile
  expect:
    cause: ^etcd-disk /var/lib/etcd$
    node: cp-1
    reason: to write and fsync
    errors: slow fdatasync|took too long
    step: {does: [look, fix], has: disk|leader}

- name: etcd-leader-hangs
  injected: SIGSTOP to the etcd leader
  inject: {cp-1: lead_etcd; pkill -STOP -x etcd}
  after: {Restart only this etcd member: {cp-1: await_etcd}}
  expect:
    cause: ^etcd$
    node: cp-1
    reason: does not (respond|answer)|hangs
    errors: none
    step: {does: [restart], has: cp-1.*etcd}

- name: etcd-disk-full
  injected: the disk of an etcd member is full, and the member exits at each write
  inject: {cp-2: cat /dev/zero >/var/lib/etcd/other || true; stop_container etcd}
  after: {Find large files: {cp-2: rm /var/lib/etcd/other}}
  expect:
    cause: ^full-disk /var/lib/etcd$
    node: cp-2
    reason: no space|100 % full
    errors: no space left
    step: {does: [look, fix], has: /var/lib/etcd}

- name: etcd-quorum-lost
  injected: two of three etcd members are stopped
  inject: {cp-2 cp-3: stop_static_pod etcd}
  heal: {cp-2 cp-3: start_etcd}
  expect:
    cause: ^(lost-quorum|etcd)$
    reason: lost its quorum
    errors: :2380|leader|peer|quorum|timed out|deadline exceeded|[Rr]ead ?[Ii]ndex
    changes: [etcd\.yaml]
    step: {does: [undo], has: cp-2.*cp-3}

- name: etcd-all-stopped
  injected: all three etcd members are stopped
  inject: {cp-1 cp-2 cp-3: stop_static_pod etcd}
  heal: {cp-1 cp-2 cp-3: start_etcd}
  expect:
    cause: ^(lost-quorum|etcd)$
    reason: connection refused|does not run|is stopped|is down|lost its quorum
    errors: none
    changes: [etcd\.yaml on cp-1 and 2 more]
    mayChange: etcd\.yaml # until the results of all three nodes have arrived
    step: {does: [undo], has: cp-1.*cp-2.*cp-3}

- name: etcd-database-full
  injected: the database of etcd is filled up to its quota
  inject: {cp-1: fill_etcd}
  expect:
    cause: ^etcd$
    says: database quota|NOSPACE
    reason: NOSPACE
    errors: no space|space (quota )?exceeded|NOSPACE
    step: {does: [fix], has: compaction}
