package ceph

import (
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph/cephconf"
)

// HostAddrs are the addresses of one monitor or OSD on a host. Cluster is zero unless the host has an OSD on a separate cluster network.
type HostAddrs struct{ Public, Cluster netip.AddrPort }

// Networks has the networks and the addresses of the monitors from ceph.conf.
type Networks struct {
	Public, Cluster []netip.Prefix
	Monitors        map[string]netip.AddrPort // by the name of the monitor, which in Proxmox VE is the name of its node
}

// monitorPort is the port of the protocol msgr2.
const monitorPort = 3300

var listSeparator = regexp.MustCompile(`[,;\s]+`)

// ParseNetworks reads the text of ceph.conf.
func ParseNetworks(text []byte) (Networks, error) {
	conf, err := cephconf.Parse(text)
	if err != nil {
		return Networks{}, err
	}

	prefixes := func(key string) (all []netip.Prefix) {
		for _, word := range listSeparator.Split(conf["global"][key], -1) {
			if p, err := netip.ParsePrefix(word); err == nil {
				all = append(all, p.Masked())
			}
		}
		return all
	}

	n := Networks{Public: prefixes("public_network"), Cluster: prefixes("cluster_network"), Monitors: map[string]netip.AddrPort{}}
	for section, options := range conf {
		name, isMonitor := strings.CutPrefix(section, "mon.")
		if addr := cephconf.Address(options["public_addr"]); isMonitor && addr.IsValid() {
			n.Monitors[name] = netip.AddrPortFrom(addr, monitorPort)
		}
	}
	return n, nil
}

// Hosts returns the addresses of each host that has a monitor or an OSD, by the host's short name. It returns nil if the monitor map or
// the OSD map was not read.
func (s Snapshot) Hosts() map[string]HostAddrs {
	if !s.HasMon || s.Mon.OSDMap == nil || s.Mon.MonMap == nil {
		return nil
	}

	// Add the most reliable addresses last, so that they overwrite the others: first the OSDs that are down, whose addresses can be out of
	// date, then the monitors, and then the OSDs that are up.
	const down, up = false, true
	all := map[string]HostAddrs{}
	s.addOSDs(all, down)
	for _, m := range s.Mon.MonMap.Mons {
		host := shortName(s.Mon.MonMap.Daemons[m.Name].Hostname)
		if addr := daemonAddr(m.Addr); host != "" && addr.IsValid() {
			all[host] = HostAddrs{Public: addr, Cluster: all[host].Cluster}
		}
	}
	s.addOSDs(all, up)
	return all
}

// Listening returns the addresses of the monitors and OSDs that are known to run.
func (s Snapshot) Listening() (all []netip.AddrPort) {
	if !s.HasMon || s.Mon.OSDMap == nil || s.Mon.MonMap == nil {
		return nil
	}

	for _, m := range s.Mon.MonMap.Mons {
		if slices.Contains(s.Mon.Status.Quorum, m.Rank) {
			all = append(all, daemonAddr(m.Addr))
		}
	}

	var up []OSD
	for _, o := range s.Mon.OSDMap.OSDs {
		if o.Up {
			up = append(up, o)
		}
	}
	// The map can show dead OSDs as up, so leave out all OSDs in two cases. The first is that half of the OSDs or more are down: Ceph does
	// not mark the last ones down (mon_osd_min_up_ratio). The second is the flag nodown, with which it marks none down.
	if 2*len(up) <= len(s.Mon.OSDMap.OSDs) || s.Mon.OSDMap.keepsOSDsUp() {
		return all
	}
	for _, o := range up {
		all = append(all, daemonAddr(o.PublicAddr), daemonAddr(o.ClusterAddr))
	}
	return all
}

// addOSDs adds the addresses of OSDs to the map all, by host. The argument up selects the OSDs that are up, or those that are down. If a
// host has several such OSDs, the first one in the OSD map counts.
func (s Snapshot) addOSDs(all map[string]HostAddrs, up Flag) {
	for _, o := range slices.Backward(s.Mon.OSDMap.OSDs) {
		host := shortName(s.Mon.OSDMap.Metadata[o.ID].Hostname)
		addrs := HostAddrs{Public: daemonAddr(o.PublicAddr), Cluster: daemonAddr(o.ClusterAddr)}
		if addrs.Cluster.Addr() == addrs.Public.Addr() {
			addrs.Cluster = netip.AddrPort{}
		}
		if o.Up == up && host != "" && addrs.Public.IsValid() {
			all[host] = addrs
		}
	}
}

// Hosts returns the addresses of each host, with zero for an address that is outside the configured networks. fromMaps is the result of
// Snapshot.Hosts. If it is nil, the addresses of the monitors in ceph.conf are used instead.
func (n Networks) Hosts(fromMaps map[string]HostAddrs) map[string]HostAddrs {
	all := maps.Clone(fromMaps)
	if all == nil {
		all = map[string]HostAddrs{}
		for name, addr := range n.Monitors {
			all[name] = HostAddrs{Public: addr}
		}
	}
	for name, h := range all {
		all[name] = HostAddrs{Public: addrIfInNetworks(h.Public, n.Public), Cluster: addrIfInNetworks(h.Cluster, n.Cluster)}
	}
	return all
}

// addrIfInNetworks returns addr if it is in one of the networks, and zero if not. If networks is nil, it accepts any address: the
// networks may be set in the configuration database of the monitors instead of in ceph.conf.
func addrIfInNetworks(addr netip.AddrPort, networks []netip.Prefix) netip.AddrPort {
	if networks == nil || slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(addr.Addr()) }) {
		return addr
	}
	return netip.AddrPort{}
}

// daemonAddr parses an address such as 10.0.0.1:6801/4711. It returns zero for the empty address of an OSD that has never started.
func daemonAddr(text string) netip.AddrPort {
	text, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimPrefix(text, "v1:"), "v2:"), "/")
	addr, err := netip.ParseAddrPort(text)
	if err != nil || addr.Addr().IsUnspecified() || addr.Port() == 0 {
		return netip.AddrPort{}
	}
	return addr
}

func shortName(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}
