package screen

import "testing"

func TestHints(t *testing.T) {
	for text, want := range map[string]string{
		"More: grapevine status n1; grapevine runbook dns": "More: kubectl grapevine status n1; kubectl grapevine runbook dns",
		"grapevine members lists them":                     "kubectl grapevine members lists them",
		"see kubectl grapevine status --help":              "see kubectl grapevine status --help",
		"`grapevine check --explain dns` says":             "`grapevine check --explain dns` says",
		"kubectl exec ds/grapevine -- /grapevine status":   "kubectl exec ds/grapevine -- /grapevine status",
		"grapevine reports nothing":                        "grapevine reports nothing",
	} {
		if got := (Screen{Plugin: true}).Hints(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := (Screen{}).Hints(text); got != text {
			t.Errorf("without kubectl: got %q, want %q", got, text)
		}
	}
}
