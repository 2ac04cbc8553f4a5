package faults

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/released"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// createJob creates a job that ends by itself, on any node.
const createJob = `kubectl create --filename=- <<END
apiVersion: batch/v1
kind: Job
metadata: {generateName: report-}
spec:
  ttlSecondsAfterFinished: 10
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: report
          image: $(kubectl -n kube-system get daemonset grapevine --output=jsonpath='{..image}')
          command: [/grapevine, --version]
END`

const (
	createDeployment = "kubectl create deployment web --replicas=20 --image=$(kubectl get daemonset workload --output=jsonpath='{..image}')"
	awaitDeployment  = "kubectl rollout status deployment web --timeout=5m"
)

// renewCertificates also restarts the static pods that use them, as the runbook says.
const renewCertificates = `kubeadm certs renew all
crictl stop $(crictl ps -q --name '^(etcd|kube-apiserver|kube-controller-manager|kube-scheduler)$')
systemctl restart kubelet`

// testRenewCertificates renews all certificates of the control plane of a node. The agents go on with the new ones.
func (c *cluster) testRenewCertificates(t *testing.T) {
	awaitServer := "until kubectl --server=https://" + c.Node("cp-1").Address + ":6443 get --raw=/readyz; do sleep 1; done"
	try.Must(t, c.do(t.Context(), typed("cp-1", renewCertificates+"\ncp /etc/kubernetes/admin.conf .kube/config\n"+awaitServer)))
	c.AwaitRepaired(t)
}

// restartScheduler also restarts the kubelet, as the advice does. Else the kubelet would wait longer after each restart.
const restartScheduler = "stop_container kube-scheduler; systemctl restart kubelet"

// restartedControlPlane are the findings that are true while the control plane of cp-3 restarts.
var restartedControlPlane = []string{
	`^cp-3\|(etcd|apiserver|scheduler|controller-manager|kubelet)\|`,
	`\|etcd\|members`,                         // the other members do not reach it
	`\|service\|10.96.0.1:443`,                // the Service of the API still leads to it
	`\|(scheduler|controller-manager)\|lease`, // it may have been the leader
}

// task is something that operators do in a healthy cluster.
type task struct {
	name string
	do   action
	// trueFindings are those about what the task stops for a moment: see explanation.findings.
	trueFindings []string
	// restartedPods are findings about pods that the task restarts. They are true for restartWindow.
	restartedPods []string
}

const (
	taskPause = 30 * time.Second // between two tasks
	// recovery is how long findings may last after the end of what explains them.
	recovery = time.Minute
	// restartWindow is for how long the check pods counts a restart.
	restartWindow = 10 * time.Minute
)

// explain explains the findings of a task that was done.
func (t task) explain(began, ended time.Time) []explanation {
	reason := "the task was: " + t.name
	return []explanation{
		{reason: reason, findings: t.trueFindings, from: began, to: ended.Add(recovery)},
		{reason: reason, findings: t.restartedPods, from: began, to: ended.Add(restartWindow + recovery)},
	}
}

// usualLife begins with an upgrade of the agents, and then repeats the routine of operators.
func (c *cluster) usualLife(duration time.Duration) fault {
	upgrade := task{
		name: "upgrade the agents",
		do: func(ctx context.Context, c *cluster, _ string) error {
			return c.UpgradeGrapevine(ctx, "deploy/helm/grapevine", values)
		},
		trueFindings: []string{
			`\|clock\|kernel`, // the machines have no time service, and the older agents are not told to ignore that
			`\|host-network\|\S+ unknown: .* nothing listens on its echo port`, // while the agent there is replaced
		},
	}
	known := &explanations{}
	live := func(ctx context.Context, c *cluster, _ string) error { return c.live(ctx, upgrade, duration, known) }
	return fault{
		Name: "usual-life",
		Injected: fmt.Sprintf("an upgrade of the agents from %s, then jobs, deployments, a drained node, renewed certificates, "+
			"and restarts of a static pod, a kubelet and all agents, again and again for %s", released.Latest, text.Duration(duration)),
		Inject:       script{explainBusyTimes(known, live)},
		Hold:         duration,
		explanations: known,
		setUp:        c.installReleased,
	}
}

// explainBusyTimes does some work, and adds to known when the processors are busy meanwhile.
func explainBusyTimes(known *explanations, work action) action {
	return func(ctx context.Context, c *cluster, shellOptions string) error {
		watching, stopWatching := context.WithCancel(ctx)
		watched := make(chan error, 1)
		var busyTime time.Duration
		go func() {
			watched <- watchProcessors(watching, func(now time.Time) {
				known.add(explainBusyProcessors(now))
				busyTime += busyInterval
			})
		}()
		err := work(ctx, c, shellOptions)
		stopWatching()
		err = errors.Join(err, <-watched)
		c.test.Logf("the processors were busy for %s", text.Duration(busyTime))
		return err
	}
}

// routine has the tasks that are repeated. After the last one the cluster is as before the first.
func routine() []task {
	return []task{
		{name: "run a job", do: typed("cp-1", createJob)},
		{name: "create a deployment", do: typed("cp-1", createDeployment+" && "+awaitDeployment)},
		{name: "replace its pods", do: typed("cp-1", "kubectl rollout restart deployment web && "+awaitDeployment)},
		{name: "drain node-1", do: typed("cp-1", "drain node-1")},
		{name: "use node-1 again", do: typed("cp-1", "kubectl uncordon node-1")},
		{name: "delete the deployment", do: typed("cp-1", "kubectl delete deployment web")},
		{
			name:          "renew the certificates of cp-3",
			do:            typed("cp-3", renewCertificates),
			trueFindings:  restartedControlPlane,
			restartedPods: []string{`^cp-3\|pods\|kube-system/\S+-cp-3 `},
		},
		{
			name:          "restart the scheduler of cp-2",
			do:            typed("cp-2", restartScheduler),
			trueFindings:  []string{`^cp-2\|(scheduler|kubelet)\|`, `\|scheduler\|lease`},
			restartedPods: []string{`^cp-2\|pods\|kube-system/kube-scheduler-cp-2 `},
		},
		{name: "restart the kubelet of node-2", do: typed("node-2", "systemctl restart kubelet"), trueFindings: []string{`^node-2\|kubelet\|`}},
		{name: "replace all agents", do: typed("cp-1", "restart_agents")},
	}
}

// installReleased replaces the agents by those of the older release.
func (c *cluster) installReleased(t *testing.T) {
	older := released.BuildVersion(t, released.Latest)
	image, err := exec.CommandContext(t.Context(), older.Program, "image", "--name="+containers.Repository+":"+released.Latest).Output()
	try.Must(t, err)
	try.Must(t, machine.OnEach(c.Nodes, func(n *machine.Machine) error { return n.WriteFile("/root/image.tar", string(image)) }))
	try.Must(t, machine.TypeOnEach(t.Context(), c.Nodes, "ctr -n k8s.io images import image.tar && rm image.tar"))
	try.Must(t, c.UpgradeGrapevine(t.Context(), older.Chart, "--set=image.tag="+released.Latest))
	machine.AwaitHealthy(t, c.Nodes)
	c.ExpectVersion(t, released.Latest)
	if t.Failed() {
		t.FailNow()
	}
}

// live does the first task, and then the whole routine until the time is over. It adds what happens to known.
func (c *cluster) live(ctx context.Context, first task, duration time.Duration, known *explanations) error {
	logsRead := time.Now()
	end := time.Now().Add(duration)
	if err := c.doTask(ctx, first, known); err != nil {
		return err
	}
	for time.Now().Before(end) {
		for _, next := range routine() {
			time.Sleep(taskPause)
			if err := c.doTask(ctx, next, known); err != nil {
				return err
			}
		}
		since := logsRead
		logsRead = time.Now()
		requests, err := c.readSlowRequests(ctx, since)
		if err != nil {
			return err
		}
		for _, request := range requests {
			known.add(request.explain())
		}
	}
	return nil
}

func (c *cluster) doTask(ctx context.Context, next task, known *explanations) error {
	began := time.Now()
	c.test.Logf("%s: %s", began.Format(time.TimeOnly), next.name)
	err := c.do(ctx, next.do)
	known.add(next.explain(began, time.Now())...)
	return err
}
