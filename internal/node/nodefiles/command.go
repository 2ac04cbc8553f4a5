package nodefiles

import (
	"maps"
	"path/filepath"
	"strings"
)

// command is how a program is started. It may contain secrets: settings returns what is needed of it.
type command struct {
	service     string // that runs it, without the suffix ".service"; may be empty
	inStaticPod bool
	process     string // its directory in procfs, if it was read there
	manifest    string // the file, if it was read there
	container   string // its name in the manifest

	flags     map[string]string // as Flags returns them
	variables map[string]string // the environment
	directory string            // in which it runs; may be empty
	volumes   Volumes
}

// onNode returns where the node has a path that the program uses.
func (c command) onNode(path string) string {
	if path != "" && !filepath.IsAbs(path) {
		path = filepath.Join(c.directory, path)
	}
	return c.volumes.OnNode(path)
}

// pathsOnNode returns a copy of settings in which the absolute paths are those of the node.
func (c command) pathsOnNode(settings map[string]string) map[string]string {
	translated := make(map[string]string, len(settings))
	for name, value := range settings {
		translated[name] = c.volumes.OnNode(value)
	}
	return translated
}

// settings returns the values of these settings by name. "data-dir" is the flag --data-dir or, with the prefix
// "ETCD_", the variable ETCD_DATA_DIR. Flags override variables. Without a prefix there are no variables.
func (c command) settings(prefix string, names []string) map[string]string {
	found := make(map[string]string)
	for _, name := range names {
		variable := prefix + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
		if value := c.variables[variable]; value != "" && prefix != "" {
			found[name] = value
		}
		if value, ok := c.flags[name]; ok {
			found[name] = value
		}
	}
	return found
}

// Flags returns the values of flags by name, without dashes. A flag without a value is "true". They may be secret.
func Flags(args []string) map[string]string {
	flags := make(map[string]string)
	for i, arg := range args {
		if !strings.HasPrefix(arg, "-") {
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if !hasValue {
			value = "true"
			if i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
				value = args[i+1]
			}
		}
		flags[name] = value
	}
	return flags
}

// parseVariables returns the variables in a list such as ["A=1", "B=2"].
func parseVariables(assignments []string) map[string]string {
	variables := make(map[string]string)
	for _, assignment := range assignments {
		name, value, isAssignment := strings.Cut(assignment, "=")
		if isAssignment {
			variables[name] = value
		}
	}
	return variables
}

// parseEnvironmentFile returns the variables of a file that systemd reads for a service.
func parseEnvironmentFile(content string) map[string]string {
	variables := make(map[string]string)
	for line := range strings.Lines(joinLines(content)) {
		name, value, isAssignment := strings.Cut(strings.TrimSpace(line), "=")
		if !isAssignment || strings.HasPrefix(name, "#") || strings.HasPrefix(name, ";") {
			continue
		}
		value = strings.TrimSpace(value)
		if strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'") {
			value = strings.Join(splitWords(value), " ")
		}
		variables[strings.TrimSpace(name)] = value
	}
	return variables
}

// expansionBudget is how many bytes the values of variables may add to a command. A short text can name a long
// variable thousands of times.
type expansionBudget int

// take reports whether the value fits.
func (left *expansionBudget) take(value string) bool {
	*left -= expansionBudget(len(value))
	return *left >= 0
}

// joinLines joins each line that ends with a backslash with the next one.
func joinLines(content string) string { return strings.ReplaceAll(content, "\\\n", " ") }

// splitWords splits a command line as systemd and shells do: at spaces outside of quotes. A backslash
// makes the next character an ordinary one, except in single quotes.
func splitWords(line string) []string {
	var words []string
	var word strings.Builder
	inWord := false
	escaped := false
	quote := rune(0) // that has been opened; 0 outside of quotes
	for _, char := range line {
		isSpace := strings.ContainsRune(" \t\r\n", char)
		isQuote := char == '"' || char == '\''
		switch {
		case escaped:
			word.WriteRune(char)
			escaped = false
		case char == '\\' && quote != '\'':
			escaped = true
			inWord = true
		case char == quote:
			quote = 0
		case quote == 0 && isQuote:
			quote = char
			inWord = true
		case quote == 0 && isSpace:
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(char)
			inWord = true
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	return words
}

// merge returns the entries of all maps. Later ones override earlier ones.
func merge(all ...map[string]string) map[string]string {
	merged := make(map[string]string)
	for _, some := range all {
		maps.Copy(merged, some)
	}
	return merged
}
