package fault

// Smoke is a failing smoke test.
const Smoke Name = "smoke"

// The forms of Smoke.
const (
	Webhook Form = "webhook" // that has to agree to changes, and does not answer
)

// findWebhook prints the configurations that have a webhook, as KIND/NAME.
const findWebhook = "kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations -o 'custom-columns=:kind,:metadata.name,:webhooks[*].name'" +
	` | awk 'index(","$3",", name) {print $1"/"$2}' name=,WEBHOOK,`

// SmokeKind declares Smoke.
var SmokeKind = &Kind{
	Name:      Smoke,
	Title:     "New pods do not work",
	Area:      OtherArea,
	Level:     Top,
	Global:    true,
	Uses:      []Use{{Fault: Admission, AnyNode: true}, {Fault: Scheduling, AnyNode: true}},
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{Text: "Run the smoke test again, and begin with the first step that fails", Command: "grapevine smoke"},
	},
	Forms: map[Form]Variant{
		Webhook: {Steps: []Step{
			{On: Kubectl, Text: "Find the configuration of the webhook WEBHOOK", Command: findWebhook},
			{
				On:      Kubectl,
				Does:    Fix,
				Text:    "If you can safely do without the webhook, let the API server ignore it for now",
				Command: findWebhook + " | xargs -r kubectl patch " + ignorePatch,
			},
			{On: Kubectl, Does: Fix, Text: "Repair the pods of the webhook, and set failurePolicy to Fail again", Command: "kubectl get pods -A -o wide"},
		}},
	},
}
