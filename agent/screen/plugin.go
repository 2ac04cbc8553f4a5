package screen

import "github.com/grapevine-mesh/grapevine/internal/base/lazy"

// clientCommand matches the beginning of a command that needs no node.
var clientCommand = lazy.MustCompile("(^|[\\s(\"`])(?:kubectl )?grapevine " +
	`(--help|status|why|open|can-stop|history|report|changes|differences|runbook|members|silence|forget|keygen)\b`)

// Hints returns a text in which the commands that it suggests are written as this user types them. It is not for
// the commands of steps, which are typed on nodes.
func (s Screen) Hints(text string) string {
	if !s.Plugin {
		return text
	}
	return clientCommand.ReplaceAllString(text, "${1}kubectl grapevine $2")
}
