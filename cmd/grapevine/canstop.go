package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// mustNotStop is the exit code for no.
const mustNotStop = 1

// canStopOptions are the arguments and flags of the command can-stop.
type canStopOptions struct {
	client
	nodes  []string
	accept []string
	wait   time.Duration // 0: ask once
}

func canStopCommand() *cobra.Command {
	o := canStopOptions{client: client{timeout: canstop.MaxAnswerTime + requestTimeout, readsRefusals: true}}
	cmd := &cobra.Command{
		Use:   "can-stop [NODE...]",
		Short: "Say whether nodes may go down now",
		Long: `Say whether these nodes, or this one, may go down now: whether etcd keeps its
quorum, the control plane and cluster DNS keep running, and the other control
plane nodes are in service. It is no lock: stop one node after the other.
Exits 0 yes, 1 no, 3 if no agent answers.`,
		GroupID:           groupCluster,
		Args:              o.setNodes,
		ValidArgsFunction: o.completeNodes,
		RunE:              runs(o.run),
	}
	o.addFlags(cmd)
	o.output.addFlags(cmd, "json")
	valueFlag(cmd.Flags(), &o.wait, parseDuration, "wait", "", "Wait for a yes, at most for a time such as 15m.")
	cmd.Flags().StringSliceVar(&o.accept, "accept", nil, "Accept a `RISK` that waiting does not end: "+strings.Join(canstop.Risks(), ", ")+".")
	completeFlag(cmd, "accept", completeWords(canstop.Risks()))
	return cmd
}

func (o *canStopOptions) setNodes(cmd *cobra.Command, args []string) error {
	for _, arg := range args {
		if strings.Contains(arg, "://") {
			return unexpectedArg(cmd, arg)
		}
	}
	question, err := canstop.ParseQuestion(args, o.accept)
	o.nodes = question.Nodes // agents of version 0.3.0 read only lists with commas
	return err
}

func (o *canStopOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	if len(o.nodes) == 0 && !o.asksOwnAgent() {
		way := "this --url"
		if o.usesKubeconfig() {
			way = "a kubeconfig"
		}
		return 0, fmt.Errorf("name the nodes that are to go down: with %s, the agent of another node may answer", way)
	}
	answer, err := o.awaitYes(ctx, stderr)
	if err != nil {
		return o.reportNoAnswer(stdout, stderr, err)
	}
	code := mustNotStop
	color := health.Critical
	if answer.CanStop {
		code = 0
		color = health.OK
	}
	if o.output.format == "json" {
		return code, printJSON(stdout, answer)
	}
	to := o.output.screen(stdout)
	lines := []string{to.Wrap(to.Status(color, answer.Headline()), "")}
	for _, detail := range answer.Details("--accept") {
		lines = append(lines, to.Wrap("- "+to.Hints(detail), "  "))
	}
	_, err = fmt.Fprintln(stdout, strings.Join(lines, "\n"))
	return code, err
}

func (o *canStopOptions) asksOwnAgent() bool {
	return !o.usesKubeconfig() && len(o.urls) == 1 && hostaddr.IsLoopback(o.urls[0].Host)
}

// awaitYes asks until the answer is yes or the time is over. stderr gets a line for each new reason to wait.
func (o *canStopOptions) awaitYes(ctx context.Context, stderr io.Writer) (canstop.Answer, error) {
	deadline := time.Now().Add(o.wait)
	var lastReasons []string
	for {
		answer, err := o.read(ctx)
		if answer.CanStop || !time.Now().Before(deadline) {
			return answer, err
		}
		reasons := answer.Details("--accept")
		if err != nil {
			reasons = []string{err.Error()}
		}
		for _, reason := range reasons {
			if !slices.Contains(lastReasons, reason) {
				fmt.Fprintf(stderr, "grapevine: waiting: %s\n", text.Clip(reason, maxText))
			}
		}
		lastReasons = reasons
		if !wake.Sleep(ctx, min(pause, time.Until(deadline))) {
			return answer, err
		}
	}
}

// read returns the answer of the first agent that has one. A no is an answer: no other agent is asked then.
func (o *canStopOptions) read(ctx context.Context) (answer canstop.Answer, err error) {
	path := web.CanStopPath + "?" + url.Values{"node": o.nodes, "accept": o.accept}.Encode()
	err = o.ask(ctx, http.MethodGet, path, func(body []byte) error {
		var received canstop.Answer
		if err := json.Unmarshal(body, &received); err != nil {
			return err
		}
		hasReasons := len(received.Reasons) > 0
		if len(received.Nodes) == 0 || received.CanStop == hasReasons {
			return errors.New("it says neither yes nor no")
		}
		answer = received
		return nil
	})
	return answer, err
}
