package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bytes"
	"io/fs"
	"os"
	"path"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// runbook is the generated part of a runbook.
type runbook struct {
	name, title string
	blocks      blocks
}

// runbooks returns those of all faults and installations.
func runbooks() []runbook {
	var all []runbook
	for _, kind := range append(fault.Inferred(), collectors.Faults()...) {
		if kind.Title != "" { // a check with the deprecated Remedy has its whole runbook written by hand
			all = append(all, faultRunbook(kind))
		}
	}
	for _, d := range distro.All {
		all = append(all, runbook{name: d.Name, title: "Commands on " + d.Title, blocks: installationBlocks(d)})
	}
	return all
}

func (r runbook) file() string { return "alerts/runbooks/" + r.name + ".md" }

// write replaces the first line and the blocks. A runbook that does not exist begins as an outline.
func (r runbook) write(b *bytes.Buffer) error {
	content, err := os.ReadFile(r.file())
	_, body, _ := strings.Cut(string(content), "\n")
	if errors.Is(err, fs.ErrNotExist) {
		body = r.outline()
	} else if err != nil {
		return err
	}
	fmt.Fprintf(b, "# %s: %s\n", r.name, r.title)
	return r.blocks.writeInto(b, body)
}

func (r runbook) outline() string {
	text := "\nTODO: say what has happened, and what it means for the cluster.\n\n## What to do\n\n"
	for _, name := range slices.Sorted(maps.Keys(r.blocks)) {
		text += mark(name, "") + "\n\n"
	}
	return text + "## Usual causes\n\n- TODO\n"
}

func faultRunbook(kind *fault.Kind) runbook {
	parts := blocks{}
	var caution []string
	if _, avoid := advice.For(advice.Example(kind, "")); avoid != "" {
		caution = append(caution, avoid+"\n")
	}
	dependsOnInstallation := false
	for _, form := range append([]fault.Form{""}, slices.Sorted(maps.Keys(kind.Forms))...) {
		steps, _ := advice.For(advice.Example(kind, form))
		if list := listSteps(steps); !slices.Contains(slices.Collect(maps.Values(parts)), list) { // some forms share their steps
			parts[strings.TrimSpace("steps "+string(form))] = list
		}
		dependsOnInstallation = dependsOnInstallation || differsSomewhere(kind, form)
	}
	if dependsOnInstallation {
		caution = append(caution, "The commands are those of kubeadm. `grapevine status` prints those of your distribution, which are also in:\n"+linkInstallations(nil))
	}
	parts["caution"] = strings.Join(caution, "\n")
	return runbook{name: string(kind.Name), title: kind.Title, blocks: parts}
}

func listSteps(steps []advice.Step) string {
	var items []string
	for i, step := range steps {
		item := fmt.Sprintf("%d. %s\n", i+1, step.Text)
		if step.Command != "" {
			item += "\n   ```sh\n   " + step.Command + "\n   ```\n"
		}
		items = append(items, item)
	}
	return strings.Join(items, "\n")
}

func linkInstallations(except *distro.Distro) string {
	var links []string
	for _, d := range distro.All {
		if d != except {
			links = append(links, "["+d.Name+"]("+d.Name+".md)")
		}
	}
	return strings.Join(links, ", ") + ".\n"
}

// commandsOf describes a server of an installation.
func commandsOf(d *distro.Distro) string {
	var b strings.Builder
	b.WriteString("A *server* is a node of the control plane. All other nodes are *workers*.\n")
	if d.Server.Service != "" {
		fmt.Fprintf(&b, "The service is called `%s` on servers and `%s` on workers.\n", d.Server.Service, d.Worker.Service)
	}
	if d.Kubectl != "" {
		fmt.Fprintf(&b, "On a server, `kubectl` is `%s`.\n", d.Kubectl)
	}
	command := func(purpose, line string) {
		fmt.Fprintf(&b, "\n%s\n\n```sh\n%s\n```\n", strings.TrimSpace(purpose), line)
	}
	if d.CrictlSetup != "" {
		command("For `crictl` and `ctr`, type this first:", d.CrictlSetup)
	}
	commands, actions := groupActions(distro.Installation{Installer: d.Name, Server: true}.Distro())
	for _, c := range commands {
		command(describeActions(actions[c])+" "+c.Remarks(), c.Line)
	}
	if d.Etcdctl != "" {
		command("For `etcdctl`, type this once:", "etcdctl() { command "+d.Etcdctl+` "$@"; }`)
	}
	for _, layout := range d.Layouts {
		if layout.EtcdData != "" {
			fmt.Fprintf(&b, "\netcd has its data in `%s`, and its certificates in `%s`.\n", layout.EtcdData, path.Dir(layout.EtcdCA))
		}
	}
	b.WriteString("\nOther distributions: " + linkInstallations(d))
	values := strings.NewReplacer(
		"{data}", d.UsualDataDir(), "{pod logs}", distro.PodLogs, "{service}", d.Server.Service, "{runtime}", distro.DefaultRuntime, "{node}", "NODE", "{address}", "ADDRESS")
	return values.Replace(b.String())
}

// groupActions returns each command of a node once, and the actions that it stands for.
func groupActions(node distro.Node) ([]distro.Command, map[distro.Command][]distro.Action) {
	var all []distro.Action
	for _, verb := range []distro.Verb{distro.ShowLog, distro.Restart, distro.Start} {
		for _, program := range distro.Programs {
			if node.MayBeHosted && program.IsControlPlane() {
				continue
			}
			if verb != distro.Start || node.Components[program].Start.Line != "" {
				all = append(all, verb.Of(program))
			}
		}
	}
	all = append(all, slices.Sorted(maps.Keys(purposes))...)

	var commands []distro.Command
	actions := map[distro.Command][]distro.Action{}
	for _, action := range all {
		command := node.Command(action)
		if command.Line != "" && actions[command] == nil {
			commands = append(commands, command)
		}
		actions[command] = append(actions[command], action)
	}
	return commands, actions
}

// purposes has the actions that make sense outside the steps of a fault.
var purposes = map[distro.Action]string{
	distro.ListManifests:     "List the manifests of the control plane.",
	distro.RenewCertificates: "Renew the certificates.",
	distro.CopyKubeconfig:    "Get new credentials for `kubectl`.",
}

var verbs = map[distro.Verb]string{distro.ShowLog: "Read the log of", distro.Restart: "Restart", distro.Start: "Start"}

func describeActions(actions []distro.Action) string {
	programs := map[distro.Verb][]string{}
	var sentences, others []string
	for _, action := range actions {
		if verb, program := action.Split(); verb != "" {
			programs[verb] = append(programs[verb], string(program))
		} else {
			others = append(others, purposes[action])
		}
	}
	for _, verb := range slices.Sorted(maps.Keys(programs)) {
		sentences = append(sentences, verbs[verb]+": "+strings.Join(programs[verb], ", ")+".")
	}
	return strings.Join(append(sentences, others...), " ")
}
