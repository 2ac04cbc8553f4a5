package fault

import (
	"path"
	"slices"
	"strings"
)

// Certificates is a certificate that is not valid, or expires soon.
const Certificates Name = "certificates"

// The forms of Certificates.
const (
	Authority     Form = "authority"      // the certificate of a certificate authority
	KubeletClient Form = "kubelet-client" // the certificate with which a kubelet logs in
	KubeletServer Form = "kubelet-server" // the one that it shows to others
)

// forEachRequest runs kubectl with the pending requests of a kubelet for a serving certificate.
const forEachRequest = "kubectl get csr | awk '/kubelet-serving.*Pending/ && $4 == user {print $1}' user=system:node:{node} | xargs -r kubectl "

// CertificatesKind declares Certificates.
var CertificatesKind = &Kind{
	Name:      Certificates,
	Title:     "A certificate has expired, or will soon",
	Area:      ControlPlaneArea,
	Level:     Ground,
	Uses:      []Use{{Fault: Clock}},
	Early:     true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: FaultyNode, IsExact: true, Does: Fix, Text: "Renew the certificates", Command: "{renew certificates}"},
		{On: FaultyNode, Does: Fix, Text: "Restart what uses the certificates", Command: "{restart control plane}"},
		{On: FaultyNode, Does: Fix, Text: "Replace your own copy of the kubeconfig, too", Command: "{copy kubeconfig}"},
	},
	Forms: map[Form]Variant{
		Authority: {Steps: []Step{
			{On: Server, IsExact: true, Does: Fix, Text: "Renew the certificate authority", Command: "{renew CA}"},
			{On: Server, Does: Fix, Text: "Renew the certificates that the CA has signed, and restart what uses them", Command: "{renew certificates}; {restart control plane}"},
			{On: FaultyNode, Does: Fix, Text: "Copy the new ca.crt to the same place on each node. Then make the kubelet trust it", Command: "{trust CA}"},
		}},
		KubeletClient: {Steps: []Step{
			{On: Server, Does: Fix, Text: "Create a new certificate for the kubelet", Command: "{new kubelet certificate}"},
			{Text: "Copy the file kubelet-client-current.pem to /var/lib/kubelet/pki/ on {node}"},
			{On: FaultyNode, Text: "Restart the kubelet", Command: "{restart kubelet}"},
		}},
		KubeletServer: {Steps: []Step{
			{On: Kubectl, Text: "See whether the kubelet has requested a new certificate", Command: forEachRequest + "describe csr"},
			{On: Kubectl, Does: Fix, Text: "If the request has only names and addresses of {node}, approve it", Command: forEachRequest + "certificate approve"},
		}},
	},
}

// certificateUsers has the names of files, without their extension, and of directories whose certificates one component uses.
var certificateUsers = []struct {
	names  []string
	breaks []Name
}{
	{[]string{"scheduler", "kube-scheduler", "client-scheduler"}, []Name{Scheduler}},
	{[]string{"controller", "controller-manager", "kube-controller-manager", "client-controller"}, []Name{ControllerManager}},
	{[]string{"apiserver", "kube-apiserver", "serving-kube-apiserver", "apiserver-etcd-client", "front-proxy-client"}, []Name{APIServer}},
	{[]string{"etcd"}, []Name{Etcd, EtcdQuorum}},
}

// BrokenByCertificate returns the faults that follow when the certificate in a file is not valid. It returns nil if the
// path does not say who uses it, or if many do: most checks log in with the certificate of the kubelet.
func BrokenByCertificate(file string) []Name {
	parts := strings.Split(strings.TrimSuffix(file, path.Ext(file)), "/")
	for _, name := range slices.Backward(parts) {
		for _, user := range certificateUsers {
			if slices.Contains(user.names, name) {
				return user.breaks
			}
		}
	}
	return nil
}
