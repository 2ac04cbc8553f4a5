package nodefiles

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// EtcdServers returns the purpose of each endpoint that the API server of this node uses, by host:port.
func (f Files) EtcdServers() map[string]health.EtcdPurpose {
	apiServer, _ := f.StaticPod("kube-apiserver") // without it there are no flags
	servers := make(map[string]health.EtcdPurpose)
	overrides := strings.Split(apiServer.Flags["etcd-servers-overrides"], ",") // each as GROUP/RESOURCE#URL;URL
	slices.Sort(overrides)                                                     // so that all nodes name a cluster after the same resource
	for _, override := range slices.Backward(overrides) {
		resource, urls, _ := strings.Cut(override, "#")
		for u := range strings.SplitSeq(urls, ";") {
			servers[hostOf(u)] = health.EtcdPurpose(path.Base(resource))
		}
	}
	for u := range strings.SplitSeq(apiServer.Flags["etcd-servers"], ",") {
		servers[hostOf(u)] = health.MainEtcd
	}
	delete(servers, "")
	return servers
}

// EtcdServerFacts tell the nodes that run only etcd what the API server of this node uses their members for.
func (f Files) EtcdServerFacts() (facts health.Facts) {
	for host, purpose := range f.EtcdServers() {
		if !hostaddr.IsLoopback(host) {
			facts = append(facts, health.Fact{Name: health.EtcdServers, Subject: host, Value: string(purpose)})
		}
	}
	return facts.Sorted()
}

// findPurpose returns what a member stores, and whether that is more than a guess.
func (f Files) findPurpose(s *etcdStart, m *EtcdMember, servers map[string]health.EtcdPurpose) (health.EtcdPurpose, bool) {
	for _, host := range slices.Sorted(maps.Keys(servers)) {
		if m.Serves(host) {
			return servers[host], true
		}
	}
	purpose := s.purposeByName()
	if purpose != health.MainEtcd {
		return purpose, purpose == health.EventsEtcd
	}
	// A host that is no server may have the usual files for any cluster, such as that of a network plugin.
	isServer := slices.ContainsFunc(f.Layouts(), f.isServer)
	hasOwnPaths := s.layout.Installer != "" && s.layout.Installer != distro.Kubeadm.Name
	isOfInstaller := hasOwnPaths || isServer
	return purpose, isOfInstaller && s.layout.Etcd != "" && len(servers) == 0
}

// chooseMainMember puts the main member first. Others whose purpose is not known are named after their port.
func chooseMainMember(members []EtcdMember) {
	trueFirst := func(a, b bool) int { return cmp.Compare(health.BoolValue(b), health.BoolValue(a)) }
	slices.SortStableFunc(members, func(a, b EtcdMember) int {
		return cmp.Or(
			cmp.Compare(a.Purpose, b.Purpose),
			trueFirst(a.Confirmed, b.Confirmed),
			trueFirst(a.isInstalled, b.isInstalled),
			cmp.Compare(len(a.port()), len(b.port())), // the lowest port
			cmp.Compare(a.port(), b.port()),
		)
	})
	for i := 1; i < len(members); i++ {
		if m := &members[i]; m.Purpose == health.MainEtcd && !m.Confirmed {
			m.Purpose = health.EtcdPurpose("port " + m.port())
		}
	}
}
