package inventory

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/distro"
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

// settleTime is how old a change has to be for its file not to count as half-written, or as briefly missing.
var settleTime = time.Second

// pause is replaced by tests.
var pause = time.Sleep

// maxWaits is how often a scan waits for that, because a file may be written all the time.
const maxWaits = 2

// addFiles adds the files that can be read. It opens only those that were written since they became known.
// It returns the first skipped file of each kind that has too many.
func (found items) addFiles(files nodefiles.Files, known items, skipped skips) (firstSkipped []string) {
	for waits := 0; ; waits++ {
		read := items{}
		clear(skipped)
		firstSkipped = read.addWatched(files, known, skipped)
		read.addPrograms(files)
		read.addConfigMaps(files, known, skipped)
		age := time.Since(read.lastChange(files, known))
		if age.Abs() >= settleTime || waits == maxWaits {
			maps.Copy(found, read)
			return firstSkipped
		}
		pause(settleTime - max(0, age))
	}
}

// lastChange returns when the last of the known files was changed or removed, or a new one was written.
func (found items) lastChange(files nodefiles.Files, known items) (last time.Time) {
	if len(known) == 0 {
		return last
	}
	for subject, it := range found {
		if it.Digest != known[subject].Digest && it.Changed.After(last) {
			last = it.Changed
		}
	}
	for subject := range known {
		name := change.ParseKey(subject).Name
		if _, isFound := found[subject]; isFound || !path.IsAbs(name) {
			continue
		}
		if at, isRemoved := removalTime(files, name); isRemoved && at.After(last) {
			last = at
		}
	}
	return last
}

func (found items) addWatched(files nodefiles.Files, known items, skipped skips) (firstSkipped []string) {
	for kind, patterns := range filePatterns(files) {
		names := sortedSet(files.Glob(sortedSet(patterns)...))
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
	case key.Kind == change.Credential:
		return readCredential(files, key.Name, info, known)
	}
	written := stampOf(info)
	if written.ID == known.Stamp {
		return known, nil
	}
	raw, err := files.Read(key.Name)
	if err != nil {
		return item{}, err
	}
	content := string(raw)
	file := configItem(key, content)
	file.Raw = digest(content)
	file.Stamp = written.ID
	file.Changed = written.Time
	if key.Kind == change.KubeletFile || key.Kind == change.RuntimeFile {
		file.Checksum = checksum(content)
		file.Common = commonChecksum(key.Name, content, ownNames(files))
	}
	return file, nil
}

// readCredential also reads a key again when its certificate has been written.
func readCredential(files nodefiles.Files, name string, info fs.FileInfo, known item) (item, error) {
	written := stampOf(info)
	certificateName := change.CertificateOf(name)
	if certificateName != "" {
		if other, err := files.Stat(certificateName); err == nil {
			written = written.with(stampOf(other))
		}
	}
	if written.ID == known.Stamp {
		return known, nil
	}
	content, err := files.Read(name)
	if err != nil {
		return item{}, err
	}
	var certificate []byte
	if certificateName != "" {
		certificate, _ = files.Read(certificateName) // not all keys have one
	}
	var it item
	switch {
	case digest(string(content)) == known.Issue.Digest && len(parseCertificates(certificate)) == 0:
		it = known // even if it has expired meanwhile, or has lost its certificate
	case certificateName != "":
		it = keyItem(content, certificateName, certificate)
	default:
		it = credentialItem(name, content, isInDataDir(files, name), time.Now())
	}
	it.Raw = fmt.Sprint(info.ModTime().UnixNano(), info.Size())
	it.Stamp = written.ID
	it.Changed = written.Time
	return it, nil
}

// isInDataDir reports whether a file is among those that a program such as k3s writes for itself.
func isInDataDir(files nodefiles.Files, name string) bool {
	return slices.ContainsFunc(files.Layouts(), func(l distro.Layout) bool { return l.DataDir != "" && nodefiles.IsInside(name, l.DataDir) })
}

// stamp returns a value that changes when a file is written. It does not open the file.
type stamp struct {
	ID   string
	Time time.Time
}

func stampOf(info fs.FileInfo) stamp {
	changed := changeTime(info)
	return stamp{fmt.Sprintf("%x %x %x", changed.UnixNano(), info.Size(), info.Sys().(*syscall.Stat_t).Ino), changed}
}

// with returns the stamp of two files.
func (s stamp) with(other stamp) stamp {
	if other.Time.After(s.Time) {
		s.Time = other.Time
	}
	return stamp{s.ID + " " + other.ID, s.Time}
}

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
