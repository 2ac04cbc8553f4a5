package mask

import (
	"regexp"
	"strings"
)

// The endings of the names of secrets.
const (
	passwordName = `(?:password|passwd|passphrase|bindpw|requirepass)_?\d?`
	secretName   = `(?:` + passwordName + `|pwd|(?:\b|_)(?:pass|psk|sig|auth)|secret|secret[_-]?id|token|credentials?|signature|key-data|` +
		`(?:api|access|account|auth|certificate|client|encryption|license|private|secret|shared)[_-]?key)`
)

// secretWords are in each of these names.
var secretWords = []string{"pass", "pw", "psk", "sig", "auth", "secret", "token", "credential", "key"}

// value is what follows the name of a secret.
type value struct {
	before    string // the text before the name
	name      string // the whole word, such as --db-password
	separator string
	text      string // with its quotes
	after     string
}

// notation is one way to give a name a value.
type notation struct {
	pattern  *regexp.Regexp // matches up to the value; its first group is the end of the name
	isSecret func(value) bool
}

func newNotation(pattern string, isSecret func(value) bool) notation {
	return notation{regexp.MustCompile(`(?i)` + pattern), isSecret}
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
	newNotation(`(token|password|passphrase|identified by) (?:is )?`, isSecretInSentence),
}

var (
	// neverSecret matches switches, empty values, variables that were not expanded, and paths.
	neverSecret = regexp.MustCompile(`^(?:(?i:true|false|yes|no|on|off|nil|<nil>|null|none|\*\*\*|\$\(\w+\)|\$\{\w+\}|\[\]|\{\})?` +
		`(?:[.,;:)\]}]*$|[,;&\]}]+[\w-]+[=:].)|/(?:etc|var|run|opt|usr|home|root|tmp|mnt|srv)/|&\w+\{)`)
	// looseName matches names that mostly are switches or modes, such as --client-cert-auth.
	looseName    = regexp.MustCompile(`(?i)-auth$|^--(?:en|dis)able-`)
	objectName   = regexp.MustCompile(`^[a-z][a-z-]*/[a-z][a-z\d.-]*$`) // with its namespace
	passwordOnly = regexp.MustCompile(`(?i)(?:` + passwordName + `|pass|pwd)$`)
	fieldStart   = regexp.MustCompile(`(?:^|[\s{\[(,])$`)
	phraseEnd    = regexp.MustCompile(`(?:^|\s)[A-Za-z][a-z]* $`)
	generated    = regexp.MustCompile(`^[^\s/:-]*(?:[A-Za-z]\d|\d[A-Za-z])[^\s/:-]*$`)
)

// findNamed finds the values of options, fields and headers whose names say that they are secret. Names are found apart
// from their values, so that a name is not missed because it looks like the value of the one before.
func findNamed(s string) (found []span) {
	if !mentions(s, secretWords...) && !mentions(s, "identified by") {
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

func readValue(s string, nameEnd, from int) value {
	v := value{name: lastName(s[:nameEnd]), separator: s[nameEnd:from], text: firstValue(s[from:])}
	v.before = nearEnd(s[:nameEnd-len(v.name)])
	v.after = nearStart(s[from+len(v.text):])
	return v
}

// firstValue returns the quoted text at the beginning of s, or the text up to a space or a closing quote.
func firstValue(s string) string {
	if strings.HasPrefix(s, `"`) || strings.HasPrefix(s, "'") {
		return firstQuoted(s)
	}
	for i := range len(s) {
		isQuote := s[i] == '"' || s[i] == '\''
		if s[i] <= ' ' || isQuote && !isInsideWord(s, i) {
			return strings.TrimRight(s[:i], `\`)
		}
	}
	return s
}

func firstQuoted(s string) string {
	for i := 1; i < len(s); i++ {
		isEscaped := s[i] == '\\' && s[0] == '"' || strings.HasPrefix(s[i:], "''")
		if isEscaped {
			i++
		} else if s[i] == s[0] {
			return s[:i+1]
		}
	}
	return s
}

// isInsideWord reports whether the quote at i neither opens nor closes anything, as in ab'cd.
func isInsideWord(s string, i int) bool {
	return i+1 < len(s) && !strings.ContainsAny(s[i-1:i], `\,:=({[`) && !strings.ContainsAny(s[i+1:i+2], " \t\n\"',:;)]}\\")
}

func (v value) isQuoted() bool { return v.text[0] == '"' || v.text[0] == '\'' }

// beginsError reports whether the value is rather the first word of an error, as in "--token is required".
func (v value) beginsError() bool {
	return isCommonWord(v.text) || strings.HasPrefix(v.text, "--") || v.isFollowedByWords() && hasEnglishEnding(v.text)
}

func (v value) isFollowedByWords() bool { return len(v.after) > 1 && v.after[0] == ' ' }

func isAssignedSecret(v value) bool {
	const maxSwitch = len("false")
	bare := strings.Trim(nearStart(v.text), `"'`)
	isMistypedSwitch := looseName.MatchString(v.name) && (len(strings.TrimRight(bare, ".,:;)]")) <= maxSwitch || isCommonWord(bare))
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
	return isAssignedSecret(v) && (isField || !isWord(v.text))
}

func isSecretAfterColon(v value) bool {
	if v.beginsError() || namesError(v.text) {
		return false
	}
	isFile := strings.HasSuffix(v.before, "/")
	endsPhrase := phraseEnd.MatchString(v.before) && !passwordOnly.MatchString(v.name)
	namesObject := strings.EqualFold(v.name, "secret") || strings.ContainsAny(v.text, "-/")
	isProse := isFile || endsPhrase && (namesObject || v.isFollowedByWords())
	return isAssignedSecret(v) && !(isProse && isWord(v.text))
}

// isSecretInSentence judges what follows a name and a space, which mostly is the next word.
func isSecretInSentence(v value) bool {
	const minLength, longerThanWords = 8, 16
	isGenerated := len(v.text) >= minLength && generated.MatchString(nearStart(v.text)) && !namesError(v.text)
	isLong := len(beforeAny(v.text, "/:-.=")) >= longerThanWords && !isWord(v.text)
	return isAssignedSecret(v) && (v.isQuoted() || isGenerated || isLong)
}
