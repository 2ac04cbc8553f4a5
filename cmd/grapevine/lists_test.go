package main

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/spf13/pflag"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestListsOfURLs(t *testing.T) {
	const both = "[http://a/x https://b/y]"
	for list, want := range map[string]string{
		"\ufeff# chat\r\nhttp://a/x # ops\r\n\r\nhttps://b/y\n": both,
		"http://a/x https://b/y":                                both,
		"http://a/x,https://b/y":                                both,
		"http://a/x , https://b/y,":                             both,
		"http://a/x?tags=c,d":                                   "[http://a/x?tags=c,d]",
		"# none yet":                                            "[]",
		"http://a/my hook":                                      "[http://a/my%20hook]",
		" http://a/b, c;d \r\nhttp://a/x https://b/y":           "[http://a/b,%20c;d http://a/x https://b/y]",
		"http://a/x?from=b,ftp://c":                             "[http://a/x?from=b,ftp://c]",
		"http://a b":                                            errNoURL.Error(),
		"http://a/x\n\nb/secret":                                "line 3: " + errNoURL.Error(),
	} {
		flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
		var urls []*url.URL
		urlsFlag(flags, &urls, parseURL, "url", "")
		err := flags.Lookup("url").Value.Set(list)
		got := fmt.Sprint(urls)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", list, got, want)
		}
	}
}

func TestListsOfAgents(t *testing.T) {
	for list, want := range map[string]string{
		"a, fd00::1,http://b,https://u:p,w@c,": "[http://a:9797 http://[fd00::1]:9797 http://b https://u:p,w@c]",
		"http://proxy/rack 1/a":                "[http://proxy/rack%201/a]",
		"http://proxy/agents;node=a/":          "[http://proxy/agents;node=a/]",
	} {
		if urls, err := parseAgentURLs(list); fmt.Sprint(urls) != want {
			t.Errorf("%q: got %v, %v, want %s", list, urls, err, want)
		}
	}
}

func TestListsOfLabels(t *testing.T) {
	for list, want := range map[string]string{
		"a=1, b=2":                    `{a="1", b="2"}`,
		"site=Paris, France":          `{site="Paris, France"}`,
		"owner=cn=a,ou=b":             `{owner="cn=a,ou=b"}`,
		"cluster=paris,k8s.io/zone=a": `{cluster="paris,k8s.io/zone=a"}`,
		"a=1,b=2 =3":                  `{a="1,b=2 =3"}`,
		"k8s.io/zone=a,cluster=paris": `"k8s.io/zone=a" is not a label such as cluster=paris`,
	} {
		flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
		var labels model.LabelSet
		labelsFlag(flags, &labels, "label", "")
		err := flags.Lookup("label").Value.Set(list)
		got := labels.String()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", list, got, want)
		}
	}
}

func TestAgentsAreTriedInTurn(t *testing.T) {
	dead := reserveClosedPort(t)
	foreign := startFakeAgent(t, web.StatusPath, struct{}{})
	living := startFakeAgent(t, web.StatusPath, diagnosis.Status{Node: "living", Time: time.Now()})
	other := startFakeAgent(t, web.StatusPath, diagnosis.Status{Node: "other", Time: time.Now()})
	t.Setenv("GRAPEVINE_URL", dead+","+living)
	for _, flags := range [][]string{
		nil,
		{"--url", dead, "--url", living, "--url", other},
		{"--url", dead + "," + foreign + "," + living},
	} {
		code, stdout, stderr := runProgram(t, append([]string{"status", "-o", "json"}, flags...)...)
		if code != 0 || !strings.Contains(stdout, `"living"`) {
			t.Errorf("%v: exit code %d: %s%s", flags, code, stdout, stderr)
		}
	}
	code, stdout, _ := runProgram(t, "status", "--url", dead+","+foreign)
	if code != int(health.Unknown) || !strings.Contains(stdout, dead) || !strings.Contains(stdout, foreign) {
		t.Errorf("exit code %d, want 3 and both addresses: %s", code, stdout)
	}
}
