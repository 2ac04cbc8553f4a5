// Package alerttest has what the tests of all notifications share.
package alerttest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
)

// ReleasedIncident diagnoses a status that a released version has saved, with only the problems of these subjects.
// It has only three nodes, so that n2, whose status it is, is one of those that send.
func ReleasedIncident(t *testing.T, saved []byte, subjects ...string) diagnosis.Status {
	t.Helper()
	return Diagnose(t, saved, func(s *diagnosis.Status) {
		s.Problems = slices.DeleteFunc(s.Problems, func(p diagnosis.Problem) bool { return !slices.Contains(subjects, p.Subject) })
		s.Nodes = slices.DeleteFunc(s.Nodes, func(n diagnosis.Node) bool { return !slices.Contains([]string{"n2", "n3", "n4"}, n.Node) })
	})
}

// WithOwnLinks returns a sample with links to n2, the agent that has saved the incident. Version 0.2.0 links to the
// runbooks in the repository, and the samples of 0.3.0 were sent by other agents.
func WithOwnLinks(sample []byte) []byte {
	const n2 = "http://127.0.0.2:9797"
	runbook := regexp.MustCompile(`https://[^"]*(/runbooks/[a-z-]+)\.md`)
	agent := regexp.MustCompile(`http://127\.0\.0\.\d+:9797`)
	return agent.ReplaceAll(runbook.ReplaceAll(sample, []byte(n2+"$1")), []byte(n2))
}

// Incidents returns the saved incidents of the diagnosis, by the name of their file.
func Incidents(t *testing.T) map[string][]byte {
	t.Helper()
	files, err := filepath.Glob("../../diagnosis/testdata/incidents/*.expect.json")
	if len(files) == 0 {
		t.Fatalf("no incidents: %v", err)
	}
	incidents := map[string][]byte{}
	for _, file := range files {
		file = strings.TrimSuffix(file, ".expect.json") + ".json"
		incidents[file], err = os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
	}
	return incidents
}

// Diagnose finds the causes in a saved status, after change has edited it. change may be nil.
func Diagnose(t *testing.T, saved []byte, change func(*diagnosis.Status)) diagnosis.Status {
	t.Helper()
	var s diagnosis.Status
	if err := json.Unmarshal(saved, &s); err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(&s)
	}
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	return s
}

// CompareJSON fails the test if two documents differ in anything but the field with the ignored name.
func CompareJSON(t *testing.T, want, got []byte, ignored string) {
	t.Helper()
	parse := func(content []byte) (document any) {
		if err := json.Unmarshal(content, &document); err != nil {
			t.Fatalf("%v: %s", err, content)
		}
		return document
	}
	ignore := cmpopts.IgnoreMapEntries(func(name string, _ any) bool { return name == ignored })
	if diff := cmp.Diff(parse(want), parse(got), ignore); diff != "" {
		t.Errorf("want (-), got (+):\n%s", diff)
	}
}

// Inbox accepts each request without using the network, and receives its body.
type Inbox chan []byte

// RoundTrip implements http.RoundTripper.
func (in Inbox) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	in <- body
	return httptest.NewRecorder().Result(), nil
}
