package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
)

// reportOptions are the flags of the command report.
type reportOptions struct {
	historyOptions
	choice report.Choice
}

func reportCommand() *cobra.Command {
	var o reportOptions
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Write an incident as Markdown, for a post-mortem",
		Long: `Write an incident as Markdown: what failed and for how long, the cause, a
timeline, the nodes, and what ended it if that is known. Without --at, this is
the last incident that had a cause or was critical, or else the last of all.
Exits 3 when there is no such incident, or the agent does not answer.`,
		GroupID: groupCluster,
		Args:    noArgs,
		RunE:    runs(o.run),
	}
	o.timeout = history.MaxReadTime
	o.addFlags(cmd)
	valueFlag(cmd.Flags(), &o.choice.At, parseTime, "at", "", "Write the incident that was going on at `TIME` in UTC, such as 2026-12-24T18:00.")
	cmd.Flags().StringVar(&o.choice.Cause, "cause", "", "Write an incident with the fault `NAME`, such as full-disk.")
	cmd.Flags().StringVar(&o.file, "file", "", "Read a `FILE` instead of asking an agent: an agent's storage directory, or history.db from there.")
	return cmd
}

// run returns all failures as errors, so that none of them gets into the file to which the report is written.
func (o *reportOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	markdown, err := o.write(ctx, stderr)
	if err != nil {
		return 0, err
	}
	_, err = io.WriteString(stdout, markdown)
	return 0, err
}

func (o *reportOptions) write(ctx context.Context, stderr io.Writer) (markdown string, err error) {
	if o.file == "" {
		err = o.ask(ctx, http.MethodGet, "/"+o.choice.Link(), func(body []byte) error {
			if !bytes.HasPrefix(body, []byte("# ")) {
				return errors.New("its answer is no report")
			}
			markdown = string(body)
			return nil
		})
		return markdown, err
	}
	read := func(r history.Range) ([]history.Event, error) {
		o.query = history.Query{Summary: true, Since: history.Retention, From: r.From, To: r.To}
		return o.readFile(ctx, stderr)
	}
	written, err := report.Incident(report.Source{Read: read}, o.choice)
	return written.Markdown, err
}
