package inventory

import (
	"regexp"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/mask"
)

// checksum returns the value by which nodes compare a file. It leaves out secrets, and is too short to confirm a guess
// of one that it has missed.
//
// Agents of all versions must get the same value for the same file, or they would report a difference. So this file
// never changes, and does not use package mask.
func checksum(content string) string {
	content = strings.TrimSpace(content)
	for _, omission := range omissions() {
		var rest strings.Builder
		copied := 0
		for _, match := range regexp.MustCompile(omission.pattern).FindAllStringSubmatchIndex(content, -1) {
			if omission.applies(content[match[2]:match[3]]) {
				rest.WriteString(content[copied:match[2]] + "***")
				copied = match[3]
			}
		}
		content = rest.String() + content[copied:]
	}
	return digest(content)[:4]
}

// omission is a part of a file that does not count: the first group of the pattern.
type omission struct {
	pattern string
	applies func(string) bool
}

// omissions compiles its patterns at each call, because files seldom change.
func omissions() []omission {
	const (
		passwordName = `(?:password|passwd|passphrase)\d?`
		secretName   = `(?:` + passwordName + `|pwd|(?:\b|_)(?:pass|psk|sig|auth)|secret|secret[_-]?id|token|credentials?|signature|key-data|` +
			`(?:api|access|account|auth|certificate|client|encryption|license|private|secret|shared)[_-]?key)`
		quoted = `\\+".*?(?:\\+"|$)|"(?:\\.|[^"])*"?|'[^']*'?`
		value  = `(` + quoted + `|[^\s"']+)`
	)

	port := regexp.MustCompile(`^\d{1,5}(?:/|:?$)`)
	word := regexp.MustCompile(`^(?:\[?[A-Za-z][a-z/-]*[.,;\]]?|(?:[A-Z][a-z]{2,})+|[A-Z]{3,4}|\d{3}|/[a-z]+/\S*|\S+:)$`)
	syllables := regexp.MustCompile(`[a-z]{3,}`)
	always := func(string) bool { return true }
	isNoPort := func(s string) bool { return !port.MatchString(s) }
	isNoWord := func(s string) bool { return !word.MatchString(s) }
	looksRandom := func(s string) bool {
		return mask.CaseChanges(s) > len(s)/6 && len(syllables.ReplaceAllString(s, "")) > len(s)/2
	}
	return []omission{
		{`(?s)(-----BEGIN [A-Z ]*PRIVATE KEY.*?(?:-----END [A-Z ]*-----|$))`, always},
		{`://[^\s/:@"]*:([^\s"]+)@`, isNoPort},
		{`://[^\s/:@"\[]*:([^\s/@"]+)\.\.\.`, isNoPort},
		{`://([^\s/:@"]{16,})@`, always},
		{`\w:([^\s/]\S*)@(?:tcp|unix)\(`, always},
		{`[?&]key=([^\s&"]+)`, always},
		{`(?i)authorization[\\"]*[:=][\s\\"\[]*(?:bearer|basic|token) ([^\s"\\]+)`, always},
		{`(?i)\b(?:bearer|basic) ([\w.~+/=-]{8,})`, isNoWord},
		{`(?i)cookie: ([^\s=]+=[^"]+)`, always},
		{`(?i)` + secretName + `(?:=| = |\\*": ?)` + value, always},
		{`(?i)--[\w-]*` + secretName + ` ` + value, always},
		{`(?:--user[= ]|\s-u )[\w.-]+:` + value, always},
		{`(?i)(?:^|[^/])` + passwordName + `: ?` + value, always},
		{`(?i)` + secretName + `: ?` + value, isNoWord},
		{`(?i)\b(?:token|password) (` + quoted + `|\w{16,})`, isNoWord},
		{`\b(eyJ[\w-]{8,}[\w.=-]*)`, always},
		{`(?:^|[^\w./-])[a-z0-9]{6}\.([a-z0-9]{16})(?:$|[^\w.-]|\.\s|\.$)`, always},
		{`\b(K10[0-9a-f]{16,}::[^\s"]+)`, always},
		{`\b((?:AKIA|ASIA)[A-Z0-9]{16}|(?:gh[pousr]_|github_pat_|glpat-|xox[abpr]-|tskey-|hvs\.)[\w-]{16,})`, always},
		{`([\w+/-]{24,}=*)`, looksRandom},
		{`([A-Za-z0-9]{24,})`, looksRandom},
	}
}
