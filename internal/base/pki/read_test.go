package pki

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Operators copy their certificates from other systems.
func TestFilesAsPeopleSaveThem(t *testing.T) {
	dir := t.TempDir()
	if err := NewCA(dir, time.Hour); err != nil {
		t.Fatal(err)
	}
	clean, err := LoadKeyPair(filepath.Join(dir, CAFile), filepath.Join(dir, CAKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func([]byte) []byte{
		"Windows line endings": func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")) },
		"a byte order mark":    func(text []byte) []byte { return append([]byte("\uFEFF"), text...) },
		"binary": func(text []byte) []byte {
			block, _ := pem.Decode(text)
			return block.Bytes
		},
	} {
		t.Run(name, func(t *testing.T) {
			changed := t.TempDir()
			for _, file := range []string{CAFile, CAKeyFile} {
				content, err := os.ReadFile(filepath.Join(dir, file))
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(changed, file), change(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			got, err := LoadKeyPair(filepath.Join(changed, CAFile), filepath.Join(changed, CAKeyFile))
			if err != nil || !got.Leaf.Equal(clean.Leaf) {
				t.Errorf("got %v, %v", got.Leaf, err)
			}
		})
	}
	if _, err := LoadKeyPair(filepath.Join(dir, CAFile), filepath.Join(dir, "missing.key")); !os.IsNotExist(err) {
		t.Errorf("without a key: %v", err)
	}
}
