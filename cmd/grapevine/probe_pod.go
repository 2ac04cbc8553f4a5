//go:build linux

package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	_ "github.com/grapevine-mesh/grapevine/cmd/grapevine/early" // runs this command before main
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
)

// probePodCommand is what the probe pod runs, unless package early has recognized its command line.
func probePodCommand() *cobra.Command {
	var socket, addresses string
	cmd := &cobra.Command{
		Use:    "probe-pod",
		Short:  "Let the agent of this node use the network of this pod",
		Hidden: true,
		Args:   noArgs,
		RunE: runs(func(ctx context.Context, _, _ io.Writer) (int, error) {
			if _, err := probepod.ParseAddresses(addresses); err != nil {
				return 0, err
			}
			return 0, podserver.Run(ctx, socket, addresses)
		}),
	}
	cmd.Flags().StringVar(&socket, "socket", podserver.DefaultSocket, "Unix socket to which the agent connects.")
	cmd.Flags().StringVar(&addresses, "addresses", "", "Addresses of this pod, separated by commas.")
	return cmd
}
