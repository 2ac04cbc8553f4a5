package logging

import "strings"

// MaxReasons is how many different reasons are worth a line in the log.
const MaxReasons = 10

// Reasons remembers why something fails, so that each reason is logged once and not at each attempt. The
// zero value is ready to use.
type Reasons struct {
	known map[string]bool
}

// Add reports whether an error has to be logged: its reason is new, and there are not too many others.
func (r *Reasons) Add(err error) bool {
	reason := withoutDigits(err.Error())
	if r.known[reason] || len(r.known) == MaxReasons {
		return false
	}
	if r.known == nil {
		r.known = map[string]bool{}
	}
	r.known[reason] = true
	return true
}

// Clear is called when an attempt has succeeded. It reports whether attempts had failed before.
func (r *Reasons) Clear() bool {
	hadAny := len(r.known) > 0
	r.known = nil
	return hadAny
}

// IsSameReason reports whether two reasons differ in numbers only, such as a port or a time.
func IsSameReason(a, b string) bool { return withoutDigits(a) == withoutDigits(b) }

func withoutDigits(reason string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, reason)
}
