package kubeadm

// ExpireCertificate is a command that signs the certificate of the API server again, so that it expires at once.
const ExpireCertificate = `cd /etc/kubernetes/pki
openssl x509 -in apiserver.crt -x509toreq -signkey apiserver.key -copy_extensions copyall -out /tmp/apiserver.csr
openssl x509 -req -in /tmp/apiserver.csr -copy_extensions copyall -CA ca.crt -CAkey ca.key -CAcreateserial -days 0 -out apiserver.crt
crictl stop $(crictl ps -q --name '^kube-apiserver$')`

// FillConnectionTable is a command that adds connections until the kernel rejects them. conntrack keeps its whole input in memory, so it gets
// 10,000 connections at a time.
const FillConnectionTable = `for host in $(seq 250); do
	seq 10000 | sed "s/.*/-I -p udp -s 127.0.1.$host -d 127.0.2.1 --sport & --dport 9 -t 600 -u ASSURED,SEEN_REPLY/" |
		conntrack --load-file - >/tmp/conntrack 2>&1 || break
done
grep 'not enough memory' /tmp/conntrack`

// SharedConnectionLimit is the limit of the connection tracking table, which is that of this computer: its kernel
// does not let a machine change it.
var SharedConnectionLimit = Failure{Command: "sysctl -w net.netfilter", Output: `key "net.netfilter.nf_conntrack_max"`}

// CriticalStatus is grapevine status, which ends with 2 if it shows a critical cause.
var CriticalStatus = Failure{Command: "grapevine status", Output: "CAUSE: "}

// AwaitEtcd returns when the member of a node is healthy.
const AwaitEtcd = "until curl -m 5 -fs http://127.0.0.1:2381/health; do sleep 1; done"
