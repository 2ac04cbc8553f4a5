//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/grapevine-mesh/grapevine/agent"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/notify/webhook"
	"github.com/grapevine-mesh/grapevine/agent/notify/webhook/monitor"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/logging"
)

// agentFailed is the exit code of an agent that fails after its start. Before, it is badInput.
const agentFailed = 1

func agentCommand() *cobra.Command {
	cfg := agent.Config{Version: programVersion(), Now: now}
	var logLevel, logFormat string
	var validateOnly bool
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run the agent of this node",
		Long: `Run the agent of this node.

Switches such as --collector.etcd are turned off by --no-collector.etcd.`,
		GroupID: groupNode,
		Args:    noArgs,
		RunE: runs(func(ctx context.Context, _, stderr io.Writer) (int, error) {
			if validateOnly {
				return 0, validateConfig(cfg)
			}
			queue := logging.NewQueue(stderr, logFormat)
			defer queue.Close()
			cfg.Logger = logging.New(queue, logLevel, logFormat)
			code, err := runAgent(ctx, cfg)
			if err != nil && logFormat == logging.JSON { // a program reads the log
				level.Error(cfg.Logger).Log("msg", "cannot start", "err", err)
				return badInput, nil
			}
			return code, err
		}),
	}
	addAgentFlags(cmd.Flags(), &cfg)
	cmd.Flags().BoolVar(&validateOnly, "config.validate", false, "Read all files, print what is invalid, and exit.")
	enumFlag(cmd, &logLevel, "log.level", "", logging.Levels, "Lowest level to log: "+strings.Join(logging.Levels, ", ")+".")
	enumFlag(cmd, &logFormat, "log.format", "", logging.Formats, "Format of the log: "+strings.Join(logging.Formats, ", ")+".")
	return cmd
}

// validateConfig returns why an agent with these flags would not start. One may be running.
func validateConfig(cfg agent.Config) error {
	cfg.Logger = log.NewNopLogger()
	cfg.StoragePath = os.DevNull // it cannot be used, so the data of the running agent stays as it is
	_, err := agent.New(cfg)
	return err
}

// runAgent runs the agent until ctx ends. It starts a new one when the address of this host
// has changed.
func runAgent(ctx context.Context, cfg agent.Config) (int, error) {
	for {
		a, err := agent.New(cfg)
		if err != nil {
			return 0, err
		}
		if err := a.Listen(); err != nil {
			return 0, err
		}
		beat.Start() // now, because the gossip has just started its own timers
		saveResources()
		err = a.Run(ctx)
		if err == nil {
			return 0, nil
		}
		if !errors.Is(err, agent.ErrMoved) {
			level.Error(cfg.Logger).Log("msg", "ended", "err", err)
			return agentFailed, nil
		}
		level.Warn(cfg.Logger).Log("msg", "starting anew", "reason", err)
	}
}

func addAgentFlags(flags *pflag.FlagSet, cfg *agent.Config) {
	flags.StringVar(&cfg.Node, "node.name", hostname(), "This node's name, unique in the cluster.")
	valueFlag(flags, &cfg.ClusterName, parseClusterName, "cluster.name", "", "Name of the cluster on the page, and in the status, messages and reports, such as prod-paris. It changes no labels, and may be changed node by node. Default: --mesh.cluster, if that is set.")
	bindVariable(flags, "cluster.name", "GRAPEVINE_CLUSTER_NAME")
	flags.StringVar(&cfg.ConfigFile, "config.file", "", "YAML file with checks and thresholds. Reloaded on SIGHUP.")
	flags.StringVar(&cfg.StoragePath, "storage.path", defaultStorage(), "Directory for data that is kept across restarts.")

	addRootFlag(flags, &cfg.Paths)

	flags.StringVar(&cfg.WebListen, "web.listen-address", ":9797", "Address of the web interface: status page, metrics and API.")
	flags.StringVar(&cfg.WebConfigFile, "web.config.file", "", "File with TLS and basic authentication, in the format of the Prometheus exporters.")
	flags.BoolVar(&cfg.WebTimestamps, "web.timestamps", false, "Add timestamps to the samples on /metrics.")

	flags.StringVar(&cfg.Mesh.Bind, "mesh.bind", ":7996", "Address at which agents find each other, TCP and UDP.")
	flags.StringVar(&cfg.Mesh.Transport, "mesh.exchange", ":7997", "Address for the data of other nodes, TCP.")
	flags.StringVar(&cfg.Mesh.Advertise, "mesh.advertise", "", "Host or host:port at which other nodes reach --mesh.bind. Default: detected.")
	namesFlag(flags, &cfg.Mesh.Join, splitHosts, "mesh.join", "Any other node, through which this one finds all: host, or host:port of its --mesh.bind; repeatable.")
	flags.StringVar(&cfg.MeshService, "mesh.join-service", "", "NAMESPACE/NAME of the agents' Service in Kubernetes: the agent asks the API server for their addresses if --mesh.join leads to none.")
	flags.StringVar(&cfg.Mesh.Cluster, "mesh.cluster", diagnosis.Unnamed, "Separates clusters that have the same key: nodes with another value are refused. To name a cluster, use --cluster.name.")
	flags.StringVar(&cfg.Mesh.SecretFile, "mesh.key-file", "", "File with the key of the mesh, the same for all nodes: grapevine keygen prints it. If it has several lines, the first key is used and all are accepted. Reloaded when it changes.")
	flags.StringVar(&cfg.MeshTLS.CA, "mesh.tls-ca", "", "Certificate authority of the mesh, PEM.")
	flags.StringVar(&cfg.MeshTLS.Cert, "mesh.tls-cert", "", "This node's certificate, PEM; its SAN holds the node's name.")
	flags.StringVar(&cfg.MeshTLS.Key, "mesh.tls-key", "", "Key of this node's certificate, PEM.")
	flags.BoolVar(&cfg.MeshInsecure, "mesh.insecure", false, "Listen on all addresses without a key. By default an agent without a key listens on loopback only.")
	flags.StringVar(&cfg.MeshZone, "mesh.zone", "", "Site or row of racks of this node. In a large cluster a few nodes of each zone keep all metrics.")
	valueFlag(flags, &cfg.Mesh.StaleAfter, parseDuration, "mesh.stale-after", "2m", "How long the metrics of a node are kept after its last data.")
	valueFlag(flags, &cfg.Mesh.ForgetAfter, parseDuration, "mesh.forget-after", "24h", "How long a node is remembered after its last data.")

	valueFlag(flags, &cfg.HistoryMaxSize, parseSize, "history.max-size", "100MB", "Disk space for the history of the last 30 days. 0 stores nothing.")

	urlsFlag(flags, &cfg.Alertmanager.URLs, parseURL, "alertmanager.url", "An Alertmanager to send root causes to, such as http://alertmanager:9093; repeatable. Give it to all nodes: a few of them send.")
	labelsFlag(flags, &cfg.Alertmanager.Labels, "alertmanager.label", "NAME=VALUE to add to these alerts, like external_labels of Prometheus; repeatable.")
	httpClientFlag(flags, &cfg.Alertmanager.Client, "alertmanager.config.file", "File with credentials and TLS for Alertmanager, in the format of Prometheus' HTTP client configuration.")

	urlsFlag(flags, &cfg.Webhook.Targets, webhook.ParseTarget, "webhook.url", "Where to send a message when a root cause begins or ends: Slack, Mattermost, Discord, Teams, ntfy, or a receiver for Alertmanager's webhooks; repeatable. A prefix names the format: ntfy+https://HOST/TOPIC. Give it to all nodes: one of them sends.")
	bindVariable(flags, "webhook.url", "GRAPEVINE_WEBHOOK_URL")
	labelsFlag(flags, &cfg.Webhook.Labels, "webhook.label", "NAME=VALUE to add to the alerts in these messages, such as team=platform; repeatable.")
	httpClientFlag(flags, &cfg.Webhook.Client, "webhook.config.file", "File with credentials and TLS for webhooks, in the format of Prometheus' HTTP client configuration.")

	urlsFlag(flags, &cfg.Webhook.Monitors, monitor.ParseTarget, "heartbeat.url", "A monitor to call every minute with the status of the cluster, so that it notices a dead site: Healthchecks, Uptime Kuma, Gatus, or any that accepts POST; repeatable. Give it to all nodes: one of them calls.")
	bindVariable(flags, "heartbeat.url", "GRAPEVINE_HEARTBEAT_URL")
	httpClientFlag(flags, &cfg.Webhook.MonitorClient, "heartbeat.config.file", "File with credentials and TLS for --heartbeat.url, in the format of Prometheus' HTTP client configuration.")

	flags.BoolVar(&cfg.Kubernetes.NodeConditions, "kubernetes.node-conditions", false, "Report root causes that are on this node as conditions of the node in Kubernetes, such as StorageReady. Tools may replace the node for that.")
	valueFlag(flags, &cfg.Kubernetes.ConditionDelay, parseDuration, "kubernetes.node-conditions-after", "5m", "How long a root cause has to last before its condition is False.")
	flags.BoolVar(&cfg.Kubernetes.Events, "kubernetes.events", false, "Write an event in Kubernetes when a root cause begins or ends. Always on with --kubernetes.node-conditions.")

	urlsFlag(flags, &cfg.Remote.PrometheusURLs, parseURL, "remote-write.url", "Where to send this node's series by Prometheus remote write, such as http://prometheus:9090/api/v1/write; repeatable.")
	urlsFlag(flags, &cfg.Remote.InfluxDBURLs, parseURL, "influxdb.url", "Where to send this node's series as line protocol, such as http://influxdb:8086/write?db=grapevine; repeatable.")
	labelsFlag(flags, &cfg.Remote.Labels, "remote.label", "NAME=VALUE to add to all series that are sent, like external_labels of Prometheus; repeatable.")
	httpClientFlag(flags, &cfg.Remote.Client, "remote.config.file", "File with credentials and TLS for --remote-write.url and --influxdb.url, in the format of Prometheus' HTTP client configuration.")

	flags.StringVar(&cfg.EchoListen, "echo.listen-address", ":7998", "Address that other nodes probe, UDP and TCP.")
	flags.StringVar(&cfg.ProbeNamespace, "probe.namespace", "kube-system", "Namespace of the probe pods, through which agents test the network of pods.")
	bindVariable(flags, "probe.namespace", "GRAPEVINE_PROBE_NAMESPACE")

	cfg.Collectors = map[string]bool{}
	for _, c := range collectors.Checks {
		enable := func(text string) error {
			enabled, err := strconv.ParseBool(text)
			cfg.Collectors[c.Name] = enabled
			return err
		}
		flags.BoolFunc("collector."+c.Name, sentence(c.Measures), enable)
	}
	addNoLogsFlag(flags, &cfg.NoLogs)
	flags.BoolVar(&cfg.NoDefaultCollectors, "collector.disable-defaults", false, "Run only the checks that are enabled by --collector.NAME. By default every check runs that applies to this node.")
}

// maxClusterName is in characters. It is also the limit of --mesh.cluster.
const maxClusterName = 64

// parseClusterName reads a name that fits into the title of a message. It may be empty.
func parseClusterName(written string) (string, error) {
	name := strings.TrimSpace(written)
	isPrintable := utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
	if !isPrintable || utf8.RuneCountInString(name) > maxClusterName {
		return "", fmt.Errorf("%q is not a name such as prod-paris: use at most %d printable characters", written, maxClusterName)
	}
	return name, nil
}

// defaultStorage is the directory that systemd gives the service, or that of the
// system or of the user.
func defaultStorage() string {
	if dir := os.Getenv("STATE_DIRECTORY"); dir != "" {
		return dir
	}
	if os.Geteuid() == 0 {
		return "/var/lib/grapevine"
	}
	state := os.Getenv("XDG_STATE_HOME")
	if state == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			home = os.TempDir()
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "grapevine")
}

// hostname is "" if the host has none.
func hostname() string {
	name, _ := os.Hostname()
	return name
}
