# The faults of single nodes: services, disks, containers and clock. The type fault explains the fields.

- name: kubelet-stopped
  injected: the kubelet of node-1 is stopped
  id: ^kubelet
  cause: ['^node-1\|kubelet\|']
  inject: {node-1: systemctl stop kubelet}

- name: kubelet-crash-loop
  injected: the kubelet of node-1 has a wrong flag, and exits at each start
  cause: ['^node-1\|system\|failed units', '^node-1\|kubelet\|']
  inject:
    node-1: sed -i 's/="/="--no-such-flag /' /var/lib/kubelet/kubeadm-flags.env; systemctl restart kubelet
  after:
    the last error:
      node-1: sed -i 's/--no-such-flag //' /var/lib/kubelet/kubeadm-flags.env; systemctl restart kubelet

- name: service-crash-loop
  injected: HAProxy on cp-2 has a wrong configuration, and systemd starts it again and again
  cause: ['^cp-2\|system\|failed units']
  inject: {cp-2: mkdir -p /etc/haproxy; echo nonsense >/etc/haproxy/haproxy.cfg; systemctl start haproxy || true}
  after:
    the last error:
      cp-2: printf 'frontend unused\n bind 127.0.0.1:8404\n timeout client 1s\n' >/etc/haproxy/haproxy.cfg

- name: kubelet-hangs
  id: ^kubelet
  inject: {node-1: pkill -STOP -x kubelet}

- name: containerd-stopped
  id: ^cri
  inject: {node-1: systemctl stop containerd}

- name: containerd-hangs
  injected: SIGSTOP to containerd on node-1
  id: ^cri
  cause: ['^node-1\|cri\|']
  inject: {node-1: pkill -STOP -x containerd}

- name: docker-starts-nothing
  injected: Docker on node-3 responds, but fails to start containers; its test container runs every 10 s
  cause: ['^node-3\|docker\|']
  inject: {node-3: touch /etc/docker/fault}
  after: {Restart Docker: {node-3: rm /etc/docker/fault}}

- name: docker-hangs
  id: ^docker
  inject: {node-3: pkill -STOP -x dockerd}

- name: disk-full
  injected: a program fills the file system of /var/lib/containerd on node-2, and takes what others free, for 80 s
  cause: &disk-of-containerd ['^node-2\|disk\|/var/lib/containerd', '^node-2\|cri\|']
  hold: 80s
  inject:
    node-2: systemd-run --unit=filler --property=Restart=always /bin/sh -c 'cat /dev/zero >>/var/lib/containerd/filler; sleep 1'
  words: [FILE, /var/lib/containerd/filler]
  after: {a program still writes: {node-2: systemctl stop filler; rm /var/lib/containerd/filler; import_images}}

- name: inodes-used-up
  injected: the file system of /var/lib/containerd on node-2 has space, but no inodes
  cause: *disk-of-containerd
  inject: {node-2: mkdir /var/lib/containerd/files; cd /var/lib/containerd/files; seq 150000 | xargs touch || true}
  words: [DIRECTORY, /var/lib/containerd/files]
  after: {Delete the files that are no longer needed: {node-2: rm -r /var/lib/containerd/files; import_images}}

- name: log-disk-full
  id: ^full-disk
  inject:
    node-1: |
      truncate --size=200M disk.img
      mkfs.ext4 -q disk.img
      mount disk.img /var/log
      mkdir /var/log/app
      dd if=/dev/zero of=/var/log/app/debug.log bs=1M || true
  words: [FILE, /var/log/app/debug.log]

- name: log-inodes-used-up
  id: ^full-disk
  inject:
    node-1: |
      truncate --size=64M few-inodes.img
      mkfs.ext4 -q -N 512 few-inodes.img
      mount few-inodes.img /var/log
      mkdir /var/log/app
      touch /var/log/app/{1..1000} || true
  words: [DIRECTORY, /var/log/app]

- name: file-server-hangs
  injected: no call to a directory of a network file system on node-2 returns
  cause: ['^node-2\|disk\|/srv/files']
  inject: {site: hang the file server}
  words: [ADDRESS, 10.77.0.254]
  failures: [{command: 'nc ', output: Connection refused}]
  after: {'or repair the network': {site: heal the disks}}

# The file clock-ahead moves the clock of grapevine-skew: see clock.go. With -x chronyd never sets the clock, which is
# that of this computer.
- name: clock-off
  injected: the clock of node-1 jumps 90 s ahead, for its agent alone
  cause: ['^node-1\|clock\|peers', '\|clock\|']
  prepare:
    - node-1: import_agent grapevine-skew
    - cp-1: delete_agent_pod node-1
    - node-1: await_probes; import_agent grapevine
  inject: {node-1: touch /var/lib/grapevine/clock-ahead}
  failures: [{command: chronyc, output: 500 Failure}]
  after:
    If there is none, install one:
      node-1: systemd-run --unit=test-chrony --service-type=forking chronyd -x -u root 'local stratum 10'
    set the clock: {node-1: rm /var/lib/grapevine/clock-ahead}
