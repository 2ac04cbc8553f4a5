// Package cgroups finds out how much of a resource each pod and service of the node uses, from cgroups v1 and v2.
package cgroups

import (
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// Owner is a pod or a service.
type Owner struct {
	PodUID string
	Unit   string // of systemd; in a Reading, also the path of a cgroup that systemd does not manage
}

// podGroup matches the names of both cgroup drivers. The UID of a static pod has no separators.
var podGroup = lazy.MustCompile(`[/-]pod([0-9a-f]{8}[0-9a-f_-]{24,28})`)

// OwnerOf returns to whom a cgroup belongs.
func OwnerOf(path string) (Owner, bool) {
	if match := podGroup.FindStringSubmatch(path); match != nil {
		return Owner{PodUID: strings.ReplaceAll(match[1], "_", "-")}, true
	}
	for name := range strings.SplitSeq(path, "/") {
		if kind := filepath.Ext(name); kind == ".service" || kind == ".scope" {
			return Owner{Unit: name}, true
		}
	}
	return Owner{}, false
}
