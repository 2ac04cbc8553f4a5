package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

var longTexts = [][]string{{"runbook"}, {"runbook", "lost-quorum"}, {"check", "--explain"}}

// Without any other program, as in the image, each page fits on the screen and no line is lost.
func TestPagesWithoutPager(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for _, args := range longTexts {
		_, whole := runOnTerminal(t, args...)
		_ = os.Unsetenv("PAGER") // runOnTerminal restores it
		code, output, stderr := runWithKey(t, " ", args...)
		pages := strings.Split(output, morePrompt+"\r\x1b[K")
		if code != 0 || stderr != "" || strings.Join(pages, "") != whole {
			t.Fatalf("%q: exit code %d, %s\n%s", args, code, stderr, output)
		}
		for _, page := range pages {
			if strings.Count(page, "\n") >= 24 {
				t.Errorf("%q: a page does not fit:\n%s", args, page)
			}
		}
		for _, key := range []string{"q", "\x03"} {
			if code, output, _ := runWithKey(t, key, args...); code != 0 || output != pages[0]+morePrompt+"\r\x1b[K" {
				t.Errorf("%q, key %q: exit code %d\n%s", args, key, code, output)
			}
		}
	}
}

func TestChoiceOfPager(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	_, whole := runOnTerminal(t, "runbook")
	firstLine := whole[:strings.Index(whole, "\n")+1]
	programs := t.TempDir() // without a shell
	for name, program := range map[string]string{"head": "head", "less": "tac"} {
		path, err := exec.LookPath(program)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(path, programs+"/"+name); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct{ name, pager, path, ends, stderr string }{
		{"arguments need no shell", "head -n 1", programs, firstLine, ""},
		{"a pipeline", "tac | tail -n 1", os.Getenv("PATH"), firstLine, ""},
		{"less by default", "unset", programs, firstLine, ""},
		{"cat need not exist", "cat", programs, whole, ""},
		{"it does not exist", "most", programs, "Show one: grapevine runbook NAME\n", `$PAGER: exec: "most": executable file not found`},
		{"it fails", "false", os.Getenv("PATH"), "Show one: grapevine runbook NAME\n", "$PAGER: exit status 1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("PATH", test.path)
			t.Setenv("PAGER", test.pager)
			if test.pager == "unset" {
				_ = os.Unsetenv("PAGER")
			}
			code, output, stderr := runWithKey(t, " ", "runbook")
			isRightError := strings.Contains(stderr, test.stderr) && (stderr == "") == (test.stderr == "")
			if code != 0 || !strings.HasSuffix(output, test.ends) || !isRightError {
				t.Errorf("exit code %d, %s\n%s", code, stderr, output)
			}
			if _, inPipe, _ := runProgram(t, "runbook"); !strings.HasSuffix(inPipe, "Show one: grapevine runbook NAME\n") {
				t.Errorf("a pipe gets\n%s", inPipe)
			}
		})
	}
}
