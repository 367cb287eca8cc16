package netports

import (
	"encoding/binary"
	"net/netip"
	"syscall"

	"github.com/prometheus/procfs/sysfs"
	"golang.org/x/sys/unix"
)

// attributes reads only the named sysfs files of an interface. Reading all of them would be slow, because some query the driver.
func (w *walk) attributes(device string, names ...string) attributes {
	var i sysfs.NetClassIface
	for _, name := range names {
		// Errors are ignored, and leave the value nil: while a port is reset, drivers fail with many different errors.
		_ = sysfs.ParseNetClassAttribute(w.file(device, ""), name, &i)
	}
	return attributes{
		Flags:          i.Flags,
		Type:           i.Type,
		Index:          i.IfIndex,
		Link:           i.IfLink,
		MTU:            i.MTU,
		Carrier:        i.Carrier,
		CarrierChanges: i.CarrierChanges,
		Speed:          i.Speed,
	}
}

// kernelAddresses returns the addresses of all interfaces with one netlink request. Package net would request the full list once for each
// interface, which is slow on a node with an interface for each guest.
func kernelAddresses() (all []Address, err error) {
	answer, err := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseNetlinkMessage(answer)
	if err != nil {
		return nil, err
	}

	// This socket is only used for the ioctl that returns the name of an interface.
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)

	for _, m := range messages {
		if m.Header.Type != syscall.RTM_NEWADDR || len(m.Data) < syscall.SizeofIfAddrmsg {
			continue
		}
		addr, err := localAddress(m)
		if err != nil {
			return nil, err
		}
		isLinkLocal6 := addr.IsLinkLocalUnicast() && addr.Is6()
		if !addr.IsValid() || isLinkLocal6 {
			continue
		}

		var request unix.Ifreq
		request.SetUint32(binary.NativeEndian.Uint32(m.Data[4:]))   // the field ifa_index of struct ifaddrmsg
		if unix.IoctlIfreq(fd, unix.SIOCGIFNAME, &request) == nil { // fails if the interface has just been removed
			all = append(all, Address{Device: request.Name(), Addr: addr})
		}
	}
	return all, nil
}

// localAddress returns the address of this machine in a netlink message. It prefers the attribute IFA_LOCAL, because on a point-to-point
// link IFA_ADDRESS is the address of the other end.
func localAddress(m syscall.NetlinkMessage) (addr netip.Addr, err error) {
	all, err := syscall.ParseNetlinkRouteAttr(&m)
	for _, a := range all {
		isFallback := a.Attr.Type == syscall.IFA_ADDRESS && !addr.IsValid()
		if a.Attr.Type == syscall.IFA_LOCAL || isFallback {
			addr, _ = netip.AddrFromSlice(a.Value)
		}
	}
	return addr, err
}

// kernelHasName reports whether an interface has this name or alternative name. In doubt it returns true, so that no port is wrongly
// reported as missing.
func kernelHasName(name string) bool {
	request, err := unix.NewIfreq(name)
	if err != nil { // the name is too long for the ioctl, but it can still be an alternative name
		return true
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return true
	}
	defer unix.Close(fd)
	return unix.IoctlIfreq(fd, unix.SIOCGIFINDEX, request) != unix.ENODEV
}
