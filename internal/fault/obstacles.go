package fault

// The forms that Overlay, Service and DNS share: what stops the packets of pods.
const (
	Firewall     Form = "firewall"       // a chain of the node's firewall drops them
	NoForwarding Form = "no-forwarding"  // a setting of the kernel is off
	SilentToPods Form = "silent-to-pods" // the probe pod gets no answer, and the reason is not known
)

// IsObstacle reports whether a node has found in its own kernel what stops the packets.
func (f Form) IsObstacle() bool { return f == Firewall || f == NoForwarding }

// The blanks of Firewall. They are only filled in if a command of ufw lets the packets pass.
const (
	UFWBlank         Blank = "DIRECTION" // "in", "out" or Routed; the other blanks are not for Routed
	SourceBlank      Blank = "FROM"
	DestinationBlank Blank = "TO"
	PortBlank        Blank = "PORT"
	ProtocolBlank    Blank = "PROTOCOL"
)

// Routed is what ufw calls the packets that a node forwards.
const Routed = "routed"

var firewallVariant = Variant{Steps: []Step{
	{
		On: FaultyNode, Does: Fix, IsExact: true, If: UFWBlocksPort,
		Text:    "Open the port in ufw for the other nodes",
		Command: "ufw prepend allow DIRECTION from FROM to TO port PORT proto PROTOCOL",
	},
	{On: FaultyNode, Does: Fix, If: UFWBlocksRouting, Text: "Let ufw forward packets", Command: "ufw default allow routed"},
	{On: FaultyNode, Text: "See the rules of the firewall that drop packets", Command: "nft list ruleset | grep -E '^table|chain|drop|reject' | grep -v 'chain KUBE-'"},
	{Text: "Delete any firewall rule that drops the packets, or accept the pod network before it. Do that in the program that has set the rule"},
}}

var noForwardingVariant = Variant{Steps: []Step{
	{On: FaultyNode, Text: "Find the file that turns the setting off", Command: "grep -rsE 'forward|bridge-nf-call' /etc/sysctl.conf /etc/sysctl.d /usr/lib/sysctl.d"},
	{Text: "Change the setting to 1 in that file, and with sysctl -w"},
}}

// Silence alone must not get a node replaced, so this form sets no condition.
var silentToPodsVariant = Variant{Remote: true, Steps: []Step{
	{On: FaultyNode, Text: "Look for a firewall rule that drops forwarded packets", Command: "iptables-save -c | grep -E 'DROP|REJECT'"},
	{On: Kubectl, Text: "If no rule drops the packets, look for a network policy that applies to the probe pods, also among those of the CNI plugin", Command: "kubectl get networkpolicies -A"},
	{On: Kubectl, Does: Fix, Text: "If no rule or policy blocks the pods, delete the pod of the CNI plugin on {node}", Command: "{network plugin}"},
}}
