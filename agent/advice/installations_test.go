package advice

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/need"
)

// examples returns each form of each fault on each installation.
func examples() (all []Cause) {
	for _, d := range distro.All {
		for _, kind := range append(fault.Inferred(), collectors.Faults()...) {
			for form := range allSteps(kind) {
				all = append(all, *ExampleOn(d, kind, form))
			}
		}
	}
	return all
}

// placements returns each example on a server, and on a worker with and without a known server.
func placements() (all []Cause) {
	for _, onServer := range examples() {
		onServer.Node.Server = true
		alone := onServer
		alone.Node.Server = false
		withServer := alone
		withServer.Server = onServer.Node
		withServer.Server.Name = "cp"
		all = append(all, onServer, alone, withServer)
	}
	return all
}

func prose(steps []Step) (text string) {
	for _, s := range steps {
		text += s.sentence() + "\n"
	}
	return text
}

func TestAdviceOnEveryInstallation(t *testing.T) {
	var commands []string
	report := reportOnce(t)
	for _, c := range placements() {
		steps, avoid := For(&c)
		for _, problem := range slices.Concat(findGaps(&c, steps), placeholder.FindAllString(prose(steps)+avoid, -1)) {
			report(&c, problem)
		}
		for _, s := range steps {
			commands = append(commands, s.Command)
			own, isListed := traitsOf[c.Node.Installer] // otherwise TestEveryDistributionHasTraits fails
			if problem := cmp.Or(own.whyNotTyped(&c, s), own.whyNotTrue(&c, s)); isListed && problem != "" {
				report(&c, problem+": "+s.Command)
			}
		}
	}
	need.Program(t, "bash")
	parse := exec.CommandContext(t.Context(), "bash", "-n")
	parse.Stdin = strings.NewReader(strings.Join(commands, "\n"))
	if output, err := parse.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

var (
	// optionalAction matches those without which a remedy is still whole.
	optionalAction = regexp.MustCompile(`^\{(manifests|etcd manifest|new manifest \S+|copy kubeconfig)\}$`)
	// copiedFile matches the use of a file that an earlier step has to create.
	copiedFile = regexp.MustCompile(`(?:Copy (?:the file )?|import |load -i )([\w-]+\.\w+)`)
)

// findGaps returns what is missing from the steps.
func findGaps(c *Cause, steps []Step) (gaps []string) {
	missing := fmt.Sprintf("add {%s, %q} to the table ownProcedures in agent/advice/procedures.go", c.Fault.Name, c.Form)
	isCut := false
	for _, template := range c.templates() {
		_, hasCommand := resolve(template.Command, c.nodeFor(template.On).Distro())
		isCut = isCut || !hasCommand
		if isCut && !optionalAction.MatchString(template.Command) {
			return []string{missing + ", or the commands of its steps to package distro"}
		}
	}
	if len(steps) == 0 {
		return []string{missing}
	}
	typed := ""
	for _, s := range steps {
		if file := copiedFile.FindStringSubmatch(s.sentence()); file != nil && !strings.Contains(typed, file[1]) {
			gaps = append(gaps, "no step creates "+file[1])
		}
		typed += s.Command
	}
	return gaps
}

var (
	programName = regexp.MustCompile(`(?:^|[;|&{] |\()(?:do )?([a-z][\w-]+)`)
	needsHost   = regexp.MustCompile(`systemctl|journalctl|crictl|\bctr |etcdctl|grapevine| /(etc|var|opt)/`)
	onComputer  = regexp.MustCompile(`^(talosctl |kubectl |grapevine smoke|$)`)
)

// whyNotTyped returns why the command of a step does not work where the step says.
func (own traits) whyNotTyped(c *Cause, s Step) string {
	for _, match := range programName.FindAllStringSubmatch(s.Command, -1) {
		program := match[1]
		isMissing := strings.HasPrefix(s.Text, "On ") && slices.Contains(own.lacks, program)
		if own.isForeign(program) || isMissing {
			return "by " + traitsTable + ", there is no " + program
		}
	}
	if c.Node.Pod && strings.Contains(s.Command, "restart grapevine") {
		return "the agent is no service"
	}
	if c.Node.Installer != "talos" {
		return ""
	}
	isInPod := strings.HasPrefix(s.Text, "In a debug pod")
	startsNoPod := c.Fault.RunsOn != fault.AllNodes || c.Fault.Name == fault.Kubelet || c.Fault.Name == fault.CRI
	switch {
	case isInPod && startsNoPod:
		return "no debug pod starts with this fault"
	case isInPod && needsHost.MatchString(s.Command):
		return "a debug pod lacks the services and files of the node"
	case strings.HasPrefix(s.Text, "On ") && s.Command != "", !isInPod && !onComputer.MatchString(s.Command):
		return "Talos has no shell"
	}
	return ""
}

// effects has what the sentence of a step has to say about its command.
var effects = []struct{ command, says *regexp.Regexp }{
	{regexp.MustCompile(` reboot$|--cloudonly`), regexp.MustCompile(`all its pods end`)},
	{regexp.MustCompile(`microk8s leave|--cert ca.crt|delete instance`), regexp.MustCompile(`(?i)drain|pods .*end`)},
	{regexp.MustCompile(`rotate-ca --talos=false$`), regexp.MustCompile(`dry run`)},
}

// whyNotTrue returns why the sentence of a step misleads.
func (own traits) whyNotTrue(c *Cause, s Step) string {
	for _, effect := range effects {
		if effect.command.MatchString(s.Command) && !effect.says.MatchString(s.Text) {
			return "a step does not say: " + effect.says.String()
		}
	}
	isSelfRun := c.Node.Server || c.Server.Name != "" || !own.mayBeHosted
	endsWith := func(end string) bool { return strings.HasSuffix(s.Command, end) }
	switch {
	case strings.Contains(s.Text, "keep running") && !slices.ContainsFunc(slices.Concat(usuallyKeepsPods, own.keepsPods), endsWith):
		return "pods may not keep running; if they do, add the command to keepsPods in " + traitsTable
	case endsWith("restart "+own.controlPlane) && !strings.Contains(s.Text, "whole control plane"):
		return "a step does not say that the whole control plane restarts"
	case strings.Contains(s.Text, "support case") && isSelfRun:
		return "no provider runs this part"
	case strings.Contains(s.Command, " --cluster") && c.Node.Installer == "k0s":
		return "--cluster reaches only one member"
	case strings.HasSuffix(s.Command, "edit machineconfig"):
		return "the node may reboot"
	}
	return ""
}

func TestStepsAndRunbooksAgree(t *testing.T) {
	report := reportOnce(t)
	for _, c := range examples() {
		ofFault, faultErr := os.ReadFile("../../alerts/runbooks/" + string(c.Fault.Name) + ".md")
		ofDistribution, distributionErr := os.ReadFile("../../alerts/runbooks/" + c.Node.Installer + ".md")
		if err := cmp.Or(faultErr, distributionErr); err != nil {
			report(&c, "run make docs: "+err.Error())
			continue
		}
		setup := c.fillCommand(c.Node.Distro().CrictlSetup, &c.Node) + "; "
		steps, _ := For(&c)
		for _, s := range steps {
			if !strings.Contains(string(ofFault)+string(ofDistribution), strings.TrimPrefix(s.Command, setup)+"\n") {
				report(&c, "run make docs: no runbook has "+s.Command)
			}
		}
	}
}

func TestAllProceduresAreUsed(t *testing.T) {
	all := examples()
	for installer, own := range ownProcedures {
		for key := range own {
			usesIt := func(c Cause) bool {
				isAboutIt := key.fault == fault.Any || key.fault == c.Fault.Name
				return isAboutIt && c.Node.Installer == installer && slices.Contains([]fault.Form{c.Form, anyForm}, key.form)
			}
			if !slices.ContainsFunc(all, usesIt) {
				t.Errorf("%s: %v is not declared", installer, key)
			}
		}
	}
}

func TestValuesFromNodesAreQuoted(t *testing.T) {
	const odd = "/a {subject}';ODD"
	quoted := regexp.MustCompile(`\\'|'[^']*'`)
	for _, c := range examples() {
		c.Subject, c.Peer = odd+":1", odd
		c.Node.Name, c.Node.KubernetesName, c.Node.Address = odd, odd, odd
		c.Node.Runtime, c.Node.DataDir, c.Node.PodLogs, c.Node.Etcdctl = odd, odd, odd, "etcdctl --key="+odd
		c.Node.Server = true
		c.Names = fault.Names{fault.EtcdctlBlank: c.Node.Etcdctl, fault.UnitBlank: odd}
		for _, blank := range []fault.Blank{fault.ConfigurationBlank, fault.ImageBlank, fault.NameBlank, fault.NamespaceBlank, fault.VolumeBlank, fault.MountPointBlank, fault.WorkloadBlank, fault.WebhookBlank, fault.MemberBlank} {
			c.Names[blank] = odd
		}
		for _, container := range []string{"", odd} {
			c.Names[fault.ContainerBlank] = container
			steps, _ := For(&c)
			for _, s := range steps {
				if strings.Contains(quoted.ReplaceAllString(s.Command, ""), "ODD") {
					t.Errorf("%s, %s %s: %s", c.Node.Installer, c.Fault.Name, c.Form, s.Command)
				}
			}
		}
	}
}
