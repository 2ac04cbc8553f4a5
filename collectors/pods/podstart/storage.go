package podstart

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

const (
	maxVolumes = 4 // of one pod that are looked up
	// longestMount allows for fsck, and for the six minutes after which a volume is detached from a dead node.
	longestMount = 10 * time.Minute
	// unknownStorage stands for the storage of claims that the agent has no permission to read.
	unknownStorage = "persistent volumes"
)

// volume is one that comes from a storage system.
type volume struct {
	name         string // as events have it
	id           string // the same in all pods that share it
	storage      string // the driver or server
	isClaimed    bool   // otherwise the pod itself names the storage, perhaps wrongly
	unregistered bool   // its CSI driver is not registered on the node
}

// readVolumes looks up the storage of a pod's volumes. A kubelet may read those of its own pods.
func (t *Tracker) readVolumes(ctx context.Context, p *waitingPod) error {
	if p.stage != creating || p.reachedRuntime {
		return nil
	}
	var volumes []volume
	for i := range p.Spec.Volumes {
		v, err := t.readVolume(ctx, p.Pod, &p.Spec.Volumes[i])
		if err != nil {
			return err
		}
		if v.storage != "" {
			volumes = append(volumes, v)
		}
		if len(volumes) == maxVolumes {
			break
		}
	}
	p.volumes = volumes
	return nil
}

func (t *Tracker) readVolume(ctx context.Context, pod *corev1.Pod, source *corev1.Volume) (volume, error) {
	if claim := ClaimName(pod, source); claim != "" {
		return t.readClaim(ctx, pod.Namespace, claim)
	}
	v := volume{name: source.Name, id: workloadOf(pod)}
	switch {
	case source.CSI != nil:
		v.storage = source.CSI.Driver
	case source.NFS != nil:
		v.storage = source.NFS.Server
	case source.ISCSI != nil:
		v.storage = source.ISCSI.TargetPortal
	}
	return v, nil
}

func (t *Tracker) readClaim(ctx context.Context, namespace, name string) (volume, error) {
	v := volume{id: namespace + "/" + name, storage: unknownStorage, isClaimed: true}
	var claim corev1.PersistentVolumeClaim
	if found, err := t.get(ctx, "/api/v1/namespaces/"+namespace+"/persistentvolumeclaims/"+name, &claim); !found {
		return v, err
	}
	v.name = claim.Spec.VolumeName
	if v.name == "" { // not bound
		return volume{}, nil
	}
	var bound corev1.PersistentVolume
	_, err := t.get(ctx, "/api/v1/persistentvolumes/"+v.name, &bound)
	switch source := &bound.Spec; {
	case source.CSI != nil:
		v.storage = source.CSI.Driver
		v.unregistered, err = t.lacksDriver(ctx, source.CSI.Driver)
	case source.NFS != nil:
		v.storage = source.NFS.Server
	case source.ISCSI != nil:
		v.storage = source.ISCSI.TargetPortal
	default:
		v.storage = cmp.Or(source.StorageClassName, unknownStorage)
	}
	return v, err
}

func (t *Tracker) lacksDriver(ctx context.Context, name string) (bool, error) {
	type driver struct{ Name string }
	var node struct{ Spec struct{ Drivers []driver } }
	found, err := t.get(ctx, "/apis/storage.k8s.io/v1/csinodes/"+t.Node, &node)
	return found && !slices.Contains(node.Spec.Drivers, driver{name}), err
}

// mountFailure is why a pod does not get a volume.
type mountFailure struct {
	volume
	message string // empty if only the time suggests a failure
}

// findMountFailure returns nil if the pod waits for something else, or for a reason of its own.
func (p *waitingPod) findMountFailure(now time.Time) *mountFailure {
	if p.reachedRuntime || ownVolumeError.MatchString(p.event.message) {
		return nil
	}
	for _, v := range p.volumes {
		isMeant := v.name == "" || strings.Contains(p.event.message, `"`+v.name+`"`)
		if p.event.isVolumeFailure() && isMeant {
			if driver := noDriverError.FindStringSubmatch(p.event.message); driver != nil {
				v.storage = driver[1]
				v.unregistered = true
			}
			return &mountFailure{v, p.event.message}
		}
		if v.unregistered {
			return &mountFailure{v, "the driver is not registered on the node"}
		}
	}
	mayLackConfig := slices.ContainsFunc(p.Spec.Volumes, func(v corev1.Volume) bool { return v.Secret != nil || v.ConfigMap != nil })
	if len(p.volumes) > 0 && p.eventsDenied && !mayLackConfig && now.Sub(p.since) > longestMount {
		return &mountFailure{volume: p.volumes[0]}
	}
	return nil
}

// showsOutage reports whether the storage itself is missing, whatever the volume is.
func (f *mountFailure) showsOutage() bool {
	isDown := f.unregistered || connectionError.MatchString(f.message)
	return f.isClaimed && isDown
}

// judgeStorage reports each driver or server that is down, or fails for more than one volume.
func judgeStorage(r *check.Report, pods group) {
	failures := map[*corev1.Pod]*mountFailure{}
	failing := map[string]group{}
	for _, p := range pods {
		if f := p.findMountFailure(r.Now()); f != nil {
			failures[p.Pod] = f
			name := text.Clip(f.storage, 80)
			failing[name] = append(failing[name], p)
		}
	}
	for name, pods := range failing {
		isDown := slices.ContainsFunc(pods, func(p *waitingPod) bool { return failures[p.Pod].showsOutage() })
		volumes := pods.count(func(pod *corev1.Pod) string { return failures[pod].id })
		if !isDown && volumes < 2 {
			delete(failing, name)
		}
	}
	for _, name := range namesToReport(r, "failing storage systems", failing) {
		pods := failing[name]
		pods.attribute(fault.PodStorage)
		about := "volumes of " + name
		if name == unknownStorage {
			about = name
		}
		subject := r.About(name, about).Of(fault.PodStorageKind).Breaks(fault.PodStorage)
		if message := failures[pods[0].Pod].message; message != "" {
			subject.Critical("cannot be mounted: %s (%v)", Quote(message), pods).RulesOut(fault.APIServer)
		} else {
			subject.Warning("are not mounted after %s: %v", text.Duration(longestMount), pods)
		}
	}
}
