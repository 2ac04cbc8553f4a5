package neighbours

import (
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/netsim"
)

// podAddrs returns the addresses 10.244.1.N.
func podAddrs(last ...byte) []netip.Addr {
	var addrs []netip.Addr
	for _, n := range last {
		addrs = append(addrs, netip.AddrFrom4([4]byte{10, 244, 1, n}))
	}
	return addrs
}

func TestAnnouncedPods(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		before     []netip.Addr // selected earlier
		searched   time.Time    // last search
		local      []netip.Addr // all pods of the node
		silent     []netip.Addr // pods that do not respond
		want       []netip.Addr // among those selected now
		wantCount  int
		wantSearch bool
	}{
		"first search": {
			local:     podAddrs(1, 2),
			wantCount: 2, wantSearch: true,
		},
		"no pods": {wantSearch: true},
		"more pods than needed": {
			local:     podAddrs(1, 2, 3, 4, 5, 6, 7, 8, 9, 10),
			wantCount: maxPods, wantSearch: true,
		},
		"silent pods are left out": {
			local: podAddrs(1, 2), silent: podAddrs(1),
			want: podAddrs(2), wantCount: 1, wantSearch: true,
		},
		"all of them still respond": {
			before: podAddrs(1, 2, 3), local: podAddrs(4),
			want: podAddrs(1, 2, 3), wantCount: 3,
		},
		"one is replaced": {
			before: podAddrs(1, 2, 3), local: podAddrs(1, 2, 3, 4), silent: podAddrs(2),
			want: podAddrs(1, 3, 4), wantCount: 3, wantSearch: true,
		},
		"the last search was recent": {
			before: podAddrs(1, 2), searched: now.Add(-searchInterval), local: podAddrs(3), silent: podAddrs(1),
			want: podAddrs(2), wantCount: 1,
		},
		"the last search was long ago": {
			before: podAddrs(1), searched: now.Add(-searchInterval - 1), local: podAddrs(1, 2),
			want: podAddrs(1, 2), wantCount: 2, wantSearch: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			pods := Pods{selected: c.before, searched: c.searched}
			hasSearched := false
			list := func() []netip.Addr {
				hasSearched = true
				return slices.Clone(c.local)
			}
			filter := func(pods []netip.Addr) []netip.Addr {
				if len(pods) > maxCandidates {
					t.Errorf("%d pods are tested at the same time", len(pods))
				}
				return slices.DeleteFunc(slices.Clone(pods), func(a netip.Addr) bool { return slices.Contains(c.silent, a) })
			}
			got := pods.update(now, list, filter)
			if len(got) != c.wantCount || hasSearched != c.wantSearch {
				t.Errorf("pods %v, searched: %v; want %d, %v", got, hasSearched, c.wantCount, c.wantSearch)
			}
			for _, pod := range c.want {
				if !slices.Contains(got, pod) {
					t.Errorf("pods %v, without %v", got, pod)
				}
			}
		})
	}
}

// A node finds its pods, and drops one that has ended. A process can only use the sockets of one
// network namespace. So the test starts itself again on a simulated host with two pods.
func TestPodsOnHost(t *testing.T) {
	const variable = "GRAPEVINE_TEST_POD"
	if os.Getenv(variable) == "" {
		h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 1})
		for range 2 {
			if _, err := h.AddPod(1); err != nil {
				t.Fatal(err)
			}
		}
		cmd := h.Host(1).Command(os.Args[0], "-test.run=^TestPodsOnHost$")
		cmd.Env = append(os.Environ(), variable+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	files := writeProc(t,
		process{"11", "net:[11]", systemdPod, "10.244.1.11", ""},
		process{"12", "net:[12]", systemdPod, "10.244.1.12", ""},
		process{"13", "net:[13]", systemdPod, "10.244.1.13", ""}, // does not exist
	)
	var pods Pods
	findUntil := func(count int) []netip.Addr { // on a busy machine pods respond late
		for {
			found := pods.Find(files)
			if len(found) == count {
				return found
			}
			pods.searched = time.Time{}
		}
	}
	found := findUntil(2)
	slices.SortFunc(found, netip.Addr.Compare)
	if !slices.Equal(found, podAddrs(11, 12)) {
		t.Errorf("found %v", found)
	}
	if out, err := exec.Command("ip", "link", "delete", "veth1").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if found := findUntil(1); !slices.Equal(found, podAddrs(12)) {
		t.Errorf("after one has ended: %v", found)
	}
}
