package netports

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// From linux/if.h and linux/if_arp.h.
const (
	flagUp       = 0x1
	flagNoARP    = 0x80
	typeLoopback = 772
)

// maxDepth is the kernel's limit for interfaces on top of each other (MAX_NEST_DEV).
const maxDepth = 8

// guestPort matches the names that Proxmox VE gives to the ports of guests and their firewalls.
var guestPort = regexp.MustCompile(`^(tap|veth|fwpr|fwln)\d+[ip]\d+$`)

// A path is the result of following an interface down to its physical ports.
type path struct {
	ports   []string
	missing []string // ports that are configured, but do not exist
	works   bool     // at least one port can carry traffic
	unknown Unknown  // why some ports could not be found or read; "" if all could
	faults  []string // a text for each port or interface that carries no traffic

	lowestMTU  deviceMTU // of all interfaces on the way; of several with this MTU, the topmost
	mtuUnknown bool      // no port of a bridge works, and their MTUs differ
}

// join adds a parallel path to p, such as another port of the same bond.
func (p *path) join(other path) {
	for _, name := range other.ports {
		if !slices.Contains(p.ports, name) {
			p.ports = append(p.ports, name)
		}
	}
	for _, name := range other.missing {
		if !slices.Contains(p.missing, name) {
			p.missing = append(p.missing, name)
		}
	}
	p.lowestMTU = lowerMTU(p.lowestMTU, other.lowestMTU)
	p.mtuUnknown = p.mtuUnknown || other.mtuUnknown
	p.works = p.works || other.works
	p.faults = append(p.faults, other.faults...)
	if other.unknown != "" {
		p.unknown = other.unknown
	}
}

// attributes are values from the files in /sys/class/net/NAME. A field is nil if it was not requested or could not be read.
type attributes struct {
	Flags, Type, Index, Link, MTU, Carrier, CarrierChanges, Speed *int64
}

// follow follows an interface down to its physical ports, and adds the ports and bonds on the way to the Snapshot. bond is the bond that
// device is a port of, or "".
func (w *walk) follow(device, bond string, depth int) path {
	a := w.attributes(device, "flags", "type", "ifindex", "iflink", "mtu")
	if a.Flags == nil || depth > maxDepth {
		return path{unknown: Unreadable}
	}

	var p path
	lower := w.lower(device)
	isBridge := w.has(device, "bridge")
	isBond := w.has(device, "bonding")
	isLoopback := a.Type != nil && *a.Type == typeLoopback
	hasNoPeer := a.Index != nil && a.Link != nil && *a.Index == *a.Link // for a veth, iflink is the index of the other end
	switch {
	case isBridge:
		p = w.followBridge(device, lower, depth)
	case isBond:
		p = w.followBond(device, lower, depth)
	case lower != nil: // a VLAN
		p = w.follow(lower[0], "", depth+1)
	case w.has(device, "device"): // a physical port
		p = w.addPort(device, bond, a)
	case *a.Flags&flagNoARP != 0 || isLoopback:
		p.unknown = Routed
	case w.has("ovs-system", "") && hasNoPeer:
		p.unknown = OpenVSwitch
	default: // one end of a veth pair, which serves as the port if the node is a container
		p = w.addPort(device, bond, a)
	}

	if a.MTU != nil {
		p.lowestMTU = lowerMTU(deviceMTU{device, *a.MTU}, p.lowestMTU)
	}
	if *a.Flags&flagUp == 0 {
		return path{ports: p.ports, lowestMTU: p.lowestMTU, mtuUnknown: p.mtuUnknown, faults: []string{device + " is switched off"}}
	}
	return p
}

// followBridge follows the ports of a bridge that can lead to a physical port. It skips the ports of guests and other virtual ports.
func (w *walk) followBridge(bridge string, lower []string, depth int) (p path) {
	hasVirtual := false
	var lowestInUse deviceMTU
	portMTUs := map[int64]bool{}
	for _, name := range lower {
		switch {
		case guestPort.MatchString(name):
		case w.has(name, "device") || w.has(name, "bonding") || w.lower(name) != nil:
			port := w.follow(name, "", depth+1)
			p.join(port)
			portMTUs[port.lowestMTU.bytes] = true
			if port.works {
				lowestInUse = lowerMTU(lowestInUse, port.lowestMTU)
			}
		default:
			hasVirtual = true
		}
	}
	p.join(w.addMissing(bridge))
	if p.works { // a further port can have no cable on purpose, so its MTU does not count
		p.lowestMTU = lowestInUse
	} else if len(portMTUs) > 1 {
		p.mtuUnknown = true
	}

	switch {
	case p.works || p.faults != nil || p.unknown != "": // a port was found or is configured, so p is complete
	case hasVirtual:
		p.unknown = Virtual
	default:
		p.faults = []string{bridge + " has no port"}
	}
	return p
}

// addPort adds a physical port to the Snapshot, unless it is already there, and returns the path that consists of this port.
func (w *walk) addPort(name, bond string, a attributes) path {
	i := slices.IndexFunc(w.Ports, func(p Port) bool { return p.Name == name })
	if i < 0 {
		i = len(w.Ports)
		w.Ports = append(w.Ports, w.readPort(name, bond, *a.Flags&flagUp != 0))
	}
	switch port := w.Ports[i]; {
	case port.LACPPartner != nil && !*port.LACPPartner:
		return path{ports: []string{name}, faults: []string{port.Fault}, unknown: NoLACPPartner}
	case port.Fault != "":
		return path{ports: []string{name}, faults: []string{port.Fault}}
	case port.Carrier == nil:
		return path{ports: []string{name}, unknown: Unreadable}
	}
	return path{ports: []string{name}, works: true}
}

func (w *walk) readPort(name, bond string, isOn bool) Port {
	a := w.attributes(name, "carrier", "carrier_changes", "mtu")
	p := Port{
		Name:           name,
		Bond:           bond,
		Carrier:        a.Carrier,
		CarrierChanges: a.CarrierChanges,
		MTU:            a.MTU,
		ReceiveErrors:  w.number(name, "statistics/rx_errors"),
		TransmitErrors: w.number(name, "statistics/tx_errors"),
		CRCErrors:      w.number(name, "statistics/rx_crc_errors"),
	}

	switch {
	case !isOn: // the kernel does not report the carrier of a port that is switched off
		p.Fault = name + " is switched off"
		return p
	case p.Carrier != nil && *p.Carrier == 0:
		p.Fault = name + " has no carrier"
		return p
	case bond != "":
		w.readBondState(&p)
	}

	if speed := w.attributes(name, "speed").Speed; speed != nil && *speed > 0 { // the kernel reports -1 if the speed is unknown
		p.Speed = speed
	}
	return p
}

func (w *walk) file(device, name string) string {
	return filepath.Join(w.Sys, "class/net", device, name)
}

// has reports whether the sysfs directory of an interface has a file or directory. If name is "", it reports whether the interface
// exists.
func (w *walk) has(device, name string) bool {
	_, err := os.Lstat(w.file(device, name))
	return err == nil
}

// lower returns the interfaces that the kernel has directly below an interface: the ports of a bridge or bond, or the parent of a VLAN.
func (w *walk) lower(device string) (names []string) {
	entries, err := os.ReadDir(w.file(device, ""))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a missing directory is no error: an interface can be removed at any time
		w.fail(err)
	}
	for _, e := range entries {
		if name, is := strings.CutPrefix(e.Name(), "lower_"); is {
			names = append(names, name)
		}
	}
	return names
}

// text returns the content of a sysfs file of an interface, or "" if the driver does not provide it. It is for the files that the library
// procfs does not read.
func (w *walk) text(device, name string) string {
	text, err := os.ReadFile(w.file(device, name))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

func (w *walk) number(device, name string) *int64 {
	n, err := strconv.ParseInt(w.text(device, name), 10, 64)
	if err != nil {
		return nil
	}
	return &n
}
