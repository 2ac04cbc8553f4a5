// Command evaluate compares the diagnosis with recorded faults whose cause is known.
//
//	evaluate DIR...
//
// Each directory has truth.json, which describes the fault, and tNN.json, the status
// NN seconds after it began; from-NODE/ has the same as another node answered. To see
// all that is found at one moment, run grapevine status --from DIR/tNN.json.
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
)

// truth is what was injected.
type truth struct {
	ID     string  `json:"id"`   // a pattern for the ID of its cause
	Node   string  `json:"node"` // the only node of the cause, or one in its text; may be empty
	Says   string  `json:"says"` // a pattern for its text and details; may be empty
	Healed float64 `json:"healed_after_seconds"`
}

func main() {
	table := tabwriter.NewWriter(os.Stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "RECORDING\tSEEN FROM\tTRUE CAUSE FIRST\tAND STAYS\tLAST CAUSE AFTER REPAIR\tFALSE CAUSES")
	answers := 0
	right := 0
	for _, dir := range os.Args[1:] {
		others, err := filepath.Glob(filepath.Join(dir, "from-*"))
		for _, from := range append([]string{dir}, others...) {
			var r result
			if err == nil {
				r, err = judge(filepath.Join(dir, "truth.json"), from)
			}
			if err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			if r.node == "" {
				continue // it has never answered
			}
			answers += r.answers
			right += r.right
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d s\t%s\n", filepath.Base(dir), r.node, after(r.first), after(r.stays), r.late, strings.Join(r.false, ", "))
		}
	}
	table.Flush()
	fmt.Printf("%d answers with problems: %d name the true cause first\n", answers, right)
}

// result is what one node has answered. Times are in seconds after the fault began; 0
// is never.
type result struct {
	node           string
	first, stays   int
	late           int // after the repair, when a cause was last named
	answers, right int // how many had problems, and named the true cause first
	false          []string
}

func judge(truthFile, dir string) (r result, err error) {
	var t truth
	if err := read(truthFile, &t); err != nil {
		return r, err
	}
	engine := diagnosis.New(collectors.Faults())
	for seconds := range 600 {
		var s diagnosis.Status
		if err := read(filepath.Join(dir, fmt.Sprintf("t%02d.json", seconds)), &s); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return r, err
		}
		r.node = s.Node
		engine.Diagnose(&s)
		if float64(seconds) > t.Healed {
			if len(s.Causes) > 0 {
				r.late = seconds - int(t.Healed)
			}
			continue
		}
		var rows []diagnosis.Group
		for i := range s.Causes {
			rows = append(rows, s.Causes[i].Group)
			if id := s.Causes[i].ID; !t.named(rows[i]) && !slices.Contains(r.false, id) {
				r.false = append(r.false, id)
			}
		}
		rows = append(rows, s.Unexplained...)
		if len(rows) == 0 {
			continue // nothing is wrong yet
		}
		r.answers++
		if t.named(rows[0]) {
			r.right++
			r.first = cmp.Or(r.first, seconds)
			r.stays = cmp.Or(r.stays, seconds)
		} else {
			r.stays = 0
		}
	}
	return r, nil
}

// named reports whether a group names what was injected.
func (t *truth) named(g diagnosis.Group) bool {
	isPlaced := slices.Equal(g.Nodes, []string{t.Node}) || strings.Contains(g.Text, t.Node)
	isInForm := regexp.MustCompile(t.Says).MatchString(g.Text + ": " + g.Details)
	return t.ID != "" && regexp.MustCompile(t.ID).MatchString(g.ID) && isPlaced && isInForm
}

func after(seconds int) string {
	if seconds == 0 {
		return "never"
	}
	return fmt.Sprint(seconds, " s")
}

func read(file string, into any) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("reading %s: %w", file, err)
	}
	return nil
}
