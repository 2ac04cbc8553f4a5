// Package lazy has regular expressions that are compiled at their first use. Use it for those of package-level
// variables: compiled, each takes 2 to 50 kB on every node, and most are needed only during a fault or by the client.
package lazy

import (
	"regexp"
	"sync"
	"testing"
)

// Regexp has those methods of regexp.Regexp that the program uses.
type Regexp struct {
	expression string
	once       sync.Once
	compiled   *regexp.Regexp
}

// MustCompile is like regexp.MustCompile. In tests it compiles at once, so that they find a mistake in an expression
// that they do not use.
func MustCompile(expression string) *Regexp {
	r := &Regexp{expression: expression}
	if testing.Testing() {
		r.get()
	}
	return r
}

func (r *Regexp) get() *regexp.Regexp {
	r.once.Do(func() { r.compiled = regexp.MustCompile(r.expression) })
	return r.compiled
}

// String returns the expression, without compiling it.
func (r *Regexp) String() string { return r.expression }
