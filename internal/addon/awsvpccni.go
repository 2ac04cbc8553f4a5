package addon

// awsVPC is the Amazon VPC CNI plugin.
var awsVPC = &Addon{
	Name:      "aws-vpc-cni",
	Provides:  PodNetwork,
	Workloads: []string{"aws-node"},
	Processes: []string{"aws-k8s-agent", "aws-vpc-cni", "aws-cni"},
	LogFiles:  []string{"/var/log/aws-routed-eni/ipamd.log"},
}
