package limited

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestLimitIsExact(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	for content, want := range map[string]error{"": nil, "123": nil, "1234": SizeError{3}} {
		read, err := io.ReadAll(NewReader(io.NopCloser(strings.NewReader(content)), 3))
		if !errors.Is(err, want) || string(read) != content[:min(3, len(content))] {
			t.Errorf("a reader of %q returns %q, %v", content, read, err)
		}
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(file, 3); !errors.Is(err, want) {
			t.Errorf("a file with %q: %v", content, err)
		}
	}
}

func TestCheckYAML(t *testing.T) {
	for name, test := range map[string]struct {
		value   string
		aliases int
		isValid bool
	}{
		"some aliases":          {"[" + strings.Repeat("x,", 100) + "]", 100, true},
		"many values":           {"[" + strings.Repeat("x,", 1000) + "]", 100, false},
		"a long text":           {strings.Repeat("x", 50_000), 100, false},
		"an alias in its value": {"[*a]", 0, false},
	} {
		var root yaml.Node
		if err := yaml.Unmarshal([]byte("- &a "+test.value+strings.Repeat("\n- *a", test.aliases)), &root); err != nil {
			t.Fatal(err)
		}
		if err := CheckYAML(&root); (err == nil) != test.isValid {
			t.Errorf("%s: %v", name, err)
		}
	}
}
