package inventory

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	// volumeFiles is the name of the item that lists the files of a volume. No key of a ConfigMap has a space.
	volumeFiles = "the files"
	// maxFilesApart is up to how many files of a volume have items of their own. Cilium has a file for each setting.
	maxFilesApart = 8
	// maxFilesOfVolume is how many files of a volume are read.
	maxFilesOfVolume = 500
	// maxVolumes is how many volumes are watched.
	maxVolumes = 16
)

// volume is the content of a ConfigMap as the kubelet has written it for a pod.
type volume struct {
	directory string
	written   stamp
}

// addConfigMaps adds the ConfigMaps that add-ons mount. Secrets and projected volumes are in other directories.
func (found items) addConfigMaps(files nodefiles.Files, known items, skipped skips) {
	volumes := findVolumes(files)
	for i, name := range slices.Sorted(maps.Keys(volumes)) {
		if i == maxVolumes {
			skipped["further ConfigMaps"] = tooManyVolumes
			return
		}
		maps.Copy(found, volumes[name].read(files, name, known))
	}
}

// findVolumes returns the volumes by NAMESPACE/WORKLOAD/VOLUME. Of several pods, the one that was written last counts.
func findVolumes(files nodefiles.Files) map[string]volume {
	volumes := map[string]volume{}
	namespaces := addon.Namespaces()
	pods := path.Join(files.KubeletDirectory(), "pods")
	for _, pod := range files.LoggedPods() {
		parts := strings.Split(path.Base(pod.Directory), "_")
		if len(parts) != 3 || pod.Program == addon.Unknown || !slices.Contains(namespaces, pod.Namespace) {
			continue
		}
		for _, directory := range files.Glob(path.Join(pods, parts[2], "volumes/kubernetes.io~configmap/*")) {
			data := path.Join(directory, "..data") // a link, which the kubelet replaces when all files are written
			info, err := files.Stat(data)
			if err != nil {
				continue
			}
			name := path.Join(pod.Namespace, workloadOf(parts[1], pod.Program), path.Base(directory))
			if written := stampOf(info); written.Time.After(volumes[name].written.Time) {
				volumes[name] = volume{data, written}
			}
		}
	}
	return volumes
}

// workloadOf returns the name of a pod without the suffixes that its controllers have added.
func workloadOf(pod string, program *addon.Addon) string {
	for i, r := range pod {
		if r == '-' && (addon.Pod{Name: pod}).BelongsTo(pod[:i]) && addon.Named(pod[:i]) == program {
			return pod[:i]
		}
	}
	return program.Name
}

// read returns the items of a volume, or none if it cannot be read as a whole.
func (v volume) read(files nodefiles.Files, name string, known items) items {
	subjectOf := func(file string) string { return change.Subject(change.ConfigMap, path.Join(name, file)) }
	knownList := known[subjectOf(volumeFiles)]
	found := items{}
	if knownList.Stamp == v.written.ID {
		found[subjectOf(volumeFiles)] = knownList
		for file := range knownList.Settings {
			if it, isApart := known[subjectOf(file)]; isApart {
				found[subjectOf(file)] = it
			}
		}
		return found
	}
	entries, err := files.ReadDir(v.directory)
	if err != nil {
		return nil
	}
	list := item{Summary: "edited", Settings: map[string]setting{}, Changed: v.written.Time, Stamp: v.written.ID}
	for _, entry := range entries[:min(len(entries), maxFilesOfVolume)] {
		file := entry.Name()
		if !entry.Type().IsRegular() {
			continue
		}
		content, err := files.Read(path.Join(v.directory, file))
		if err != nil && !errors.Is(err, nodefiles.ErrTooLarge) { // no ConfigMap is that large
			return nil
		}
		it := configItem(change.Key{Kind: change.ConfigMap, Name: file}, string(content)).withoutValues()
		it.Changed = v.written.Time
		if mayMove(change.ParseKey(subjectOf(file))) {
			it.Shared = commonChecksum(file, string(content), nil)
		}
		// A file stays where it was first kept, or it would seem to change when the volume grows.
		listed, isListed := knownList.Settings[file]
		isApart := len(entries) <= maxFilesApart
		if isListed {
			isApart = listed.Digest == ""
		}
		if isApart {
			found[subjectOf(file)] = it
			it.Digest = ""
		}
		list.Settings[file] = setting{Noun: "file", Digest: it.Digest}
	}
	list.Digest = digest(fmt.Sprint(list.Settings))
	found[subjectOf(volumeFiles)] = list
	return found
}

// isGoneFromVolume reports whether the key is that of a file which its ConfigMap no longer has.
func (found items) isGoneFromVolume(key change.Key) bool {
	list, isFound := found[change.Subject(change.ConfigMap, path.Join(path.Dir(key.Name), volumeFiles))]
	_, isListed := list.Settings[path.Base(key.Name)]
	return key.Kind == change.ConfigMap && isFound && !isListed
}

func (it item) withoutValues() item {
	for name, s := range it.Settings {
		s.Value = ""
		it.Settings[name] = s
	}
	return it
}
