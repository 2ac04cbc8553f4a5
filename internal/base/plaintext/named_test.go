package plaintext

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadPrometheusConfig(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"clean":     "secret\r\n",
		"with-mark": "\uFEFFsecret\n",
		"comment":   "\uFEFFour authority\n-----BEGIN CERTIFICATE-----\n",
		"utf-16":    "\xFF\xFEs\x00",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	configuration := filepath.Join(dir, "http.yml")
	for content, want := range map[string]string{
		"":                                          "",
		"basic_auth: {password_file: clean}":        "",
		"basic_auth: {password_file: missing}":      "", // the library reports it
		"tls_config: {ca_file: comment}":            "",
		"basic_auth: {password: with-mark}":         "",
		"basic_auth: {password_file: with-mark}":    "password_file: " + dir + "/with-mark is saved as UTF-8 with a byte order mark: save it as UTF-8 without",
		"tls_config: {ca_file: " + dir + "/utf-16}": "ca_file: " + dir + "/utf-16 is saved as UTF-16: ",
		"{":                           "yaml: ",
		"a:\n\tb: c":                  "line 2: a tab",
		"a:\n  b:\u00a0c\n  d: e":     "line 2: a non-breaking space",
		"```yaml\na: b\n```":          "line 1: ``` belongs to Markdown",
		strings.Repeat("x,", 100_001): "too large: the limit is 100000 lines and values",
	} {
		if err := os.WriteFile(configuration, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := ReadPrometheusConfig(configuration)
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", content, err, want)
		}
	}
}
