package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
)

var supportedArchitectures = []string{"amd64", "arm64"}

// images has one image for each architecture.
type images struct {
	tag   string            // the version, and a hash of all images
	files map[string]string // by architecture, in the format of docker save
}

// builtNames matches the names of all images that make deploy loads, and no image of a release.
var builtNames = "^" + imagefile.Repository + ":.*-" + strings.Repeat("[0-9a-f]", 12) + "$" // not every awk knows {12}

// imageName is the name by which the nodes find the image.
type imageName struct {
	repository, tag string
	digest          string // empty if the image is loaded on the nodes
}

// buildImages writes the images for some nodes to a directory.
func buildImages(ctx context.Context, dir string, nodes []corev1.Node, s settings) (images, error) {
	architectures, err := architecturesOf(nodes)
	if err != nil {
		return images{}, err
	}
	binaries := map[string]string{}
	for _, architecture := range append(architectures, s.architectures...) {
		if binaries[architecture] != "" {
			continue
		}
		fmt.Printf("Building Grapevine %s for %s\n", s.version, architecture)
		if err := runMake(ctx, "build-"+architecture); err != nil {
			return images{}, err
		}
		binaries[architecture] = "bin/grapevine-linux-" + architecture
	}
	repository := imagefile.Repository
	if s.registry != nil {
		repository = s.registry.written
	}
	return writeImages(dir, repository, s.version, binaries)
}

func architecturesOf(nodes []corev1.Node) ([]string, error) {
	var architectures []string
	for _, node := range nodes {
		architecture := node.Status.NodeInfo.Architecture
		switch {
		case slices.Contains(supportedArchitectures, architecture):
			architectures = append(architectures, architecture)
		case isReady(node):
			return nil, fmt.Errorf("%s has the architecture %q, not amd64 or arm64: leave it out with nodeSelector in VALUES=FILE", node.Name, architecture)
		}
	}
	if len(architectures) == 0 {
		return nil, errors.New("no node can run an agent: it needs Linux on amd64 or arm64, and has to match nodeSelector, affinity and tolerations")
	}
	return architectures, nil
}

// writeImages writes an image for the binary of each architecture.
func writeImages(dir, repository, version string, binaries map[string]string) (images, error) {
	// The label gives the image another ID in each repository. A kubelet that has pulled an ID with credentials
	// refuses it under other names.
	labels := map[string]string{"io.grapevine.repository": repository}
	hash := sha256.New()
	for _, architecture := range slices.Sorted(maps.Keys(binaries)) {
		unnamed := imagefile.Image{Binary: binaries[architecture], Labels: labels}
		if err := unnamed.Write(hash); err != nil {
			return images{}, err
		}
	}
	built := images{tag: fmt.Sprintf("%s-%.6x", imagefile.Tag(version), hash.Sum(nil)), files: map[string]string{}}
	for architecture, binary := range binaries {
		file, err := os.Create(filepath.Join(dir, architecture+".tar"))
		if err != nil {
			return images{}, err
		}
		image := imagefile.Image{Names: []string{repository + ":" + built.tag}, Binary: binary, Labels: labels}
		if err := errors.Join(image.Write(file), file.Close()); err != nil {
			return images{}, fmt.Errorf("writing the image: %w", err)
		}
		built.files[architecture] = file.Name()
	}
	return built, nil
}
