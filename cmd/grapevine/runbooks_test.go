package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/alerts"
)

var (
	shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")
	anyBlock   = regexp.MustCompile("(?s)```.*?```")
	codeSpan   = regexp.MustCompile("`([^`]+)`") // may contain a line break
	invocation = regexp.MustCompile(`(?:^|[\s(])grapevine ([a-z][^|;&#>)']*)`)
)

// The commands in runbooks exist: each invocation of grapevine in alerts/ is parsed.
func TestRunbooksNameCommandsThatExist(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../alerts/runbooks/*.md")
	if err != nil || len(files) == 0 {
		t.Fatal("no runbooks: ", err)
	}
	commands := 0
	for _, file := range append(files, "../../alerts/README.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, args := range findInvocations(string(text)) {
			commands++
			if err := parseArgs(args); err != nil {
				t.Errorf("%s: grapevine %s: %v", filepath.Base(file), strings.Join(args, " "), err)
			}
		}
	}
	if commands < len(files)/2 {
		t.Errorf("only %d commands found in %d files", commands, len(files))
	}
}

// parseArgs parses a command line as run does, without running it.
func parseArgs(args []string) error {
	cmd, args, err := newRootCommand().Find(args)
	if err != nil {
		return err
	}
	if err := cmd.ParseFlags(args); err != nil {
		return err
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}

// findInvocations returns the arguments with which a text in Markdown calls grapevine.
func findInvocations(text string) [][]string {
	var lines []string
	for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
		lines = append(lines, strings.Split(block[1], "\n")...)
	}
	for _, span := range codeSpan.FindAllStringSubmatch(anyBlock.ReplaceAllString(text, ""), -1) {
		lines = append(lines, strings.Join(strings.Fields(span[1]), " "))
	}
	var found [][]string
	for _, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "systemctl ") || strings.Contains(line, " systemctl ") || strings.Contains(line, "journalctl ") {
			continue // there grapevine is the name of the unit
		}
		for _, m := range invocation.FindAllStringSubmatch(line, -1) {
			args := strings.Fields(m[1])
			for i, a := range args {
				if a == "CHECK" {
					args[i] = "disk"
				}
			}
			found = append(found, args)
		}
	}
	return found
}

func TestInvocations(t *testing.T) {
	t.Parallel()
	got := findInvocations("Type `grapevine status -o\n  json` or\n```sh\nssh NODE grapevine check CHECK | less  # once\nsystemctl restart grapevine x\n```\n")
	if len(got) != 2 || strings.Join(got[0], " ") != "check disk" || strings.Join(got[1], " ") != "status -o json" {
		t.Errorf("got %v", got)
	}
}

func TestRunbook(t *testing.T) {
	t.Parallel()
	if code, stdout, _ := runProgram(t, "runbook", "etcd-disk /var/lib/etcd"); code != 0 || !strings.HasPrefix(stdout, "# etcd-disk") || !strings.Contains(stdout, "see `grapevine runbook device`") {
		t.Errorf("exit code %d, printed %s", code, stdout)
	}
	if code, _, stderr := runProgram(t, "runbook", "../README"); code != badInput || !strings.Contains(stderr, "no runbook") || strings.Contains(stderr, "etcd-disk") {
		t.Errorf("exit code %d, stderr %s", code, stderr)
	}
}

func TestRunbookWithoutNameListsAll(t *testing.T) {
	t.Parallel()
	code, stdout, _ := runProgram(t, "runbook")
	for _, name := range alerts.Names() {
		if code != 0 || strings.Count(stdout, "\n  "+name+" ") != 1 {
			t.Fatalf("exit code %d; %s is not listed once:\n%s", code, name, stdout)
		}
		if text, _ := alerts.Runbook(name); strings.Contains(text, "<!--") {
			t.Errorf("%s shows the marks of its generated blocks", name)
		}
	}
}
