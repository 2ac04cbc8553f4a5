package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestReportFitsTerminationMessage has a client that reaches nothing.
func TestReportFitsTerminationMessage(t *testing.T) {
	report := ClientReport{Node: strings.Repeat("n", 253)}
	for _, step := range []string{StepTCP, StepUDP, StepService, StepDNS, StepAPI} {
		report.Findings = append(report.Findings, Finding{Step: step, Seconds: 1.0 / 3, Problem: strings.Repeat("x", maxProblemLength)})
	}
	encoded, err := json.Marshal(report)
	const kubeletLimit = 4096
	if err != nil || len(encoded) > kubeletLimit {
		t.Errorf("%d bytes, %v", len(encoded), err)
	}
}

// TestUnknownStep has an image that is older than the program that makes the run.
func TestUnknownStep(t *testing.T) {
	task := Task{Seconds: 1, Steps: []string{"new"}}
	report := task.runClient(t.Context())
	if problem := report.finding("new").Problem; !strings.Contains(problem, "older than this program") {
		t.Error(problem)
	}
	if problem := report.finding("newer").Problem; !strings.Contains(problem, "another version") {
		t.Error(problem)
	}
}

func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		err := retry(t.Context(), time.Second, func(context.Context) error {
			attempts++
			if attempts < 3 {
				return errors.New("not yet")
			}
			return nil
		})
		if err != nil || attempts != 3 {
			t.Errorf("%v after %d attempts", err, attempts)
		}

		// The last attempt is interrupted, so the error of the one before says more.
		ctx, cancel := context.WithTimeout(t.Context(), 1050*time.Millisecond)
		defer cancel()
		err = retry(ctx, time.Second, func(ctx context.Context) error {
			if deadline, _ := ctx.Deadline(); time.Until(deadline) == time.Second {
				return errors.New("connection refused")
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if err == nil || err.Error() != "connection refused" {
			t.Error(err)
		}
	})
}

func TestPodWithoutTask(t *testing.T) {
	for _, task := range []string{"nonsense", "{}", `{"key": "k"}`} {
		err := Pod(t.Context(), roleClient, task, nil)
		if err == nil || !strings.Contains(err.Error(), TaskVariable) {
			t.Errorf("%s: %v", task, err)
		}
	}
}

func TestVolume(t *testing.T) {
	task := Task{Key: "k", Run: "r", Dir: t.TempDir()}
	try.Must(t, task.checkVolume(t.Context()))
	task.Dir += "/missing"
	if err := task.checkVolume(t.Context()); err == nil || !strings.HasPrefix(err.Error(), "writing to the volume failed: ") {
		t.Errorf("without a volume: %v", err)
	}
}
