package main

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-kit/log"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// stockCluster has all pods of cluster DNS on cp-1.
func stockCluster(servers int) *canstop.Cluster {
	c := &canstop.Cluster{Nodes: []canstop.Node{{Name: "cp-1"}, {Name: "cp-2"}, {Name: "cp-3"}}}
	for i := range servers {
		c.Nodes[i].Instances = map[fault.Name]bool{fault.APIServer: true}
	}
	c.Nodes[0].Instances[fault.DNS] = true
	return c
}

// changingGate judges one cluster for the first question, and another one for the others.
type changingGate struct {
	web.Gate
	first, later *canstop.Cluster
	wasAsked     atomic.Bool
}

func (g *changingGate) Ask(_ context.Context, q canstop.Question) canstop.Answer {
	if g.wasAsked.Swap(true) {
		return canstop.Judge(g.later, q)
	}
	return canstop.Judge(g.first, q)
}

// recipe runs a recipe of the documentation for cp-1. It returns whether that reboots, and what the tool logs.
type recipe func(t *testing.T, code string, agent *httptest.Server) (reboots bool, logged string)

func TestRecipes(t *testing.T) {
	need.Cluster(t, "curl")
	page, err := os.ReadFile("../../docs/maintenance.md")
	try.Must(t, err)
	rebooting := stockCluster(3)
	rebooting.Nodes[1].Maintenance = "starting"
	allUseFirst := stockCluster(3)
	allUseFirst.Nodes[1].Uses = []health.Use{{Client: health.KubeletClient, Endpoint: "cp-1:6443", Hosts: []string{"cp-1"}}}
	brokenDNS := stockCluster(3)
	brokenDNS.Nodes[1].Instances[fault.DNS] = false

	for heading, run := range map[string]recipe{"kured": runKured, "system-upgrade-controller": runUpgradePlan, "Ansible": runPlaybook, "A shell loop": runShellLoop} {
		code := regexp.MustCompile("(?s)### " + heading + "\n.*?```\\w+\n(.*?)```").FindSubmatch(page)[1]
		for name, test := range map[string]struct {
			first, later *canstop.Cluster
			reboots      bool
			logged       string
		}{
			"one server":                {stockCluster(1), stockCluster(1), true, "accepted: cp-1 has the only API server"},
			"DNS on the first of three": {stockCluster(3), stockCluster(3), true, "accepted: cluster DNS runs on cp-1"},
			"another server comes back": {rebooting, stockCluster(3), true, "cp-2 is starting"},
			"all use the first server":  {allUseFirst, allUseFirst, false, "only through cp-1:6443"},
			"the other DNS pod fails":   {brokenDNS, brokenDNS, false, "to accept this outage"},
		} {
			t.Run(heading+"/"+name, func(t *testing.T) {
				t.Parallel()
				handler, _ := web.New(web.Config{Node: "cp-1", Gate: &changingGate{first: test.first, later: test.later}, Logger: log.NewNopLogger()})
				agent := httptest.NewServer(handler)
				defer agent.Close()
				if reboots, logged := run(t, string(code), agent); reboots != test.reboots || !strings.Contains(logged, test.logged) {
					t.Errorf("reboots: %t, want %t and %q in\n%s", reboots, test.reboots, test.logged, logged)
				}
			})
		}
	}
}

// runScript lets curl reach only the agent, shortens the waits, and replaces the programs that need a node.
func runScript(t *testing.T, script string, agent *httptest.Server) (code int, output string) {
	standIns := fmt.Sprintf(`
		curl() { command curl -q --noproxy '*' --connect-to ::%s "$@"; }
		nsenter() { shift 3; "$@"; }
		seq() { echo 1 2; }
		sleep() { :; }
		kubectl() { :; }
		ssh() { case "$*" in *reboot) echo "$1 reboots" | tee -a boots;; *) cat boots;; esac; }
		: >boots
	`, agent.Listener.Addr())
	cmd := exec.CommandContext(t.Context(), "sh", "-c", standIns+script)
	cmd.Dir = t.TempDir()
	printed, _ := cmd.CombinedOutput()
	return cmd.ProcessState.ExitCode(), string(printed)
}

// runKured runs two periods. kured reboots at the exit code 0, and drops the output at 1.
func runKured(t *testing.T, code string, agent *httptest.Server) (reboots bool, logged string) {
	var args []string
	try.Must(t, yaml.Unmarshal([]byte(code), &args))
	script := regexp.MustCompile(`^--reboot-sentinel-command=sh -c "([^"\\]*)"$`).FindStringSubmatch(args[0])[1]
	script = strings.ReplaceAll(script, "/var/run/", "./")
	if exit, output := runScript(t, script, agent); exit != 1 {
		t.Errorf("no reboot is required, but the exit code is %d: %s", exit, output)
	}
	for range 2 {
		exit, output := runScript(t, ": >reboot-required; "+script, agent)
		if exit != 1 {
			logged += output
		}
		reboots = exit == 0
	}
	return reboots, logged
}

func runUpgradePlan(t *testing.T, code string, agent *httptest.Server) (reboots bool, logged string) {
	var plan struct {
		Spec struct{ Prepare struct{ Args []string } }
	}
	try.Must(t, yaml.Unmarshal([]byte(code), &plan))
	for range 2 { // instead of the long wait
		exit, stdout, stderr := runProgram(t, append(plan.Spec.Prepare.Args, "--url", agent.URL, "--wait=1ms")...)
		logged += stdout + stderr
		reboots = exit == 0
	}
	return reboots, logged
}

func runPlaybook(t *testing.T, code string, agent *httptest.Server) (reboots bool, logged string) {
	var plays []struct {
		Tasks []struct {
			Shell string `json:"ansible.builtin.shell"`
		}
	}
	try.Must(t, yaml.Unmarshal([]byte(code), &plays))
	exit, output := runScript(t, plays[0].Tasks[0].Shell, agent)
	return exit == 0, output
}

func runShellLoop(t *testing.T, code string, agent *httptest.Server) (reboots bool, logged string) {
	exit, output := runScript(t, code, agent)
	reboots = strings.Contains(output, "cp-1 reboots")
	if isComplete := exit == 0 && strings.Contains(output, "cp-3 reboots"); isComplete != reboots {
		t.Errorf("exit code %d after\n%s", exit, output)
	}
	return reboots, output
}
