package netports

import "fmt"

// A deviceMTU is the MTU of an interface. Its zero value means that none is known.
type deviceMTU struct {
	device string
	bytes  int64
}

// lowerMTU returns the lower one of the MTUs that are known. If they are equal, it returns a.
func lowerMTU(a, b deviceMTU) deviceMTU {
	if a.bytes == 0 {
		return b
	}
	if b.bytes != 0 && b.bytes < a.bytes {
		return b
	}
	return a
}

// compareMTUs sets MTUCompared and MTUFault of a network. device has the node's address, and p leads to its ports.
//
// The node sends packets of the MTU of device. A bridge drops those that are too large for its port, without an error
// to the sender.
func (w *walk) compareMTUs(n *Network, device string, p path) {
	a := w.attributes(device, "flags", "mtu")
	if a.Flags == nil || a.MTU == nil || p.ports == nil || p.unknown == Unreadable || p.mtuUnknown {
		return
	}
	if *a.Flags&flagNoARP != 0 { // a VRF has an MTU of 64 KiB, but routes with the MTUs of its ports
		return
	}

	n.MTUCompared = true
	if low := p.lowestMTU; low.bytes != 0 && low.bytes < *a.MTU {
		n.MTUFault = fmt.Sprintf("%s has %d, but %s above it has %d", low.device, low.bytes, device, *a.MTU)
	}
}
