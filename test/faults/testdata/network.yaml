# The faults between nodes, and between pods. The type fault explains the fields.
# node-1, node-2 and node-3 have the addresses 10.77.0.4 to 10.77.0.6.

# conntrack keeps its whole input in memory, so it gets 10,000 connections at a time. The limit of the table is that of
# this computer: its kernel does not let a machine change it.
- name: conntrack-full
  injected: the connection tracking table of node-1 is full
  id: ^link
  cause: ['^node-1\|link\|conntrack']
  inject:
    node-1: |
      for host in $(seq 250); do
        seq 10000 | sed "s/.*/-I -p udp -s 127.0.1.$host -d 127.0.2.1 --sport & --dport 9 -t 600 -u ASSURED,SEEN_REPLY/" |
          conntrack --load-file - >/tmp/conntrack 2>&1 || break
      done
      grep 'not enough memory' /tmp/conntrack
  failures: [{command: sysctl -w net.netfilter, output: key "net.netfilter.nf_conntrack_max"}]
  after: {who has so many connections: {node-1: conntrack -D -d 127.0.2.1 >/dev/null}}

- name: kube-proxy-rules-gone
  injected: SIGSTOP to kube-proxy on node-1, and its rules are deleted
  id: ^service
  cause: ['^node-1\|service\|', '^node-1\|dns\|10.96.0.10:53']
  inject: {node-1: pkill -STOP -x kube-proxy; iptables -t nat -F KUBE-SERVICES; iptables -t filter -F KUBE-FORWARD}

- name: cni-configuration-lost
  id: ^overlay
  inject: {node-1: rm /etc/cni/net.d/*}
  after: &restarts-plugin
    the pod of the CNI plugin: {cp-1: kubectl -n kube-system delete pod -l app=podnetwork --field-selector spec.nodeName=node-1}

- name: route-lost
  id: ^overlay
  inject: {node-1: ip route delete $(ip route | grep 'via 10.77.0.6 ')}
  after: *restarts-plugin

- name: forwarding-off
  id: ^system
  inject: {node-1: sysctl -w net.ipv4.ip_forward=0}

- name: resolver-behind-firewall
  id: ^resolver
  inject: {node-1: iptables -A OUTPUT -o eth0 -p udp --dport 53 -j DROP}
  after: {a firewall drops the DNS queries: {node-1: iptables -D OUTPUT -o eth0 -p udp --dport 53 -j DROP}}

- name: overlay-cut
  injected: pods of node-1 and node-2 do not reach each other; the nodes do
  cause: &overlay ['^node-1\|overlay\|node-2', '^node-2\|overlay\|node-1']
  inject: {node-1: drop_pods_of 10.77.0.5, node-2: drop_pods_of 10.77.0.4}
  after: &removes-rules {'If not, look for a firewall': {node-1 node-2: iptables -t raw -F}}

- name: overlay-cut-one-way
  injected: node-1 drops packets from pods of node-2 to its own pods
  cause: *overlay
  inject: {node-1: drop_pods_of 10.77.0.5}
  after: *removes-rules

- name: mtu-black-hole
  injected: packets of more than 1,400 bytes to node-1 vanish, for 2 minutes
  id: ^mtu
  cause: ['^node-1\|mtu\|', '\|mtu\|node-1']
  hold: 2m
  inject: {node-1: 'iptables -t raw -A PREROUTING -i eth0 -m length --length 1401: -j DROP'}
  after: {Lower the MTU to: {node-1: iptables -t raw -F}}

- name: duplicate-address
  injected: node-2 has the address of node-1, too, and announces it every second
  cause: ['\|host-network\|node-[12]', '^node-[12]\|host-network\|', '^node-1\|mesh\|'] # node-1 gets no answers
  inject: {node-2: ip address add 10.77.0.4/32 dev eth0; systemd-run --unit=announcer arping -U -I eth0 10.77.0.4}
  after:
    give one of them another:
      node-2: systemctl stop announcer; ip address delete 10.77.0.4/32 dev eth0
      node-1: arping -U -c 3 -I eth0 10.77.0.4

- name: node-behind-firewall
  id: ^silent
  inject: {node-1: iptables -t raw -A PREROUTING -i eth0 -j DROP; iptables -t raw -A OUTPUT -o eth0 -j DROP}
  after: {look at its network: {node-1: iptables -t raw -F}}

- name: cable-pulled
  injected: "the network cable of node-1 is pulled: its eth0 has no carrier"
  id: ^silent
  cause: ['^node-1\|link\|', '^node-1\|host-network\|', '\|host-network\|node-1', '^node-1\|silent']
  inject: {unplug: node-1}
  after: {from outside: {plug: node-1}}

- name: network-split
  injected: cp-1, cp-2 and node-3 do not reach the other three nodes
  cause: ['\|mesh\|']
  inject: {separate: cp-3 node-1 node-2}
  words: [ADDRESS, 10.77.0.4]
  failures: [{command: grapevine status, output: 'CAUSE: '}] # it ends with 2
  after: {find where packets stop: {site: heal the network}}
