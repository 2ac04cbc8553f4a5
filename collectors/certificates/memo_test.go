package certificates

import (
	"strconv"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestNextRunSeesEachChange(t *testing.T) {
	t.Parallel()
	n := fakeNode{t, t.TempDir()}
	n.issue("/pki", "kubernetes", "server", "-expired")
	n.issue("/other", "kubernetes", "server")
	const config = "/var/lib/kubelet/config.yaml"
	n.write(config, "tlsCertFile: /pki/server.crt", "clientCAFile: /pki/ca.crt")
	n.write("/other/config.yaml", "tlsCertFile: /pki/expired.crt")
	env := checktest.Env()
	env.Files.Root = n.root
	env.Files.Proc = env.Files.Path("proc")
	running := checktest.Start(t, Check.Settings().(*settings), env)
	for _, c := range []struct{ path, replacement, subject, want string }{
		{"/pki/server.key", "/other/server.key", "/pki/server.crt", "does not match its private key"},
		{"/pki/ca.crt", "/other/ca.crt", "/pki/server.crt", "is not signed by its CA"},
		{"/pki/server.crt", "/other/config.yaml", "/pki/server.crt", "has no certificate"},
		{config, "/other/config.yaml", "/pki/expired.crt", "expired"},
	} {
		running.Run(t).Expect("/pki/server.crt", health.OK, "")
		before := n.read(c.path)
		n.write(c.path, n.read(c.replacement))
		running.Run(t).Expect(c.subject, health.Critical, c.want)
		n.write(c.path, before)
	}
}

func TestMemoIsBounded(t *testing.T) {
	var m memo[int]
	const inputSize = 10_000
	for i := range 100 {
		for _, result := range []int{i, -1} {
			if got := m.get(func() int { return result }, make([]byte, inputSize), []byte(strconv.Itoa(i))); got != i {
				t.Fatalf("got %d for input %d", got, i)
			}
		}
		if len(m.byDigest)*inputSize > maxMemoInput {
			t.Fatalf("it has %d results", len(m.byDigest))
		}
	}
}
