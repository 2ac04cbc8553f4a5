package fault

// Form tells apart what has the same name but needs other steps. It is empty where the steps are
// the same.
type Form string

// The forms that checks report.
const (
	NotRunning  Form = "not-running" // connections are refused
	Proxy       Form = "proxy"       // the same of a proxy for the API server, on the node that uses it
	Balancer    Form = "balancer"    // the address of the API servers, which does not lead to them
	Unresolved  Form = "unresolved"  // the name of the API servers
	ShutsDown   Form = "shuts-down"  // it finishes the requests that it has
	Hangs       Form = "hangs"       // it accepts connections, and does not answer
	Defragments Form = "defragments" // an etcd member that is busy with that
	QuotaUsed   Form = "quota-used"  // of the database of etcd

	Authority     Form = "authority"      // the certificate of a certificate authority
	KubeletClient Form = "kubelet-client" // the certificate with which a kubelet logs in
	KubeletServer Form = "kubelet-server" // the one that it shows to others

	Deleted     Form = "deleted"      // a node that has no object in the API
	SameAddress Form = "same-address" // two nodes have one

	SameName     Form = "same-name"     // two agents have one
	WrongAddress Form = "wrong-address" // at which other nodes do not reach an agent
	InvalidKeys  Form = "invalid-keys"  // or certificates, of the mesh
	OtherKey     Form = "other-key"     // than the other agents have

	NeverRan    Form = "never-ran"
	Crashes     Form = "crashes"
	NoEndpoints Form = "no-endpoints" // a Service without a pod that is ready
	NoPodImage  Form = "no-pod-image" // the container runtime has lost the image that every pod needs
	NoPlugin    Form = "no-plugin"    // the container runtime has no network plugin

	EtcdData      Form = "etcd-data"     // a file system that only etcd uses
	NoInodes      Form = "no-inodes"     // a file system with space, but too many files
	NetworkFiles  Form = "network-files" // a network file system that does not respond
	Forwarding    Form = "forwarding"
	FailedService Form = "failed-service"
	TableFull     Form = "table-full" // of tracked connections
	Webhook       Form = "webhook"    // that has to agree to changes, and does not answer
	InPod         Form = "in-pod"     // an agent that runs in a pod
)
