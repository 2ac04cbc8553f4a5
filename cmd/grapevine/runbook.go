package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/alerts"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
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
		RunE: runs(func(ctx context.Context, stdout, stderr io.Writer) (int, error) {
			if name == "" {
				return 0, printPaged(ctx, stdout, stderr, listRunbooks(screenOf(stdout)))
			}
			text, err := readRunbook(name, screenOf(stdout))
			if err != nil {
				return 0, err
			}
			return 0, printPaged(ctx, stdout, stderr, layoutMarkdown(text, screenOf(stdout)))
		}),
	}
}

func listRunbooks(to screen.Screen) string {
	var list strings.Builder
	for _, section := range alerts.Index() {
		var table screen.Table
		for _, entry := range section.Runbooks {
			table.Add("  "+entry.Name, entry.Title)
		}
		fmt.Fprintf(&list, "%s\n%s\n", to.Bold(section.Title), table.Layout(to))
	}
	return list.String() + to.Hints("Show one: grapevine runbook NAME\n")
}

// readRunbook returns Markdown in which commands replace the links to other runbooks.
func readRunbook(name string, to screen.Screen) (string, error) {
	runbook, _, _ := strings.Cut(name, " ") // the label cause of an alert also has the subject
	text, err := alerts.Runbook(runbook)
	if err != nil {
		return "", fmt.Errorf("there is no runbook %q%s; for an alert, try its label cause or check; grapevine runbook lists all", name, suggest(runbook, alerts.Names()))
	}
	return runbookLink.ReplaceAllString(text, to.Hints("`grapevine runbook $1`")), nil
}

// runbookLink matches a link to another runbook.
var runbookLink = lazy.MustCompile(`\[[^]]+\]\(([\w-]+)\.md\)`)
