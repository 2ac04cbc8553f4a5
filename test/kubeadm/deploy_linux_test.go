package kubeadm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestDeploy types make deploy in a fresh clone. Each step builds on the one before.
func TestDeploy(t *testing.T) {
	need.Target(t, "deploy", "containerd", "runc", "iptables", "nft", "dnsmasq", "dbus-daemon", "systemctl", "ssh", "git", "curl")
	w := newWorkstation(t, NeedCluster(t, Options{Workers: 2}))
	w.startSSH(t)
	login := w.startRegistry(t)
	w.startPrometheus(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"something is missing", w.testMissing},
		{"README", w.testReadme},
		{"registry", func(t *testing.T) { w.testRegistry(t, login) }},
		{"a node is down", w.testNodeDown},
		{"undeploy", w.testUndeploy},
	} {
		if !t.Run(step.name, step.run) {
			t.Fatal(w.typeOnServer(t, "kubectl get nodes,pods -A -o wide"))
		}
	}
}

func (w *workstation) testMissing(t *testing.T) {
	w.fails(t, "make deploy VALUES="+w.write(t, "typo.yaml", "nodeSelektor: {}"), "nodeSelektor")
	w.fails(t, "make deploy REGISTRY=http://"+registryAddress, "docker login "+registryAddress)
	w.typeOn(t, w.Node("node-2"), "chmod u-s /usr/bin/sudo")
	w.fails(t, "make deploy", "Error: node-2: sudo: ")
	w.typeOn(t, w.Node("node-2"), "chmod u+s /usr/bin/sudo")
	w.succeeds(t, "make undeploy", "is not installed")
}

func (w *workstation) testReadme(t *testing.T) {
	w.succeeds(t, documentedCommand(t, "README.md", "make deploy"), "This changes the cluster kubernetes-admin@kubernetes", "3 nodes")
	w.awaitSeries(t, `count(count by (node) (grapevine_check_status{check="kubelet"})) == 3`)
	w.awaitSeries(t, "grapevine_smoke_success == 1")
	if pulls := w.typeOnServer(t, "kubectl get events -A --field-selector=reason=Pulling"); strings.Contains(pulls, "grapevine") {
		t.Errorf("images were pulled:\n%s", pulls)
	}

	before := w.agentPods(t)
	w.succeeds(t, "make deploy")
	if after := w.agentPods(t); after != before {
		t.Errorf("the same source has replaced the agents\n%s\nby\n%s", before, after)
	}
}

func (w *workstation) testRegistry(t *testing.T, login string) {
	w.write(t, "config.json", login)
	w.typeOnServer(t, "kubectl -n kube-system create secret generic registry --type=kubernetes.io/dockerconfigjson --from-literal=.dockerconfigjson='"+login+"'")
	w.write(t, "grapevine/cmd/grapevine/changed.go", "package main\n\nfunc init() { print() }\n") // a change without a commit
	values := w.write(t, "my.yaml", "imagePullSecrets: [{name: registry}]\npodLabels: {team: storage}")
	w.succeeds(t, "make deploy REGISTRY=http://"+registryAddress+"/team VALUES="+values, "3 of 3 agents are ready")
	w.expectAgents(t, 3, registryAddress+`/team/grapevine:\S+@sha256:\S+ +IfNotPresent +storage`)
	w.typeOnServer(t, "kubectl -n kube-system get configmap grapevine -o yaml | grep -A1 pull_secrets | grep registry")
	w.typeOnServer(t, "grapevine smoke --pull-secret=registry --patience=1m --deadline=4m --image=$(kubectl -n kube-system get daemonset grapevine -o jsonpath='{..image}')")
}

func (w *workstation) testNodeDown(t *testing.T) {
	const loaded = `localhost/grapevine:[^@ ]+ +Never +storage`
	if err := w.Node("node-2").PowerOff(); err != nil {
		t.Fatal(err)
	}
	w.succeeds(t, "make deploy", "node-2 is down", "2 of 3 agents are ready")
	w.expectAgents(t, 2, loaded)
	w.killHelm(t)

	if err := w.Node("node-2").PowerOn(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.typeOnServer(t, "kubectl wait node/node-2 --for=condition=Ready --timeout=5m")
	w.succeeds(t, "make deploy", "Discarding an interrupted operation", "3 of 3 agents are ready")
	w.expectAgents(t, 3, loaded)
}

func (w *workstation) testUndeploy(t *testing.T) {
	w.succeeds(t, "make undeploy")
	w.typeOnServer(t, "! kubectl -n kube-system get pods,daemonsets,secrets,clusterroles -o name | grep grapevine")
	w.typeOnEach(t, "! crictl images | grep -e localhost/grapevine -e '^<none>'")
}

// killHelm leaves an upgrade pending, as if that had been long ago. Helm waits for the node that is down.
func (w *workstation) killHelm(t *testing.T) {
	w.succeeds(t, `bin/helm upgrade grapevine deploy/helm/grapevine -n kube-system --reuse-values --wait &
		until bin/helm status grapevine -n kube-system | grep pending-upgrade; do kill -0 $!; sleep 1; done
		kill -KILL $!`)
	w.typeOnServer(t, "kubectl -n kube-system label secrets -l status=pending-upgrade --overwrite modifiedAt=1")
}

func (w *workstation) agentPods(t *testing.T) string {
	const columns = ":.metadata.name,:.spec.containers[0].image,:..imagePullPolicy,:.metadata.labels.team"
	return w.typeOnServer(t, "kubectl -n kube-system get pods -l app.kubernetes.io/name=grapevine --field-selector=status.phase=Running -o custom-columns="+columns)
}

func (w *workstation) expectAgents(t *testing.T, count int, pattern string) {
	t.Helper()
	if pods := w.agentPods(t); len(regexp.MustCompile(pattern).FindAllString(pods, -1)) != count {
		t.Errorf("%d agents should match %s:\n%s", count, pattern, pods)
	}
}

// startPrometheus starts a Prometheus that scrapes one node, with the configuration of the README.
func (w *workstation) startPrometheus(t *testing.T) {
	readme, err := os.ReadFile(w.repository + "/README.md")
	if err != nil {
		t.Fatal(err)
	}
	config := regexp.MustCompile(`    scrape_configs:\n(.+\n)+`).FindString(string(readme))
	config = strings.Replace(config, "node-1", w.Node("node-1").Address, 1) + "    global: {scrape_interval: 3s}\n"
	w.start(t, "prometheus", "--config.file="+w.write(t, "prometheus.yml", config), "--storage.tsdb.path="+w.home+"/tsdb")
}

// awaitSeries waits until a query has a result.
func (w *workstation) awaitSeries(t *testing.T, query string) {
	t.Helper()
	try.Every(time.Second).Until(t, query+" has a result", func(context.Context) error {
		response, _ := w.try(t, w.home, fmt.Sprintf("curl -sS --noproxy '*' http://127.0.0.1:9090/api/v1/query --data-urlencode 'query=%s'", query))
		if !strings.Contains(response, `"value"`) {
			return errors.New(response)
		}
		return nil
	})
}
