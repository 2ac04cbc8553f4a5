package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/prometheus/common/version"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// kubeOptions are the flags that choose a cluster, as kubectl has them.
type kubeOptions struct {
	file      string // "": $KUBECONFIG, or ~/.kube/config
	context   string // "": the current one
	namespace string // "": that of the context

	// forApplication means that the command is about an application. It always uses the kubeconfig, and the
	// namespace is not that of the agents.
	forApplication bool
}

func (o *kubeOptions) addFlags(cmd *cobra.Command) {
	namespaceUsage := "`NAMESPACE` of the agents' pods. Default: all that you may read."
	if o.forApplication {
		namespaceUsage = "`NAMESPACE` of the object. Default: that of the context."
	}
	flags := cmd.Flags()
	flags.StringVar(&o.file, "kubeconfig", "", "Find an agent through the API server in this kubeconfig `FILE`.")
	flags.StringVar(&o.context, "context", "", "Find an agent through the API server of the context with this `NAME`, in $KUBECONFIG or ~/.kube/config.")
	flags.StringVarP(&o.namespace, "namespace", "n", "", namespaceUsage)
	completeFlag(cmd, "context", o.completeContexts)
}

// completeContexts offers the contexts of the kubeconfig.
func (o *kubeOptions) completeContexts(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	kubeconfig, _ := o.loader().RawConfig() // without one there are none
	return slices.Sorted(maps.Keys(kubeconfig.Contexts)), cobra.ShellCompDirectiveNoFileComp
}

// agentNamespace returns "" if the flags do not say where the agents are.
func (o *kubeOptions) agentNamespace() string {
	if o.forApplication {
		return ""
	}
	return o.namespace
}

func (o *kubeOptions) loader() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = o.file
	rules.MigrationRules = nil // they write files
	overrides := &clientcmd.ConfigOverrides{CurrentContext: o.context}
	overrides.Context.Namespace = o.namespace
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides)
}

// restConfig returns how to reach the API server, and the namespace of the flag or else of the context.
func (o *kubeOptions) restConfig() (config *rest.Config, namespace string, err error) {
	return readRESTConfig(o.loader())
}

var errNoKubeconfig = errors.New("no kubeconfig names a cluster: give --kubeconfig or --context, set $KUBECONFIG, or ask a node with --url")

func readRESTConfig(loader clientcmd.ClientConfig) (config *rest.Config, namespace string, err error) {
	config, err = loader.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, "", errNoKubeconfig
	}
	if err == nil {
		namespace, _, err = loader.Namespace()
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading the kubeconfig: %w", err)
	}
	if len(validation.IsDNS1123Label(namespace)) > 0 {
		return nil, "", fmt.Errorf("%q is not the name of a namespace", namespace)
	}
	config.UserAgent = version.ComponentUserAgent("grapevine")
	return config, namespace, nil
}
