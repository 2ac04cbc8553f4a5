//go:build !linux

package echo

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"
)

// Only nodes and their pods send probes.

const controlSize = 0

func setSocketOptions(string, string, syscall.RawConn) error { return errors.ErrUnsupported }

func parseControl([]byte, time.Time) (time.Duration, netip.Addr) { return 0, netip.Addr{} }

func sourceControl(netip.Addr) []byte { return nil }

func segmentSize(*net.TCPConn) (int, error) { return 0, errors.ErrUnsupported }
