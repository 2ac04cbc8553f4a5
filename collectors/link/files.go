package link

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// device is the state of a network device.
type device struct {
	name           string
	uplink         bool // a default route uses it
	up             bool // it is switched on
	carrier        bool // it is switched on and has a carrier
	bonded         bool // it is part of a bond
	carrierChanges float64
	packets        float64 // undamaged, received and sent
	errors         float64 // damaged packets, received and sent
}

// readDevices returns first the devices of the default routes, then the parts of bonds and all other
// physical devices. The virtual functions of network cards come last, because there can be dozens.
func readDevices(sys string, uplinks []string) []device {
	directory := filepath.Join(sys, "class/net")
	entries, _ := os.ReadDir(directory) // without it there are no devices
	var used, bonded, others, virtual []device
	for _, entry := range entries {
		files := deviceFiles(filepath.Join(directory, entry.Name()))
		isUplink := slices.Contains(uplinks, entry.Name())
		if !isUplink && !files.exists("device") {
			continue
		}
		d := files.readDevice(entry.Name())
		d.uplink = isUplink
		switch {
		case d.uplink:
			used = append(used, d)
		case d.bonded:
			bonded = append(bonded, d)
		case files.exists("device/physfn"):
			virtual = append(virtual, d)
		default:
			others = append(others, d)
		}
	}
	return slices.Concat(used, bonded, others, virtual)
}

// deviceFiles is the directory in which the kernel describes a device.
type deviceFiles string

func (f deviceFiles) readDevice(name string) device {
	const iffUp = 1
	up := int(f.readNumber("flags"))&iffUp != 0
	return device{
		name:           name,
		up:             up,
		carrier:        up && f.readNumber("carrier") == 1,
		bonded:         f.exists("bonding_slave"),
		carrierChanges: f.readNumber("carrier_changes"),
		packets:        f.readNumber("statistics/rx_packets") + f.readNumber("statistics/tx_packets"),
		errors:         f.readNumber("statistics/rx_errors") + f.readNumber("statistics/tx_errors"),
	}
}

func (f deviceFiles) exists(file string) bool {
	_, err := os.Lstat(filepath.Join(string(f), file))
	return err == nil
}

// readNumber returns 0 if the file is missing or the driver does not provide the number.
func (f deviceFiles) readNumber(file string) float64 {
	content, _ := nodefiles.ReadKernelFile(filepath.Join(string(f), file))
	n, _ := strconv.ParseInt(strings.TrimSpace(string(content)), 0, 64)
	return float64(n)
}

// readDefaultRoutes returns the devices of the default routes of IPv4 and IPv6.
func readDefaultRoutes(proc string) []string {
	var devices []string
	ipv4, _ := nodefiles.ReadKernelFile(filepath.Join(proc, "net/route"))
	for line := range strings.Lines(string(ipv4)) {
		// device, destination, gateway, flags, references, use, metric, mask, ...
		fields := strings.Fields(line)
		if len(fields) > 7 && fields[1] == "00000000" && fields[7] == "00000000" {
			devices = append(devices, fields[0])
		}
	}
	ipv6, _ := nodefiles.ReadKernelFile(filepath.Join(proc, "net/ipv6_route"))
	for line := range strings.Lines(string(ipv6)) {
		// destination, its prefix length, source, its prefix length, next hop, metric, references, use, flags, device
		fields := strings.Fields(line)
		if len(fields) > 9 && strings.Trim(fields[0]+fields[1], "0") == "" && fields[9] != "lo" {
			devices = append(devices, fields[9])
		}
	}
	return devices
}
