package pvesim

import (
	"cmp"
	"fmt"
	"net"
)

// bind gives an OSD the addresses that it takes from ceph.conf at its start.
func (o *cephOSD) bind() {
	o.publicAddr = o.n.osdAddress("public_network")
	o.clusterAddr = o.n.osdAddress("cluster_network", "public_network")
}

// bindOSDs is a restart of the node's OSDs, as far as their addresses go.
func (n *node) bindOSDs() {
	if n.c.ceph == nil {
		return
	}
	for _, o := range n.c.ceph.osds {
		if o.n == n {
			o.bind()
		}
	}
}

// cephMetadata has only the OSDs, with what they have reported at their last start. Without a network, an OSD uses the address from which
// it reaches the monitors.
func cephMetadata(_ *call, s *cephState) any {
	return obj{"osd": rows(s.osds, func(o *cephOSD) obj {
		front := cmp.Or(o.publicAddr, net.JoinHostPort(o.n.ip.String(), "6801")+"/1234")
		back := cmp.Or(o.clusterAddr, front)
		return with(obj{"id": o.id, "front_addr": fmt.Sprintf("[v2:%s,v1:%[1]s]", front), "back_addr": fmt.Sprintf("[v2:%s,v1:%[1]s]", back)}, o.metadata)
	})}
}
