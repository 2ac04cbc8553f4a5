package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// statusOptions are the flags of the command status.
type statusOptions struct {
	client
	file  string // of --from; "" to ask an agent
	node  string // "" for all
	watch bool
	wait  time.Duration // 0: do not wait

	allContexts bool
	allTimeout  time.Duration
}

func statusCommand() *cobra.Command {
	var o statusOptions
	cmd := &cobra.Command{
		Use:   "status [NODE]",
		Short: "Show what is wrong in the cluster, and what to do",
		Long: `Show what is wrong in the cluster: root causes first, with what to do.
With the name of a node, show what concerns that node, and its measurements.
Exits 0 ok, 1 warning, 2 critical, 3 unknown.`,
		GroupID:           groupCluster,
		Args:              nodeArg(&o.node),
		ValidArgsFunction: completeFirst(o.completeNodes),
		RunE:              runs(o.run),
	}
	o.addFlags(cmd)
	o.output.addFlags(cmd, "json")
	parsedFlag(cmd.Flags(), "from", "", "Read a `FILE` written by -o json instead of asking an agent; - is standard input.", func(file string) error {
		o.file = cmp.Or(file, "-")
		return nil
	})
	cmd.Flags().StringVar(&o.node, "node", "", "The same as NODE.")
	cmd.Flags().BoolVarP(&o.watch, "watch", "w", false, "Show it again every two seconds, until interrupted.")
	valueFlag(cmd.Flags(), &o.wait, parseDuration, "wait", "", "Wait until the status is OK, at most for a time such as 5m. Then the exit code is 0.")
	cmd.Flags().BoolVar(&o.allContexts, "all-contexts", false, "Show one row for each cluster of the kubeconfig, the worst first.")
	valueFlag(cmd.Flags(), &o.allTimeout, parseDuration, "timeout", connectTimeout.String(), "How long --all-contexts waits for all clusters together.")
	completeFlag(cmd, "node", o.completeNodes)
	return cmd
}

func (o *statusOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	isRepeated := o.watch || o.wait > 0
	switch {
	case o.allContexts:
		return o.showClusters(ctx, stdout)
	case o.flags.Changed("timeout"):
		return 0, errors.New("--timeout goes with --all-contexts")
	case o.watch && o.wait > 0:
		return 0, errors.New("--watch shows the status until it is interrupted, and --wait until it is OK: give one of them")
	case isRepeated && o.file != "":
		return 0, errors.New("--watch and --wait need an agent: a file does not change")
	case o.wait > 0:
		return o.awaitHealth(ctx, stdout, stderr)
	case o.watch:
		return o.repeat(ctx, stdout, stderr)
	}
	status, err := o.read(ctx)
	return o.print(ctx, stdout, stderr, o.output.screen(stdout), status, err)
}

// pause is how long to wait before the agent is asked again.
const pause = 2 * time.Second

// repeat prints the status until ctx ends.
func (o *statusOptions) repeat(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	const clearScreen = "\x1b[H\x1b[2J"
	for {
		status, err := o.read(ctx)
		title := fmt.Sprintf("At %s UTC, every 2 s until Ctrl-C\n", time.Now().UTC().Format(time.TimeOnly))
		if o.found != nil {
			title += screenOf(stdout).Wrap("Grapevine "+o.found.String(), "") + "\n"
		}
		title += "\n"
		to := o.output.screen(stdout)
		to.Height = max(0, to.Height-strings.Count(title, "\n"))
		var text strings.Builder // the new status replaces the old one at once
		code, err := o.print(ctx, &text, stderr, to, status, err)
		if err != nil {
			return code, err
		}
		if _, err := io.WriteString(stdout, clearScreen+title+text.String()); err != nil {
			return code, err
		}
		if !wake.Sleep(ctx, pause) {
			return code, nil
		}
	}
}

// awaitHealth waits until the status is OK, or until the time is over, and prints it. Meanwhile stderr gets a
// line whenever there is another reason to wait.
func (o *statusOptions) awaitHealth(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	waiting, cancel := context.WithTimeout(ctx, o.wait)
	defer cancel()
	lastReason := ""
	for {
		status, err := o.read(ctx)
		isHealthy := err == nil && status.Status == health.OK
		if isHealthy {
			return o.print(ctx, stdout, stderr, o.output.screen(stdout), status, nil)
		}
		reason := firstCause(&status)
		if err != nil {
			reason = err.Error()
		}
		if reason != lastReason {
			_, _ = fmt.Fprintf(stderr, "grapevine: waiting: %s\n", text.Clip(reason, maxText))
			lastReason = reason
		}
		if !wake.Sleep(waiting, pause) {
			return o.print(ctx, stdout, stderr, o.output.screen(stdout), status, err)
		}
	}
}

// firstCause returns what is wrong in one line.
func firstCause(status *diagnosis.Status) string {
	if len(status.Causes) > 0 {
		return status.Causes[0].Text
	}
	return status.Headline()
}

// read returns the status of the cluster, or of one node. The error is a noAnswerError if the agent does not
// answer.
func (o *statusOptions) read(ctx context.Context) (status diagnosis.Status, err error) {
	if o.file == "" {
		err = o.get(ctx, web.StatusPath, &status)
	} else {
		err = readStatus(o.file, &status)
	}
	if err != nil {
		return status, err
	}
	if o.file != "" {
		engine := diagnosis.New(collectors.Faults())
		engine.Diagnose(&status)
	}
	if o.node == "" {
		return status, nil
	}
	nodeStatus, isKnown := status.OfNode(o.node)
	if !isKnown {
		return status, unknownNodeError(&status, o.node)
	}
	return nodeStatus, nil
}

func unknownNodeError(status *diagnosis.Status, node string) error {
	var names []string
	for i := range status.Nodes {
		names = append(names, status.Nodes[i].Node)
	}
	return fmt.Errorf("%s knows no node %q%s; grapevine members lists them", status.Node, node, suggest(node, names))
}

// print prints what read has returned, and returns the status as exit code.
func (o *statusOptions) print(ctx context.Context, stdout, stderr io.Writer, to screen.Screen, status diagnosis.Status, err error) (int, error) {
	if err != nil {
		return o.reportNoAnswer(stdout, stderr, err)
	}
	if o.output.format == "json" {
		return int(status.Status), printJSON(stdout, status)
	}
	if o.file != "" {
		title := fmt.Sprintf("As %s saw it at %s UTC:\n\n", text.Clip(status.Node, maxText), status.Time.UTC().Format(time.DateTime))
		to.Height = max(0, to.Height-strings.Count(title, "\n"))
		if _, err := io.WriteString(stdout, title); err != nil {
			return 0, err
		}
	}
	lines := report.TextFor(&status, to)
	if o.node != "" {
		lines = report.ResultsTextFor(&status, o.measurements(ctx, stderr, &status.Nodes[0]), to)
	}
	_, err = io.WriteString(stdout, lines)
	return int(status.Status), err
}

// measurements asks the agent for the measured values of a node. The status is shown without them if that fails,
// as it does with agents of version 0.2.0.
func (o *statusOptions) measurements(ctx context.Context, stderr io.Writer, node *diagnosis.Node) (measured []report.Measurement) {
	if o.file != "" || !node.Up {
		return nil
	}
	if err := o.get(ctx, web.MeasurementsPath+"?node="+url.QueryEscape(node.Node), &measured); err != nil {
		printError(stderr, fmt.Errorf("no measurements: %w", err))
	}
	return measured
}

// maxSavedStatus is the size in bytes of the largest file that --from reads. A saved status is indented,
// so it is larger than the response of the agent.
const maxSavedStatus = 4 * maxResponse

// readStatus reads what -o json has written. The file - is standard input.
func readStatus(file string, status *diagnosis.Status) error {
	if file == "-" {
		file = "/dev/stdin"
	}
	data, err := plaintext.ReadFile(file, maxSavedStatus)
	if err != nil {
		return fmt.Errorf("--from: %w", err)
	}
	if len(data) == 0 {
		return fmt.Errorf("--from: %s is not the output of grapevine status -o json: it is empty", file)
	}
	if err := decodeResponse(data, status); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			err = fmt.Errorf("%w in line %d", err, plaintext.LineAt(data, int(syntax.Offset)))
		}
		return fmt.Errorf("--from: %s is not the output of grapevine status -o json: %w", file, err)
	}
	return nil
}
