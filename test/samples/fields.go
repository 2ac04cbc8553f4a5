package samples

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
)

// fieldsOf returns the paths in a JSON document with their types, such as ".causes[].id string", sorted.
func fieldsOf(t *testing.T, document []byte) []string {
	t.Helper()
	var root any
	if err := json.Unmarshal(document, &root); err != nil {
		t.Fatalf("%v: %.200s", err, document)
	}
	return slices.Compact(slices.Sorted(slices.Values(fieldsBelow("", root))))
}

func fieldsBelow(path string, value any) (fields []string) {
	switch value := value.(type) {
	case map[string]any:
		for name, child := range value {
			fields = append(fields, fieldsBelow(path+"."+name, child)...)
		}
	case []any:
		for _, child := range value {
			fields = append(fields, fieldsBelow(path+"[]", child)...)
		}
	default:
		fields = append(fields, fmt.Sprintf("%s %T", path, value))
	}
	return fields
}

// ExpectFields fails the test if a JSON document lacks a field of a sample, or has it with another type.
func (v Version) ExpectFields(t *testing.T, sample string, document []byte) {
	t.Helper()
	fields := fieldsOf(t, document)
	for _, field := range fieldsOf(t, v.Read(t, sample)) {
		if !slices.Contains(fields, field) {
			t.Errorf("the field %q of %s is gone", field, sample)
		}
	}
}
