// Package logging creates the logger that the agent passes to its parts.
package logging

import (
	"io"
	stdlog "log"
	"log/slog"
	"strings"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"google.golang.org/grpc/grpclog"
	"k8s.io/klog/v2"
)

// Levels and Formats are the values that New accepts. The first one is the default.
var (
	Levels  = []string{"info", "debug", "warn", "error"}
	Formats = []string{"logfmt", JSON}
)

// JSON is the format with one object on each line.
const JSON = "json"

// callerDepth is the number of stack frames between a call of level.Info(logger).Log and the
// function that determines the caller.
const callerDepth = 5

// New returns a logger that writes lines of levelName and above to w, with a timestamp in UTC and
// the source line of the caller. It is safe for concurrent use. New also redirects the standard
// logger, to which libraries such as net/http write, to lines of level debug: what is important
// in them is in the results of the checks.
func New(w io.Writer, levelName, format string) log.Logger {
	logger := newLogger(w, levelName, format)
	stdlog.SetFlags(0)
	stdlog.SetOutput(messageWriter(func(message string) { level.Debug(logger).Log("msg", message) }))
	return logger
}

func newLogger(w io.Writer, levelName, format string) log.Logger {
	logger := log.NewLogfmtLogger(log.NewSyncWriter(w))
	if format == JSON {
		logger = log.NewJSONLogger(log.NewSyncWriter(w))
	}
	timestamp := log.TimestampFormat(func() time.Time { return time.Now().UTC() }, "2006-01-02T15:04:05.000Z07:00")
	logger = log.With(logger, "ts", timestamp, "caller", log.Caller(callerDepth))
	return level.NewFilter(logger, level.Allow(level.ParseDefault(levelName, level.InfoValue())))
}

// RedirectLibraries makes client-go and gRPC write to the standard logger, which New redirects. By default they write
// to standard error in formats of their own. Call it before they are used.
func RedirectLibraries() {
	klog.SetSlogLogger(slog.Default())
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, messageWriter(func(message string) { stdlog.Print(message) })))
}

// messageWriter takes each write for one message.
type messageWriter func(message string)

func (w messageWriter) Write(p []byte) (int, error) {
	w(strings.TrimSpace(string(p)))
	return len(p), nil
}
