package alert

import (
	"net/url"
	"testing"
)

func TestHideSecrets(t *testing.T) {
	for name, test := range map[string]struct{ url, reason, want string }{
		"path":     {"http://chat/api/hooks/T0123456789", "404: cannot POST /api/hooks/T0123456789", "404: cannot POST /api/hooks/..."},
		"escaped":  {"http://chat/T01234567%2B", "no such token T01234567+, in T01234567%2B", "no such token ..., in ..."},
		"query":    {"http://chat/api?token=T0123456789", "403: T0123456789 is not valid", "403: ... is not valid"},
		"password": {"http://user:pw@chat/", "401: wrong password pw", "401: wrong password ..."},
		"user":     {"http://T0123456789@chat/", "401: no user T0123456789", "401: no user ..."},
		"none":     {"http://chat/api", "500: /api has failed", "500: /api has failed"},
	} {
		u, err := url.Parse(test.url)
		if err != nil {
			t.Fatal(err)
		}
		if got := hideSecrets(test.reason, u); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
