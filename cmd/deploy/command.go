package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
	"unicode"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// command returns a command that is interrupted when ctx ends, so that it can clean up.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// output runs a command. If it fails, the error is what it has written to stderr.
func output(cmd *exec.Cmd) ([]byte, error) {
	stdout, err := cmd.Output()
	if errors.Is(err, exec.ErrWaitDelay) { // it has succeeded; a shared SSH connection stays in the background
		return stdout, nil
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		message := strings.TrimPrefix(oneLine(string(exit.Stderr)), "Error: ")
		return stdout, errors.New(text.Clip(strings.TrimSuffix(message, "."), 1000))
	}
	return stdout, err
}

// oneLine replaces line breaks and other control characters.
func oneLine(s string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	return strings.Join(strings.FieldsFunc(s, isSeparator), " ")
}

// runMake builds a target of the Makefile.
func runMake(ctx context.Context, target string) error {
	cmd := command(ctx, cmp.Or(os.Getenv("MAKE"), "make"), "--silent", "--no-print-directory", target)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=") // they may name a job server that is not passed on
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("make %s: %w", target, err)
	}
	return nil
}
