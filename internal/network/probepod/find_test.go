package probepod_test

import (
	"net"
	"net/netip"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

func TestFind(t *testing.T) {
	for name, c := range map[string]struct {
		namespace string
		kubelet   string
		place     func(from, to string) error
		isFound   bool
	}{
		"the probe pod":            {"kube-system", "/var/lib/kubelet", os.Rename, true},
		"k0s":                      {"kube-system", "/var/lib/k0s/kubelet", os.Rename, true},
		"another namespace":        {"shop", "/var/lib/kubelet", os.Rename, false},
		"a link to another socket": {"kube-system", "/var/lib/kubelet", os.Symlink, false},
	} {
		t.Run(name, func(t *testing.T) {
			volume := c.kubelet + "/pods/1234/volumes/kubernetes.io~empty-dir/grapevine-probe/"
			_, socket := checktest.ProbePod(t, netip.MustParseAddr("10.244.1.2"), unix.Socket)
			files := checktest.Node(t, map[string]string{"/var/log/pods/" + c.namespace + "_grapevine-probe-x_1234/0.log": "", volume + "file": ""}).Files
			if err := c.place(socket, files.Path(volume+"socket")); err != nil {
				t.Fatal(err)
			}
			if got := probepod.Find(files, "kube-system").Works(); got != c.isFound {
				t.Errorf("found: %v", got)
			}
		})
	}
}

func TestPodWithoutSocketsIsGivenUp(t *testing.T) {
	pod, _ := checktest.ProbePod(t, netip.MustParseAddr("10.244.1.2"), func(int, int, int) (int, error) { return 0, unix.EMFILE })
	if _, err := (&net.ListenConfig{Control: pod.Control}).Listen(t.Context(), "tcp", "127.0.0.1:0"); err == nil || pod.Works() {
		t.Fatalf("the pod is still used, after the error %v", err)
	}
	pod.Wait(t.Context())
}
