package main

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/common/config"
	"github.com/prometheus/common/version"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// flagValue is a flag whose text is parsed by a function.
type flagValue struct {
	parse func(string) error
	text  string // the last one that was set
}

// Set implements pflag.Value.
func (v *flagValue) Set(text string) error {
	if err := v.parse(text); err != nil {
		return err
	}
	v.text = text
	return nil
}

// String implements pflag.Value.
func (v *flagValue) String() string { return v.text }

// Type implements pflag.Value. The help shows it after the name of the flag.
func (*flagValue) Type() string { return "value" }

// parsedFlag adds a flag whose text is parsed by a function. That also parses the default, unless it is "".
func parsedFlag(flags *pflag.FlagSet, name, defaultText, usage string, parse func(string) error) {
	flags.Var(newFlagValue(defaultText, parse), name, usage)
}

// valueFlag makes a flag set target to what parse returns.
func valueFlag[T any](flags *pflag.FlagSet, target *T, parse func(string) (T, error), name, defaultText, usage string) {
	parsedFlag(flags, name, defaultText, usage, func(written string) (err error) {
		*target, err = parse(written)
		return err
	})
}

func newFlagValue(defaultText string, parse func(string) error) *flagValue {
	value := &flagValue{parse: parse}
	if defaultText != "" {
		if err := value.Set(defaultText); err != nil {
			panic(fmt.Sprintf("default value %s: %v", defaultText, err)) // a mistake in this program
		}
	}
	return value
}

func addNoLogsFlag(flags *pflag.FlagSet, noLogs *bool) {
	flags.BoolVar(noLogs, "collector.disable-logs", false, "Do not add the last error from the log of a failing component to its result.")
}

// addRootFlag adds the flag that says where the node's own files are.
func addRootFlag(flags *pflag.FlagSet, files *nodefiles.Files) {
	const name = "path.rootfs"
	usage := "`DIR` where the node's root file system is mounted, with its /proc and /sys: in a container it is elsewhere."
	parsedFlag(flags, name, "/", usage, func(root string) error {
		*files = nodefiles.Files{Root: root, Proc: filepath.Join(root, "proc"), Sys: filepath.Join(root, "sys")}
		return nil
	})
	bindVariable(flags, name, "GRAPEVINE_ROOTFS")
}

// enumFlag makes a flag take one of the words, the first by default.
func enumFlag(cmd *cobra.Command, target *string, name, shorthand string, words []string, usage string) {
	value := newFlagValue(words[0], func(text string) error {
		if !slices.Contains(words, text) {
			return fmt.Errorf("%q is not one of %s", text, strings.Join(words, ", "))
		}
		*target = text
		return nil
	})
	cmd.Flags().VarP(value, name, shorthand, usage)
	completeFlag(cmd, name, completeWords(words))
}

// parseDuration reads a duration above zero.
func parseDuration(written string) (time.Duration, error) {
	duration, err := text.ParseDuration(written)
	if err != nil || duration <= 0 {
		return 0, fmt.Errorf("%q is not a duration such as 2m, 24h or 7d", written)
	}
	return duration, nil
}

// parseTime reads a time. One without a date is the latest such moment.
func parseTime(written string) (time.Time, error) { return history.ParseTime(written, time.Now()) }

// checkTime returns a time as it is written, if it can be read.
func checkTime(written string) (string, error) {
	_, err := parseTime(written)
	return written, err
}

// parseSize reads a number of bytes.
func parseSize(text string) (int, error) {
	size, err := units.ParseStrictBytes(text)
	if err != nil || size < 0 {
		return 0, fmt.Errorf("%q is not a size such as 100MB or 1GiB", text)
	}
	return int(size), nil
}

// parseURL reads the URL of a server. Errors do not repeat it, because it may hold a password.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errNoURL
	}
	return u, nil
}

var errNoURL = errors.New("this is not an address like http://127.0.0.1:9797")

// webPort is where agents listen if they have no --web.listen-address.
const webPort = "9797"

// parseAgentURL reads the URL of an agent. Without http:// it may be that of a node, with or without a port.
func parseAgentURL(text string) (*url.URL, error) {
	switch {
	case strings.Contains(text, "://"):
		return parseURL(text)
	case text == "" || strings.ContainsAny(text, "/@"):
		return nil, errNoURL
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host = strings.Trim(text, "[]")
		port = webPort
	}
	return parseURL("http://" + net.JoinHostPort(host, port))
}

// httpClientFlag makes a flag take a file with credentials and TLS, in the format of
// Prometheus' HTTP client configuration.
func httpClientFlag(flags *pflag.FlagSet, target **http.Client, name, usage string) {
	client, err := newHTTPClient("")
	if err != nil {
		panic(err) // a mistake in this program
	}
	*target = client
	valueFlag(flags, target, newHTTPClient, name, "", usage)
}

// newHTTPClient returns a client without credentials if file is "".
func newHTTPClient(file string) (*http.Client, error) { return newDialingClient(file, nil) }

// newDialingClient returns a client that connects with dial, unless that is nil.
func newDialingClient(file string, dial config.DialContextFunc) (*http.Client, error) {
	settings := &config.HTTPClientConfig{EnableHTTP2: true}
	if file != "" {
		content, err := plaintext.ReadPrometheusConfig(file)
		if err != nil {
			return nil, err
		}
		settings, err = config.LoadHTTPConfig(string(content))
		if err != nil {
			return nil, err
		}
		settings.SetDirectory(filepath.Dir(file))
	}
	settings.FollowRedirects = false // most would turn a POST into a GET without its body
	userAgent := config.WithUserAgent(version.ComponentUserAgent("grapevine"))
	return config.NewClientFromConfig(*settings, "grapevine", userAgent, config.WithDialContextFunc(dial))
}
