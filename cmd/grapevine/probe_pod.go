//go:build linux

package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// probePodCommand is what the probe pod runs.
func probePodCommand() *cobra.Command {
	var socket, addresses string
	cmd := &cobra.Command{
		Use:    "probe-pod",
		Short:  "Let the agent of this node use the network of this pod",
		Hidden: true,
		Args:   noArgs,
		RunE: runs(func(ctx context.Context, _, _ io.Writer) (int, error) {
			return 0, probepod.Run(ctx, socket, addresses)
		}),
	}
	cmd.Flags().StringVar(&socket, "socket", "/probe/socket", "Unix socket to which the agent connects.")
	cmd.Flags().StringVar(&addresses, "addresses", "", "Addresses of this pod, separated by commas.")
	return cmd
}
