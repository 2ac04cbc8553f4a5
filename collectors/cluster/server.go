package cluster

import (
	"context"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// server has the topics that differ between the API servers of a cluster.
type server struct{ topics []*topic }

func newServer(api *kube.Client, accounts *tokens) *server {
	accounts.api = api
	return &server{topics: []*topic{
		{subject: "webhooks", name: "admission webhooks", ask: newWebhooks(api).check},
		{subject: "clients", name: "the clients of the API server", ask: (&clients{api: api}).check},
		{subject: "authentication", name: "tokens of service accounts", ask: accounts.check},
	}}
}

// newOwnServer prepares to check the API server on this node.
func newOwnServer(env *check.Env, options kube.Options, instance nodefiles.Instance) (*server, error) {
	if options.Kubeconfig == "" {
		options.Server = kube.LocalServer(instance)
		options.ServerName = kube.LocalServerName
	}
	api, err := env.Kubernetes(options)
	if err != nil {
		return nil, err
	}
	flags := instance.Flags
	s := newServer(api, &tokens{env: env, options: options, signingKey: flags["service-account-signing-key-file"]})
	// Through a tunnel, as with Konnectivity or k3s, the API server reaches kubelets that its node does not reach.
	if len(flags) > 0 && flags["egress-selector-config-file"] == "" {
		access := newKubelets(api, env.Node, flags["kubelet-preferred-address-types"])
		s.topics = append(s.topics, &topic{subject: "kubelets", name: "access to kubelets", ask: access.check})
	}
	return s, nil
}

func (s *server) check(ctx context.Context, r *check.Report) {
	check.ForEach(s.topics, func(t *topic) { _ = t.check(ctx, r) }) // the report has the error
}
