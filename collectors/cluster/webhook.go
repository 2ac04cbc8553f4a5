package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// webhook is an entry of a validating or mutating webhook configuration.
type webhook struct {
	Name, FailurePolicy string
	Rules               []struct{ Resources []string }
	ClientConfig        struct {
		URL      string
		Service  serviceReference
		CABundle []byte
	}
	configuration string // as kubectl names it
}

// attempt is the outcome of a connection to a webhook.
type attempt struct {
	hook            *webhook
	isConnected     bool
	failure         string // why the API server cannot call it; empty: nothing shows that
	isMisconfigured bool   // the failure is not one of the network or of a pod
	err             error  // why there was no attempt
}

const admissionAPI = "/apis/admissionregistration.k8s.io/v1/"

var configurationKinds = []string{"validatingwebhookconfiguration", "mutatingwebhookconfiguration"}

// mayHaveWebhooks is false if the cluster is known to have none.
func mayHaveWebhooks(ctx context.Context, api *kube.Client) bool {
	return slices.ContainsFunc(configurationKinds, func(kind string) bool {
		var list struct{ Items []struct{} }
		err := api.Get(ctx, admissionAPI+kind+"s?limit=1", &list)
		return err != nil || len(list.Items) > 0
	})
}

// findWebhooks returns the webhooks that have one of the names. Of each name, those that block changes come first.
func findWebhooks(ctx context.Context, api *kube.Client, names []string) (map[string][]*webhook, error) {
	hooks := map[string][]*webhook{}
	if len(names) == 0 {
		return hooks, nil
	}
	for _, kind := range configurationKinds {
		var list struct {
			Items []struct {
				Metadata struct{ Name string }
				Webhooks []webhook
			}
		}
		if err := api.Get(ctx, admissionAPI+kind+"s?limit=500", &list); err != nil {
			return nil, err
		}
		for _, item := range list.Items {
			for _, hook := range item.Webhooks {
				if slices.Contains(names, hook.Name) {
					hook.configuration = kind + "/" + item.Metadata.Name
					hooks[hook.Name] = append(hooks[hook.Name], &hook)
				}
			}
		}
	}
	for _, alike := range hooks {
		slices.SortStableFunc(alike, func(a, b *webhook) int {
			return cmp.Compare(health.BoolValue(b.blocks()), health.BoolValue(a.blocks()))
		})
	}
	return hooks, nil
}

// blocks reports whether the API server refuses a change if the call fails.
func (w *webhook) blocks() bool { return w.FailurePolicy != "Ignore" }

func (w *webhook) report(subject *check.Subject, reason, configuration string) *check.Finding {
	if !w.blocks() {
		return subject.Warning("fails each call and is skipped: %s. It is in %s", reason, configuration).Breaks().Fills(fault.WebhookBlank, w.Name)
	}
	return subject.Critical("fails each call: %s. It blocks changes of %s, and is in %s", reason, w.resources(), configuration).
		Fills(fault.WebhookBlank, w.Name)
}

func (w *webhook) resources() string {
	var all []string
	for _, rule := range w.Rules {
		all = append(all, rule.Resources...)
	}
	slices.Sort(all)
	return text.List(slices.Compact(all), 3)
}

// connect makes the TLS handshake that the API server makes, and sends no request. Unless the agent is beside the API
// server, a failed connection is no evidence: the address may be one of the control plane, or a policy may admit only that.
func (w *webhook) connect(ctx context.Context, api *kube.Client, isBeside bool) attempt {
	service := w.ClientConfig.Service
	address, serverName, err := w.findAddress(ctx, api)
	if apierrors.IsNotFound(err) {
		return attempt{hook: w, failure: "its Service " + service.String() + " does not exist", isMisconfigured: true}
	}
	if err != nil {
		return attempt{hook: w, err: err}
	}
	config := &tls.Config{ServerName: serverName, CurvePreferences: probe.CheapCurves}
	if bundle := w.ClientConfig.CABundle; len(bundle) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(bundle) {
			return attempt{hook: w, failure: "its caBundle has no certificate", isMisconfigured: true}
		}
	}
	part, cancel := check.Part(ctx, 0.4)
	defer cancel()
	answer := probe.Connect(part, address, config)
	if answer.Err == nil || probe.RefusesCertificate(answer.Err) {
		return attempt{hook: w, isConnected: true}
	}
	isUntrusted := probe.FormOf(answer.Err) == fault.Untrusted
	_, hasOtherName := errors.AsType[x509.HostnameError](answer.Err)
	mayBeOtherServer := hasOtherName && w.ClientConfig.URL != ""
	hasAnswered := isUntrusted && !mayBeOtherServer
	switch {
	case isBeside || hasAnswered:
		return attempt{hook: w, failure: serverName + ", " + answer.Why(), isMisconfigured: isUntrusted}
	case hasNoReadyPod(ctx, api, service):
		return attempt{hook: w, failure: "its Service " + service.String() + " has no pod that is ready"}
	}
	return attempt{hook: w}
}

func (w *webhook) findAddress(ctx context.Context, api *kube.Client) (address, serverName string, err error) {
	if u, err := url.Parse(w.ClientConfig.URL); err == nil && u.Host != "" {
		return kube.HostPort(u), u.Hostname(), nil
	}
	reference := w.ClientConfig.Service
	var service corev1.Service
	err = api.Get(ctx, "/api/v1/namespaces/"+url.PathEscape(reference.Namespace)+"/services/"+url.PathEscape(reference.Name), &service)
	host := cmp.Or(service.Spec.ExternalName, service.Spec.ClusterIP)
	return net.JoinHostPort(host, strconv.Itoa(reference.Port)), reference.Name + "." + reference.Namespace + ".svc", err
}
