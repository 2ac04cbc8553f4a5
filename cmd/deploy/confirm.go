package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// answerTimeout ends the wait in an unattended script that has a terminal.
const answerTimeout = 15 * time.Minute

// confirm shows a plan, and returns nil if the user agrees. Stdin has to be a terminal.
func confirm(ctx context.Context, p *plan) error {
	terminal := os.Stderr
	// The question has to be visible even if all output goes to a file.
	if tty, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0); err == nil {
		defer tty.Close()
		terminal = tty
	}
	fmt.Fprintf(terminal, "%s%s [y/N] ", p, p.question)

	answers := make(chan string, 1)
	go func() { // the read cannot be interrupted, but without an answer the program ends
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		answers <- line
	}()
	var answer string
	select {
	case answer = <-answers:
	case <-time.After(answerTimeout):
	case <-ctx.Done():
	}
	if !strings.HasSuffix(answer, "\n") {
		fmt.Fprintln(terminal)
		return errors.New("no answer, so nothing was changed: YES=1 skips the question")
	}
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return errors.New("the answer was not yes, so nothing was changed")
}
