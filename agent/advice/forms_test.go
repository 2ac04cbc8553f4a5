package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestForms holds that checks, or the diagnosis, report each form that has steps of its own.
func TestForms(t *testing.T) {
	var checks strings.Builder
	for _, dir := range []string{"../../collectors", "../../smoke", "../../internal/probe", "../../internal/kube", "../../mesh", "../diagnosis", "."} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, "steps.go") {
				return err
			}
			source, err := os.ReadFile(path)
			checks.Write(source)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := parser.ParseFile(token.NewFileSet(), "../../internal/fault/forms.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	forms := 0
	ast.Inspect(file, func(node ast.Node) bool {
		if constant, ok := node.(*ast.ValueSpec); ok {
			forms++
			if name := "fault." + constant.Names[0].Name; !strings.Contains(checks.String(), name) {
				t.Errorf("nothing reports %s", name)
			}
		}
		return true
	})
	if forms == 0 {
		t.Error("there are no forms")
	}
}
