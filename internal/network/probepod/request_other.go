//go:build !linux

package probepod

import (
	"errors"
	"net"
	"syscall"
)

// Control fails: only nodes have a probe pod.
func (*Pod) Control(string, string, syscall.RawConn) error { return errors.ErrUnsupported }

func dial(string) (*net.UnixConn, error) { return nil, errors.ErrUnsupported }
