package screen

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestWrap(t *testing.T) {
	for name, test := range map[string]struct {
		line, indent string
		width        int
		want         string
	}{
		"a pipe":                {"one two three", "", 0, "one two three"},
		"it fits":               {"one two", "", 7, "one two"},
		"between words":         {"one two three", "  ", 7, "one two\n  three"},
		"an indented line":      {"  one two", "  ", 6, "  one\n  two"},
		"a long word":           {"a enormous b", "", 4, "a\nenormous\nb"},
		"a long path":           {"at /var/lib/containerd/io", "", 14, "at /var/lib/\ncontainerd/io"},
		"characters":            {"größe größe", "", 11, "größe größe"},
		"colours have no width": {Screen{Color: true}.Bold("one") + " two", "", 7, "\x1b[1mone\x1b[0m two"},
	} {
		if got := (Screen{Width: test.width}).Wrap(test.line, test.indent); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestWrapAt(t *testing.T) {
	const start = "status: "
	if got, want := start+(Screen{Width: 22}).WrapAt("one two three four", len(start)), "status: one two three\n        four"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := (Screen{}).WrapAt("one two", 8); got != "one two" {
		t.Errorf("for a pipe: got %s", got)
	}
}

// A command that is broken into several lines does the same as before.
func TestWrapCommand(t *testing.T) {
	const command = `show() { printf '<%s>' "$@"; }; show 'a  b' 'it'\''s  quoted' "c d $(echo 'e f' g)" h\'i $(echo one two three) | cat  # a comment is not broken into lines`
	shell := func(text string) string {
		output, err := exec.Command("sh", "-c", text).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", text, err, output)
		}
		return string(output)
	}
	want := shell(command)
	for _, width := range []int{20, 30, 50} {
		wrapped := Screen{Width: width}.WrapCommand(command, "     ")
		if got := shell(wrapped); got != want {
			t.Errorf("%d columns: printed %q, want %q:\n%s", width, got, want, wrapped)
		}
		if !strings.Contains(wrapped, " \\\n") {
			t.Errorf("%d columns: has one line:\n%s", width, wrapped)
		}
	}
	if got := (Screen{}).WrapCommand(command, ""); got != command {
		t.Errorf("for a pipe: got %s", got)
	}
}

func TestTable(t *testing.T) {
	var table Table
	table.Add("STATUS", "WHAT", "WHERE")
	table.Add(Screen{Color: true}.Status(health.Warning, "warning"), "  one two three four five six", "node-1, node-2")
	table.Add("ok", "", "")
	for name, test := range map[string]struct {
		screen Screen
		want   []string
	}{
		"pipe": {Screen{}, []string{
			"STATUS   WHAT                           WHERE",
			"\x1b[33mwarning\x1b[0m    one two three four five six  node-1, node-2",
			"ok                                      ",
		}},
		"terminal": {Screen{Width: 40}, []string{
			"STATUS   WHAT             WHERE",
			"\x1b[33mwarning\x1b[0m    one two three  node-1, node-2",
			"           four five six",
			"ok                        ",
		}},
		"narrow terminal": {Screen{Width: 10}, []string{
			"STATUS   WHAT          WHERE",
			"\x1b[33mwarning\x1b[0m    one two     node-1,",
			"           three four  node-2",
			"           five six",
			"ok                     ",
		}},
	} {
		if diff := cmp.Diff(strings.Join(test.want, "\n")+"\n", table.Layout(test.screen)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
