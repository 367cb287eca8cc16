package netports

import (
	"encoding/binary"
	"net/netip"
	"syscall"

	"github.com/prometheus/procfs/sysfs"
	"golang.org/x/sys/unix"
)

// attributes reads only some files of an interface, because others ask its driver and take long.
func (w *walk) attributes(device string, names ...string) attributes {
	var i sysfs.NetClassIface
	for _, name := range names {
		// Drivers answer with many different errors while a port is reset. The value is unknown then.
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

// kernelAddresses needs one request. Package net would list all addresses again for each interface, and each guest has one.
func kernelAddresses() (all []Address, err error) {
	answer, err := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseNetlinkMessage(answer)
	if err != nil {
		return nil, err
	}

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
		request.SetUint32(binary.NativeEndian.Uint32(m.Data[4:]))   // ifa_index
		if unix.IoctlIfreq(fd, unix.SIOCGIFNAME, &request) == nil { // else the interface has just been removed
			all = append(all, Address{Device: request.Name(), Addr: addr})
		}
	}
	return all, nil
}

// localAddress prefers IFA_LOCAL, because IFA_ADDRESS is the other end of a point-to-point link.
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

// kernelHasName is false only if the kernel answers that no interface has the name.
func kernelHasName(name string) bool {
	request, err := unix.NewIfreq(name)
	if err != nil { // only an alternative name can be that long, and this request cannot find it
		return true
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return true
	}
	defer unix.Close(fd)
	return unix.IoctlIfreq(fd, unix.SIOCGIFINDEX, request) != unix.ENODEV
}
