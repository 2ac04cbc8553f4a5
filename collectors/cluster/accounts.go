package cluster

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/asker"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// neededRights are those without which a program does not get ready, by its name in package addon.
var neededRights = map[string][]asker.Right{
	"coredns": {
		{Verb: "list", Resource: "services"},
		{Verb: "list", Resource: "namespaces"},
		{Verb: "list", Group: "discovery.k8s.io", Resource: "endpointslices"},
	},
}

// accounts finds the rights that the service accounts of system workloads lack.
type accounts struct {
	// reviewers are asked in this order until one may create a SubjectAccessReview.
	reviewers []*kube.Client
	reviews   map[string]accountReview // by workload, while it has no ready pod
}

type accountReview struct {
	due    time.Time
	denied []string
}

// checkRights reports system workloads that have no ready pod and lack a right.
func (o *objects) checkRights(ctx context.Context, r *report) {
	system := o.newSystem()
	reviews := map[string]accountReview{}
	for _, w := range o.workloads() {
		needed := neededRights[w.program.Name]
		isMissed := w.pods > 0 && slices.Contains(o.namespaces, w.namespace) && !system.provided[w.program.Provides]
		if len(needed) == 0 || !isMissed || len(reviews) == maxFindings {
			continue
		}
		review, isKnown := o.accounts.reviews[w.String()]
		if !isKnown { // an installer may create the binding after the workload
			review.due = r.Now().Add(patience)
		}
		if !r.Now().Before(review.due) {
			review.due = r.Now().Add(patience)
			if denied, isAnswered := o.accounts.findDenied(ctx, &w, needed); isAnswered {
				review.denied = denied
			}
		}
		reviews[w.String()] = review
		if len(review.denied) > 0 {
			reportDenied(r.about(fault.RightsKind, "account "+w.String(), "the service account of "+w.String()), &w, review.denied)
		}
	}
	o.accounts.reviews = reviews
}

func reportDenied(subject *check.Subject, w *workload, denied []string) {
	subject.Critical("lacks rights: %s may not %s, so no pod gets ready", w.account, strings.Join(denied, ", ")).
		Breaks(fault.BrokenBy(w.program)).
		Blames(fault.Rights). // on all nodes
		Fills(fault.NameBlank, w.name)
}

func (a *accounts) findDenied(ctx context.Context, w *workload, needed []asker.Right) (denied []string, isAnswered bool) {
	for _, api := range a.reviewers {
		if denied, err := reviewAccount(ctx, api, w, needed); err == nil {
			return denied, true
		}
	}
	return nil, false
}

// accessReview is a SubjectAccessReview. It is not stored.
type accessReview struct {
	Spec struct {
		User   string      `json:"user"`
		Groups []string    `json:"groups"`
		Right  asker.Right `json:"resourceAttributes"`
	} `json:"spec"`
	Status struct {
		Allowed *bool `json:"allowed"`
	} `json:"status,omitzero"`
}

func reviewAccount(ctx context.Context, api *kube.Client, w *workload, needed []asker.Right) (denied []string, err error) {
	for _, right := range needed {
		var review accessReview
		review.Spec.User = "system:serviceaccount:" + w.namespace + ":" + w.account
		review.Spec.Groups = []string{"system:serviceaccounts", "system:serviceaccounts:" + w.namespace, "system:authenticated"}
		review.Spec.Right = right
		if err := api.Call(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", &review, &review); err != nil {
			return nil, err
		}
		if allowed := review.Status.Allowed; allowed != nil && !*allowed {
			denied = append(denied, right.String())
		}
	}
	return denied, nil
}
