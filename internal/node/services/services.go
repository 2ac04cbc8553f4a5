// Package services asks systemd why a service does not work.
package services

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// SystemBus is the socket on which systemd can be asked.
const SystemBus = "/run/dbus/system_bus_socket"

const systemd = "org.freedesktop.systemd1" // its name on the bus

// settleTime is how long a service counts as failing after systemd has restarted it. Most programs that cannot
// start exit within that time.
const settleTime = 30 * time.Second

// State returns the state of a service. It is empty if the service runs, or if systemd cannot be asked.
func State(ctx context.Context, files nodefiles.Files, service string) fault.ServiceState {
	bus := files.Path(SystemBus)
	if _, err := nodefiles.UseLocal(files, bus, os.Stat); err != nil {
		return ""
	}
	u, err := readUnit(ctx, bus, service+".service")
	if err != nil {
		return ""
	}
	return u.state(time.Now())
}

// Connect connects to the socket of a bus. The connection ends with ctx, or when the caller closes it.
func Connect(ctx context.Context, bus string) (*dbus.Conn, error) {
	return dbus.Connect("unix:path="+dbus.EscapeBusAddressValue(bus), dbus.WithContext(ctx))
}

// unit has properties of a service.
type unit struct {
	load, active, sub string // the states
	restarts          uint32 // by systemd, since it was last started by hand or at boot
	started           uint64 // its process, in microseconds since the epoch
}

func readUnit(ctx context.Context, bus, name string) (u unit, err error) {
	conn, err := Connect(ctx, bus)
	if err != nil {
		return u, err
	}
	defer conn.Close()
	var path dbus.ObjectPath
	manager := conn.Object(systemd, "/org/freedesktop/systemd1")
	if err := manager.CallWithContext(ctx, systemd+".Manager.LoadUnit", dbus.FlagNoAutoStart, name).Store(&path); err != nil {
		return u, err
	}
	object := conn.Object(systemd, path)
	get := func(kind, property string) *dbus.Call {
		return object.CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", dbus.FlagNoAutoStart, systemd+"."+kind, property)
	}
	err = errors.Join(
		get("Unit", "LoadState").Store(&u.load),
		get("Unit", "ActiveState").Store(&u.active),
		get("Unit", "SubState").Store(&u.sub),
		get("Service", "NRestarts").Store(&u.restarts),
		get("Service", "ExecMainStartTimestamp").Store(&u.started),
	)
	return u, err
}

func (u unit) state(now time.Time) fault.ServiceState {
	hasJustRestarted := u.restarts > 0 && now.Sub(time.UnixMicro(int64(u.started))) < settleTime
	switch {
	case u.load == "not-found":
		return ""
	case u.active == "inactive":
		return fault.ServiceStopped
	case u.active == "failed", u.sub == "auto-restart", hasJustRestarted:
		return fault.ServiceFails
	case u.active == "activating":
		return fault.ServiceStarting
	}
	return ""
}
