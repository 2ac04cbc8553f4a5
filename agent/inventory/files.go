package inventory

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// maxFiles is how many files of one kind are watched.
const maxFiles = 64

// filePatterns returns the files to watch.
func filePatterns(files nodefiles.Files) map[change.Kind][]string {
	patterns := map[change.Kind][]string{
		change.KubeletFile: files.KubeletFiles(),
		change.RuntimeFile: {
			"/etc/containerd/*.toml", "/etc/containerd/conf.d/*.toml", "/etc/systemd/system/containerd.service.d/*.conf",
			"/etc/crio/crio.conf", "/etc/crio/crio.conf.d/*", "/etc/containers/registries.conf", "/etc/docker/daemon.json",
		},
		change.NetworkFile:  {"/etc/cni/net.d/*.conf", "/etc/cni/net.d/*.conflist", "/etc/cni/net.d/*.json", "/opt/cni/bin"},
		change.ResolverFile: {"/etc/resolv.conf", "/etc/hosts"},
		change.ProgramFile:  {"/etc/etcd.env", "/etc/default/etcd", "/etc/etcd/etcd.conf*", "/etc/haproxy/haproxy.cfg", "/etc/keepalived/keepalived.conf"},
	}
	add := func(kind change.Kind, directory string, names ...string) {
		if !path.IsAbs(directory) {
			return
		}
		for _, name := range names {
			patterns[kind] = append(patterns[kind], path.Join(directory, name))
		}
	}
	const visible = "[^.]*" // the kubelet reads all of these, whatever their extension
	add(change.Manifest, files.Kubelet().StaticPodPath, visible)
	for _, l := range files.Layouts() {
		add(change.Manifest, l.Manifests, visible)
		add(change.ProgramFile, l.Arguments, visible)
		add(change.InstallerFile, path.Dir(l.Config), "config.yaml", "config.yaml.d/*.yaml", "registries.yaml")
		add(change.RuntimeFile, l.DataDir, "agent/etc/containerd/config*")
		add(change.NetworkFile, l.DataDir, "agent/etc/cni/net.d/*.conflist")
		etcdKeys := path.Dir(l.EtcdCA)
		add(change.Credential, etcdKeys, "*.crt", "*.key", "*.pem")
		if path.Base(etcdKeys) == "etcd" { // below those of Kubernetes
			add(change.Credential, path.Dir(etcdKeys), "*.crt", "*.key", "*.pub")
		}
		patterns[change.Credential] = slices.Concat(patterns[change.Credential], l.Certificates, []string{l.Kubelet, l.Scheduler, l.Controller})
	}
	return patterns
}

// addFiles adds the files that can be read. It opens only those that were written since they became known.
// It returns the first skipped file of each kind that has too many.
func (found items) addFiles(files nodefiles.Files, known items, skipped skips) (firstSkipped []string) {
	for kind, patterns := range filePatterns(files) {
		names := files.Glob(sortedSet(patterns)...)
		if len(names) > maxFiles {
			firstSkipped = append(firstSkipped, names[maxFiles])
			skipped[path.Dir(names[maxFiles])] = tooMany
			names = names[:maxFiles]
		}
		for _, name := range names {
			subject := change.Subject(kind, name)
			file, err := readFile(files, change.Key{Kind: kind, Name: name}, known[subject])
			if err == nil {
				found[subject] = file
			} else if errors.Is(err, nodefiles.ErrTooLarge) {
				skipped[name] = tooLarge
			}
		}
	}
	return firstSkipped
}

func sortedSet(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }

func readFile(files nodefiles.Files, key change.Key, known item) (item, error) {
	info, err := files.Stat(key.Name)
	switch {
	case err != nil:
		return item{}, err
	case info.IsDir() && key.Kind == change.NetworkFile:
		return nodefiles.Use(files, key.Name, func(local string) (item, error) { return readPrograms(local, changeTime(info)) })
	case key.Kind == change.Credential: // never opened
		return item{Digest: stamp(info), Summary: "replaced", Changed: changeTime(info)}, nil
	case changeTime(info).Equal(known.Changed):
		return known, nil
	}
	raw, err := files.Read(key.Name)
	if err != nil {
		return item{}, err
	}
	content := string(raw)
	settings, err := parseSettings(key, content)
	file := item{Digest: digest(content), Summary: "edited", Settings: settings, Changed: changeTime(info)}
	file.Large = errors.Is(err, limited.ErrTooComplex)
	file.Invalid = err != nil && !file.Large
	if key.Kind == change.KubeletFile || key.Kind == change.RuntimeFile {
		file.Checksum = checksum(content)
	}
	return file, nil
}

// readPrograms makes one item of a directory, because an upgrade replaces dozens of programs.
func readPrograms(directory string, changed time.Time) (item, error) {
	entries, err := os.ReadDir(directory)
	programs := item{Settings: map[string]setting{}, Changed: changed}
	for _, entry := range entries[:min(len(entries), maxFiles)] {
		info, err := entry.Info()
		if err != nil {
			continue
		}
		// Network plugins copy the same programs at each start, so the time does not count.
		programs.Settings[entry.Name()] = setting{Noun: "program", Digest: fmt.Sprint(info.Size(), info.Mode())}
		if changeTime(info).After(programs.Changed) {
			programs.Changed = changeTime(info)
		}
	}
	programs.Digest = digest(fmt.Sprint(programs.Settings))
	return programs, err
}

func stamp(info fs.FileInfo) string { return fmt.Sprint(info.ModTime().UnixNano(), info.Size()) }

// changeTime is the ctime. Unlike the mtime, it is also set by mv and cp -p.
func changeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix()).UTC()
}

// removalTime reports whether a file is gone, rather than unreadable. The time is zero if it is not known.
func removalTime(files nodefiles.Files, name string) (at time.Time, isRemoved bool) {
	_, err := files.Follow(name)
	if directory, err := files.Stat(path.Dir(name)); err == nil {
		at = changeTime(directory)
	}
	return at, errors.Is(err, fs.ErrNotExist)
}
