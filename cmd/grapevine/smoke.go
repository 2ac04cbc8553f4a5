package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/internal/base/logging"
	"github.com/grapevine-mesh/grapevine/internal/base/namelist"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/smoke"
)

// smokeOptions are the flags of the command smoke.
type smokeOptions struct {
	settings smoke.Settings
	nodes    []string
	runtime  string // kubernetes, containers.Docker or containers.CRI
	socket   string // of the container runtime
	files    nodefiles.Files
	output   outputOptions
}

// kubernetes is the value of --runtime for a test with pods.
const kubernetes = "kubernetes"

const kubeconfigVariable = "KUBECONFIG"

func smokeCommand() *cobra.Command {
	o := smokeOptions{settings: smoke.Default()}
	cmd := &cobra.Command{
		Use:   "smoke",
		Short: "Test once whether the cluster can run pods",
		Long: `Test once whether the cluster can run pods: they are scheduled, reach each other
and are removed. Ctrl-C also cleans up.
Exits 0 ok, 1 warning, 2 critical, 3 unknown.`,
		GroupID: groupNode,
		Args:    noArgs,
		RunE:    runs(o.run),
	}
	o.addFlags(cmd)
	return cmd
}

func (o *smokeOptions) addFlags(cmd *cobra.Command) {
	s := &o.settings
	flags := cmd.Flags()
	flags.StringVar(&s.Kubeconfig, "kubeconfig", "", "Credentials for the API server. Default: ~/.kube/config, or those of an administrator on this node.")
	bindVariable(flags, "kubeconfig", kubeconfigVariable)
	flags.StringVar(&s.Namespace, "namespace", s.Namespace, "For the pods; created if it is missing.")
	flags.StringVar(&s.Image, "image", s.Image, "Image with grapevine at /grapevine; grapevine image prints one.")
	flags.StringVar(&s.PullPolicy, "pull-policy", s.PullPolicy, "IfNotPresent, Never or Always. localhost/grapevine is never pulled.")
	namesFlag(flags, &s.PullSecrets, namelist.Split, "pull-secret", "Secret in the namespace, for a private registry; repeatable.")
	flags.StringVar(&s.PriorityClass, "priority-class", "", "Priority class of the pods. Default: the cluster's.")
	namesFlag(flags, &o.nodes, namelist.SplitNodes, "node", "Node to use; repeatable. Default: any two.")
	flags.BoolVar(&s.Steps.DNS, "dns", true, "Test whether pods can resolve the name of a service.")
	flags.BoolVar(&s.Steps.API, "api", true, "Test whether pods reach the API server.")
	flags.BoolVar(&s.Steps.Policy, "policy", false, "Test whether a NetworkPolicy is enforced.")
	flags.BoolVar(&s.Steps.Volume, "volume", false, "Test whether a pod can write to a volume.")
	flags.StringVar(&s.Steps.StorageClass, "storage-class", "", "Storage class of the volume. Default: the cluster's.")
	valueFlag(flags, &s.Deadline, parseDuration, "deadline", s.Deadline.String(), "Ends the run, with its clean-up.")
	valueFlag(flags, &s.Patience, parseDuration, "patience", s.Patience.String(), "How long one step may take.")
	enumFlag(cmd, &o.runtime, "runtime", "", []string{kubernetes, containers.Docker, containers.CRI}, "What runs the test: kubernetes; or docker or cri, to test this node only, without an API server.")
	flags.StringVar(&o.socket, "runtime.socket", "", "Socket of that container runtime. Default: as the check docker or cri finds it.")
	addRootFlag(flags, &o.files)
	o.output.addFlags(cmd, "json", "junit")
}

func (o *smokeOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	if err := o.settings.Validate(); err != nil {
		return 0, err
	}
	output := smokeOutput{
		w:           stdout,
		screen:      o.output.screen(stdout),
		format:      o.output.format,
		printsSteps: o.output.format == "text" && isTerminal(stdout),
	}
	var report smoke.Report
	var err error
	if o.runtime == kubernetes {
		report, err = o.runPods(ctx, output, stderr)
	} else {
		report, err = o.runContainers(ctx, output)
	}
	if err != nil {
		return 0, err
	}
	return int(report.Status), output.print(report)
}

// runPods tests the cluster. Without a cluster the result is unknown, which is no error.
func (o *smokeOptions) runPods(ctx context.Context, output smokeOutput, stderr io.Writer) (smoke.Report, error) {
	if o.socket != "" {
		return smoke.Report{}, errors.New("--runtime.socket goes with --runtime=docker or --runtime=cri")
	}
	c, err := kube.New(kube.Options{
		Kubeconfig: o.settings.Kubeconfig,
		Admin:      true,
		Files:      o.files,
		Logger:     logging.New(stderr, "warn", logging.Formats[0]),
	})
	if err != nil {
		report := unknownReport(err.Error() + "; " + smoke.WithoutCluster)
		report.Namespace = o.settings.Namespace
		return report, nil
	}
	defer c.Close()
	return smoke.Run(ctx, c, o.settings, smoke.Options{
		Turn:   smoke.TurnAt(time.Now(), time.Second),
		Nodes:  o.nodes,
		OnStep: output.onStep(),
	}), nil
}

// unknownReport is the report of a run that could not begin.
func unknownReport(reason string) smoke.Report {
	return smoke.Report{
		Status: health.Unknown,
		Reason: reason,
		Began:  time.Now(),
		Nodes:  []string{}, // [] in JSON, not null
		Steps:  []smoke.Step{},
	}
}
