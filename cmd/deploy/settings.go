package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
)

// settings are the variables of make deploy, which make passes in the environment.
type settings struct {
	version       string
	context       string    // of the kubeconfig; empty for the current one
	namespace     string    // empty for that of the installation, or kube-system
	valuesFile    string    // may be empty
	values        values    // of that file
	ssh           string    // a shell command, to which host and remote command are added
	architectures []string  // in addition to those of the nodes
	registry      *registry // nil if the image is loaded on the nodes
}

func readSettings() (settings, error) {
	s := settings{
		version:       os.Getenv("VERSION"),
		context:       os.Getenv("CONTEXT"),
		namespace:     os.Getenv("NAMESPACE"),
		valuesFile:    os.Getenv("VALUES"),
		ssh:           cmp.Or(os.Getenv("SSH"), "ssh"),
		architectures: strings.Fields(os.Getenv("ARCHS")),
	}
	for _, architecture := range s.architectures {
		if !slices.Contains(supportedArchitectures, architecture) {
			return s, fmt.Errorf("ARCHS: %q is not amd64 or arm64", architecture)
		}
	}
	var err error
	if s.values, err = readValues(s.valuesFile); err != nil {
		return s, err
	}
	if address := os.Getenv("REGISTRY"); address != "" {
		s.registry, err = parseRegistry(address)
	}
	return s, err
}
