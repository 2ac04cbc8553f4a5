package cluster

import (
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// server has the topics that differ between the API servers of a cluster.
type server struct {
	isOwn  bool // it runs on this node
	tokens *topic
	others []*topic
}

// newServer takes whether the connections of this agent take the same way as those of the API server.
func newServer(accounts *tokens, isBeside bool) *server {
	api := accounts.api
	return &server{
		tokens: &topic{subject: "authentication", name: "tokens of service accounts", ask: accounts.check},
		others: []*topic{
			{subject: "webhooks", name: "admission webhooks", ask: newWebhooks(api, isBeside).check},
			{subject: "clients", name: "the clients of the API server", ask: (&clients{api: api}).check},
		},
	}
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
	// Through a tunnel, as with Konnectivity or k3s, the API server reaches what its node does not reach.
	isDirect := len(flags) > 0 && flags["egress-selector-config-file"] == ""
	s := newServer(&tokens{env: env, api: api, options: options, signingKey: flags["service-account-signing-key-file"]}, isDirect)
	s.isOwn = true
	if isDirect {
		access := newKubelets(api, env.Node, flags["kubelet-preferred-address-types"])
		s.others = append(s.others, &topic{subject: "kubelets", name: "access to kubelets", ask: access.check})
	}
	return s, nil
}
