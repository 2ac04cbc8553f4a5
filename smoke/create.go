package smoke

import (
	"context"
	"fmt"
	"net/netip"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// createServers selects the nodes, and creates everything that does not need the addresses of
// the servers: the Job that owns all objects, the service and the servers.
func (r *run) createServers(ctx context.Context) verdict {
	if v := r.selectNodes(ctx); !v.passed() {
		return v
	}
	if v := r.prepareNamespace(ctx); !v.passed() {
		return v
	}
	if v := r.preventForcedPull(ctx); !v.passed() {
		return v
	}
	var job batchv1.Job
	if v := r.createObject(ctx, jobResource, r.ownerJobObject(), &job); !v.passed() {
		return v
	}
	r.ownerJob = metav1.OwnerReference{
		APIVersion: batchv1.SchemeGroupVersion.String(),
		Kind:       "Job",
		Name:       job.Name,
		UID:        job.UID,
	}
	r.ownerCreated = job.CreationTimestamp.Time
	if stuck := r.removeOldObjects(ctx); len(stuck) > 0 {
		// Each further run would leave more objects.
		return verdictf(health.Warning, "earlier runs left objects that cannot be removed: %s", text.List(stuck, 5))
	}
	if v := r.createObject(ctx, serviceResource, r.serviceObject(), &r.service); !v.passed() {
		return v
	}
	task := Task{Seconds: (r.settings.Deadline + cleanUpMargin).Seconds()}
	for i, node := range r.report.Nodes {
		pod := r.podObject(podSuffix(roleServer, i), roleServer, node, task)
		if v := r.createObject(ctx, podResource, pod, nil); !v.passed() {
			return v
		}
	}
	return verdict{}
}

// createClients creates a client on each node, which connects to the server on the other node. If
// there is only one node, it connects to the server there.
func (r *run) createClients(ctx context.Context) verdict {
	servers := r.serverPeers()
	clusterIP, _ := netip.ParseAddr(r.service.Spec.ClusterIP)
	for i, node := range r.report.Nodes {
		task := Task{
			Steps:   r.settings.clientSteps(),
			Seconds: r.clientTime.Seconds(),
			Peer:    servers[len(servers)-1-i],
			Service: netip.AddrPortFrom(clusterIP, echoPort),
			Name:    r.service.Name + "." + r.settings.Namespace + ".svc",
		}
		pod := r.podObject(podSuffix(roleClient, i), roleClient, node, task)
		if v := r.createObject(ctx, podResource, pod, nil); !v.passed() {
			return v
		}
	}
	return verdict{}
}

// podSuffix returns the end of the name of a pod: its role, and the index of its node.
func podSuffix(role string, node int) string { return fmt.Sprintf("%s-%d", role, node) }

// podNames returns the names of the pods of a role, in the order of the nodes.
func (r *run) podNames(role string) []string {
	names := make([]string, len(r.report.Nodes))
	for i := range names {
		names[i] = r.objectName(podSuffix(role, i))
	}
	return names
}

// serverPeers returns the servers with their addresses, in the order of the nodes.
func (r *run) serverPeers() []Peer {
	peers := make([]Peer, len(r.report.Nodes))
	for i, name := range r.podNames(roleServer) {
		peers[i].Node = r.report.Nodes[i]
		pod := r.pods[name]
		if pod == nil {
			continue
		}
		for _, ip := range pod.Status.PodIPs {
			if addr, err := netip.ParseAddr(ip.IP); err == nil {
				peers[i].Addrs = append(peers[i].Addrs, addr)
			}
		}
	}
	return peers
}
