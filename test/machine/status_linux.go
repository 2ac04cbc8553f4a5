package machine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// Status asks the agent of the machine for the status of the cluster.
func (m *Machine) Status(ctx context.Context) (*diagnosis.Status, error) {
	// The exit code says whether all is well.
	output, typeErr := m.Type(ctx, "grapevine status --output=json")
	status := &diagnosis.Status{}
	if err := json.Unmarshal([]byte(output), status); err != nil || status.Node == "" {
		return nil, fmt.Errorf("asking the agent of %s: %w", m.Name, errors.Join(err, typeErr))
	}
	return status, nil
}

// Complaints returns the IDs of all causes and unexplained problems, except for two that may be true: the machines have
// no time service, and the disk of this computer, which they use, may be full.
func Complaints(s *diagnosis.Status) []string {
	var ids []string
	for _, cause := range s.Causes {
		ids = append(ids, cause.ID)
	}
	for _, group := range s.Unexplained {
		ids = append(ids, group.ID)
	}
	return slices.DeleteFunc(ids, func(id string) bool {
		return strings.HasPrefix(id, string(fault.Clock)) || strings.HasPrefix(id, string(fault.FullDisk))
	})
}

// ExpectNoComplaints asks the agents of all machines for a while. They may report only what is true.
func ExpectNoComplaints(t *testing.T, machines []*Machine, duration time.Duration) {
	t.Helper()
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(5 * time.Second) {
		for _, m := range machines {
			status, err := m.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if complaints := Complaints(status); len(complaints) > 0 {
				t.Fatalf("%s reports %q:\n%s", m.Name, complaints, report.Text(status))
			}
		}
	}
}

// Await asks the agent of the machine for the status until found returns true.
func (m *Machine) Await(t *testing.T, what string, found func(*diagnosis.Status) bool) (status *diagnosis.Status) {
	t.Helper()
	try.Every(time.Second).Until(t, m.Name+" reports "+what, func(ctx context.Context) (err error) {
		status, err = m.Status(ctx)
		if err == nil && !found(status) {
			return errors.New(report.Text(status))
		}
		return err
	})
	return status
}

// AwaitHealthy returns when the agents of all machines have found each other and do not complain.
func AwaitHealthy(t *testing.T, machines []*Machine) {
	t.Helper()
	for _, m := range machines {
		m.Await(t, "a healthy cluster", func(s *diagnosis.Status) bool {
			return s.Partition.Up == len(machines) && len(Complaints(s)) == 0
		})
	}
}
