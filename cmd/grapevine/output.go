package main

import (
	"encoding/json"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// maxText is how many bytes are printed of a text that comes from other nodes.
const maxText = 1000

func printJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// outputOptions are the flags that say how a command prints its result.
type outputOptions struct {
	format string // text, json or another one that the command has
	color  string // auto, always or never
}

// addFlags takes the formats beside text.
func (o *outputOptions) addFlags(cmd *cobra.Command, formats ...string) {
	formats = append([]string{"text"}, formats...)
	enumFlag(cmd, &o.format, "output", "o", formats, "Output format: "+strings.Join(formats, ", ")+".")
	enumFlag(cmd, &o.color, "color", "", []string{"auto", "always", "never"}, "When to use colours: auto, always or never. auto is on terminals, if $NO_COLOR is not set.")
}

// screen returns what text is written for. Only terminals get short lines and colours, because scripts read the
// output of pipes.
func (o *outputOptions) screen(w io.Writer) screen.Screen {
	s := screenOf(w)
	if o.color != "auto" {
		s.Color = o.color == "always"
	}
	return s
}

// printResult prints a result as JSON, or as the text that format returns.
func printResult[T any](o outputOptions, w io.Writer, result T, format func(screen.Screen, T) string) error {
	if o.format == "json" {
		return printJSON(w, result)
	}
	_, err := io.WriteString(w, format(o.screen(w), result))
	return err
}

func screenOf(w io.Writer) screen.Screen {
	file, isFile := w.(*os.File)
	if !isFile || !term.IsTerminal(int(file.Fd())) {
		return screen.Screen{Plugin: isPlugin()}
	}
	width, height, _ := term.GetSize(int(file.Fd())) // 0 if it is not known
	hasCodes := enableEscapeCodes(file) && os.Getenv("TERM") != "dumb"
	hasColor := hasCodes && os.Getenv("NO_COLOR") == ""
	return screen.Screen{Width: width, Height: height, Color: hasColor, Plugin: isPlugin()}
}

func upperCase(s health.Status) string { return strings.ToUpper(s.String()) }

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
