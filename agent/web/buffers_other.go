//go:build !linux

package web

// limitSocketBuffers does nothing: only Linux runs agents.
func limitSocketBuffers(any) error { return nil }
