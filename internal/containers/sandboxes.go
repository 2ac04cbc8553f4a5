package containers

import (
	"context"
	"fmt"
	"time"

	criv1 "k8s.io/cri-api/pkg/apis/runtime/v1"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// ReadySandboxes asks the kubelet's runtime which pods have a sandbox with its network. It returns when
// each was created, by the UID of its pod.
func ReadySandboxes(ctx context.Context, files nodefiles.Files) (map[string]time.Time, error) {
	path, err := findSocket(CRI, files)
	if err != nil {
		return nil, err
	}
	runtime, err := newCRI(&socket{path: path, files: files})
	if err != nil {
		return nil, err
	}
	defer runtime.conn.Close()
	ready := &criv1.PodSandboxStateValue{State: criv1.PodSandboxState_SANDBOX_READY}
	response, err := runtime.api.ListPodSandbox(ctx, &criv1.ListPodSandboxRequest{Filter: &criv1.PodSandboxFilter{State: ready}})
	if err != nil {
		return nil, fmt.Errorf("listing sandboxes: %w", err)
	}
	created := map[string]time.Time{}
	for _, sandbox := range response.GetItems() {
		created[sandbox.GetMetadata().GetUid()] = time.Unix(0, sandbox.GetCreatedAt())
	}
	return created, nil
}
