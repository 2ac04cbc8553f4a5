package logging

import (
	"bytes"
	"encoding/json"
	stdlog "log"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"google.golang.org/grpc/grpclog"
	"k8s.io/klog/v2"
)

func TestLogfmt(t *testing.T) {
	var out bytes.Buffer
	logger := New(&out, "info", "logfmt")
	_ = level.Debug(logger).Log("msg", "not shown")
	_ = level.Info(logger).Log("msg", "two words")
	_ = level.Warn(log.With(logger, "component", "mesh")).Log("msg", "x")
	want := regexp.MustCompile(`^ts=\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z caller=logging_test\.go:\d+ level=info msg="two words"
ts=\S+Z caller=logging_test\.go:\d+ level=warn component=mesh msg=x
$`)
	if !want.MatchString(out.String()) {
		t.Errorf("wrote\n%swant\n%s", out.String(), want)
	}
}

func TestJSON(t *testing.T) {
	var out bytes.Buffer
	logger := New(&out, "error", "json")
	_ = level.Warn(logger).Log("msg", "not shown")
	_ = level.Error(logger).Log("msg", "shown", "n", 3)
	var line map[string]any
	if err := json.Unmarshal(out.Bytes(), &line); err != nil {
		t.Fatalf("%v in %q", err, out.String())
	}
	if line["msg"] != "shown" || line["level"] != "error" || line["n"] != 3.0 || line["ts"] == nil {
		t.Errorf("wrote %v", line)
	}
}

func TestLibrariesUseTheFormat(t *testing.T) {
	RedirectLibraries()
	const message = "from 10.0.0.1:80: two\nlines"
	for library, write := range map[string]func(){
		"log":             func() { stdlog.Print(message) },
		"slog":            func() { slog.Error(message) },
		"klog":            func() { klog.Error(message) },
		"contextual klog": func() { klog.FromContext(t.Context()).Error(nil, message) },
		"gRPC":            func() { grpclog.Error(message) },
	} {
		var out bytes.Buffer
		New(&out, "debug", JSON)
		write()
		var line struct{ Level, Msg string }
		if err := json.Unmarshal(out.Bytes(), &line); err != nil || line.Level != "debug" || !strings.Contains(line.Msg, message) {
			t.Errorf("%s wrote %q", library, out.String())
		}
	}
}
