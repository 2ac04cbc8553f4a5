package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// runOnTerminal runs the program without a pager on a terminal with 80 columns and 24 rows, and returns what it
// prints there.
func runOnTerminal(t *testing.T, args ...string) (code int, output string) {
	t.Helper()
	t.Setenv("PAGER", "")
	code, output, stderr := runWithKey(t, "", args...)
	if stderr != "" {
		t.Errorf("%q: stderr has %s", args, stderr)
	}
	return code, output
}

// runWithKey runs the program on such a terminal, and presses a key at each prompt for more.
func runWithKey(t *testing.T, key string, args ...string) (code int, output, errors string) {
	t.Helper()
	t.Setenv("TERM", "xterm")
	control, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer control.Close()
	fd := int(control.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}); err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}

	printed := make(chan string)
	go func() {
		var text []byte
		reader := bufio.NewReader(control)
		for {
			next, err := reader.ReadByte()
			if err != nil { // the terminal is closed
				printed <- string(text)
				return
			}
			text = append(text, next)
			if bytes.HasSuffix(text, []byte(morePrompt)) {
				_, _ = io.WriteString(control, key)
			}
		}
	}()
	var stderr bytes.Buffer
	code = run(t.Context(), args, terminal, &stderr)
	_ = terminal.Close()
	return code, strings.ReplaceAll(<-printed, "\r\n", "\n"), stderr.String()
}

var (
	colorCodes    = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	wordSeparator = regexp.MustCompile(`[\s/]+`) // a long path may continue on the next line
)

// On a terminal all of the status is visible: the cause is at the top, and no line breaks inside a word.
func TestStatusFitsOnTerminal(t *testing.T) {
	incidents, err := filepath.Glob("../../agent/diagnosis/testdata/*.json")
	if err != nil || len(incidents) == 0 {
		t.Fatal("no incidents: ", err)
	}
	for _, file := range incidents {
		t.Run(filepath.Base(file), func(t *testing.T) {
			wantCode, whole, _ := runProgram(t, "status", "--from", file)
			code, colored := runOnTerminal(t, "status", "--from", file)
			output := colorCodes.ReplaceAllString(colored, "")
			if code != wantCode || output == colored {
				t.Errorf("exit code %d, want %d and colours:\n%s", code, wantCode, output)
			}
			if rows := strings.Count(output, "\n"); rows >= 24 {
				t.Errorf("%d rows do not leave one for the prompt:\n%s", rows, output)
			}
			wholeWords := map[string]bool{"": true, `\`: true} // a long command continues on the next line
			for _, word := range wordSeparator.Split(whole+" 1 2 3 4 5 of causes. This is not all. To see the rest, add | less to the command.", -1) {
				wholeWords[word] = true
			}
			for line := range strings.Lines(output) {
				if columns := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); columns > 80 && len(strings.Fields(line)) > 1 {
					t.Errorf("%d columns: %s", columns, line)
				}
				for _, word := range wordSeparator.Split(line, -1) {
					if !wholeWords[word] {
						t.Errorf("%q is not a word of the whole text:\n%s", word, whole)
					}
				}
			}
			// Below the line that says whose view this is.
			firstWords := strings.Join(strings.Fields(whole)[7:12], " ")
			if !strings.Contains(strings.Join(strings.Fields(output)[:12], " "), firstWords) {
				t.Errorf("does not begin with %q:\n%s", firstWords, output)
			}
		})
	}
}

func TestColors(t *testing.T) {
	url := startFakeAgent(t, web.StatusPath, incidentStatus(health.Critical))
	for _, test := range []struct {
		noColor, flag string
		onTerminal    bool
		inPipe        bool
	}{
		{"", "auto", true, false},
		{"1", "auto", false, false},
		{"1", "always", true, true},
		{"", "never", false, false},
	} {
		t.Setenv("NO_COLOR", test.noColor)
		args := []string{"status", "--url", url, "--color", test.flag}
		_, onTerminal := runOnTerminal(t, args...)
		_, inPipe, _ := runProgram(t, args...)
		if strings.Contains(onTerminal, "\x1b[") != test.onTerminal || strings.Contains(inPipe, "\x1b[") != test.inPipe {
			t.Errorf("%+v: on a terminal\n%s\nin a pipe\n%s", test, onTerminal, inPipe)
		}
	}
}
