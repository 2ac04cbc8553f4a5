package agent

import (
	"context"
	"os"
	"strings"

	"github.com/godbus/dbus/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/services"
)

// isRemoved is called when the agent stops. It reports whether no other agent follows on this node: somebody
// has stopped the service, has uninstalled the Helm chart, or has removed the node from Kubernetes. If that
// cannot be found out until ctx ends, one follows.
func (a *Agent) isRemoved(ctx context.Context) bool {
	answer := make(chan bool, 1)
	go func() { answer <- a.findRemoval(ctx) }() // it reads files, and the disk may hang
	select {
	case isRemoved := <-answer:
		return isRemoved
	case <-ctx.Done():
		return false
	}
}

func (a *Agent) findRemoval(ctx context.Context) bool {
	switch {
	case os.Getenv("NOTIFY_SOCKET") != "":
		job, err := findSystemdJob(ctx, a.cfg.Paths.Path(services.SystemBus))
		return err == nil && job == "stop"
	case kube.IsInPod():
		node, isCertain := kube.NodeName(a.cfg.Paths, "", a.cfg.Node)
		client, err := kube.New(kube.Options{Files: a.cfg.Paths, Logger: a.cfg.Logger, Pool: &a.clients})
		if err != nil {
			return false
		}
		isNodeRemoved := isCertain && isMissing(ctx, client, "/api/v1/nodes/"+node)
		return isNodeRemoved || a.isChartRemoved(ctx, client)
	}
	return false
}

// findSystemdJob returns what systemd is doing with the service of this process, such as "stop" or "restart".
func findSystemdJob(ctx context.Context, bus string) (string, error) {
	conn, err := services.Connect(ctx, bus)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	const systemd = "org.freedesktop.systemd1"
	var unit dbus.ObjectPath
	manager := conn.Object(systemd, "/org/freedesktop/systemd1")
	call := manager.CallWithContext(ctx, systemd+".Manager.GetUnitByPID", dbus.FlagNoAutoStart, uint32(os.Getpid()))
	if err := call.Store(&unit); err != nil {
		return "", err
	}
	var job struct {
		ID   uint32 // 0: there is none
		Path dbus.ObjectPath
	}
	if err := conn.Object(systemd, unit).StoreProperty(systemd+".Unit.Job", &job); err != nil {
		return "", err
	}
	if job.ID == 0 {
		return "", nil
	}
	var kind string
	err = conn.Object(systemd, job.Path).StoreProperty(systemd+".Job.JobType", &kind)
	return kind, err
}

// isChartRemoved reports whether the Service of the agents is gone. Helm deletes it before the pods.
func (a *Agent) isChartRemoved(ctx context.Context, client *kube.Client) bool {
	namespace, service, isKnown := strings.Cut(a.cfg.MeshService, "/")
	return isKnown && isMissing(ctx, client, "/api/v1/namespaces/"+namespace+"/services/"+service)
}

// isMissing reports whether the API server has no object at a path.
func isMissing(ctx context.Context, client *kube.Client, path string) bool {
	return apierrors.IsNotFound(client.Get(ctx, path, nil))
}
