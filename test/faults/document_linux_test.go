package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/test/need"
)

// document updates the row of a fault in the table of docs/faults.md that has as many columns. The other rows keep their
// measurements, and get the order of all.
func document(all []fault, measured fault, measurements []string) error {
	newRow := fmt.Sprintf("| %s | %s | %s |\n", measured.Name, measured.Injected, strings.Join(measurements, " | "))
	root, err := need.Root()
	if err != nil {
		return err
	}
	file := filepath.Join(root, "docs", "faults.md")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	endOfHeader := "\n|" + strings.Repeat("---|", strings.Count(newRow, " |")) + "\n"
	beforeRows, rest, hasTable := strings.Cut(string(text), endOfHeader)
	oldRows, afterRows, hasEnd := strings.Cut(rest, "\n\n")
	if !hasTable || !hasEnd {
		return fmt.Errorf("%s has no table of faults", file)
	}
	rows := map[string]string{} // by name of the fault
	for row := range strings.Lines(oldRows + "\n") {
		name, _, _ := strings.Cut(strings.TrimPrefix(row, "| "), " |")
		rows[name] = row
	}
	rows[measured.Name] = newRow
	newRows := ""
	for _, f := range all {
		newRows += rows[f.Name]
	}
	return os.WriteFile(file, []byte(beforeRows+endOfHeader+newRows+"\n"+afterRows), 0o644)
}
