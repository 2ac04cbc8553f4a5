package k3s

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/lasterror"
	"github.com/grapevine-mesh/grapevine/test/judge"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const containerdLog = "/var/lib/rancher/k3s/agent/containerd/containerd.log"

// agentLogs has the commands that print the logs of an agent, by the paths at which a node without a journal has them.
var agentLogs = map[string]string{
	"/var/log/k3s-agent.log": "journalctl --no-pager --output=cat --lines=150 _SYSTEMD_UNIT=k3s-agent.service",
	containerdLog:            "tail -n 30 " + containerdLog,
}

func (s scenario) file(name string) string {
	return filepath.Join("testdata", s.name, filepath.Base(name))
}

// hasLogs reports whether the reason is in a log. All such faults are on an agent.
func (s scenario) hasLogs() bool { return s.expect.Errors != judge.None }

// record writes the status to testdata, and the logs that have the reason.
func (c *Cluster) record(t *testing.T, s scenario) {
	try.Must(t, os.MkdirAll(filepath.Dir(s.file("status.json")), 0o755))
	for path, command := range agentLogs {
		if s.hasLogs() {
			content, err := c.Node(s.expect.Node).Type(t.Context(), command)
			try.Must(t, err)
			try.Must(t, os.WriteFile(s.file(path), []byte(content), 0o644))
		}
	}
	status, err := c.Node(s.observer).Status(t.Context())
	try.Must(t, err)
	status.Recovered = nil
	content, err := json.Marshal(status)
	try.Must(t, err)
	try.Must(t, os.WriteFile(s.file("status.json"), append(content, '\n'), 0o644))
}

// TestRecorded finds the errors and the causes again in what make test-k3s RECORD=1 has written, and judges them.
func TestRecorded(t *testing.T) {
	for _, s := range slices.Concat(withSQLite, withEtcd) {
		t.Run(s.name, func(t *testing.T) {
			try.Must(t, s.expect.Validate())
			content, err := os.ReadFile(s.file("status.json"))
			try.Must(t, err)
			status := &diagnosis.Status{}
			try.Must(t, json.Unmarshal(content, status))
			if s.hasLogs() {
				s.findErrorsAgain(t, status)
			}
			diagnosis.New(collectors.Faults()).Diagnose(status)
			j := judge.New(s.expect, s.observer, nil)
			j.Add(status)
			if mistakes := j.Verdict(report.Text(status)); len(mistakes) > 0 {
				t.Errorf("%q:\n%s", mistakes, report.Text(status))
			}
		})
	}
}

// findErrorsAgain replaces the lines of the kubelet and the runtime by those that the recorded logs give.
func (s scenario) findErrorsAgain(t *testing.T, status *diagnosis.Status) {
	contents := map[string]string{"/var/lib/rancher/k3s/agent/kubelet.kubeconfig": "{}"}
	for path := range agentLogs {
		content, err := os.ReadFile(s.file(path))
		try.Must(t, err)
		contents[path] = string(content)
	}
	files := checktest.Node(t, contents).Files
	for path := range agentLogs {
		try.Must(t, os.Chtimes(files.Path(path), status.Time, status.Time))
	}
	kinds := map[fault.Name]*fault.Kind{fault.Kubelet: fault.KubeletKind, fault.CRI: fault.CRIKind}
	for i := range status.Problems {
		p := &status.Problems[i]
		if kind := kinds[p.Fault]; kind != nil && p.Node == s.expect.Node {
			problem := p.Result
			problem.Began, problem.Observed = p.Start(), status.Time
			p.Log = lasterror.Find(t.Context(), files, kind, &problem)
		}
	}
}
