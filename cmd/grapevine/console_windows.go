package main

import (
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapeCodes reports whether a console understands the codes for colours. It does so only on request.
func enableEscapeCodes(terminal *os.File) bool {
	console := windows.Handle(terminal.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(console, &mode); err != nil {
		return false
	}
	return windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// keyboardOf returns where the keys of a terminal are read: the output of a console cannot be read.
func keyboardOf(*os.File) *os.File { return os.Stdin }
