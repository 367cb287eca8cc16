package pve

import (
	"context"
	"net/netip"
	"slices"
	"strings"
)

// CephAddresses says where a monitor or an OSD listens. A daemon keeps its addresses if ceph.conf changes: an OSD until its next start, and
// a monitor for ever.
type CephAddresses struct {
	Daemon          string // mon.pve1, osd.3
	Node            string
	Public, Cluster []netip.Addr // one for each IP version; empty if they are not known
}

// MonitorAddresses returns the addresses of monitors. They have none in the cluster network.
func MonitorAddresses(monitors []CephDaemon) (all []CephAddresses) {
	for _, m := range monitors {
		if a := m.Address(); a.IsValid() {
			all = append(all, CephAddresses{Daemon: "mon." + m.Name, Node: m.Host, Public: []netip.Addr{a}})
		}
	}
	slices.SortFunc(all, func(a, b CephAddresses) int { return strings.Compare(a.Daemon, b.Daemon) })
	return all
}

// ReadOSDAddresses returns the addresses of the OSDs that are up, ordered by ID. api must be that of node.
func ReadOSDAddresses(ctx context.Context, api API, node string) ([]CephAddresses, error) {
	osds, err := ReadOSDs(ctx, api, node)
	if err != nil || len(osds) == 0 {
		return nil, err
	}
	metadata, err := ReadStrict[struct {
		OSDs []struct {
			ID    Int  `json:"id"`
			Front Text `json:"front_addr"`
			Back  Text `json:"back_addr"`
		} `json:"osd"`
	}](ctx, api, "/cluster/ceph/metadata")
	if err != nil {
		return nil, err
	}

	byID := map[int]CephAddresses{}
	for _, m := range metadata.OSDs {
		byID[int(m.ID.V)] = CephAddresses{Public: parseAddressVector(string(m.Front)), Cluster: parseAddressVector(string(m.Back))}
	}
	var all []CephAddresses
	for _, osd := range osds {
		if a := byID[osd.ID]; osd.Up {
			a.Daemon = OSDID(osd.ID).String()
			a.Node = osd.Node
			all = append(all, a)
		}
	}
	return all, nil
}

// parseAddressVector returns the IP addresses in a text such as [v2:10.0.0.1:6800/17,v1:10.0.0.1:6801/17].
func parseAddressVector(text string) (all []netip.Addr) {
	for _, entry := range strings.Split(strings.TrimSuffix(text, "]"), ",") {
		for _, protocol := range []string{"[v1:", "[v2:", "v1:", "v2:"} {
			entry = strings.TrimPrefix(entry, protocol)
		}
		entry, _, _ = strings.Cut(entry, "/")
		if a, err := netip.ParseAddrPort(entry); err == nil && !a.Addr().IsUnspecified() && !slices.Contains(all, a.Addr()) {
			all = append(all, a.Addr())
		}
	}
	return all
}
