package mesh

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/pki"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/mesh/credentials"
)

// The secret of a cluster is replaced in three steps, and no node is lost. A node
// with another secret is not let in, and a thief who has the old one is shut out.
func TestChangeSecret(t *testing.T) {
	const (
		oldSecret = "b2xkIHNlY3JldCBvZiB0aGUgY2x1c3Rlcg==\n"
		newSecret = "bmV3IHNlY3JldCBvZiB0aGUgY2x1c3Rlcg==\n"
	)
	dir := t.TempDir()
	secretFile := func(node string) string { return filepath.Join(dir, node) }
	write := func(node, content string) {
		if err := os.WriteFile(secretFile(node), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	simulate(t, func(c *Config) { c.SecretFile = secretFile(c.Node) }, func(t *testing.T, s *simulation) {
		for _, name := range []string{"a", "b", "c", "stranger", "thief"} {
			write(name, oldSecret)
			if name == "stranger" {
				write(name, newSecret)
			}
			s.start(name)
		}
		members, stranger, thief := s.nodes[:3:3], s.nodes[3], s.nodes[4]
		s.awaitView(time.Minute, "+a +b +c +thief", append(members, thief)...)
		for _, content := range []string{oldSecret + newSecret, newSecret + oldSecret} {
			for _, n := range members {
				write(n.cfg.Node, content)
				if err := n.Reload(); err != nil {
					t.Error(err)
				}
				for range 60 { // before the next node is changed
					time.Sleep(time.Second)
					for _, m := range members {
						if got := m.describeView(); !strings.HasPrefix(got, "+a +b +c") {
							t.Fatalf("%s sees %s", m.cfg.Node, got)
						}
					}
				}
			}
		}
		s.awaitView(time.Minute, "+a +b +c +stranger -thief", members...) // the secret of the stranger is in use now
		for _, n := range append(members, stranger) {
			write(n.cfg.Node, newSecret)
		}
		time.Sleep(time.Minute) // the nodes notice the change without a call of Reload
		s.awaitView(time.Minute, "+a +b +c +stranger -thief", append(members, stranger)...)
		s.awaitView(time.Minute, "-a -b -c -stranger +thief", thief)

		write("a", strings.Join(strings.Fields(oldSecret+newSecret), "")) // both secrets in one line
		if err := members[0].Reload(); err == nil || members[0].Results()[1].Subject != "credentials" {
			t.Errorf("an invalid file: %v, %v", err, members[0].Results())
		}
		s.awaitView(time.Minute, "+a +b +c +stranger -thief", members...)
	})
}

// A secret that is replaced in one step reaches the nodes at different times. They report that
// their keys differ, and only a node that dies is lost.
func TestReplaceSecretInOneStep(t *testing.T) {
	dir := t.TempDir()
	write := func(node, character string) {
		if err := os.WriteFile(filepath.Join(dir, node), []byte(strings.Repeat(character, 32)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	names := []string{"a", "b", "c", "d"}
	for _, name := range names {
		write(name, "1")
	}
	simulate(t, func(c *Config) { c.SecretFile = filepath.Join(dir, c.Node) }, func(t *testing.T, s *simulation) {
		s.startAll(names...)
		for _, name := range names[:3] {
			write(name, "2")
			for range 40 {
				time.Sleep(time.Second)
				for _, n := range s.nodes {
					if p := n.View().Partition; len(p.Reached) != len(names) {
						t.Fatalf("after the change on %s, %s sees %+v", name, n.cfg.Node, p)
					}
				}
			}
			for _, n := range s.nodes {
				if r := n.Results(); len(r) != 2 || r[1].Form != fault.OtherKey {
					t.Fatalf("after the change on %s, %s reports %+v", name, n.cfg.Node, r)
				}
			}
		}
		s.nodes[3].crash()
		time.Sleep(time.Minute)
		s.awaitView(0, "+a +b +c -d", s.nodes[:3]...)
		for _, n := range s.nodes[:3] {
			if r := n.Results(); len(r) != 1 || len(n.View().Partition.Down) != 1 {
				t.Errorf("after d has died, %s reports %+v", n.cfg.Node, r)
			}
		}
	})
}

// A node that renews its certificate in time remains up. One that does not is down until it
// has a new one. A node that died before its certificate expired is still known.
func TestCertificatesExpire(t *testing.T) {
	dir := t.TempDir()
	certificateFiles := func(node string) *credentials.Files {
		return &credentials.Files{
			CA:   filepath.Join(dir, pki.CAFile),
			Cert: filepath.Join(dir, node+".crt"),
			Key:  filepath.Join(dir, node+".key"),
		}
	}
	issue := func(valid time.Duration, nodes ...string) {
		for _, node := range nodes {
			files := certificateFiles(node)
			_ = os.Remove(files.Cert)
			_ = os.Remove(files.Key)
			if err := pki.NewCertificate(dir, node, nil, valid); err != nil {
				t.Fatal(err)
			}
		}
	}
	simulate(t, func(c *Config) { c.Certificates = certificateFiles(c.Node) }, func(t *testing.T, s *simulation) {
		if err := pki.NewCA(dir, 100*time.Hour); err != nil {
			t.Fatal(err)
		}
		issue(10*time.Minute, "a", "b", "dead", "late")
		issue(time.Hour, "new")
		s.startAll("a", "b", "dead", "late")
		a, b, dead, late := s.nodes[0], s.nodes[1], s.nodes[2], s.nodes[3]
		dead.crash()
		time.Sleep(5 * time.Minute)
		issue(time.Hour, "a", "b")
		for range 120 {
			time.Sleep(time.Second)
			s.awaitView(0, "+a +b -dead +late", a, b)
		}
		time.Sleep(5 * time.Minute)
		s.awaitView(0, "+a +b -dead -late", a, b)
		added := s.start("new")
		s.awaitView(time.Minute, "+a +b -dead -late +new", a, b, added)
		issue(time.Hour, "late")
		s.awaitView(time.Minute, "+a +b -dead +late +new", a, b, late, added)
	})
}
