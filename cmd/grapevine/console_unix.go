//go:build unix

package main

import "os"

func enableEscapeCodes(*os.File) bool { return true }

// keyboardOf returns where the keys of a terminal are read.
func keyboardOf(terminal *os.File) *os.File { return terminal }
