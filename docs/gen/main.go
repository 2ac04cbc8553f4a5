// Command gen writes docs/metrics.md, docs/checks.md and docs/api.md from the descriptions in
// the code, alerts/prometheusrule.yaml from the rules for Prometheus, and the settings of the
// checks into the schema of the Helm chart. It also fills the marked blocks of README.md and of the runbooks.
// And it writes the list of checks for macOS and Windows. Run it at the root of the repository.
package main

import (
	"bytes"
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	for name, write := range generators() {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			log.Fatalf("%s: %v", name, err)
		}
		if err := os.WriteFile(name, b.Bytes(), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// generators returns what writes each file.
func generators() map[string]func(*bytes.Buffer) error {
	all := map[string]func(*bytes.Buffer) error{
		"docs/metrics.md":                metrics,
		"docs/checks.md":                 checksPage,
		"docs/api.md":                    apiPage,
		"alerts/prometheusrule.yaml":     rules,
		chartSchema:                      valuesSchema,
		"collectors/collectors_other.go": portableList,
		"README.md":                      readme,
	}
	for _, r := range runbooks() {
		all[r.file()] = r.write
	}
	return all
}
