//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
	"github.com/grapevine-mesh/grapevine/internal/containers"
)

// canaryCommand is what the checks docker and cri run in a container.
func canaryCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "canary",
		Short:  "Exit with code 0",
		Hidden: true,
		Args:   noArgs,
		RunE:   func(*cobra.Command, []string) error { return nil },
	}
}

func imageCommand() *cobra.Command {
	var image imagefile.Image
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Print this program as a container image",
		Long: `Print this program as a container image, in the format of docker save:
grapevine image | ctr -n k8s.io images import -`,
		GroupID: groupSetup,
		Args:    noArgs,
		RunE: runs(func(_ context.Context, stdout, stderr io.Writer) (int, error) {
			return 0, printImage(stdout, stderr, image)
		}),
	}
	names := containers.ImageNames(programVersion())
	cmd.Flags().StringArrayVar(&image.Names, "name", names, "`NAME` of the image, with its tag; repeatable.")
	cmd.Flags().StringVar(&image.Binary, "binary", "", "Program to use instead, such as that for another architecture.")
	cmd.Flags().StringVar(&image.Licenses, "licenses", "", "`FILE` to add as /LICENSES.txt, for an image that you distribute.")
	return cmd
}

// printImage writes the image to stdout, and its names to stderr.
func printImage(stdout, stderr io.Writer, image imagefile.Image) error {
	if isTerminal(stdout) {
		return errors.New("refusing to write an image to a terminal: redirect it to a file, or pipe it to ctr -n k8s.io images import -")
	}
	if image.Binary == "" {
		program, err := os.Executable()
		if err != nil {
			return fmt.Errorf("finding this binary: %w", err)
		}
		image.Binary = program
	}
	if err := image.Write(stdout); err != nil {
		return fmt.Errorf("writing the image: %w", err)
	}
	_, err := fmt.Fprintln(stderr, strings.Join(image.Names, "\n"))
	return err
}
