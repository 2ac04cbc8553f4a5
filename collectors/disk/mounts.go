package disk

import (
	"io"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// findMounts returns the mount that each path is on, and those of network file systems. If the mount
// table cannot be read, the former have no names of devices, and the latter are missing.
func findMounts(files nodefiles.Files, paths []string) ([]mounts.Mount, networkMounts) {
	table, err := mounts.Open(files)
	if err != nil {
		return searchMounts(strings.NewReader(""), paths)
	}
	defer table.Close()
	return searchMounts(table, paths)
}

// searchMounts returns the mount that each path is on, and those of network file systems. It does not
// access the paths, because that could hang. It keeps few lines of the table, because a node may have
// 100,000 mounts.
func searchMounts(table io.Reader, paths []string) ([]mounts.Mount, networkMounts) {
	var network networkMounts
	lines := make([]mountinfo.Line, len(paths))
	for line := range mountinfo.Lines(table) {
		for i, path := range paths {
			if hides(line, lines[i], path) {
				lines[i] = line
			}
		}
		network.add(line)
	}
	mounted := make([]mounts.Mount, len(paths))
	for i, line := range lines {
		mounted[i] = mounts.Mount{Point: paths[i], Device: "unknown", Type: "unknown"}
		if line.Point != "" {
			mounted[i] = mounts.Decode(line)
		}
	}
	return mounted, network
}

// hides reports whether a path is on the mount l and not on an earlier one. Of several mounts on one
// point the last one counts.
func hides(l, earlier mountinfo.Line, path string) bool {
	return nodefiles.IsInside(path, l.Point) && len(l.Point) >= len(earlier.Point)
}

// imageTypes are the types of file systems that can never be written to.
var imageTypes = map[string]bool{"squashfs": true, "erofs": true, "iso9660": true, "cramfs": true}
