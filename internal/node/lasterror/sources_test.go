package lasterror

import (
	"os"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// logrus returns a line as k3s writes it, at each of some seconds before noon.
func logrus(level, message string, seconds ...int) (log string) {
	for _, ago := range seconds {
		log += `time="` + before(ago).Format(time.RFC3339) + `" level=` + level + ` msg="` + message + "\"\n"
	}
	return log
}

func TestWhichLogIsRead(t *testing.T) {
	const (
		agentLog      = "/var/log/k3s-agent.log"
		containerdLog = "/var/lib/rancher/k3s/agent/containerd/containerd.log"
		awsPod        = podLogs + "/kube-system_aws-node-x7k2p_0a/aws-node/0.log"
		vipPod        = podLogs + "/kube-system_kube-vip-x7k2p_0a/kube-vip/0.log"
		apiPod        = podLogs + "/kube-system_kube-apiserver-cp-1_0a/kube-apiserver/0.log"
		elsewhere     = "203.0.113.9:6443"
		rejected      = "Waiting to retrieve agent configuration; server is not ready: Node password rejected"
	)
	k3sAgent := installerFiles["k3s"][:1]
	modprobe := logrus("warning", "Failed to load kernel module nft-chain-2-nat with modprobe", 6)
	runtimeExits := modprobe + logrus("error", "Shutdown request received: containerd exited: exit status 1", 5)
	awsWaits := logged("Retrying waiting for IPAM-D", 9, 7, 5)
	type logs = map[string]string
	for name, c := range map[string]struct {
		installer    []string
		logs         logs
		kind         *fault.Kind
		form         fault.Form
		subject      string
		outages      []Outage
		source, want string
	}{
		"k3s waits": {
			installer: k3sAgent, logs: logs{agentLog: modprobe + logrus("info", rejected, 900, 18, 10, 2)},
			kind: fault.KubeletKind, form: fault.NotRunning, source: agentLog, want: "Node password rejected",
		},
		"the containerd of k3s exits": {
			installer: k3sAgent, logs: logs{agentLog: runtimeExits, containerdLog: "containerd: failed to unmarshal TOML: table exists\n"},
			kind: fault.KubeletKind, form: fault.NotRunning, source: containerdLog, want: "table exists",
		},
		"the containerd of k3s does not say why": {
			installer: k3sAgent, logs: logs{agentLog: runtimeExits},
			kind: fault.KubeletKind, form: fault.NotRunning, source: agentLog, want: "containerd exited: exit status 1",
		},
		"k3s has killed its containerd": {
			installer: k3sAgent, logs: logs{containerdLog: logrus("fatal", "repaired", 905) + logrus("info", "containerd successfully booted", 900)},
			kind: fault.CRIKind, form: fault.NotRunning,
		},
		"an agent of k3s has no log of the server": {
			installer: k3sAgent, logs: logs{agentLog: logrus("error", "Remotedialer proxy error: websocket: close 1006", 9, 5, 1)},
			kind: fault.APIServerKind, form: fault.Hangs,
		},
		"RKE2 still starts": {
			installer: installerFiles["rke2"], logs: logs{"/var/log/rke2-server.log": logrus("info", "Failed to pull the runtime image", 20, 11, 2)},
			kind: fault.APIServerKind, form: fault.NotRunning, source: "/var/log/rke2-server.log", want: "runtime image",
		},
		"RKE2 has started long ago": {
			installer: installerFiles["rke2"], logs: logs{"/var/log/rke2-server.log": logrus("info", "up", 900) + logrus("error", "no API", 20, 11, 2)},
			kind: fault.APIServerKind, form: fault.NotRunning,
		},
		"cri-dockerd": {
			installer: []string{"/run/cri-dockerd.sock"}, logs: logs{"/var/log/cri-docker.log": logrus("fatal", "bad flag", 5)},
			kind: fault.CRIKind, form: fault.NotRunning, source: "/var/log/cri-docker.log", want: "bad flag",
		},
		"Docker returns errors": {
			logs: logs{"/var/log/docker.log": logrus("error", "cannot open the database", 9, 5, 1)},
			kind: fault.DockerKind, form: fault.ReturnsErrors, source: "/var/log/docker.log", want: "cannot open the database",
		},
		"Docker cleans up after a container that has not started": {
			logs: logs{"/var/log/docker.log": logrus("error", "b8bf7eab8809 cleanup: failed to delete container from containerd: no such container", 9, 5, 1)},
			kind: fault.DockerKind, form: fault.NoContainers,
		},
		"a reason before a wait": {
			logs: logs{awsPod: awsWaits, "/var/log/aws-routed-eni/ipamd.log": logrus("error", "Initialization failure: no role", 9)},
			kind: fault.PodsKind, form: fault.Crashes, subject: "kube-system/aws-node-x7k2p", source: "/var/log/aws-routed-eni/ipamd.log", want: "no role",
		},
		"only a wait": {
			logs: logs{awsPod: awsWaits},
			kind: fault.PodsKind, form: fault.Crashes, subject: "kube-system/aws-node-x7k2p", source: "container aws-node", want: "IPAM-D",
		},
		"nobody has the shared address": {
			installer: installerFiles["kubeadm"], logs: logs{vipPod: logged(forbidden, 9, 5), apiPod: logged(habit, 9, 5)},
			kind: fault.APIServerKind, form: fault.Hangs, subject: elsewhere, source: "container kube-vip", want: "forbidden",
		},
		"the server behind the shared address fails": {
			installer: installerFiles["kubeadm"], logs: logs{vipPod: logged(forbidden, 9, 5)}, kind: fault.APIServerKind, subject: elsewhere,
			outages: []Outage{{Fault: fault.APIServer, Subject: "127.0.0.1:6443", Until: noon, IsCritical: true}},
		},
		"a balancer does not explain the server of this node": {
			installer: installerFiles["kubeadm"], logs: logs{vipPod: logged(forbidden, 9, 5)}, kind: fault.APIServerKind,
		},
		"a server on another node": {
			logs: logs{schedulerLogs + "0.log": logged(exits, 5)}, kind: fault.SchedulerKind, form: fault.NotRunning, subject: "https://" + elsewhere,
		},
		"etcd without a quorum": {
			installer: installerFiles["kubeadm"], kind: fault.EtcdQuorumKind, source: "container etcd", want: "connection refused",
			logs: logs{podLogs + "/kube-system_etcd-cp-1_0a/etcd/0.log": load(t, "testdata/public/etcd.peers.log")},
		},
		"the kubelet keeps logs elsewhere": {
			logs: logs{"/var/lib/kubelet/config.yaml": "podLogsDir: /data/", "/data/kube-system_kube-scheduler-cp-1_0a/kube-scheduler/0.log": logged(exits, 5)},
			kind: fault.SchedulerKind, form: fault.NotRunning, source: "container kube-scheduler", want: "bad port",
		},
		"a service of an ordinary user": {
			logs: logs{"/var/log/journal/0a/user-1001.journal": load(t, "../journal/testdata/compact.journal.gz")},
			kind: fault.KubeletKind, form: fault.NotRunning, source: "kubelet.service", want: recorded["kubelet-config"],
		},
		"the newest log cannot be opened": {
			logs: logs{schedulerLogs + "0.log": logged(exits, 5), schedulerLogs + "1.log/directory": ""}, kind: fault.SchedulerKind, form: fault.NotRunning,
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := newInstalledNode(t, c.installer, c.logs)
			for path := range c.logs {
				try.Must(t, os.Chtimes(files.Path(path), noon, noon))
			}
			p := problem(c.form)
			if c.subject != "" {
				p.Subject = c.subject
			}
			got := Find(t.Context(), files, c.kind, p, c.outages...)
			if expect(t, got, c.want); got != nil && got.Source != c.source {
				t.Errorf("the source is %s, want %s", got.Source, c.source)
			}
		})
	}
}
