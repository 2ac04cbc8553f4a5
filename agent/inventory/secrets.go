package inventory

import "github.com/grapevine-mesh/grapevine/internal/base/mask"

// maskSecrets removes what an earlier version has saved without recognizing it as a secret.
func (s *state) maskSecrets() {
	for subject, it := range s.Items {
		s.Items[subject] = it.masked()
	}
	for i := range s.Changes {
		c := &s.Changes[i]
		c.What = mask.Secrets(c.What)
		c.Before = mask.Secrets(c.Before)
	}
}

func (it item) masked() item {
	it.Value = mask.Secrets(it.Value)
	for name, s := range it.Settings {
		s.Value = mask.Secrets(s.Value)
		it.Settings[name] = s
		if s.Noun != "program" && !mask.IsPlainName(name) {
			delete(it.Settings, name)
		}
	}
	return it
}
