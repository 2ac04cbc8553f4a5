package mask

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// The endings of the names of secrets.
const (
	passwordName = `(?:password|passwd|passphrase|bindpw|requirepass)_?\d?`
	secretName   = `(?:` + passwordName + `|pwd|(?:\b|_)(?:pass|psk|sig|auth)|secret|secret[_-]?id|token|credentials?|signature|key-data|` +
		`(?:api|access|account|auth|certificate|client|encryption|license|private|secret|shared)[_-]?key)`
)

// secretWords are in each of these names.
var secretWords = []string{"pass", "pw", "psk", "sig", "auth", "secret", "token", "credential", "key"}

// notation is one way to give a name a value.
type notation struct {
	pattern  *lazy.Regexp // matches up to the value; its first group is the end of the name
	isSecret func(value) bool
}

func newNotation(pattern string, isSecret func(value) bool) notation {
	return notation{lazy.MustCompile(`(?i)` + pattern), isSecret}
}

var notations = []notation{
	// Options, variables, TOML, JSON and XML; a list of arguments; a field that Kubernetes rejects.
	newNotation(`(`+secretName+`)(?:=| += +|["']? ?=> ?|["'][:=] *|>)`, isAssignedSecret),
	newNotation(`(`+secretName+`)["'](?: [:=] |,? ?)`, isQuotedSecret),
	newNotation(`(`+secretName+`): (?:invalid|unsupported|duplicate) value: `, isAssignedSecret),
	// A struct or a map of Go.
	newNotation(`(`+secretName+`):`, isSecretField),
	// YAML, a header, or the end of a phrase before a nested error.
	newNotation(`(`+secretName+`):[ \t]+`, isSecretAfterColon),
	// A command line, a directive such as auth_pass of keepalived, or a sentence about a flag.
	newNotation(`(--[\w-]*`+secretName+`|_pass|requirepass) +`, func(v value) bool { return !v.beginsError() && isAssignedSecret(v) }),
	// Most keys are those of labels and maps.
	newNotation(`\b(key)"?[:=] ?`, value.looksGenerated),
	newNotation(`(token|password|passphrase|identified by) (?:is )?`, isSecretInSentence),
}

var (
	// neverSecret matches switches, empty values, variables that were not expanded, and paths.
	neverSecret = lazy.MustCompile(`^(?:(?i:\*?true|\*?false|yes|no|on|off|nil|<nil>|null|none|\*\*\*|\$\(\w+\)|\$\{\w+\}|\[\]|\{\}|[\w-]+\.(?:key|pem|crt))` +
		`(?:[.,;:)\]}]*$|[,;&\]}]+[\w-]+[=:].)|[.,;:)\]}]*$|,(?:[A-Z][a-z]{2,})+:|/(?:etc|var|run|opt|usr|home|root|tmp|mnt|srv)/|&\w+\{)`)
	// looseName matches names that mostly are switches or modes, such as --client-cert-auth.
	looseName    = lazy.MustCompile(`(?i)-auth$|^--(?:enable|disable|use)-|^automount`)
	objectName   = lazy.MustCompile(`^[a-z][a-z-]*/[a-z][a-z\d.-]*$`) // with its namespace
	passwordOnly = lazy.MustCompile(`(?i)(?:` + passwordName + `|pass|pwd)$`)
	fieldStart   = lazy.MustCompile(`(?:^|[\s{\[(,])$`)
	phraseEnd    = lazy.MustCompile(`(?:^|\s)[A-Za-z][a-z]* $`)
	errorCode    = lazy.MustCompile(`^(?:(?:[A-Z][a-z]+){2,8}|[A-Z]{3,5})[.,:;]?$`)
	generated    = lazy.MustCompile(`^[^\s/:._-]*(?:[A-Za-z]\d|\d[A-Za-z])[^\s/:._-]*$`)
)

// findNamed finds the values of options, fields and headers whose names say that they are secret. Names are found apart
// from their values, so that a name is not missed because it looks like the value of the one before.
func findNamed(s string, lower lowerCase) (found []span) {
	if !lower.hasAny(secretWords...) && !lower.hasAny("identified by") {
		return nil
	}
	const maxNames = 100
	for _, n := range notations {
		for i, match := range n.pattern.FindAllStringSubmatchIndex(s, maxNames) {
			from := match[1]
			if i == maxNames-1 && from < len(s) { // what is not searched is not shown
				found = append(found, span{from, len(s)})
			}
			v := readValue(s, match[3], from)
			if v.text != "" && n.isSecret(v) {
				found = append(found, span{from, from + len(v.text)})
			}
		}
	}
	return found
}

func isAssignedSecret(v value) bool {
	const maxSwitch = len("false")
	bare := strings.Trim(nearStart(v.text), `"'`)
	isShortOrCommon := len(strings.TrimRight(bare, ".,:;)]")) <= maxSwitch || isCommonWord(bare)
	isMistypedSwitch := looseName.MatchString(v.name) && isShortOrCommon
	isObject := v.name == "secret" && objectName.MatchString(bare)
	return !neverSecret.MatchString(bare) && !isMistypedSwitch && !isObject
}

// isQuotedSecret judges "name" : "value", and "--name", "value". In another list, the next word is no value.
func isQuotedSecret(v value) bool {
	isPair := strings.HasPrefix(v.name, "--") || strings.ContainsAny(v.separator, ":=")
	return isPair && v.isQuoted() && isAssignedSecret(v)
}

// isSecretField tells Token:value from a file such as /etc/passwd:12, an image or the name of a service account.
func isSecretField(v value) bool {
	if strings.HasSuffix(v.before, "/") {
		return false
	}
	isField := fieldStart.MatchString(v.before) || passwordOnly.MatchString(v.name)
	isPartOfName := !isField && isWord(v.text)
	return !isPartOfName && isAssignedSecret(v)
}

func isSecretAfterColon(v value) bool {
	if v.beginsError() || namesError(v.text) {
		return false
	}
	isFile := strings.HasSuffix(v.before, "/")
	endsPhrase := phraseEnd.MatchString(v.before) && !passwordOnly.MatchString(v.name)
	namesObject := strings.EqualFold(v.name, "secret") || strings.ContainsAny(v.text, "-/")
	if endsPhrase && errorCode.MatchString(v.text) {
		return false
	}
	goesOn := namesObject || v.isFollowedByWords()
	isInSentence := endsPhrase && goesOn
	if isFile || isInSentence {
		return !isWord(v.text) && isAssignedSecret(v)
	}
	return isAssignedSecret(v)
}

// looksGenerated reports whether the value mixes letters and digits, and has none of the delimiters of a name.
func (v value) looksGenerated() bool {
	const minLength = 8
	bare := strings.Trim(beforeAny(nearStart(v.text), ",}"), `"'.`)
	return len(bare) >= minLength && generated.MatchString(bare) && !namesError(bare)
}

// isSecretInSentence judges what follows a name and a space, which mostly is the next word.
func isSecretInSentence(v value) bool {
	const longerThanWords = 16
	isLong := len(beforeAny(v.text, "/:-.=")) >= longerThanWords && !isWord(v.text)
	standsOut := v.isQuoted() || v.looksGenerated() || isLong
	return standsOut && isAssignedSecret(v)
}
