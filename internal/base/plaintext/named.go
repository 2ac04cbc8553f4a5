package plaintext

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
)

// ReadPrometheusConfig returns the text of a configuration file in a format of Prometheus. It returns an error if a
// key such as password_file names a file that is too large, or that programs misread. Prometheus' libraries read these
// files themselves: a byte order mark would become a part of the password, and they would not find a certificate behind it.
func ReadPrometheusConfig(file string) ([]byte, error) {
	content, err := ReadYAML(file)
	if err != nil {
		return nil, err
	}
	var root yaml.Node
	if err := yaml.Unmarshal(content, &root); err != nil {
		if line, reason := FindYAMLMistake(content); line > 0 {
			return nil, fmt.Errorf("line %d: %s", line, reason)
		}
		return nil, err
	}
	if err := limited.CheckYAML(&root); err != nil {
		return nil, err
	}
	return content, checkNamedFiles(&root, filepath.Dir(file))
}

// checkNamedFiles checks the files that a part of a configuration names. Relative paths begin at the directory.
func checkNamedFiles(part *yaml.Node, directory string) error {
	for i, child := range part.Content {
		if err := checkNamedFiles(child, directory); err != nil {
			return err
		}
		isValue := part.Kind == yaml.MappingNode && i%2 == 1
		if !isValue || !strings.HasSuffix(part.Content[i-1].Value, "_file") || child.Value == "" {
			continue
		}
		path := child.Value
		if !filepath.IsAbs(path) {
			path = filepath.Join(directory, path)
		}
		content, err := limited.ReadFile(path, limited.SettingsFile)
		if errors.As(err, new(limited.SizeError)) { // the library reports other errors
			return fmt.Errorf("%s: %w", part.Content[i-1].Value, err)
		}
		if IsMisread(content) {
			return fmt.Errorf("%s: %s is saved as %s: save it as UTF-8 without a byte order mark", part.Content[i-1].Value, path, EncodingOf(content))
		}
	}
	return nil
}
