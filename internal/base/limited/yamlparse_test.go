package limited

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// fill returns a text of about 1 MB.
func fill(before, repeated, after string) string {
	return before + strings.Repeat(repeated, 1_000_000/len(repeated)) + after
}

func TestAnyShapeCostsAFewTimesItsSize(t *testing.T) {
	for name, c := range map[string]struct {
		content   string
		isRefused bool
	}{
		"list of numbers":     {fill("a: [", "1,", "1]"), true},
		"block list":          {fill("a:\n", "- 1\n", ""), true},
		"nested lists":        {fill("", "[", ""), true},
		"nested block lists":  {fill("", "- ", "a"), true},
		"keys alone":          {fill("", "?\n", ""), true},
		"JSON":                {fill(`{"a":[`, `{"b":"c"},`, "1]}"), true},
		"other line breaks":   {fill("# a\u2028a: [", "1,", "1]"), true},
		"after a false quote": {fill("a: b\n  - \"c\nd: [", "1,", "1]"), true},
		"separate comments":   {fill("a: b\n", "#\n\n", ""), true},
		"repeated keys":       {strings.Repeat("a: 1\n", 3000), true},
		"aliases of a list":   {"b: &b [" + strings.Repeat("1,", 1000) + "]\na: [" + strings.Repeat("*b,", 1000) + "]", true},
		"aliases of a text":   {fill("b: &b ", "x", "\na: [*b, *b, *b]"), true},
		"alias of itself":     {"a: &a [*a]", true},

		"documents":      {fill("a: b\n", "---\na: [1, 2]\n", ""), false},
		"script":         {fill("a: |\n", "  - a: [1, 2]\n", "b: c"), false},
		"JSON in a text": {fill("a: '", `{"b":"c"},`, "'"), false},
		"plain text":     {fill("a: ", "1,", ""), false},
		"long comment":   {fill("a: b\n", "# a, b: c\n", ""), false},
	} {
		t.Run(name, func(t *testing.T) {
			content := []byte(c.content)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := ObjectValues.Decode(content, &map[string]yaml.Node{})
			runtime.ReadMemStats(&after)
			if errors.Is(err, ErrTooComplex) != c.isRefused || (err != nil) != c.isRefused {
				t.Errorf("got %v", err)
			}
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 16<<20 { // most of it is garbage at once
				t.Errorf("allocated %d bytes", allocated)
			}
		})
	}
}

func TestLimitOfValuesIsExact(t *testing.T) {
	for entries, want := range map[int]error{10: nil, 11: ErrTooComplex} {
		isCalled := false
		err := Values(10).Guard([]byte(strings.Repeat("- a\n", entries)), func() error {
			isCalled = true
			return nil
		})
		if !errors.Is(err, want) || isCalled != (want == nil) {
			t.Errorf("%d entries: %v, parsed: %v", entries, err, isCalled)
		}
	}
}

// Whatever stands before a list, its entries are counted if the parser sees them.
func TestCountAgreesWithParser(t *testing.T) {
	pieces := []string{
		"\n", "\n", "\n ", "\n  ", "\n   ", "\r\n", " ", "\t", "a", "b: ", "c:", "- ", "-", "? ", "?", ": ", ":", ",", "[", "]", "{", "}",
		`"`, `'`, `\`, "#", " #", "|", ">", "|1", "&x ", "&x", "*x", "!t ", "!", "---", "--- ", "...", "%", "%YAML 1.1\n", "é",
	}
	const entries = 60
	list := "[" + strings.Repeat("1,", entries) + "]"
	random := rand.New(rand.NewPCG(1, 2))
	var countNodes func(*yaml.Node) int
	countNodes = func(node *yaml.Node) int {
		count := 1
		for _, child := range node.Content {
			count += countNodes(child)
		}
		return count
	}
	for range 100_000 {
		var b strings.Builder
		for range random.IntN(10) {
			b.WriteString(pieces[random.IntN(len(pieces))])
		}
		fmt.Fprint(&b, []string{"", "\n", "\nz: ", "\n- ", "\n  z: "}[random.IntN(5)], list, []string{"", "]", "}"}[random.IntN(3)])
		var root yaml.Node
		count := countYAMLValues([]byte(b.String()))
		if yaml.Unmarshal([]byte(b.String()), &root) == nil && countNodes(&root) > entries && count < entries {
			t.Fatalf("counted %d values in %q", count, b.String())
		}
	}
}
