package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/collectors"
)

// historyOptions are the flags of the commands history and changes.
type historyOptions struct {
	client
	path  string // of the API
	file  string
	query history.Query
	to    string // as it was written: its date may depend on --from
}

func historyCommand() *cobra.Command {
	o := historyOptions{path: web.HistoryPath}
	cmd := &cobra.Command{
		Use:   "history [NODE]",
		Short: "Show what has been wrong in the cluster",
		Long: `Show what has been wrong in the cluster, causes first.
Exits 3 when the agent does not answer.`,
		GroupID: groupCluster,
		RunE:    runs(o.run),
	}
	o.addQueryFlags(cmd, "1h")
	cmd.Flags().StringVar(&o.query.Check, "check", "", "Show the check `NAME` only.")
	completeFlag(cmd, "check", completeWords(checkNames()))
	return cmd
}

// addQueryFlags adds the flags and the argument NODE. It takes the default of --since.
func (o *historyOptions) addQueryFlags(cmd *cobra.Command, since string) {
	cmd.Args = nodeArg(&o.query.Node)
	cmd.ValidArgsFunction = completeFirst(o.completeNodes)
	o.timeout = history.MaxReadTime
	o.addFlags(cmd)
	o.output.addFlags(cmd, "json")
	valueFlag(cmd.Flags(), &o.query.Since, parseDuration, "since", since, "How far to look back, such as 30m or 3d. With --file, counted back from the last event.")
	valueFlag(cmd.Flags(), &o.query.From, parseTime, "from", "", "Begin at `TIME` in UTC, such as 2026-12-24T18:00, instead of --since. 18:00 is the last time that it was 18:00.")
	valueFlag(cmd.Flags(), &o.to, checkTime, "to", "", "End at `TIME` in UTC: 19:00 is the first 19:00 after --from. Without --from, --since is counted back from there.")
	cmd.Flags().StringVar(&o.query.Node, "node", "", "Show the node `NAME` only: the same as NODE.")
	cmd.Flags().StringVar(&o.file, "file", "", "Read a `FILE` instead of asking an agent: an agent's storage directory, or history.db from there.")
	completeFlag(cmd, "node", o.completeNodes)
}

// parameters returns the query as an agent takes it.
func (o *historyOptions) parameters() url.Values {
	q := &o.query
	parameters := url.Values{"since": {q.Since.String()}, "node": {q.Node}, "check": {q.Check}}
	for name, t := range map[string]time.Time{"from": q.From, "to": q.To} {
		if !t.IsZero() {
			parameters.Set(name, t.Format(time.RFC3339Nano))
		}
	}
	if q.Summary {
		parameters.Set("summary", "true")
	}
	return parameters
}

// checkAgentKnowsTimes fails for an agent that would ignore --from and --to, and answer about another time. Such an
// agent does not know the path of changes either.
func (o *historyOptions) checkAgentKnowsTimes(ctx context.Context) error {
	if o.file != "" || o.query.From.IsZero() {
		return nil
	}
	return o.ask(ctx, http.MethodGet, web.ChangesPath+"?since=1s", func([]byte) error { return nil })
}

func (o *historyOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	if strings.ContainsAny(o.query.Node+o.query.Check, ",;") {
		return 0, errors.New("--node and --check take one name, not a list")
	}
	if err := o.setEnd(); err != nil {
		return 0, err
	}
	if err := o.checkAgentKnowsTimes(ctx); err != nil {
		return o.reportNoAnswer(stdout, stderr, err)
	}
	read := o.readIncidents
	if o.query.Changes || o.output.format == "json" {
		read = o.read
	}
	events, err := read(ctx, stderr)
	if err != nil {
		return o.reportNoAnswer(stdout, stderr, err)
	}
	for _, err := range []error{o.checkNode(ctx, events), o.checkCheckName(events)} {
		if err != nil {
			printError(stderr, err)
		}
	}
	return 0, printResult(o.output, stdout, events, o.format)
}

// setEnd puts --to into the query.
func (o *historyOptions) setEnd() (err error) {
	if o.to == "" {
		return nil
	}
	q := &o.query
	if q.To, err = history.ParseEnd(o.to, q.From, time.Now()); err != nil {
		return err
	}
	q.From = cmp.Or(q.From, q.To.Add(-q.Since))
	if !q.From.Before(q.To) {
		return fmt.Errorf("--from must be before --to, but they are %s and %s UTC", history.FormatTime(q.From), history.FormatTime(q.To))
	}
	return nil
}

// read returns the events of the query, from the file or from an agent.
func (o *historyOptions) read(ctx context.Context, stderr io.Writer) (events []history.Event, err error) {
	if o.file != "" {
		return o.readFile(ctx, stderr)
	}
	err = o.get(ctx, o.path+"?"+o.parameters().Encode(), &events)
	return events, err
}

// readIncidents returns the record of incidents. An agent of version 0.3.0 or older answers with single results instead.
func (o *historyOptions) readIncidents(ctx context.Context, stderr io.Writer) ([]history.Event, error) {
	o.query.Summary = true
	summary, err := o.read(ctx, stderr)
	if err != nil || !history.TellsRuns(summary) || !history.NeedsResults(o.query, summary) {
		return summary, err
	}
	o.query.Summary = false
	single, err := o.read(ctx, io.Discard) // the warnings would be the same
	return history.WithResults(summary, single), err
}

// checkNode fails if neither the events nor the mesh have the node that was asked for. The name may be wrong, or
// that of a node that has left.
func (o *historyOptions) checkNode(ctx context.Context, events []history.Event) error {
	node := o.query.Node
	hasNode := func(e history.Event) bool { return slices.Contains(e.Nodes, node) }
	if node == "" || o.file != "" || slices.ContainsFunc(events, hasNode) {
		return nil
	}
	var status diagnosis.Status
	isAnswered := o.get(ctx, web.StatusPath, &status) == nil
	if _, isKnown := status.OfNode(node); isKnown || !isAnswered {
		return nil
	}
	return unknownNodeError(&status, node)
}

// checkCheckName fails if neither the events nor this program have the check that was asked for.
func (o *historyOptions) checkCheckName(events []history.Event) error {
	name := o.query.Check
	isKnown := name == "" || name == history.Silent || slices.Contains(checkNames(), name)
	if isKnown || slices.ContainsFunc(events, func(e history.Event) bool { return e.Check == name }) {
		return nil
	}
	return fmt.Errorf("--check: there is no check %.40q%s", name, suggest(name, checkNames()))
}

func (o *historyOptions) format(to screen.Screen, events []history.Event) string {
	if o.query.Changes {
		return report.Changes(to, events)
	}
	written := report.History(to, events)
	if written == report.NothingWrong && o.query.Node+o.query.Check != "" {
		return to.Hints("Nothing was wrong, if the names are right: see grapevine members and grapevine check.\n")
	}
	return written
}

func (o *historyOptions) readFile(ctx context.Context, stderr io.Writer) ([]history.Event, error) {
	path := o.file
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "history.db")
	}
	events, isPartial, err := history.ReadFile(ctx, path, o.query)
	if err != nil {
		return nil, fmt.Errorf("--file: %w", err)
	}
	if isPartial {
		_, _ = fmt.Fprintf(stderr, "grapevine: %s is damaged: some events are missing\n", path)
	}
	return events, nil
}

func checkNames() (names []string) {
	for _, c := range collectors.Checks {
		names = append(names, c.Name)
	}
	return names
}
