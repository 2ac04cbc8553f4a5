package mask

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// usualPort leaves out most short numbers, with which a password may begin.
const usualPort = `22|53|80|443|[1-9]\d{3,4}`

var (
	// addressEnd matches what ends an address: a space, a quote, the digest of an image, or the next URL of a list.
	addressEnd = lazy.MustCompile(`[\s"]|@sha\d{3}:|[,;]\w+://`)

	port         = lazy.MustCompile(`^(?:` + usualPort + `)(?:[/?,):]|\\/)`)
	pathOrScheme = lazy.MustCompile(`^\\*/(?:[a-z.]*\\*/)`)
	restOfIPv6   = lazy.MustCompile(`^[[:xdigit:]:]*\](?:[:/]|$)`)
	// server matches a host with a port or a path, which an email address does not have.
	server = lazy.MustCompile(`^[\w.-]+(?::\d|/|\()`)
	// notHost matches what follows the @ in the name of a systemd unit or of a Go module.
	notHost = lazy.MustCompile(`^(?:v\d+\.|[\w.-]*\.(?:service|socket|timer|slice)\b)`)
	// beforeAccount matches what precedes a colon in the name of an account, such as User "oidc:ana@example.org".
	beforeAccount = lazy.MustCompile(`\b(?:(?i:user|username|group)[ =:]\\*"[\w:-]*|User|Username|Email|mailto|oidc|context)$`)
)

// findLogins finds the password of user:password@host, with or without a scheme: in URLs, addresses of proxies and
// databases, and names of images.
func findLogins(s string) (found []span) {
	if !strings.Contains(s, "@") {
		return nil
	}
	from := 0
	for _, end := range append(addressEnd.FindAllStringIndex(s, -1), []int{len(s)}) {
		if password, ok := findPassword(s, span{from, end[0]}); ok {
			found = append(found, password)
		}
		from = min(end[0]+1, len(s))
	}
	return found
}

// findPassword looks in one address. A password may contain any character, so it reaches to the last @.
func findPassword(s string, address span) (span, bool) {
	at := address.from + strings.LastIndex(s[address.from:address.to], "@")
	for colon := address.from; colon < at-1; colon++ {
		if s[colon] == ':' && isLogin(nearEnd(s[:colon]), nearStart(s[colon+1:at]), nearStart(s[at+1:address.to])) {
			return span{colon + 1, at}, true
		}
	}
	return span{}, false
}

// isLogin judges the three parts of before:password@host.
func isLogin(before, password, host string) bool {
	user := lastName(before)
	isAfterHost := strings.Contains(user, ".") || strings.HasSuffix(before, "]") || user == "localhost"
	lacksOtherHost := !strings.ContainsAny(host, ".:(")
	isPort := port.MatchString(password) && (isAfterHost || lacksOtherHost)
	if isPort || pathOrScheme.MatchString(password) || restOfIPv6.MatchString(password) {
		return false
	}
	if hasScheme := strings.HasSuffix(before[:strings.LastIndex(before, "/")+1], "://"); hasScheme {
		return true
	}
	if user == "" || host == "" || notHost.MatchString(host) {
		return false
	}
	return server.MatchString(host) || !beforeAccount.MatchString(before)
}
