package credentials

import (
	"errors"
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/pki"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

// fileContent is the content of the files in a Config.
type fileContent struct {
	secrets       Secrets
	ca, cert, key string // PEM; empty without Config.Certificates
}

func (c fileContent) equal(other fileContent) bool {
	return c.secrets.Equal(other.secrets) && c.ca == other.ca && c.cert == other.cert && c.key == other.key
}

func (c *Config) readFiles() (fileContent, error) {
	content := fileContent{secrets: Secrets{[]byte(c.Cluster)}}
	if c.SecretFile != "" {
		secrets, err := readSecrets(c.SecretFile)
		if err != nil {
			return content, fmt.Errorf("--mesh.key-file: %s: %w", c.SecretFile, err)
		}
		content.secrets = secrets
	}
	if c.Certificates == nil {
		return content, nil
	}
	for _, file := range []struct {
		name    string
		content *string
	}{
		{c.Certificates.CA, &content.ca},
		{c.Certificates.Cert, &content.cert},
		{c.Certificates.Key, &content.key},
	} {
		b, err := readFile(file.name)
		if err != nil {
			return content, fmt.Errorf("--mesh.tls-*: %s: %w", file.name, err)
		}
		*file.content = string(pki.ToPEM(b))
	}
	return content, nil
}

func readSecrets(name string) (Secrets, error) {
	b, err := readFile(name)
	if err != nil {
		return nil, err
	}
	return ParseSecrets(plaintext.Decode(b))
}

// readFile returns the content of a file. Its errors do not contain the file's name.
func readFile(name string) ([]byte, error) {
	b, err := limited.ReadFile(name, limited.SettingsFile)
	return b, errors.Unwrap(err)
}
