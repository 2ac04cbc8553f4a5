//go:build !linux

// Package session runs external programs. Only on Linux does it end the processes that they leave.
package session

import "os/exec"

// Run runs cmd.
func Run(cmd *exec.Cmd) error { return cmd.Run() }
