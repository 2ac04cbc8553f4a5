package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/grapevine-mesh/grapevine/agent/screen"
)

// printPaged prints a text that is read from its beginning. If a terminal is too small for it, it is shown by
// $PAGER, or else by less, or else by this program, whose image has no other.
func printPaged(ctx context.Context, stdout, stderr io.Writer, text string) error {
	to := screenOf(stdout)
	terminal, isFile := stdout.(*os.File)
	pager, isChosen := os.LookupEnv("PAGER")
	pager = strings.TrimSpace(pager)
	meansNone := pager == "" || pager == "cat"
	isRefused := isChosen && meansNone
	canPage := isFile && to.Width > 0 && to.Height > 1 && os.Getenv("TERM") != "dumb"
	if isRefused || !canPage || firstPage(text, to) == text {
		_, err := io.WriteString(stdout, text)
		return err
	}
	if !isChosen {
		pager = "less"
	}
	err := runPager(ctx, pager, terminal, stderr, text)
	if err == nil || ctx.Err() != nil {
		return nil //nolint:nilerr // the user has ended the pager with Ctrl-C
	}
	if isChosen {
		printError(stderr, fmt.Errorf("$PAGER: %w", err))
	}
	return showPages(ctx, terminal, to, text)
}

// runPager uses a shell only for a command that needs one.
func runPager(ctx context.Context, command string, terminal *os.File, stderr io.Writer, text string) error {
	words := strings.Fields(command)
	needsShell := strings.ContainsAny(command, "|&;<>()$`\\\"'~") || strings.Contains(words[0], "=")
	if needsShell {
		words = []string{"sh", "-c", command}
	}
	pager := exec.CommandContext(ctx, words[0], words[1:]...)
	pager.Cancel = func() error { return pager.Process.Signal(syscall.SIGTERM) } // so that it restores the terminal
	pager.WaitDelay = pause
	// With these options less shows colours, and leaves the text on the screen. Those of the user come later, and win.
	pager.Env = append(os.Environ(), "LESS=-RX "+os.Getenv("LESS"))
	pager.Stdin = strings.NewReader(text)
	pager.Stdout = terminal
	pager.Stderr = stderr
	return pager.Run()
}

// firstPage returns the lines that fit on a screen above a prompt, and at least one.
func firstPage(text string, to screen.Screen) string {
	rows := 0
	end := 0
	for line := range strings.Lines(text) {
		columns := utf8.RuneCountInString(strings.TrimSuffix(line, "\n"))
		rows += 1 + max(0, columns-1)/to.Width
		if rows >= to.Height && end > 0 {
			break
		}
		end += len(line)
	}
	return text[:end]
}

// showPages prints one page after the other, for as long as the user asks for more.
func showPages(ctx context.Context, terminal *os.File, to screen.Screen, text string) error {
	for {
		page := firstPage(text, to)
		text = text[len(page):]
		if _, err := io.WriteString(terminal, page); err != nil {
			return err
		}
		if text == "" || !wantsMore(ctx, terminal) {
			return nil
		}
	}
}

const morePrompt = "-- Space: more, q: quit --"

// wantsMore waits for a key. If the terminal cannot be read, the answer is yes, so that no text is lost.
func wantsMore(ctx context.Context, terminal *os.File) bool {
	const (
		eraseLine = "\r\x1b[K"
		quitKeys  = "qQ\x03\x04" // with Ctrl-C and Ctrl-D
	)
	keyboard := keyboardOf(terminal)
	fd := int(keyboard.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return true
	}
	defer func() {
		_, _ = io.WriteString(terminal, eraseLine)
		_ = term.Restore(fd, before)
	}()
	_, _ = io.WriteString(terminal, morePrompt)
	pressed := make(chan string, 1)
	go func() { // after a signal it ends with the program
		key := make([]byte, 16) // an arrow key sends several bytes
		n, _ := keyboard.Read(key)
		pressed <- string(key[:n])
	}()
	select {
	case key := <-pressed:
		return !strings.ContainsAny(key, quitKeys)
	case <-ctx.Done():
		return false
	}
}
