package faults

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func readAllFaults(t *testing.T) []fault {
	all, err := readFaults(slices.Concat(faultFiles, []string{"single", trafficFile}, reasonFiles)...)
	try.Must(t, err)
	return all
}

func TestFaultsAreComplete(t *testing.T) {
	var names []string
	for _, f := range readAllFaults(t) {
		if slices.Contains(names, f.Name) {
			t.Errorf("two faults have the name %s", f.Name)
		}
		names = append(names, f.Name)
		if err := f.Expect.Validate(); err != nil {
			t.Errorf("%s: %v", f.Name, err)
		}
		for field, isMissing := range map[string]bool{
			"name":     f.Name == "",
			"inject":   len(f.Inject) == 0,
			"injected": f.testsReason && f.Injected == "",
			"heal":     f.testsReason && len(f.Heal) == 0,
			"cause":    !f.isMeasured() && !f.Expect.HasCause(),
		} {
			if isMissing {
				t.Errorf("%s has no %s", f.Name, field)
			}
		}
	}
}

// An operator recognizes a step by a part of its text. Without this test, only a run in a cluster would show that the
// step has been reworded.
func TestOperatorsRecognizeSteps(t *testing.T) {
	// The other files of agent/advice have the steps for other installations than kubeadm.
	steps := readStepTexts(t, "internal/fault/*.go", "internal/distro/*.go", "agent/advice/advice.go")
	for _, f := range readAllFaults(t) {
		parts := slices.Concat(slices.Sorted(maps.Keys(f.After)), f.Operator.Skips)
		for _, part := range parts {
			if !slices.ContainsFunc(steps, func(step string) bool { return strings.Contains(step, part) }) {
				t.Errorf("no step contains %q: change it in the fault %s, in testdata/*.yaml", part, f.Name)
			}
		}
	}
}

// readStepTexts returns the strings in all fields with the name Text, in the files of the program that match the patterns.
func readStepTexts(t *testing.T, patterns ...string) []string {
	var texts []string
	for _, pattern := range patterns {
		paths, err := filepath.Glob("../../" + pattern)
		try.Must(t, err)
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			try.Must(t, err)
			for node := range ast.Preorder(file) {
				texts = append(texts, stringsOfText(node)...)
			}
		}
	}
	return texts
}

// stringsOfText returns the strings in Text: "...", and nothing for any other node.
func stringsOfText(node ast.Node) []string {
	field, ok := node.(*ast.KeyValueExpr)
	if !ok {
		return nil
	}
	if key, ok := field.Key.(*ast.Ident); !ok || key.Name != "Text" {
		return nil
	}
	var texts []string
	for part := range ast.Preorder(field.Value) {
		if literal, ok := part.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			texts = append(texts, text)
		}
	}
	return texts
}
