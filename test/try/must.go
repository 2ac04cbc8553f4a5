// Package try fails a test on an error, and waits for conditions, also in the virtual time of testing/synctest.
// It imports only the standard library, so the tests of every package can use it.
package try

import (
	"errors"
	"testing"
)

// Must ends the test if one of the errors is not nil.
func Must(tb testing.TB, errs ...error) {
	tb.Helper()
	if err := errors.Join(errs...); err != nil {
		tb.Fatal(err)
	}
}
