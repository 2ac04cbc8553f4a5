package main

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/alerts"
)

func runbookCommand() *cobra.Command {
	var name string
	return &cobra.Command{
		Use:   "runbook [NAME]",
		Short: "Show what to do about a cause, a check or an alert",
		Long: `Show what to do about a cause, an unhealthy check or an alert. NAME is that of
the cause or check, as grapevine status prints it, or of the alert. Without
NAME, list all runbooks.`,
		GroupID: groupCluster,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return oneArg(&name)(cmd, args)
		},
		ValidArgsFunction: completeFirst(completeWords(alerts.Names())),
		RunE: runs(func(_ context.Context, stdout, _ io.Writer) (int, error) {
			if name == "" {
				return 0, listRunbooks(stdout)
			}
			return 0, printRunbook(stdout, name)
		}),
	}
}

func listRunbooks(stdout io.Writer) error {
	to := screenOf(stdout)
	var list strings.Builder
	for _, section := range alerts.Index() {
		var table screen.Table
		for _, entry := range section.Runbooks {
			table.Add("  "+entry.Name, entry.Title)
		}
		fmt.Fprintf(&list, "%s\n%s\n", to.Bold(section.Title), table.Layout(to))
	}
	_, err := fmt.Fprintf(stdout, "%sShow one: grapevine runbook NAME\n", &list)
	return err
}

func printRunbook(stdout io.Writer, name string) error {
	runbook, _, _ := strings.Cut(name, " ") // the label cause of an alert also has the subject
	text, err := alerts.Runbook(runbook)
	if err != nil {
		return fmt.Errorf("there is no runbook %q%s; for an alert, try its label cause or check. All runbooks: %s", name, suggest(runbook, alerts.Names()), strings.Join(alerts.Names(), ", "))
	}
	text = runbookLink.ReplaceAllString(text, "`grapevine runbook $1`")
	_, err = io.WriteString(stdout, layoutMarkdown(text, screenOf(stdout)))
	return err
}

// runbookLink matches a link to another runbook.
var runbookLink = regexp.MustCompile(`\[[^]]+\]\(([\w-]+)\.md\)`)
