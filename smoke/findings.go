package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// judgeClients records the steps that the clients have taken.
func (r *run) judgeClients() {
	reports := make([]ClientReport, len(r.report.Nodes))
	for i, name := range r.podNames(roleClient) {
		report, err := readClientReport(r.pods[name])
		if err != nil {
			node := r.report.Nodes[i]
			r.recordStep(StepRuntime, 0, verdictf(health.Critical, "the client on %s left no result: %v", node, err).onNodes(node))
			return
		}
		reports[i] = report
	}
	longest := 0.0
	for _, step := range r.settings.clientSteps() {
		seconds := 0.0
		var verdicts []verdict
		for i := range reports {
			finding := reports[i].finding(step)
			seconds = max(seconds, finding.Seconds)
			verdicts = append(verdicts, judgeFinding(r.report.Nodes, i, finding))
		}
		r.recordStep(step, seconds, joinVerdicts(verdicts))
		longest = max(longest, seconds)
	}
	// StepRuntime has waited for the clients to end, so its time includes these steps.
	r.subtractTime(StepRuntime, longest)
}

// readClientReport reads the termination message of a client.
func readClientReport(p *corev1.Pod) (ClientReport, error) {
	var report ClientReport
	if p == nil || smokeContainer(p).State.Terminated == nil {
		return report, errors.New("its pod no longer exists")
	}
	message := smokeContainer(p).State.Terminated.Message
	if err := json.Unmarshal([]byte(message), &report); err != nil {
		return report, fmt.Errorf("its termination message is %q", text.Clip(message, 100))
	}
	return report, nil
}

// finding returns what the client has found in a step.
func (c *ClientReport) finding(step string) Finding {
	for _, f := range c.Findings {
		if f.Step == step {
			return f
		}
	}
	return Finding{Step: step, Problem: "it was not tried: the image has another version"}
}

// judgeFinding judges what the client on nodes[client] has found.
func judgeFinding(nodes []string, client int, f Finding) verdict {
	if f.Problem == "" {
		return verdict{}
	}
	status := health.Critical
	if f.Partial {
		status = health.Warning
	}
	node := nodes[client]
	problem := text.Clip(f.Problem, 400)
	if f.Step == StepTCP || f.Step == StepUDP {
		peer := nodes[len(nodes)-1-client]
		return verdictf(status, "from %s to %s: %s", node, peer, problem).onNodes(slices.Compact([]string{node, peer})...)
	}
	return verdictf(status, "from %s: %s", node, problem).onNodes(node)
}

// runSingleTest runs a pod that takes one step, and judges what it has found.
func (r *run) runSingleTest(ctx context.Context, pod *corev1.Pod, node string) verdict {
	if v := r.createObject(ctx, podResource, pod, nil); !v.passed() {
		return v
	}
	if v := r.waitForPods(ctx, []string{pod.Name}, hasSucceeded); !v.passed() {
		return v
	}
	report, err := readClientReport(r.pods[pod.Name])
	if err != nil {
		return verdictf(health.Critical, "the pod %s left no result: %v", pod.Name, err).onNodes(node)
	}
	if len(report.Findings) == 0 || report.Findings[0].Problem == "" {
		return verdict{}
	}
	return verdictf(health.Critical, "from %s: %s", node, text.Clip(report.Findings[0].Problem, 400)).onNodes(node)
}
