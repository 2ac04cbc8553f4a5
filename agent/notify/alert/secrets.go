package alert

import (
	"net/url"
	"slices"
	"strings"
)

// minSecret is how many characters a secret has at least. Shorter parts of a URL, such as api, are ordinary words.
const minSecret = 8

// hideSecrets removes from an error what a URL contains besides its host. Many webhooks have a token in the
// path, and servers repeat the path in their answers.
func hideSecrets(reason string, u *url.URL) string {
	var secrets []string
	query, _ := url.QueryUnescape(u.RawQuery) // empty if it is not valid
	for _, written := range []string{u.Path, u.EscapedPath(), u.RawQuery, query, u.User.Username()} {
		for part := range strings.FieldsFuncSeq(written, func(r rune) bool { return strings.ContainsRune("/?&=", r) }) {
			if len(part) >= minSecret {
				secrets = append(secrets, part)
			}
		}
	}
	if password, _ := u.User.Password(); password != "" {
		secrets = append(secrets, password)
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may be a part of another
	for _, secret := range secrets {
		reason = strings.ReplaceAll(reason, secret, "...")
	}
	return reason
}
