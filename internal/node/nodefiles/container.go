package nodefiles

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// container is a container in a manifest.
type container struct {
	Name       string   `yaml:"name"`
	Image      string   `yaml:"image"`
	Command    []string `yaml:"command"`
	Args       []string `yaml:"args"`
	WorkingDir string   `yaml:"workingDir"`
	Env        []struct {
		Name  string `yaml:"name"`
		Value string `yaml:"value"`
	} `yaml:"env"`
	VolumeMounts []struct {
		Name      string `yaml:"name"`
		MountPath string `yaml:"mountPath"`
		SubPath   string `yaml:"subPath"`
	} `yaml:"volumeMounts"`
}

// variables returns those whose values are in the manifest.
func (c *container) variables() map[string]string {
	variables := make(map[string]string)
	for _, variable := range c.Env {
		if variable.Value != "" {
			variables[variable.Name] = variable.Value
		}
	}
	return variables
}

// variableReference matches $(NAME), which the kubelet replaces, and ${NAME} and $NAME, which a shell replaces.
var variableReference = lazy.MustCompile(`\$(?:\(\w+\)|\{\w+\}|\w+)`)

// commandLine returns the command and its arguments, with the values of the variables that are known.
func (c *container) commandLine() []string {
	variables := c.variables()
	words := slices.Concat(c.Command, c.Args)
	left := expansionBudget(maxFileSize)
	for i := range words {
		words[i] = variableReference.ReplaceAllStringFunc(words[i], func(reference string) string {
			if value, isKnown := variables[strings.Trim(reference, "$(){}")]; isKnown && left.take(value) {
				return value
			}
			return reference
		})
	}
	return words
}

// parseKnownFlags leaves out the flags whose values are known only when the container runs, such as $(POD_IP).
func parseKnownFlags(args []string) map[string]string {
	flags := Flags(args)
	maps.DeleteFunc(flags, func(_, value string) bool { return variableReference.MatchString(value) })
	return flags
}

// findArguments returns the arguments of a program, and whether the container runs it.
func (c *container) findArguments(program string) ([]string, bool) {
	words := c.commandLine()
	if script, isScript := findScript(words); isScript {
		return findInScript(script, program)
	}
	if args, isFound := findInCommand(words, program); isFound {
		return args, true
	}
	if args, isFound := cutProgram(words, program); isFound && c.Name == program { // after a launcher that is not known
		return args, true
	}
	image, _, _ := strings.Cut(strings.ReplaceAll(path.Base(c.Image), "@", ":"), ":")
	hasOnlyFlags := len(words) == 0 || strings.HasPrefix(words[0], "-")
	return words, hasOnlyFlags && image == program // it is the entry point of the image
}

var (
	shells = []string{"sh", "ash", "bash", "dash"}
	// launchers run the program that is among their arguments.
	launchers = []string{
		"chrt", "dumb-init", "env", "flock", "go-runner", "hyperkube", "ionice", "kube-log-runner",
		"nice", "setpriv", "taskset", "tini", "watch-termination",
	}

	scriptOption = lazy.MustCompile(`^-[a-z]*c[a-z]*$`)
	comment      = lazy.MustCompile(`(?m)(?:^|\s)#.*$`)
	commandEnd   = lazy.MustCompile(`[\n;&|]|\s\d?[<>]`)
	assignment   = lazy.MustCompile(`^\w+=`)
)

// findScript returns the script of a command such as "sh -ec SCRIPT".
func findScript(words []string) (string, bool) {
	shell := slices.IndexFunc(words, func(word string) bool { return slices.Contains(shells, path.Base(word)) })
	if shell < 0 {
		return "", false
	}
	args := words[shell+1:]
	option := slices.IndexFunc(args, scriptOption.MatchString)
	if option < 0 || option+1 == len(args) {
		return "", false
	}
	return args[option+1], true
}

// findInScript returns the arguments of the last call of a program in a script. Earlier ones only prepare it.
func findInScript(script, program string) ([]string, bool) {
	commands := commandEnd.Split(joinLines(comment.ReplaceAllString(script, "")), -1)
	for _, line := range slices.Backward(commands) {
		if args, isFound := findInCommand(splitWords(line), program); isFound {
			return args, true
		}
	}
	return nil, false
}

// findInCommand returns the arguments of a program if a command runs it. "tar c /var/lib/etcd" does not run etcd.
func findInCommand(words []string, program string) ([]string, bool) {
	for len(words) > 0 && isShellPrefix(words[0]) {
		words = words[1:]
	}
	if len(words) == 0 {
		return nil, false
	}
	if first := path.Base(words[0]); first != program && !slices.Contains(launchers, first) {
		return nil, false
	}
	return cutProgram(words, program)
}

// isShellPrefix reports whether a word may stand before the program in a command of a script.
func isShellPrefix(word string) bool {
	return slices.Contains([]string{"exec", "then", "else"}, word) || assignment.MatchString(word)
}

// cutProgram returns the words after the one that names the program.
func cutProgram(words []string, program string) ([]string, bool) {
	i := slices.IndexFunc(words, func(word string) bool { return path.Base(word) == program && !strings.Contains(word, "=") })
	return words[i+1:], i >= 0
}

// isEtcdProxy reports whether etcd with these arguments only forwards requests.
func isEtcdProxy(args []string) bool {
	return len(args) > 0 && slices.Contains([]string{"gateway", "grpc-proxy"}, args[0])
}
