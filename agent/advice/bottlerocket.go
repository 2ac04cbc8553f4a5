package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

// Bottlerocket writes /etc from its settings at each boot, so changes go through apiclient.
var bottlerocketProcedures = procedures{
	{fault.Certificates, ""}:                  replaceNode,
	{fault.Certificates, fault.KubeletClient}: replaceNode,
	{fault.Certificates, fault.Authority}:     replaceCA,
	{fault.Docker, anyForm}:                   withoutDocker,
	{fault.Split, ""}:                         askOtherSide,
	{fault.Clock, ""}: {
		{On: fault.FaultyNode, Text: "See which time servers the node asks. Let the node reach them, or set others", Command: "apiclient get settings.ntp"},
		{On: fault.FaultyNode, Text: "See what the time service logs", Command: "journalctl --no-pager -u chronyd -n 30"},
	},
	{fault.CRI, fault.NoPodImage}: {
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Load the image that every pod needs by a restart of the kubelet", Command: "{restart kubelet}"},
	},
	{fault.System, fault.Forwarding}: {
		{
			On:      fault.FaultyNode,
			Does:    fault.Fix,
			Text:    "Let the kernel forward packets between pods, also after a reboot",
			Command: `apiclient set --json '{"kernel":{"sysctl":{"net.ipv4.ip_forward":"1"}}}'`,
		},
	},
	{fault.System, fault.BridgeUnfiltered}: {
		{
			On:      fault.FaultyNode,
			Does:    fault.Fix,
			Text:    "Let the rules of Services apply to the bridge of the pods, also after a reboot",
			Command: `modprobe br_netfilter; apiclient set --json '{"kernel":{"sysctl":{"SYSCTL":"1"}}}'`,
		},
	},
	{fault.Any, fault.NoForwarding}: {
		{On: fault.FaultyNode, Text: "See the settings of the kernel", Command: "apiclient get settings.kernel"},
		{Text: "Change the setting that the message names to 1 with apiclient set, and in the user data of new nodes"},
	},
}
