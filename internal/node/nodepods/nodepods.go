// Package nodepods passes on what the check pods knows to the other checks of the agent, so that they
// need no watch of their own.
package nodepods

import (
	"sync/atomic"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Pod is a pod of this node.
type Pod struct {
	Namespace, Name string
	Claims          []string     // names of its PersistentVolumeClaims
	MemoryLimit     int64        // in bytes, of all containers together; 0 if one of them has no limit
	Breaks          []fault.Name // what may follow when it does not run; empty: not known
}

// String returns "namespace/name".
func (p Pod) String() string { return p.Namespace + "/" + p.Name }

// Index has the pods of this node as last known. It is safe for concurrent use. A nil Index has no pods.
type Index struct {
	byUID  atomic.Pointer[map[string]Pod]
	stalls atomic.Uint64
}

// Lookup finds a pod by the UID that its directory and its cgroup have. It finds nothing if the check
// pods is off, or the API server has never answered.
func (x *Index) Lookup(uid string) (Pod, bool) {
	if x == nil || x.byUID.Load() == nil {
		return Pod{}, false
	}
	pod, found := (*x.byUID.Load())[uid]
	return pod, found
}

// Replace sets all pods. The caller must not change the map afterwards.
func (x *Index) Replace(byUID map[string]Pod) {
	if x != nil {
		x.byUID.Store(&byUID)
	}
}

// RecordStall records that a pod has begun or ceased to wait for the container runtime.
func (x *Index) RecordStall() {
	if x != nil {
		x.stalls.Add(1)
	}
}

// Stalls returns how often RecordStall was called. A new value is a reason to test the runtime.
func (x *Index) Stalls() uint64 {
	if x == nil {
		return 0
	}
	return x.stalls.Load()
}

// Name returns "namespace/name" of a pod, or its UID if that is not known.
func (x *Index) Name(uid string) string {
	if pod, found := x.Lookup(uid); found {
		return pod.String()
	}
	return uid
}
