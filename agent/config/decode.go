package config

import (
	"encoding"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// decoder sets the fields of Go values from YAML nodes. The YAML library could do that, but it stops at
// the first mistake and does not name the known keys.
type decoder struct {
	mistakes []mistake
	lines    map[string]int // of the keys of the present check, such as "thresholds.usage"
}

type mistake struct {
	line   int
	reason string
}

func (d *decoder) addMistake(line int, format string, args ...any) {
	d.mistakes = append(d.mistakes, mistake{line: line, reason: fmt.Sprintf(format, args...)})
}

// field is a field of a struct with its key in the file.
type field struct {
	key   string
	value reflect.Value
}

// fieldsOf returns the fields of the struct to which a pointer points, in the order of their declaration.
// It includes the fields of inline structs.
func fieldsOf(pointer any) (fields []field) {
	v := reflect.ValueOf(pointer)
	for v.Kind() == reflect.Interface || v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	for i := range v.NumField() {
		declared := v.Type().Field(i)
		if !declared.IsExported() {
			continue
		}
		key, options, _ := strings.Cut(declared.Tag.Get("yaml"), ",")
		switch {
		case options == "inline":
			fields = append(fields, fieldsOf(v.Field(i).Addr().Interface())...)
		case key == "":
			fields = append(fields, field{key: strings.ToLower(declared.Name), value: v.Field(i)})
		default:
			fields = append(fields, field{key: key, value: v.Field(i)})
		}
	}
	return fields
}

// entry is a key of a mapping with its value.
type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping, and reports those whose keys are not known or appear twice.
// Without known keys, all are allowed. A missing value is an empty mapping.
func (d *decoder) entries(n *yaml.Node, path string, known []string) (entries []entry) {
	n = resolveAlias(n)
	if n.ShortTag() == "!!null" {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		d.addMistake(n.Line, "%s: expected a mapping, got %s", path, describeNode(n))
		return nil
	}
	lines := make(map[string]int)
	var merged []entry
	for i := 0; i+1 < len(n.Content); i += 2 {
		e := entry{key: n.Content[i], value: resolveAlias(n.Content[i+1])}
		key := e.key.Value
		isKnown := e.key.Kind == yaml.ScalarNode && (known == nil || slices.Contains(known, key))
		firstLine, isDuplicate := lines[key]
		switch {
		case e.key.ShortTag() == "!!merge":
			merged = append(merged, d.mergedEntries(e.value, path, known)...)
		case !isKnown:
			d.addMistake(e.key.Line, "unknown key %q; known keys: %s", key, strings.Join(known, ", "))
		case isDuplicate:
			d.addMistake(e.key.Line, "duplicate key %q, first defined on line %d", key, firstLine)
		default:
			lines[key] = e.key.Line
			entries = append(entries, e)
		}
	}
	for _, e := range merged {
		if _, isOverridden := lines[e.key.Value]; !isOverridden {
			lines[e.key.Value] = e.key.Line
			entries = append(entries, e)
		}
	}
	return entries
}

// mergedEntries returns the entries that "<<: *a" or "<<: [*a, *b]" adds to a mapping.
func (d *decoder) mergedEntries(n *yaml.Node, path string, known []string) (entries []entry) {
	if n.Kind != yaml.SequenceNode {
		return d.entries(n, path, known)
	}
	for _, mapping := range n.Content {
		entries = append(entries, d.entries(mapping, path, known)...)
	}
	return entries
}

func (d *decoder) decodeStruct(n *yaml.Node, path string, fields []field) {
	known := make([]string, len(fields))
	for i, f := range fields {
		known[i] = f.key
	}
	for _, e := range d.entries(n, path, known) {
		f := fields[slices.Index(known, e.key.Value)]
		d.decodeValue(e.value, e.key.Line, path+"."+f.key, f.value)
	}
}

// decodeValue sets v to the value of a node. keyLine is the line of its key, and path is the name of the
// check and all keys, such as "disk.thresholds.usage".
func (d *decoder) decodeValue(n *yaml.Node, keyLine int, path string, v reflect.Value) {
	_, key, _ := strings.Cut(path, ".")
	d.lines[key] = keyLine
	if unmarshaler, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
		d.decodeText(n, path, unmarshaler)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		d.decodeStruct(n, path, fieldsOf(v.Addr().Interface()))
	case reflect.Pointer:
		target := reflect.New(v.Type().Elem())
		if !v.IsNil() { // keep the defaults of what the file does not mention
			target.Elem().Set(v.Elem())
		}
		d.decodeValue(n, keyLine, path, target.Elem())
		v.Set(target)
	case reflect.Slice:
		d.decodeList(n, path, v)
	case reflect.Map:
		d.decodeMap(n, path, v)
	default:
		d.decodeScalar(n, path, v)
	}
}

func (d *decoder) decodeText(n *yaml.Node, path string, v encoding.TextUnmarshaler) {
	if n.Kind != yaml.ScalarNode {
		d.addMistake(n.Line, "%s: expected a string, got %s", path, describeNode(n))
		return
	}
	if err := v.UnmarshalText([]byte(n.Value)); err != nil {
		d.addMistake(n.Line, "%s: %v", path, err)
	}
}

// decodeList replaces the default list.
func (d *decoder) decodeList(n *yaml.Node, path string, v reflect.Value) {
	if n.Kind != yaml.SequenceNode {
		d.addMistake(n.Line, "%s: expected a list, got %s", path, describeNode(n))
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	for i, item := range n.Content {
		d.decodeValue(resolveAlias(item), item.Line, path+"."+strconv.Itoa(i+1), v.Index(i))
	}
}

// decodeMap replaces the default map.
func (d *decoder) decodeMap(n *yaml.Node, path string, v reflect.Value) {
	v.Set(reflect.MakeMap(v.Type()))
	for _, e := range d.entries(n, path, nil) {
		item := reflect.New(v.Type().Elem()).Elem()
		d.decodeValue(e.value, e.key.Line, path+"."+e.key.Value, item)
		v.SetMapIndex(reflect.ValueOf(e.key.Value).Convert(v.Type().Key()), item)
	}
}

// decodeScalar sets a number, a string, a bool or a duration.
func (d *decoder) decodeScalar(n *yaml.Node, path string, v reflect.Value) {
	var isSet bool
	if v.Type() == reflect.TypeFor[time.Duration]() {
		isSet = setDuration(n, path, v)
	} else {
		isSet = setScalar(n, v)
	}
	if isSet {
		return
	}
	got := describeNode(n)
	if v.Kind() == reflect.String && n.ShortTag() == "!!bool" {
		got = n.Value + " without quotes"
	}
	d.addMistake(n.Line, "%s: expected %s, got %s", path, describeType(v.Type()), got)
}

// secondsWithoutUnit are the keys whose durations may be a number of seconds below 1000. Elsewhere, and from
// 1000 up, such a number could be milliseconds or days.
var secondsWithoutUnit = lazy.MustCompile(`\.(interval|timeout)$`)

// setDuration reports whether the node has a duration.
func setDuration(n *yaml.Node, path string, v reflect.Value) bool {
	if n.Kind != yaml.ScalarNode {
		return false
	}
	seconds, err := strconv.ParseUint(n.Value, 10, 64)
	if err == nil && seconds < 1000 && secondsWithoutUnit.MatchString(path) {
		v.SetInt(int64(seconds) * int64(time.Second))
		return true
	}
	duration, err := text.ParseDuration(n.Value)
	v.SetInt(int64(duration))
	return err == nil
}

// setScalar reports whether the node has a value of the right type.
func setScalar(n *yaml.Node, v reflect.Value) bool {
	if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 && v.Kind() != reflect.String {
		n = &yaml.Node{Kind: n.Kind, Value: n.Value} // templates quote numbers, too
	}
	tag := n.ShortTag()
	if n.Kind != yaml.ScalarNode || tag == "!!null" {
		return false
	}
	// The library would accept true as a string, and 1.5 as the integer 1.
	isInteger := v.CanInt() || v.CanUint()
	if v.Kind() == reflect.String && tag == "!!bool" || isInteger && tag == "!!float" {
		return false
	}
	if n.Decode(v.Addr().Interface()) != nil {
		return false
	}
	return !v.CanFloat() || !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0)
}

func describeType(t reflect.Type) string {
	switch {
	case t == reflect.TypeFor[time.Duration]():
		return "a duration with its unit, such as 15s or 1d"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case t.Kind() == reflect.String:
		return "a string"
	case t.Kind() == reflect.Float64:
		return "a number"
	default:
		return "an integer in range"
	}
}

func describeNode(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "a mapping"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.ShortTag() == "!!null":
		return "no value"
	}
	return strconv.Quote(text.Clip(n.Value, 60))
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}
