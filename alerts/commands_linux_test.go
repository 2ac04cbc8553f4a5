package alerts

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/grapevine-mesh/grapevine/test/need"
)

// untested are programs that the tests do not install. cmd/grapevine tests the
// commands of grapevine.
var untested = []string{"apiclient", "chronyc", "crontab", "grapevine", "k0s", "k3s", "kill", "kops", "microk8s", "modprobe", "podman", "resolvectl", "rke2", "snap", "talosctl"}

// bySubcommand are programs with a help for each subcommand, with the number of words that a subcommand
// may have. They are tested where make test-kubeadm has installed them.
var bySubcommand = map[string]int{"crictl": 1, "ctr": 2, "kubeadm": 4}

// help is how a program lists its flags, if not with --help.
var help = map[string][]string{"curl": {"--help", "all"}, "nc": {"-h"}, "ping": {"-h"}, "tracepath": {"-h"}}

// isolated are programs whose help is not complete. Their commands run in an
// empty network namespace, where they succeed or fail with this error.
var isolated = map[string]string{
	"amtool":        "network is unreachable",
	"dig":           "network unreachable|no servers could be reached",
	"docker":        "Cannot connect to the Docker daemon",
	"etcdctl":       "context deadline exceeded|no such file or directory",
	"ip":            "Network is unreachable",
	"iptables-save": "no error",
	"kubectl":       "network is unreachable|was refused|NAME.yaml. does not exist|enter Username|admin.conf: no such file", // it has no credentials
	"nft":           "No such file or directory",
	"openssl":       "No such file or directory",
	"promtool":      "no error",
	"ps":            "no error",
	"tcpdump":       "no error",
}

// endsBy has what ends a command. Without it, the command runs until somebody stops it, opens a
// pager, or waits for minutes if nobody answers. The keys are programs.
var endsBy = map[string]*regexp.Regexp{
	"curl":          regexp.MustCompile(` -m \d`),
	"iostat":        regexp.MustCompile(` \d+ \d+$`), // interval and number of reports
	"journalctl":    regexp.MustCompile(` --(no-pager|vacuum-)`),
	"mpstat":        regexp.MustCompile(` \d+ \d+$`),
	"nc":            regexp.MustCompile(` -w \d`),
	"pidstat":       regexp.MustCompile(` \d+ \d+$`),
	"ping":          regexp.MustCompile(` -c \d`),
	"systemctl":     regexp.MustCompile(`^systemctl (--no-block )?(enable|reload|reset-failed|restart|show|start|stop) | --no-pager`),
	"systemd-cgtop": regexp.MustCompile(` -n \d`),
	"tcpdump":       regexp.MustCompile(` -c \d`),
	"top":           regexp.MustCompile(` -b.* -n \d`),
	"vmstat":        regexp.MustCompile(` \d+ \d+$`),
}

// harmful are commands that have failed or done harm on a real cluster, each with the reason.
var harmful = map[string]*regexp.Regexp{
	"deletes images that are in use, such as pause":        regexp.MustCompile(`^(crictl|k3s crictl) rmi`),
	"ends all containers":                                  regexp.MustCompile(`^microk8s stop`),
	"without its data, etcd starts as a new cluster":       regexp.MustCompile(`^kubeadm init phase etcd`),
	"loses the settings of the cluster: add --config":      regexp.MustCompile(`^kubeadm init phase control-plane \S+$`),
	"fails without a container: read /var/log/pods":        regexp.MustCompile(`^crictl logs 1$|^crictl logs .* 1$`), // 1 is what $(crictl ps) prints here
	"matches other containers, too: write --name '^NAME$'": regexp.MustCompile(`^crictl ps .*--name [^^]`),
	"does not end": regexp.MustCompile(`^(watch|less|more) |^tail .*-[fF]|^kubectl .*( logs .*-f| --follow| --watch| -w)( |$)`),
	"is on few nodes: tracepath does the same": regexp.MustCompile(`^(mtr|traceroute) `),
}

// Whoever types a command at night has to get an answer from it, and nothing may get worse.
func TestRunbookCommandsEndAndDoNoHarm(t *testing.T) {
	need.Program(t, "bash")
	for name, text := range readRunbooks(t) {
		for _, command := range commands(t, text) {
			if problem := judgeCommand(strings.Split(command, "\x1f")); problem != "" {
				t.Errorf("runbooks/%s.md: %s: %s", name, strings.ReplaceAll(command, "\x1f", " "), problem)
			}
		}
	}
	for _, tc := range []struct {
		block string
		good  bool
	}{
		{"pidstat -d 1", false},
		{"pidstat -d 5 1", true},
		{"tcpdump -ni any", false},
		{"timeout --preserve-status 10 tcpdump -ni any", true},
		{"true && journalctl -u kubelet | tail", false},
		{"systemctl restart chrony || systemctl status chrony", false},
		{"crictl rmi --prune", false},
		{"crictl logs --tail=50 $(crictl ps -aq --name '^etcd$' | head -1)", false},
		{"cd /no/such/directory && ping 127.0.0.1", false},
		{"f() { crictl exec $(crictl ps -q --name '^etcd$') ping \"$@\"; }; f 127.0.0.1", false},
	} {
		good := true
		for _, command := range commands(t, "```sh\n"+tc.block+"\n```") {
			good = good && judgeCommand(strings.Split(command, "\x1f")) == ""
		}
		if good != tc.good {
			t.Errorf("%s: good is %v", tc.block, good)
		}
	}
}

// judgeCommand returns why a command should not be in a runbook.
func judgeCommand(args []string) string {
	args, limited := withoutTimeout(args)
	line := strings.Join(args, " ")
	for reason, pattern := range harmful {
		if pattern.MatchString(line) {
			return reason
		}
	}
	if end := endsBy[args[0]]; end != nil && !limited && !end.MatchString(line) {
		return "may not end by itself: no match for " + end.String()
	}
	return ""
}

// withoutTimeout returns the command that timeout runs.
func withoutTimeout(args []string) (command []string, limited bool) {
	if args[0] != "timeout" {
		return args, false
	}
	args = args[1:]
	for len(args) > 0 && strings.HasPrefix(args[0], "--") {
		args = args[1:]
	}
	if len(args) < 2 { // the duration and a command
		return []string{"timeout"}, false
	}
	return args[1:], true
}

// placeholders are replaced in these commands, as readers do, or to end them sooner.
var placeholders = map[string]string{"--command-timeout=5m": "--command-timeout=1s", "DEVICE": "lo", "ADDRESS": "127.0.0.1", "@ADDRESS": "@127.0.0.1", "ID": "1", "MEMBER": "1", "": "1"}

// Somebody types these commands during an incident. The programs and their
// flags have to exist.
func TestRunbookCommands(t *testing.T) {
	need.Cluster(t, "bash")
	found := map[string]string{} // runbook, by command
	for name, text := range readRunbooks(t) {
		for _, command := range commands(t, text) {
			found[command] = name
		}
	}
	var group errgroup.Group
	group.SetLimit(16) // most wait for a timeout
	for command, runbook := range found {
		group.Go(func() error {
			args, _ := withoutTimeout(strings.Split(command, "\x1f"))
			if !slices.Contains(untested, args[0]) {
				if problem := try(t, args); problem != "" {
					t.Errorf("runbooks/%s.md: %s: %s", runbook, strings.Join(args, " "), problem)
				}
			}
			return nil
		})
	}
	_ = group.Wait() // none returns an error
	for _, wrong := range []string{"df --no-such-flag", "kubectl get --no-such-flag", "no-such-program"} {
		if try(t, strings.Fields(wrong)) == "" {
			t.Errorf("no problem found with %s", wrong)
		}
	}
}

// record makes bash write the arguments of each command to file descriptor 3, instead of running it.
// All commands end with the exit code $code, and those in a container are written, too.
const record = `PATH=/nonexistent
enable -n kill
cd() { :; }
command_not_found_handle() {
	local IFS=$'\x1f'; echo "$*" >&3; echo 1
	if [ "$1 $2" = "crictl exec" ]; then shift 3; [ "$1 $2" = "env -u" ] && shift 3; command "$@"; fi
	return $code
}
`

var (
	shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")
	// outputFile is the directory of a file that a command would write.
	outputFile = regexp.MustCompile(`>\s*[~/]\S*/`)
	// commandPath is a command that bash would run, because it does not look for it in $PATH.
	commandPath = regexp.MustCompile(`(?m)(^|[;&|(])\s*[.~]?/`)
	shellError  = regexp.MustCompile(`syntax error|No such file or directory|Permission denied`)
)

// recorded has the commands of each script, because runbooks repeat many.
var recorded = map[string][]string{}

// commands returns all commands in the shell blocks of a runbook, with their
// arguments separated by \x1f.
func commands(t *testing.T, text string) (all []string) {
	t.Helper()
	for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
		if commandPath.MatchString(block[1]) {
			t.Errorf("%sthis test would run the command that is named by its path", block[1])
			continue
		}
		script := outputFile.ReplaceAllString(block[1], ">") // now it is in the temporary directory
		if strings.HasPrefix(script, "etcdctl() ") {
			script += "etcdctl version"
		}
		for _, code := range []string{"0", "1"} { // what follows && runs after 0, what follows || after 1
			whole := "code=" + code + "\n" + record + script
			if recorded[whole] == nil {
				recorded[whole] = recordCommands(t, whole)
			}
			all = append(all, recorded[whole]...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func recordCommands(t *testing.T, script string) (all []string) {
	t.Helper()
	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "FILE")) // which commands may read
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir, cmd.ExtraFiles = dir, []*os.File{file}
	if out, _ := cmd.CombinedOutput(); ctx.Err() != nil || shellError.Match(out) {
		t.Errorf("%s\n%s%v", script, out, ctx.Err())
	}
	for line := range strings.Lines(read(t, file.Name())) {
		all = append(all, strings.TrimSuffix(line, "\n"))
	}
	return all
}

var flag = regexp.MustCompile(`^(--[a-z][a-z-]*|-[A-Za-z]+)`)

// try returns what is wrong with a command. It runs nothing that changes the machine.
func try(t *testing.T, args []string) string {
	path, err := need.Find(args[0])
	if words := bySubcommand[args[0]]; words > 0 {
		if err != nil {
			return ""
		}
		return trySubcommand(t, path, args, words)
	}
	if err != nil {
		return err.Error()
	}
	if message, ok := isolated[args[0]]; ok {
		for i, arg := range args {
			args[i] = cmp.Or(placeholders[arg], arg)
		}
		if args[0] == "tcpdump" {
			args = slices.Insert(args, 1, "-d") // prints the filter and ends
		}
		cmd := exec.CommandContext(t.Context(), path, args[1:]...)
		cmd.Dir = t.TempDir() // for what it may write
		cmd.Env = []string{"HOME=/nonexistent", "DOCKER_HOST=unix:///nonexistent"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		if out, err := cmd.CombinedOutput(); err != nil && !regexp.MustCompile(message).Match(out) {
			return err.Error() + ": " + string(out)
		}
		return ""
	}
	options := help[args[0]]
	if options == nil {
		options = []string{"--help"}
	}
	text, _ := exec.CommandContext(t.Context(), path, options...).CombinedOutput() // some fail after it
	return findUnknownFlag(args, text)
}

func trySubcommand(t *testing.T, path string, args []string, words int) string {
	for args[0] == "ctr" && flag.MatchString(args[1]) { // its own flags have a value, and precede the subcommand
		args = slices.Concat(args[:1], args[3:])
	}
	if args[1] == "exec" {
		args = args[:2] // what follows are the flags of another program
	}
	subcommand := args[1:min(len(args), words+1)]
	if i := slices.IndexFunc(subcommand, flag.MatchString); i >= 0 {
		subcommand = subcommand[:i]
	}
	text, _ := exec.CommandContext(t.Context(), path, append(slices.Clone(subcommand), "--help")...).CombinedOutput()
	if usage := args[0] + " " + strings.Join(subcommand, " "); !strings.Contains(string(text), usage) {
		return usage + " is not in its help"
	}
	return findUnknownFlag(args, text)
}

// findUnknownFlag returns what is wrong if the help of a program does not list a flag.
func findUnknownFlag(args []string, help []byte) string {
	listed := func(flag string) bool {
		return regexp.MustCompile(`(^|[\s,|(\[{])` + flag + `($|[\s,|)\]}=\[<])`).Match(help)
	}
	for _, arg := range args[1:] {
		if arg == "-exec" {
			break // what follows are the flags of another program
		}
		name := flag.FindString(arg)
		if name == "" || listed(name) {
			continue
		}
		for _, letter := range name[1:] { // short flags may be joined
			if !listed("-" + string(letter)) {
				return name + " is not in its help"
			}
		}
	}
	return ""
}
