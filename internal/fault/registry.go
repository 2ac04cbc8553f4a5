package fault

// Registry is an image registry that fails, whatever image is requested.
const Registry Name = "registry"

// DeadProxy is the form of Registry in which the HTTP proxy of the container runtime fails.
const DeadProxy Form = "proxy"

var retryPulls = Step{On: Kubectl, Does: Fix, Text: "Delete the pods that cannot wait. The others try again within 5 minutes", Command: listWaitingPods.Command}

// RegistryKind declares Registry.
var RegistryKind = &Kind{
	Name:        Registry,
	Title:       "A registry does not deliver images",
	Area:        NodeArea,
	Level:       Outside,
	Uses:        []Use{{Fault: Resolver}},
	Each:        true,
	ChangedBy:   []Thing{RuntimeSetup, ResolverFiles, InstallerFiles},
	Placeholder: "REGISTRY",
	Steps: []Step{
		{On: FaultyNode, Text: "See whether the registry answers. The status 401 is normal without credentials", Command: "curl -m 10 -sSI https://{subject}/v2/"},
		{Text: "If the registry does not answer, repair it, or the proxy or firewall in front of it. Otherwise check its pull limit, the credentials, and the mirrors of the runtime"},
		retryPulls,
	},
	Forms: map[Form]Variant{
		DeadProxy: {Title: "The proxy of the container runtime fails", Steps: []Step{
			{Text: "If the address of the proxy is right, repair the proxy or the network to it"},
			{Text: "If the address or the password is wrong, correct HTTP_PROXY and HTTPS_PROXY of the container runtime on {node}. It reads them when it starts"},
			retryPulls,
		}},
	},
}
