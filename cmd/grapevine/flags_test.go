package main

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestNodesToJoin(t *testing.T) {
	for name, test := range map[string]struct {
		args []string
		want []string
	}{
		"one":          {[]string{"--join=node-1"}, []string{"node-1"}},
		"repeated":     {[]string{"--join=node-1", "--join=10.0.0.2:7996"}, []string{"node-1", "10.0.0.2:7996"}},
		"a list":       {[]string{"--join=a, b:7996,"}, []string{"a", "b:7996"}},
		"a URL":        {[]string{"--join=http://10.0.0.1:7996/"}, []string{"10.0.0.1:7996"}},
		"IPv6":         {[]string{"--join=[fd00::1]:7996"}, []string{"[fd00::1]:7996"}},
		"without port": {[]string{"--join=fd00::1"}, []string{"fd00::1"}},
	} {
		flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
		var nodes []string
		namesFlag(flags, &nodes, splitHosts, "join", "")
		if err := flags.Parse(test.args); err != nil || !slices.Equal(nodes, test.want) {
			t.Errorf("%s: got %q, %v; want %q", name, nodes, err, test.want)
		}
	}
}

// A variable hides a URL from other users, and may have several.
func TestURLsInEnvironment(t *testing.T) {
	t.Setenv("TEST_URLS", "http://a/token\r\nhttps://b\n")
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	var urls []*url.URL
	urlsFlag(flags, &urls, parseURL, "url", "")
	bindVariable(flags, "url", "TEST_URLS")
	if err := readEnvironment(flags); err != nil || len(urls) != 2 || urls[0].Path != "/token" || urls[1].Host != "b" {
		t.Errorf("%v, %v", urls, err)
	}
}

func TestParseAgentURL(t *testing.T) {
	for text, want := range map[string]string{
		"node-2":                   "http://node-2:9797",
		"node-2:80":                "http://node-2:80",
		"10.0.0.1":                 "http://10.0.0.1:9797",
		"fd00::1":                  "http://[fd00::1]:9797",
		"[fd00::1]":                "http://[fd00::1]:9797",
		"[fd00::1]:80":             "http://[fd00::1]:80",
		"https://example.org/node": "https://example.org/node",
		"":                         "",
		"node 2":                   "",
		"node-2/status":            "",
		":9797":                    "http://:9797", // this node
	} {
		got, err := parseAgentURL(text)
		if want == "" && err == nil || want != "" && (err != nil || got.String() != want) {
			t.Errorf("%q: got %v, %v; want %q", text, got, err, want)
		}
	}
}

// Receivers of remote write want to know who sends, and the configuration must not change what the agent says
// about its requests.
func TestHTTPClient(t *testing.T) {
	var got string
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got = r.UserAgent() + " " + r.Header.Get("X-Scope-OrgID")
	}))
	defer server.Close()
	for name, test := range map[string]struct{ config, want, err string }{
		"own header":      {"http_headers: {X-Scope-OrgID: {values: [paris]}}", "grapevine/ paris", ""},
		"reserved header": {"http_headers: {Content-Type: {values: [text/plain]}}", "", "not allowed"},
	} {
		file := filepath.Join(t.TempDir(), "http.yaml")
		if err := os.WriteFile(file, []byte(test.config), 0o600); err != nil {
			t.Fatal(err)
		}
		client, err := newHTTPClient(file)
		if test.err != "" {
			if err == nil || !strings.Contains(err.Error(), test.err) {
				t.Errorf("%s: %v, want %s", name, err, test.err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Post(server.URL, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		client.CloseIdleConnections()
		if got != test.want {
			t.Errorf("%s: sent %q, want %q", name, got, test.want)
		}
	}
}
