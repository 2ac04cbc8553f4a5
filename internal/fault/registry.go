package fault

// Registry is an image registry that fails, whatever image is requested.
const Registry Name = "registry"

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
		{On: Kubectl, Text: "Pods try again within 5 minutes. Delete those that cannot wait", Command: listWaitingPods.Command},
	},
}
