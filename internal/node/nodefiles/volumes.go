package nodefiles

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
)

// Volumes has the path on the node for each mount point of a container. It is nil for a program that sees the files
// as the node does.
type Volumes map[string]string

// OnNode returns where the node has a path of the container. A path that is in no volume is returned unchanged.
func (v Volumes) OnNode(path string) string {
	if !filepath.IsAbs(path) {
		return path
	}
	clean := filepath.Clean(path)
	for point := clean; point != "/"; point = filepath.Dir(point) {
		if source, isMounted := v[point]; isMounted {
			return filepath.Join(source, strings.TrimPrefix(clean, point))
		}
	}
	return path
}

// readVolumes returns the volumes of a process. The kernel tells only which directory of which file system each one
// is, so the same directory is looked up in the mounts of the node.
func (f Files) readVolumes(process string) Volumes {
	viewer := "self"
	root, _ := filepath.Abs(f.Root)
	if target, err := filepath.EvalSymlinks(root); err == nil && target != root {
		root = target
		if target == "/" { // as /proc/1/root, which leads to another mount namespace
			viewer = "1"
		}
	}
	byDevice := make(map[string][]mount)
	for _, m := range readMounts(filepath.Join(f.Proc, viewer)) {
		byDevice[m.device] = append(byDevice[m.device], m)
	}
	volumes := make(Volumes)
	for _, m := range readMounts(process) {
		paths := findDirectory(m.directory, byDevice[m.device], root)
		if len(paths) == 0 || m.point == "/" {
			continue
		}
		if slices.Contains(paths, m.point) || f.leadsToAny(m.point, paths) {
			paths = []string{m.point} // people know it by this name
		}
		volumes[m.point] = slices.MinFunc(paths, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	}
	return volumes
}

func (f Files) leadsToAny(path string, targets []string) bool {
	target, err := f.Optional().Follow(path)
	return err == nil && slices.Contains(targets, target)
}

// findDirectory returns the paths below root at which the mounts of a file system show one of its directories.
func findDirectory(directory string, mounts []mount, root string) []string {
	var paths []string
	for _, m := range mounts {
		rest, isMounted := cutDirectory(directory, m.directory)
		path, isOnNode := cutDirectory(filepath.Join(m.point, rest), root)
		if isMounted && isOnNode {
			paths = append(paths, path)
		}
	}
	return paths
}

// mount is the beginning of a line of mountinfo.
type mount struct {
	device    string // "8:1"
	directory string // of the file system
	point     string
}

// maxMounts limits what is kept of a mount table. The mounts of pods do not count.
const maxMounts = 2000

// mountsOfPods are parts of the mount points that the kubelet and the container runtimes create.
var mountsOfPods = []string{"/kubelet/pods/", "/kubelet/plugins/", "/io.containerd.", "/containers/storage/", "/run/netns/"}

// readMounts returns the mounts that a process sees, without those that belong to pods.
func readMounts(process string) []mount {
	table, err := os.Open(filepath.Join(process, "mountinfo"))
	if err != nil {
		return nil // it has ended
	}
	defer table.Close()
	var mounts []mount
	for line := range mountinfo.Lines(table) {
		if len(mounts) == maxMounts {
			break
		}
		if !slices.ContainsFunc(mountsOfPods, func(part string) bool { return strings.Contains(line.Point, part) }) {
			directory := strings.TrimSuffix(line.Root, "//deleted") // a mounted file that has been replaced
			mounts = append(mounts, mount{device: line.Number, directory: directory, point: line.Point})
		}
	}
	return mounts
}
