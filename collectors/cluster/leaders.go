package cluster

import (
	"cmp"
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// reconnectTime is how long a component may take to watch objects again after an outage, or to read them as a new leader.
const reconnectTime = time.Minute

// leader finds a scheduler or controller manager that renews its lease, has work, and does none of it. One
// that has a long backlog still does some.
type leader struct {
	program string
	kind    *check.Fault
	work    string // what it should look at
	lease   *kube.Lease

	holder       string    // since work has been waiting
	idleSince    time.Time // zero: it is not idle
	excusedUntil time.Time
}

func newLeader(api *kube.Client, program string, kind *check.Fault, work string) leader {
	return leader{program: program, kind: kind, work: work, lease: api.Lease(metav1.NamespaceSystem, program)}
}

func (l *leader) noteWork(hasWorked bool) {
	if hasWorked {
		l.idleSince = time.Time{}
		l.holder = ""
	}
}

func (l *leader) noteOutage(now time.Time) { l.excusedUntil = now.Add(reconnectTime) }

func (o *objects) checkLeaders(ctx context.Context, r *report) error {
	var pod, deployment string
	if unseen := podsWhere(o.pods.All(), func(p waitingPod) bool { return p.isUnseen }); len(unseen) > 0 && o.pods.IsCurrent() {
		pod = unseen[0].String()
	}
	for _, w := range o.deployments.All() {
		if w.isUnseen() && o.deployments.IsCurrent() {
			deployment = w.String()
		}
	}
	return errors.Join(o.scheduler.check(ctx, r, pod), o.controllers.check(ctx, r, deployment))
}

// check takes the name of an object that waits for the leader, or "".
func (l *leader) check(ctx context.Context, r *report, waiting string) error {
	l.noteWork(waiting == "")
	if waiting == "" {
		r.about(l.kind, l.program, l.program)
		return nil
	}
	lease, err := l.lease.Read(ctx)
	if apierrors.IsNotFound(err) { // there is no leader election
		return nil
	}
	if err != nil {
		return err
	}
	// The check of the component reports a lease that is not renewed.
	isExpired := lease.Holder == "" || max(lease.Age, lease.AgeByHolderClock) > lease.Duration
	isNewLeader := l.holder != "" && l.holder != lease.Holder
	if isExpired || isNewLeader {
		l.noteOutage(r.Now())
	}
	l.holder = lease.Holder
	l.idleSince = cmp.Or(l.idleSince, r.Now())
	subject := r.about(l.kind, l.program, l.program+" on "+lease.Holder)
	if r.Now().Sub(l.idleSince) >= patience && r.Now().After(l.excusedUntil) {
		subject.Critical("holds its lease but does no work: it has not looked at %s %s since %s", l.work, waiting, text.Time(l.idleSince)).
			Blames(l.kind.Name, lease.Holder)
	}
	return nil
}
