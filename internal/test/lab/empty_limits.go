package lab

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// cannotBuild begins each refusal of something that Proxmox VE can do, but a bare lab cannot.
const cannotBuild = "the demo cannot build this: "

// maxPoolPGs keeps a pool from using up the machine: all OSDs run on it.
const maxPoolPGs = 512

// checkBuildable is pvesim.Options.Refuse. It refuses a request before it changes anything, so that a corrected cluster
// file can be applied afterwards.
func (l *Lab) checkBuildable(c pvesim.Change) error {
	if err := l.findLimit(c); err != nil {
		return fmt.Errorf("%s%w", cannotBuild, err)
	}
	return nil
}

func (l *Lab) findLimit(c pvesim.Change) error {
	const ceph = "/nodes/{node}/ceph/"
	switch c.Call {
	case "POST /cluster/config", "POST /cluster/config/join":
		return cmp.Or(l.checkJoinOrder(c.Node), l.checkLinks(c))
	case "DELETE /cluster/config/nodes/{node}":
		return errors.New("a node cannot leave its real corosync cluster (start the demo again)")
	case "POST " + ceph + "init":
		return l.checkCephNetworks(c)
	case "POST " + ceph + "mds/{name}", "POST " + ceph + "fs/{name}":
		return errors.New("its Ceph has no metadata servers and no CephFS (remove ceph.mds and ceph.filesystems from the cluster file)")
	case "POST " + ceph + "pool", "PUT " + ceph + "pool/{name}":
		return checkPool(c)
	}
	return nil
}

func (l *Lab) checkJoinOrder(node int) error {
	m, err := l.made()
	if err != nil {
		return err
	}
	if next := m.Members + 1; node > next {
		return fmt.Errorf("its machines enter the cluster in the order of their names, and the next is %s, not %s (sort the nodes in the cluster file)",
			NodeName(next), NodeName(node))
	}
	return nil
}

// checkLinks accepts the two links of corosync with the addresses that the lab's node has.
func (l *Lab) checkLinks(c pvesim.Change) error {
	const proxmoxLinks = 8
	for link := range proxmoxLinks {
		want := ""
		if link <= Link1 {
			want = l.Addr(c.Node, link).String()
		}
		if linkAddress(c.Params[fmt.Sprint("link", link)]) != want {
			return fmt.Errorf("corosync on %s has exactly two links, 0 at %s and 1 at %s (write these into the cluster file)",
				NodeName(c.Node), l.Addr(c.Node, Link0), l.Addr(c.Node, Link1))
		}
	}
	return nil
}

// linkAddress returns the address in a parameter such as "address=10.77.0.1,priority=10" or "10.77.0.1".
func linkAddress(param string) string {
	for part := range strings.SplitSeq(param, ",") {
		if address := strings.TrimPrefix(part, "address="); !strings.Contains(address, "=") {
			return address
		}
	}
	return ""
}

func (l *Lab) checkCephNetworks(c pvesim.Change) error {
	want := netip.PrefixFrom(l.Addr(0, Link1), 24).String()
	if c.Params["network"] != want || cmp.Or(c.Params["cluster-network"], want) != want {
		return fmt.Errorf("its Ceph uses only the network %s (write ceph: public+cluster for this network in the cluster file)", want)
	}
	return nil
}

func checkPool(c pvesim.Change) error {
	if c.Params["erasure-coding"] != "" {
		return errors.New("its pools are replicated (remove erasure from the pool in the cluster file)")
	}
	if pgs, err := strconv.Atoi(c.Params["pg_num"]); err == nil && pgs > maxPoolPGs {
		return fmt.Errorf("a pool has at most %d placement groups (write a smaller pgNum into the cluster file)", maxPoolPGs)
	}
	return nil
}
