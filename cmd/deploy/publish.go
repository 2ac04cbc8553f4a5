package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
)

// pushRelease pushes the images that make release has written. The last line that it prints is their name.
func pushRelease(ctx context.Context, s settings) error {
	if s.registry == nil {
		return errNoRegistry
	}
	built := images{tag: imagefile.Tag(s.version), files: map[string]string{}}
	for _, architecture := range supportedArchitectures {
		file := fmt.Sprintf("dist/grapevine-%s-linux-%s-image.tar", s.version, architecture)
		if _, err := os.Stat(file); err != nil {
			return fmt.Errorf("run make release first: %w", err)
		}
		built.files[architecture] = file
	}
	pushed, err := s.registry.push(ctx, built)
	if err != nil {
		return err
	}
	fmt.Printf("%s:%s@%s\n", pushed.repository, pushed.tag, pushed.digest)
	return nil
}

// pullRelease downloads the images of a release without credentials, and verifies all their digests.
func pullRelease(ctx context.Context, s settings) error {
	if s.registry == nil {
		return errNoRegistry
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	name := s.registry.repository.Tag(imagefile.Tag(s.version))
	fmt.Println("Pulling", name)
	index, err := remote.Index(name, remote.WithContext(ctx))
	if isDenied(err) {
		return fmt.Errorf("%s cannot be pulled without credentials: make the image and the chart public, and publish again", name)
	}
	if err != nil {
		return fmt.Errorf("pulling %s: %w", name, err)
	}
	if err := validate.Index(index); err != nil {
		return fmt.Errorf("verifying %s: %w", name, err)
	}
	return nil
}

var errNoRegistry = errors.New("REGISTRY is not set: run make publish REGISTRY=HOST/OWNER")
