package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/agent/silence"
	"github.com/grapevine-mesh/grapevine/agent/web"
)

// silenceTimeout is longer than the agent waits for its disk.
const silenceTimeout = 10 * time.Second

// silenceOptions are the argument and the flags of the command silence.
type silenceOptions struct {
	client
	request silence.Request
	end     bool
}

func silenceCommand() *cobra.Command {
	o := silenceOptions{client: client{timeout: silenceTimeout}}
	cmd := &cobra.Command{
		Use:   "silence [WHAT]",
		Short: "Stop the notifications about a problem for some time",
		Long: `Stop the messages, alerts and node conditions about a problem for some time, in
the whole cluster. The status still shows the problem. Without WHAT, list the
silences.

WHAT is the name of a fault, as in "More: grapevine runbook NAME" of the status,
the name of a check, the ID of a cause, or "all" together with --node. A change
is only accepted on a node, or from a user who may port-forward to an agent.`,
		Example: `  grapevine silence full-disk --for=2h --reason="cleaning up"
  grapevine silence all --node=node-7 --for=1d --reason="new disks"
  grapevine silence full-disk --end`,
		GroupID:           groupCluster,
		Args:              o.setWhat,
		ValidArgsFunction: completeFirst(o.completeWhat),
		RunE:              runs(o.run),
	}
	flags := cmd.Flags()
	valueFlag(flags, &o.request.For, parseDuration, "for", "2h", "How long the silence lasts, at most 30d.")
	flags.StringVar(&o.request.Reason, "reason", "", "Why it is silenced. Required; the status shows this `TEXT`.")
	flags.StringVar(&o.request.Node, "node", "", "Silence it only on this `NODE`.")
	flags.BoolVar(&o.end, "end", false, "End the silences of WHAT now.")
	o.addFlags(cmd)
	o.output.addFlags(cmd, "json")
	completeFlag(cmd, "node", o.completeNodes)
	return cmd
}

// setWhat takes the argument, and refuses flags that would have no effect.
func (o *silenceOptions) setWhat(cmd *cobra.Command, args []string) error {
	hasAny := func(flags ...string) bool { return slices.ContainsFunc(flags, cmd.Flags().Changed) }
	switch {
	case len(args) == 0 && !hasAny("for", "reason", "node", "end"):
		return nil
	case len(args) == 0 || args[0] == "":
		return usageErrorf(cmd, "WHAT is missing: name a fault, a check or a cause, or all together with --node")
	case args[0] == "list":
		return usageErrorf(cmd, "to list the silences, give no argument")
	case o.end && hasAny("for", "reason"):
		return usageErrorf(cmd, "--end takes neither --for nor --reason")
	case o.output.format == "json":
		return usageErrorf(cmd, "only the list of silences has the format json")
	}
	return oneArg(&o.request.What)(cmd, args)
}

func (o *silenceOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	query := url.Values{"what": {o.request.What}, "node": {o.request.Node}}
	if o.end {
		return 0, o.change(ctx, stdout, http.MethodDelete, query)
	}
	var status diagnosis.Status
	err := o.get(ctx, web.StatusPath, &status)
	if err == nil && o.request.What == "" && len(status.Silences) == 0 {
		err = o.checkAgentKnowsSilences(ctx)
	}
	switch {
	case err != nil && o.request.What == "":
		return o.reportNoAnswer(stdout, stderr, err)
	case err != nil:
		return 0, err
	case o.request.What == "":
		silences := append([]diagnosis.Silence{}, status.Silences...) // never null
		return 0, printResult(o.output, stdout, silences, func(to screen.Screen, _ []diagnosis.Silence) string { return report.SilencesText(to, &status) })
	}
	if err := o.request.Validate(&status); err != nil {
		return 0, withSuggestion(err)
	}
	query.Set("for", o.request.For.String())
	query.Set("reason", o.request.Reason)
	return 0, o.change(ctx, stdout, http.MethodPost, query)
}

// checkAgentKnowsSilences fails if the agent that has answered is of version 0.3.0 or older. Its status has no silences,
// even if the cluster has some. Newer agents know the path, and only refuse the method.
func (o *silenceOptions) checkAgentKnowsSilences(ctx context.Context) error {
	err := o.client.request(ctx, o.lastAgent(), http.MethodGet, web.SilencePath, func([]byte) error { return nil })
	if errors.Is(err, errUnknownCommand) {
		return noAnswerError{err}
	}
	return nil
}

// withSuggestion adds similar names to the error for an unknown one.
func withSuggestion(err error) error {
	if unknown, ok := errors.AsType[*silence.UnknownNameError](err); ok {
		return fmt.Errorf("%s%s; %s", unknown.Problem, suggest(unknown.Name, unknown.Known), unknown.Advice)
	}
	return err
}

// change sends a request, and prints the answer.
func (o *silenceOptions) change(ctx context.Context, stdout io.Writer, method string, query url.Values) error {
	var answer []byte
	err := o.ask(ctx, method, web.SilencePath+"?"+query.Encode(), func(body []byte) error {
		answer = body
		return nil
	})
	if err != nil {
		return err
	}
	_, err = stdout.Write(answer)
	return err
}

// completeWhat offers what can be silenced, or with --end what is silenced.
func (o *silenceOptions) completeWhat(cmd *cobra.Command, _ []string, _ string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
	var status diagnosis.Status
	if readEnvironment(cmd.Flags()) != nil || o.get(cmd.Context(), web.StatusPath, &status) != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	if !o.end {
		return silence.Names(&status), cobra.ShellCompDirectiveNoFileComp
	}
	for _, s := range status.Silences {
		words = append(words, cobra.CompletionWithDesc(s.What, s.Reason))
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}
