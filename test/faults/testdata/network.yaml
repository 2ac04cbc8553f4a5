# The faults between nodes, and between pods. The types fault and judge.Expectation explain the fields.
# node-1, node-2 and node-3 have the addresses 10.77.0.4 to 10.77.0.6.

# conntrack keeps its whole input in memory, so it gets 10,000 connections at a time. The limit of the table is that of
# this computer: its kernel does not let a machine change it.
- name: conntrack-full
  injected: the connection tracking table of node-1 is full
  inject:
    node-1: |
      for host in $(seq 250); do
        seq 10000 | sed "s/.*/-I -p udp -s 127.0.1.$host -d 127.0.2.1 --sport & --dport 9 -t 600 -u ASSURED,SEEN_REPLY/" |
          conntrack --load-file - >/tmp/conntrack 2>&1 || break
      done
      grep 'not enough memory' /tmp/conntrack
  failures: [{command: sysctl -w net.netfilter, output: key "net.netfilter.nf_conntrack_max"}]
  after: {who has so many connections: {node-1: conntrack -D -d 127.0.2.1 >/dev/null}}
  expect:
    cause: ^link conntrack
    node: node-1
    reason: connection tracking table
    errors: none
    step: {does: [fix], has: nf_conntrack_max}

- name: kube-proxy-rules-gone
  injected: SIGSTOP to kube-proxy on node-1, and its rules are deleted
  inject: {node-1: pkill -STOP -x kube-proxy; iptables -t nat -F KUBE-SERVICES; iptables -t filter -F KUBE-FORWARD}
  expect:
    cause: ^service$
    node: node-1
    reason: kube-proxy
    errors: none
    step: {does: [restart], has: kube-proxy}

- name: cni-configuration-lost
  inject: {node-1: rm /etc/cni/net.d/*}
  heal: &restart-plugin {cp-1: replace_pods kube-system app=podnetwork node-1}
  expect:
    cause: ^overlay$
    node: node-1
    reason: cni plugin not initialized|no network config found
    errors: cni plugin not initialized|no network config found|failed to load cni config
    changes: [/etc/cni/net\.d/]
    step: {does: [undo, fix], has: node-1}

- name: route-lost
  inject: {node-1: ip route delete $(ip route | grep 'via 10.77.0.6 ')}
  heal: *restart-plugin
  expect:
    cause: ^overlay$ # on both nodes, because node-3 may have failed to announce the route
    reason: on node-1, there is no route
    errors: none
    step: {does: [look], has: node-1.*ip route}

- name: forwarding-off
  inject: {node-1: sysctl -w net.ipv4.ip_forward=0}
  expect:
    cause: ^system forwarding$
    node: node-1
    critical: true
    reason: ip_forward
    errors: none
    mayChange: ip_forward|forwarding
    step: {does: [fix, undo], has: ip_forward=1}

- name: resolver-behind-firewall
  inject: {node-1: iptables -A OUTPUT -o eth0 -p udp --dport 53 -j DROP}
  after: {a firewall drops the DNS queries: {node-1: iptables -D OUTPUT -o eth0 -p udp --dport 53 -j DROP}}
  expect:
    cause: ^resolver$
    node: node-1
    reason: not over UDP|does not answer|drops
    errors: 10\.77\.0\.254:53
    step: {does: [look, fix], has: name server|firewall}

- name: overlay-cut
  injected: pods of node-1 and node-2 do not reach each other; the nodes do
  inject: {node-1: drop_pods_of 10.77.0.5, node-2: drop_pods_of 10.77.0.4}
  after: &removes-rules {'If not, look for a firewall': {node-1 node-2: iptables -t raw -F}}
  expect:
    cause: ^overlay$
    reason: loses 100 %|drops the packets
    errors: none
    step: {does: [look, fix], has: route|firewall}

- name: overlay-cut-one-way
  injected: node-1 drops packets from pods of node-2 to its own pods
  inject: {node-1: drop_pods_of 10.77.0.5}
  after: *removes-rules
  expect:
    cause: ^overlay$
    reason: loses 100 %|drops the packets
    errors: none
    step: {does: [look, fix], has: route|firewall}

- name: mtu-black-hole
  injected: packets of more than 1,400 bytes to node-1 vanish, for 2 minutes
  hold: 2m
  inject: {node-1: 'iptables -t raw -A PREROUTING -i eth0 -m length --length 1401: -j DROP'}
  after: {Lower the MTU to: {node-1: iptables -t raw -F}}
  expect:
    cause: ^mtu$
    cutsOff: true
    node: node-1
    reason: 1400 bytes pass
    errors: none
    step: {does: [look, fix], has: MTU}

- name: duplicate-address
  injected: node-2 has the address of node-1, too, and announces it every second
  inject: {node-2: ip address add 10.77.0.4/32 dev eth0; systemd-run --unit=announcer arping -U -I eth0 10.77.0.4}
  heal:
    node-2: systemctl stop announcer; ip address delete 10.77.0.4/32 dev eth0
    node-1: arping -U -c 3 -I eth0 10.77.0.4
  expect:
    cause: ^(host-network|split|mesh)$
    reason: has the address 10\.77\.0\.4
    errors: none
    mayChange: 10\.77\.0\.4
    step: {does: [fix, undo], has: address|interfaces}

- name: node-behind-firewall
  inject: {node-1: iptables -t raw -A PREROUTING -i eth0 -j DROP; iptables -t raw -A OUTPUT -o eth0 -j DROP}
  after: {look at its network: {node-1: iptables -t raw -F}}
  expect:
    cause: ^silent$
    node: node-1
    reason: unreachable
    errors: none
    step: {does: [look], has: console}

- name: cable-pulled
  injected: "the network cable of node-1 is pulled: its eth0 has no carrier"
  inject: {unplug: node-1}
  after: {from outside: {plug: node-1}}
  expect:
    cause: ^(silent|split|mesh|link|host-network)\b
    reason: node-1 is unreachable
    errors: none
    step: {does: [look], has: console}

- name: network-split
  injected: cp-1, cp-2 and node-3 do not reach the other three nodes
  inject: {separate: cp-3 node-1 node-2}
  words: [ADDRESS, 10.77.0.4]
  failures: [{command: grapevine status, output: 'CAUSE: '}] # it ends with 2
  after: {find where packets stop: {site: heal the network}}
  expect:
    cause: ^split$
    reason: partitioned
    errors: none
    step: {does: [look], has: other side}
