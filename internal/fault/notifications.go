package fault

// Notifications is a webhook or an Alertmanager that does not accept messages.
const Notifications Name = "notifications"

// ToKubernetes is the form of Notifications for node conditions and events that the API server refuses.
const ToKubernetes Form = "to-kubernetes"

// NotificationsKind declares Notifications. Its warnings break nothing, so they are no cause and send no message.
var NotificationsKind = &Kind{
	Name:      Notifications,
	Title:     "Notifications do not arrive",
	Area:      OtherArea,
	Level:     Ground, // on a higher level it would count as an effect, and turn another warning into a cause
	Each:      true,
	Early:     true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: OneFaultyNode, Text: "See what the receiver answers. The warning ends when it accepts a message", Command: "grapevine test-message"},
	},
	Forms: map[Form]Variant{
		ToKubernetes: {Title: "Kubernetes refuses conditions or events", Steps: []Step{{
			On:      Kubectl,
			Text:    "If another program sets the same conditions, find it under managedFields and remove it",
			Command: "kubectl get node {node} -o yaml --show-managed-fields",
		}}},
		InPod: {Steps: []Step{{
			On:      Kubectl,
			Text:    "See what the receiver answers. The warning ends when it accepts a message",
			Command: "kubectl -n NAMESPACE exec ds/grapevine -- /grapevine test-message",
		}}},
	},
}
