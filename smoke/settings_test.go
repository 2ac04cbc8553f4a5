package smoke

import (
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestSettings(t *testing.T) {
	for _, c := range []struct {
		wantErr string
		edit    func(*Settings)
	}{
		{"", func(*Settings) {}},
		{`namespace: "No" is not a valid`, func(s *Settings) { s.Namespace = "No" }},
		{`namespace: "kube-system" has other pods`, func(s *Settings) { s.Namespace = "kube-system" }},
		{`image: "" is not a valid`, func(s *Settings) { s.Image = "" }},
		{`image: "a b" is not a valid`, func(s *Settings) { s.Image = "a b" }},
		{`image: "a;b" is not a valid`, func(s *Settings) { s.Image = "a;b" }},
		{`pull_policy: "never" is not one of IfNotPresent`, func(s *Settings) { s.PullPolicy = "never" }},
		{`priority_class: "High" is not a valid`, func(s *Settings) { s.PriorityClass = "High" }},
		{`namespace: "default" has other pods`, func(s *Settings) { s.Namespace = "default" }},
		{`image: "ä" is not a valid`, func(s *Settings) { s.Image = "ä" }},
		{`image: "aaa`, func(s *Settings) { s.Image = strings.Repeat("a", 501) }},
		{`pull_secrets: "No" is not a valid`, func(s *Settings) { s.PullSecrets = []string{"No"} }},
		{`steps.storage_class: "No" is not a valid`, func(s *Settings) { s.Steps.StorageClass = "No" }},
		{"", func(s *Settings) {
			s.Steps.Volume = true
			s.Steps.StorageClass = "fast"
		}},
		{"patience: 6m0s is not between", func(s *Settings) { s.Patience = 6 * time.Minute }},
		{"patience: 1s is not between", func(s *Settings) { s.Patience = time.Second }},
		{"deadline: 40s is less than three times", func(s *Settings) { s.Deadline = 40 * time.Second }},
		{"steps.storage_class: needs volume: true", func(s *Settings) { s.Steps.StorageClass = "fast" }},
	} {
		s := Default()
		c.edit(&s)
		err := s.Validate()
		if c.wantErr == "" && err != nil || c.wantErr != "" && (err == nil || !strings.HasPrefix(err.Error(), c.wantErr)) {
			t.Errorf("%v, want %s", err, c.wantErr)
		}
	}
}

// TestManifest compares the objects in deploy/smoke.yaml with those that a run creates if they do
// not exist.
func TestManifest(t *testing.T) {
	content, err := os.ReadFile("../deploy/smoke.yaml")
	try.Must(t, err)
	manifests := strings.Split(string(content), "\n---\n")
	type object struct {
		Metadata struct {
			Name   string
			Labels map[string]string
		}
		Spec struct{ Hard map[string]string }
	}
	for i, created := range []any{namespaceObject("grapevine-smoke"), quotaObject()} {
		var inManifest, inRun object
		try.Must(t, yaml.Unmarshal([]byte(manifests[i]), &inManifest))
		encoded, err := json.Marshal(created)
		try.Must(t, err)
		try.Must(t, json.Unmarshal(encoded, &inRun))
		if !reflect.DeepEqual(inManifest, inRun) {
			t.Errorf("the manifest has %v, a run creates %v", inManifest, inRun)
		}
	}
}
