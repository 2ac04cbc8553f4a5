package text

import (
	"testing"
	"time"
)

func TestDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-time.Second:         "0 s",
		59 * time.Second:     "59 s",
		119 * time.Second:    "119 s",
		2 * time.Minute:      "2 min",
		100 * time.Minute:    "100 min",
		179 * time.Minute:    "3 h",
		47 * time.Hour:       "47 h",
		48 * time.Hour:       "2 days",
		84 * time.Hour:       "3.5 days",
		240*time.Hour - 1:    "10 days",
		30*24*time.Hour - 1:  "30 days",
		365 * 24 * time.Hour: "365 days",
	} {
		if got := Duration(d); got != want {
			t.Errorf("%v: %q, want %q", d, got, want)
		}
	}
}

func TestSize(t *testing.T) {
	for v, want := range map[float64]string{
		0: "0 bytes", 999: "999 bytes", 1000: "1000 bytes", 1023: "1023 bytes", 1024: "1 KiB",
		1010 << 20: "1010 MiB", 1.94 * (1 << 30): "1.94 GiB", 1023.7: "1024 bytes", 5 << 40: "5.0 TiB",
	} {
		if got := Size(v); got != want {
			t.Errorf("%v: %s, want %s", v, got, want)
		}
	}
}

func TestNumbers(t *testing.T) {
	for _, tc := range []struct{ got, want string }{
		{Count(12), "12"},
		{Count(1e6), "1000000"},
		{Count(0.12345), "0.123"},
		{Count(1234.5678), "1235"},
		{Count(999.9), "1000"},
		{Count(0.0000123), "0.0000123"},
		{Seconds(0.6123), "0.612 s"},
		{Seconds(0.00002), "0.00002 s"},
		{Seconds(999.4), "999 s"},
		{Seconds(999.9), "17 min"},
	} {
		if tc.got != tc.want {
			t.Errorf("%s, want %s", tc.got, tc.want)
		}
	}
}

func TestPlural(t *testing.T) {
	for n, want := range []string{"0 nodes", "1 node", "2 nodes"} {
		if got := Plural(n, "node"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestList(t *testing.T) {
	for want, names := range map[string][]string{
		"":                nil,
		"a":               {"a"},
		"a and b":         {"a", "b"},
		"a, b and c":      {"a", "b", "c"},
		"a, b and 2 more": {"a", "b", "c", "d"},
	} {
		if got := List(names, 3); got != want {
			t.Errorf("%q: %q, want %q", names, got, want)
		}
	}
}

func TestParseDuration(t *testing.T) {
	for written, want := range map[string]time.Duration{
		"90s":      90 * time.Second,
		"0":        0,
		"1d":       24 * time.Hour,
		"2w":       14 * 24 * time.Hour,
		"1d12h30m": 36*time.Hour + 30*time.Minute,
		"1.5d":     36 * time.Hour,
		"1h 30m":   90 * time.Minute,
		"15 s":     15 * time.Second,
		"250 µs":   250 * time.Microsecond,
		"-1d":      -24 * time.Hour,
	} {
		if got, err := ParseDuration(written); err != nil || got != want {
			t.Errorf("%q: %v, %v", written, got, err)
		}
	}
	for _, wrong := range []string{"", "60", "1 5s", "5 minutes", "1D", "d", "1,5h", "1..5d", "99999999d"} {
		if got, err := ParseDuration(wrong); err == nil {
			t.Errorf("%q: %v", wrong, got)
		}
	}
}
