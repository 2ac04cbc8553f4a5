package logging

import (
	"errors"
	"fmt"
	"testing"
)

func TestReasons(t *testing.T) {
	var r Reasons
	if r.Clear() {
		t.Error("a failure without an error")
	}
	for _, step := range []struct {
		reason string
		isNew  bool
	}{
		{"port 4001: connection refused", true},
		{"port 4002: connection refused", false},
		{"no answer in time", true},
		{"port 4003: connection refused", false},
	} {
		if got := r.Add(errors.New(step.reason)); got != step.isNew {
			t.Errorf("%s: %v, want %v", step.reason, got, step.isNew)
		}
	}
	if !r.Clear() || !r.Add(errors.New("no answer in time")) {
		t.Error("after a success, a reason is not new")
	}
	logged := 1
	for i := range 100 {
		if r.Add(fmt.Errorf("reason %c", 'A'+rune(i))) {
			logged++
		}
	}
	if logged != MaxReasons {
		t.Errorf("%d reasons, want %d", logged, MaxReasons)
	}
}
