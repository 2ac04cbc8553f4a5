package podstart

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	maxVolumes = 4 // of one pod that are looked up
	// settledAge is how much older than a pod a volume has to be until it is assumed to have worked.
	settledAge = time.Hour
	// unknownStorage stands for the storage of claims that the agent has no permission to read.
	unknownStorage = "persistent volumes"
)

// volume is one that comes from a storage system.
type volume struct {
	name         string // as events have it
	claim        string // namespace/name; empty if the pod itself names the storage, perhaps wrongly
	storage      string // the driver or server
	isProven     bool   // it has no typo: a program has created it, or it has existed for long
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
		return t.readClaim(ctx, pod, claim)
	}
	v := volume{name: source.Name}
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

func (t *Tracker) readClaim(ctx context.Context, pod *corev1.Pod, name string) (volume, error) {
	v := volume{claim: pod.Namespace + "/" + name, storage: unknownStorage}
	var claim corev1.PersistentVolumeClaim
	if found, err := t.get(ctx, "/api/v1/namespaces/"+pod.Namespace+"/persistentvolumeclaims/"+name, &claim); !found {
		return v, err
	}
	v.name = claim.Spec.VolumeName
	if v.name == "" { // not bound
		return volume{}, nil
	}
	var bound corev1.PersistentVolume
	found, err := t.get(ctx, "/api/v1/persistentvolumes/"+v.name, &bound)
	isSettled := found && pod.CreationTimestamp.Sub(bound.CreationTimestamp.Time) > settledAge
	v.isProven = isSettled || bound.Annotations["pv.kubernetes.io/provisioned-by"] != ""
	v.storage = StorageOf(&bound)
	if bound.Spec.CSI != nil {
		v.unregistered, err = t.lacksDriver(ctx, bound.Spec.CSI.Driver)
	}
	return v, err
}

// StorageOf returns the driver or server of a volume, as the subject of a finding names it.
func StorageOf(volume *corev1.PersistentVolume) string {
	switch source := &volume.Spec; {
	case source.CSI != nil:
		return source.CSI.Driver
	case source.NFS != nil:
		return source.NFS.Server
	case source.ISCSI != nil:
		return source.ISCSI.TargetPortal
	}
	return cmp.Or(volume.Spec.StorageClassName, unknownStorage)
}

func (t *Tracker) lacksDriver(ctx context.Context, name string) (bool, error) {
	type driver struct{ Name string }
	var node struct{ Spec struct{ Drivers []driver } }
	found, err := t.get(ctx, "/apis/storage.k8s.io/v1/csinodes/"+t.Node, &node)
	return found && !slices.Contains(node.Spec.Drivers, driver{name}), err
}
