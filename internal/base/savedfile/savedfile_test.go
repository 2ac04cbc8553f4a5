package savedfile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestReplace(t *testing.T) {
	file := filepath.Join(t.TempDir(), "missing", "state.json")
	for _, content := range []string{"first", "2"} {
		if err := Replace(file, []byte(content)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(file); err != nil || string(got) != content {
			t.Errorf("%q, %v", got, err)
		}
	}
	entries, err := os.ReadDir(filepath.Dir(file))
	if err != nil || len(entries) != 1 {
		t.Errorf("it left other files: %v, %v", entries, err)
	}
}

// A file that cannot be replaced stays as it was.
func TestReplaceFails(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "state.json")
	if err := os.MkdirAll(filepath.Join(directory, "inside"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Replace(directory, nil); err == nil {
		t.Error("a directory was replaced")
	}
	entries, err := os.ReadDir(filepath.Dir(directory))
	if err != nil || len(entries) != 1 {
		t.Errorf("it left other files: %v, %v", entries, err)
	}
}

func TestLoad(t *testing.T) {
	file := filepath.Join(t.TempDir(), "state.json")
	if got, err := Load[[]int](file); got != nil || err != nil {
		t.Errorf("without a file: %v, %v", got, err)
	}
	if err := Save(file, []int{1, 2}); err != nil {
		t.Fatal(err)
	}
	if got, err := Load[[]int](file); !slices.Equal(got, []int{1, 2}) || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
	if err := Replace(file, []byte(`[1, "two"]`)); err != nil {
		t.Fatal(err)
	}
	if got, err := Load[[]int](file); got != nil || err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("from a damaged file: %v, %v", got, err)
	}
}
