package meshhealth

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// maxLookups is how many silent members one run asks about.
	maxLookups = 100
	// The Node of a silent member is read in each run at first, and after longSilence once in slowLookupInterval.
	longSilence        = 5 * time.Minute
	slowLookupInterval = time.Minute
	// maxWitnesses is how many Nodes of running members are tried to recognize the cluster.
	maxWitnesses = 5
)

var errOtherCluster = errors.New("the API server does not have the Nodes of running agents: it may belong to another cluster")

// forgetRemoved forgets the silent members whose Nodes are deleted or marked for removal. It never decides by
// the list, which may be older than a Node.
func (c *comparison) forgetRemoved(ctx context.Context, api nodeReader, members []clusterview.Node, now time.Time) error {
	due := c.dueLookups(members, now)
	if len(due) == 0 {
		return nil
	}
	if err := c.recognizeCluster(ctx, api, members); err != nil {
		return err
	}
	for _, member := range due {
		name := c.nodeOf[member]
		object, exists, err := readNode(ctx, api, name)
		if err != nil {
			return err
		}
		c.askedAt[member] = now
		if exists && !kube.IsMarkedForRemoval(object) {
			continue
		}
		if c.members.Forget(member) != nil {
			continue // its last frame is still valid, or it is back
		}
		delete(c.list.Kept, name)
		_ = level.Info(c.logger).Log("msg", "forgot a silent node whose Node is deleted or marked for removal", "node", member)
	}
	return nil
}

// dueLookups returns the silent members to ask about, first those that have waited longest.
func (c *comparison) dueLookups(members []clusterview.Node, now time.Time) (due []string) {
	askedAt := map[string]time.Time{}
	for i := range members {
		member := &members[i]
		if member.Up || c.nodeOf[member.Name] == "" {
			continue
		}
		askedAt[member.Name] = c.askedAt[member.Name]
		if member.Age < longSilence || now.Sub(askedAt[member.Name]) >= slowLookupInterval {
			due = append(due, member.Name)
		}
	}
	c.askedAt = askedAt
	slices.SortStableFunc(due, func(a, b string) int { return askedAt[a].Compare(askedAt[b]) })
	return due[:min(len(due), maxLookups)]
}

// recognizeCluster returns nil if the API server has the Node of a running member. Otherwise "not found" proves
// nothing: a proxy may answer that to each request, or etcd may have lost its data.
func (c *comparison) recognizeCluster(ctx context.Context, api nodeReader, members []clusterview.Node) error {
	var witnesses []string
	for i := range members {
		if name := c.nodeOf[members[i].Name]; name != "" && members[i].Up {
			witnesses = append(witnesses, name)
		}
	}
	// An autoscaler removes nodes with similar names together, and some of them may still count as up.
	rand.Shuffle(len(witnesses), func(i, j int) { witnesses[i], witnesses[j] = witnesses[j], witnesses[i] })
	for _, name := range witnesses[:min(len(witnesses), maxWitnesses)] {
		if _, exists, err := readNode(ctx, api, name); exists || err != nil {
			return err
		}
	}
	return errOtherCluster
}

func readNode(ctx context.Context, api nodeReader, name string) (object *corev1.Node, exists bool, err error) {
	object, err = api.Node(ctx, name)
	if apierrors.IsNotFound(err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("reading the Node %s: %w", name, err)
	}
	return object, true, nil
}
