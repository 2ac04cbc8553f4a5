package disk

import (
	"fmt"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
)

const etcdDisk = "40 22 253:2 / /var/lib/etcd rw,relatime shared:20 - ext4 /dev/mapper/vg-etcd ro\n"

// Unusual mounts must not hide the disk of etcd, which is read-only after an error.
func TestReadOnlyDiskIsFoundBesideUnusualMounts(t *testing.T) {
	for name, line := range map[string]string{
		"source is a hyphen":       `93 22 0:63 / /run/dash rw,relatime shared:41 - tmpfs - rw`,
		"source is empty":          `91 22 0:62 / /run/pts rw,relatime - devpts  rw,gid=5,mode=620`,
		"source has spaces":        `90 22 0:61 / /mnt/scans rw,relatime shared:40 - cifs //files/Scans\040Paris rw,vers=3.0`,
		"root is a namespace":      `92 22 0:4 mnt:[4026532136] /run/snapd/ns/lxd.mnt rw - nsfs nsfs rw`,
		"several tags":             `94 22 0:64 / /a rw shared:1 master:2 propagate_from:3 unbindable - tmpfs tmpfs rw`,
		"options without values":   `95 22 0:65 / /b rw - tmpfs tmpfs `,
		"options above 64 KiB":     `96 22 0:66 / /c rw - overlay overlay rw,lowerdir=` + strings.Repeat("/l:", 50_000),
		"no separator":             `97 22 0:67 / /var/lib/etcd rw`,
		"not a line of this table": `-`,
		"empty line":               ``,
	} {
		for _, table := range []string{line + "\n" + etcdDisk, etcdDisk + line} {
			mounted, _ := searchMounts(strings.NewReader(table), []string{"/var/lib/etcd/member"})
			if m := mounted[0]; m.Device != "/dev/mapper/vg-etcd" || !m.Damaged {
				t.Errorf("%s: found %+v", name, m)
			}
		}
	}
}

func TestUnusualSourcesAreNamed(t *testing.T) {
	table := `22 1 253:0 / / rw,relatime shared:1 - ext4 /dev/mapper/vg-root rw
90 22 0:61 / /mnt/my\040scans\0431 rw - cifs //files/Scans\040Paris rw,vers=3.0
91 22 0:62 / /empty rw - devpts  ro,gid=5
93 22 0:63 / /dash ro - tmpfs - rw
94 22 0:64 / /covered rw - tmpfs first rw
95 94 0:65 / /covered rw - tmpfs second rw
`
	for path, want := range map[string]mounts.Mount{
		"/mnt/my scans#1/a": {Point: "/mnt/my scans#1", Device: "//files/Scans Paris", Number: "0:61", Type: "cifs"},
		"/empty":            {Point: "/empty", Device: "none", Number: "0:62", Type: "devpts", ReadOnly: true},
		"/dash":             {Point: "/dash", Device: "-", Number: "0:63", Type: "tmpfs", ReadOnly: true},
		"/covered":          {Point: "/covered", Device: "second", Number: "0:65", Type: "tmpfs"},
		"/dashboard":        {Point: "/", Device: "/dev/mapper/vg-root", Number: "253:0", Type: "ext4"},
	} {
		if got, _ := searchMounts(strings.NewReader(table), []string{path}); got[0] != want {
			t.Errorf("%s: got %+v, want %+v", path, got[0], want)
		}
	}
}

func TestNodeWithoutMountTable(t *testing.T) {
	node := newFakeNode(t)
	node.write("root/data/there", "")
	env := checktest.Env()
	env.Files = node.files()
	checktest.Start(t, lenientSettings("/data"), env).Run(t).Expect("/data", health.OK)
}

// BenchmarkThousandsOfMounts shows the memory for a node on which volumes have left mounts behind.
func BenchmarkThousandsOfMounts(b *testing.B) {
	var table strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&table, "%d 22 0:%d / /var/lib/kubelet/pods/%d/volumes/token rw,relatime - tmpfs tmpfs rw,size=16384k\n", i, i, i)
	}
	b.ReportAllocs()
	for b.Loop() {
		searchMounts(strings.NewReader(table.String()), []string{"/", "/var/lib/etcd"})
	}
}
