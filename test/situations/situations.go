// Package situations has what the tests of grapevine why share: the expected answers, and recordings of a real cluster.
package situations

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/mask"
)

// Scene has questions about the namespace of the same name.
type Scene struct {
	Name      string
	Questions []Question
}

// Question is one situation.
type Question struct {
	Ask    string // such as deployment/shop
	Answer string // all that is printed, and "exit CODE". A * stands for any text within a line, but *** for itself
}

// Judge returns an error unless the output is the expected answer.
func (q *Question) Judge(output string) error {
	masked := regexp.QuoteMeta(mask.Hidden)
	pattern := strings.NewReplacer(masked, masked, `\*`, ".*").Replace(regexp.QuoteMeta(strings.TrimSpace(q.Answer)))
	if regexp.MustCompile("^" + pattern + "$").MatchString(strings.TrimSpace(output)) {
		return nil
	}
	return fmt.Errorf("why %s prints:\n%s\nwant:\n%s", q.Ask, output, q.Answer)
}

// Recording is what the API server and an agent have answered during a scene.
type Recording struct {
	Items  []json.RawMessage `json:"items"`
	Logs   map[string]string `json:"logs"` // by LogName
	Status json.RawMessage   `json:"status"`
}

// LogName returns a key of Recording.Logs.
func LogName(pod, container string, previous bool) string {
	return fmt.Sprintf("%s %s %t", pod, container, previous)
}

const extension = ".json.gz"

// Save takes a path without extension.
func (r *Recording) Save(path string) error {
	var content bytes.Buffer
	compressed := gzip.NewWriter(&content)
	if err := errors.Join(json.NewEncoder(compressed).Encode(r), compressed.Close()); err != nil {
		return err
	}
	return os.WriteFile(path+extension, content.Bytes(), 0o644)
}

// Load reads what Save has written.
func Load(path string) (*Recording, error) {
	content, err := os.ReadFile(path + extension)
	if err != nil {
		return nil, err
	}
	plain, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	r := &Recording{}
	return r, json.NewDecoder(plain).Decode(r)
}
