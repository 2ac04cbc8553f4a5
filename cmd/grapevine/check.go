//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/config"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/schedule"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/logging"
	"github.com/grapevine-mesh/grapevine/internal/base/namelist"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// checkRun is the outcome of the command check.
type checkRun struct {
	Status  health.Status          `json:"status"`
	Results []diagnosis.Problem    `json:"results"` // worst first
	Off     []schedule.AbsentCheck `json:"off"`     // checks whose subject is not on this node
}

// checkOptions are the flags and arguments of the command check.
type checkOptions struct {
	names      []string // of the checks to run; empty: all
	configFile string
	storage    string
	explain    bool
	noLogs     bool
	files      nodefiles.Files
	node       string
	logLevel   string
	output     outputOptions
}

func checkCommand() *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{
		Use:   "check [NAME...]",
		Short: "Run this node's checks once, without an agent",
		Long: `Run this node's checks once, without an agent: those with the names that are
given, or all that apply to this node.
Exits 0 ok, 1 warning, 2 critical, 3 unknown.

Checks:
` + screen.Screen{Width: helpWidth}.Wrap(strings.Join(checkNames(), ", "), ""),
		GroupID:           groupNode,
		Args:              o.setNames,
		ValidArgsFunction: completeWords(checkNames()),
		RunE:              runs(o.run),
	}
	flags := cmd.Flags()
	flags.StringVar(&o.configFile, "config.file", "", "The configuration `FILE` of the agent.")
	flags.StringVar(&o.storage, "storage.path", defaultStorage(), "The agent's storage: its file system is checked too, if it is there.")
	flags.BoolVar(&o.explain, "explain", false, "Run nothing. Print what the checks measure, why it matters, and what to do.")
	addRootFlag(flags, &o.files)
	addNoLogsFlag(flags, &o.noLogs)
	flags.StringVar(&o.node, "node.name", hostname(), "This node's name.")
	enumFlag(cmd, &o.logLevel, "log.level", "", []string{"warn", "debug", "info", "error"}, "Lowest level to log to stderr: "+strings.Join(logging.Levels, ", ")+".")
	o.output.addFlags(cmd, "json")
	return cmd
}

func (o *checkOptions) setNames(cmd *cobra.Command, names []string) error {
	o.names = namelist.Split(strings.Join(names, " "))
	if len(o.names) == 0 {
		o.names = names // an empty argument does not stand for all checks
	}
	for _, name := range o.names {
		if !slices.Contains(checkNames(), name) {
			return usageErrorf(cmd, "there is no check %q%s", name, suggest(name, checkNames()))
		}
	}
	return nil
}

func (o *checkOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	configuration, err := config.Load(o.configFile, collectors.Checks)
	if err != nil {
		return 0, err
	}
	if o.explain {
		return 0, printPaged(ctx, stdout, stderr, explainChecks(o.output.screen(stdout), o.names, configuration.Settings))
	}
	env := check.Env{
		Node:    o.node,
		Files:   o.files,
		NoLogs:  o.noLogs,
		Logger:  logging.New(stderr, o.logLevel, logging.Formats[0]),
		Storage: existingPath(o.storage),
		Clients: &kube.Pool{},
	}
	defer env.Clients.Close()
	run, err := o.runChecks(ctx, env, configuration)
	if err != nil {
		return 0, err
	}
	if o.output.format == "json" {
		return int(run.Status), printJSON(stdout, run)
	}
	return int(run.Status), run.print(stdout, o.output.screen(stdout))
}

// existingPath returns the absolute path, or "" if there is nothing.
func existingPath(path string) string {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return ""
	}
	if _, err := os.Stat(absolute); err != nil {
		return ""
	}
	return absolute
}

func (o *checkOptions) runChecks(ctx context.Context, env check.Env, configuration *config.Configuration) (checkRun, error) {
	var jobs []schedule.Job
	for _, c := range collectors.Checks {
		if len(o.names) == 0 || slices.Contains(o.names, c.Name) {
			jobs = append(jobs, configuration.Job(c, env.Node))
		}
	}
	results, off := schedule.RunOnce(ctx, env, jobs)
	if ctx.Err() != nil {
		return checkRun{}, errors.New("interrupted")
	}
	addMeasures(results)
	node := clusterview.Node{Name: env.Node, Snapshot: &health.Snapshot{Results: results}}
	run := checkRun{
		Status:  health.Worst(results),
		Results: append([]diagnosis.Problem{}, diagnosis.Results(&node, time.Now())...), // [] in JSON, not null
		Off:     append([]schedule.AbsentCheck{}, off...),
	}
	// A check that was named and did not run is not OK.
	if len(o.names) > 0 && len(run.Off) > 0 && health.Unknown.WorseThan(run.Status) {
		run.Status = health.Unknown
	}
	run.addChecksWithoutResults(jobs)
	return run, nil
}

// addMeasures adds the measured values to the reasons of results that are OK. Others have them already.
func addMeasures(results []health.Result) {
	for i := range results {
		r := &results[i]
		measured := page.DescribeMeasures(r.Measures)
		switch {
		case r.Status != health.OK || measured == "":
		case r.Reason == "":
			r.Reason = measured
		default:
			r.Reason += "; " + measured
		}
	}
}

// addChecksWithoutResults adds checks that have run and found nothing to check, such as a directory
// without certificates.
func (run *checkRun) addChecksWithoutResults(jobs []schedule.Job) {
	for _, job := range jobs {
		hasResult := slices.ContainsFunc(run.Results, func(r diagnosis.Problem) bool { return r.Check == job.Name })
		isOff := slices.ContainsFunc(run.Off, func(off schedule.AbsentCheck) bool { return off.Check == job.Name })
		if !hasResult && !isOff {
			run.Off = append(run.Off, schedule.AbsentCheck{Check: job.Name, Reason: "nothing to check was found on this node"})
		}
	}
	slices.SortFunc(run.Off, func(a, b schedule.AbsentCheck) int { return strings.Compare(a.Check, b.Check) })
}

// headline is the first line of the output. Monitoring systems show only that of a plugin.
func (run *checkRun) headline() string {
	if run.Status == health.OK {
		return "OK - nothing is wrong"
	}
	worst := 0 // number of results with the worst status, which come first
	for _, r := range run.Results {
		if r.Status == run.Status {
			worst++
		}
	}
	if worst == 0 && len(run.Off) > 0 {
		return fmt.Sprintf("%s - %s: %s", upperCase(run.Status), run.Off[0].Check, run.Off[0].Reason)
	}
	first := run.Results[0]
	line := fmt.Sprintf("%s - %s: %s", upperCase(run.Status), first.Check, first.Reason)
	if worst > 1 {
		line += fmt.Sprintf(" (and %d more)", worst-1)
	}
	return line
}

func (run *checkRun) print(w io.Writer, to screen.Screen) error {
	var table screen.Table
	table.Add("STATUS", "CHECK", "SUBJECT", "REASON")
	for _, r := range run.Results {
		table.Add(to.Status(r.Status, upperCase(r.Status)), r.Check, text.Clip(r.Subject, maxText), diagnosis.WithEvidence(text.Clip(r.Reason, maxText), r.LastError().Evidence()))
	}
	footer := ""
	if to.Height > 0 && len(run.Off) > maxOffRows {
		footer = "\n" + to.Wrap("Off: "+run.offNames()+". grapevine check NAME says why.", "") + "\n"
	} else {
		for _, off := range run.Off {
			table.Add("off", off.Check, "", text.Clip(off.Reason, maxText))
		}
	}
	_, err := fmt.Fprintf(w, "%s\n\n%s%s", to.Wrap(to.Bold(run.headline()), ""), table.Layout(to), footer)
	return err
}

// maxOffRows is how many checks that are off have a row with the reason on a terminal.
const maxOffRows = 3

func (run *checkRun) offNames() string {
	var names []string
	for _, off := range run.Off {
		names = append(names, off.Check)
	}
	return strings.Join(names, ", ")
}
