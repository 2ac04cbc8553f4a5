package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Admission is an admission webhook that fails all calls.
const Admission Name = "admission"

// The forms of Admission.
const (
	Misconfigured Form = "misconfigured" // its certificate is not trusted, or its Service does not exist
)

// ignorePatch has the arguments of kubectl patch that let the API server skip a webhook if it fails.
const ignorePatch = `-p '{"webhooks":[{"name":"'WEBHOOK'","failurePolicy":"Ignore"}]}'`

var ignoreWebhook = Step{
	On:      Kubectl,
	Does:    Fix,
	Text:    "If you cannot wait, and can safely do without {subject}, set its failurePolicy to Ignore until it works",
	Command: "kubectl patch CONFIGURATION " + ignorePatch,
}

// AdmissionKind declares Admission.
var AdmissionKind = &Kind{
	Name:        Admission,
	Title:       "An admission webhook fails",
	Area:        ControlPlaneArea,
	Level:       Top,
	Global:      true,
	Uses:        []Use{{Fault: Service}, {Fault: Tokens, AnyNode: true}},
	Reasons:     []Form{Misconfigured},
	Each:        true,
	ChangedBy:   []Thing{APIServerSetup},
	Placeholder: "WEBHOOK",
	Logs:        []Log{{Program: distro.APIServer, Topics: []string{"{subject}"}}},
	Steps: []Step{
		{On: Kubectl, Text: "Find the pods of {subject}, and repair them", Command: "kubectl get pods -A -o wide"},
		ignoreWebhook,
	},
	Forms: map[Form]Variant{
		Misconfigured: {Steps: []Step{
			{On: Kubectl, Text: "See the configuration of the webhook", Command: "kubectl get CONFIGURATION -o yaml"},
			{Text: "Correct the caBundle or Service of {subject}, or renew its certificate. If the webhook was uninstalled, delete its configuration"},
			ignoreWebhook,
		}},
	},
}
