package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/internal/base/namelist"
	"github.com/grapevine-mesh/grapevine/internal/base/pki"
)

func keygenCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "keygen",
		Short:   "Create keys and certificates for the mesh",
		Long:    "Create keys and certificates for the mesh. Without a further command, it prints\na new key.",
		GroupID: groupSetup,
		Args:    noArgs,
		RunE:    runs(printKey),
	}
	cmd.AddCommand(keygenKeyCommand(), keygenCACommand(), keygenCertCommand())
	return cmd
}

func keygenKeyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "key",
		Short: "Print a new key: one file for all nodes, for --mesh.key-file",
		Args:  noArgs,
		RunE:  runs(printKey),
	}
}

func printKey(_ context.Context, stdout, _ io.Writer) (int, error) {
	_, err := stdout.Write(newKeyFile())
	return 0, err
}

// newKeyFile returns the content of a key file with one random key.
func newKeyFile() []byte {
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails
	return fmt.Appendln(nil, base64.StdEncoding.EncodeToString(secret[:]))
}

func keygenCACommand() *cobra.Command {
	var dir string
	var valid time.Duration
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Create an authority, if each node is to have a certificate",
		Long:  "Create a certificate authority, if each node is to have a certificate of its own.",
		Args:  noArgs,
		RunE: runs(func(_ context.Context, stdout, _ io.Writer) (int, error) {
			if err := pki.NewCA(dir, valid); err != nil {
				return 0, fmt.Errorf("keygen ca: %w", err)
			}
			_, err := fmt.Fprintf(stdout, "wrote %s, for --mesh.tls-ca on every node, and %s: keep it off the nodes\n",
				filepath.Join(dir, pki.CAFile), filepath.Join(dir, pki.CAKeyFile))
			return 0, err
		}),
	}
	cmd.Flags().StringVar(&dir, "dir", "", "Directory to write to.")
	valueFlag(cmd.Flags(), &valid, parseDuration, "valid", "87600h", "How long it is valid.")
	requireFlags(cmd, "dir")
	return cmd
}

func keygenCertCommand() *cobra.Command {
	var dir, node string
	var hosts []string
	var valid time.Duration
	cmd := &cobra.Command{
		Use:   "cert",
		Short: "Create a node's certificate, signed by the authority in --dir",
		Args:  noArgs,
		RunE: runs(func(_ context.Context, stdout, _ io.Writer) (int, error) {
			if err := pki.NewCertificate(dir, node, hosts, valid); err != nil {
				return 0, fmt.Errorf("keygen cert: %w", err)
			}
			_, err := fmt.Fprintf(stdout, "wrote %s and %s, for --mesh.tls-cert and --mesh.tls-key on %s, valid until %s\n",
				filepath.Join(dir, node+".crt"), filepath.Join(dir, node+".key"), node, time.Now().Add(valid).Format(time.DateOnly))
			return 0, err
		}),
	}
	cmd.Flags().StringVar(&dir, "dir", "", "Directory of the authority; the certificate is written there too.")
	cmd.Flags().StringVar(&node, "node", "", "The node's name, as in --node.name.")
	namesFlag(cmd.Flags(), &hosts, namelist.Split, "host", "A further name or address for the certificate; repeatable.")
	valueFlag(cmd.Flags(), &valid, parseDuration, "valid", "8760h", "How long it is valid.")
	requireFlags(cmd, "dir", "node")
	return cmd
}
