# The faults of etcd and its disks. The type fault explains the fields.

- name: slow-disk
  injected: each fsync on the disk of the etcd leader takes 1.5 s
  cause: ['^cp-1\|disk\|/var/lib/etcd']
  inject: {cp-1: lead_etcd, site: slow down the disk of etcd}
  after: {what else writes to the disk: {site: heal the disks}}
  words: [move-leader ID, 'move-leader $(etcdctl member list | grep cp-2 | cut -d, -f1)']
  conditions: [{text: Make the other member the etcd leader, command: 'etcdctl endpoint status | cut -d, -f9 | grep true'}]

- name: etcd-leader-hangs
  injected: SIGSTOP to the etcd leader
  cause: ['^cp-1\|etcd\|']
  inject: {cp-1: lead_etcd; pkill -STOP -x etcd}
  after: {Restart only this etcd member: {cp-1: await_etcd}}

- name: etcd-disk-full
  injected: the disk of an etcd member is full, and the member exits at each write
  cause: ['^cp-2\|disk\|/var/lib/etcd']
  inject: {cp-2: cat /dev/zero >/var/lib/etcd/other || true; stop_container etcd}
  after: {Find large files: {cp-2: rm /var/lib/etcd/other}}

- name: etcd-quorum-lost
  injected: two of three etcd members are stopped
  cause: ['^cp-[23]\|etcd\|', '\|etcd\|members']
  inject: {cp-2 cp-3: stop_static_pod etcd}
  after: {whether etcd.yaml exists: {cp-2 cp-3: start_etcd}}

- name: etcd-all-stopped
  injected: all three etcd members are stopped
  cause: ['\|etcd\|']
  inject: {cp-1 cp-2 cp-3: stop_static_pod etcd}
  after: {whether etcd.yaml exists: {cp-1 cp-2 cp-3: start_etcd}}

- name: etcd-database-full
  injected: the database of etcd is filled up to its quota
  cause: ['\|etcd\|']
  reason: of its database quota # the writes that fill it also make etcd slow
  inject: {cp-1: fill_etcd}
