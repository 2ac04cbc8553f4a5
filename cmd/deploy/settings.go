package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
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
	dryRun        bool      // only print the plan
	yes           bool      // do not ask on a terminal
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
	if s.dryRun, err = readSwitch("DRY_RUN"); err != nil {
		return s, err
	}
	if s.yes, err = readSwitch("YES"); err != nil {
		return s, err
	}
	if s.values, err = readValues(s.valuesFile); err != nil {
		return s, err
	}
	if address := os.Getenv("REGISTRY"); address != "" {
		s.registry, err = parseRegistry(address)
	}
	return s, err
}

// readSwitch refuses what it does not understand, so that a mistyped dry run changes nothing.
func readSwitch(variable string) (bool, error) {
	value := cmp.Or(os.Getenv(variable), "0")
	isOn, err := strconv.ParseBool(value)
	if err != nil {
		return false, fmt.Errorf("%s=%s: write %[1]s=1, or leave it out", variable, value)
	}
	return isOn, nil
}
