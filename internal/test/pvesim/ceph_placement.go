package pvesim

import (
	"math"
	"slices"
	"strings"
	"time"
)

// Whether a pool serves I/O: what its CRUSH rule finds, and which nodes reach Ceph.

// backfillFull is the used share of an OSD at which it takes no more data from other OSDs (backfillfull_ratio).
const backfillFull = 0.9

// ruleOf returns the CRUSH rule of a pool.
func (s *cephState) ruleOf(p *cephPool) crushRule { return s.rules[max(s.ruleID(p.rule), 0)] }

// bucketOf returns the failure domain of an OSD under a rule, or "" for a host that is in no rack.
func (s *cephState) bucketOf(o *cephOSD, r crushRule) string {
	switch r.domain {
	case "osd":
		return o.name()
	case "rack":
		return s.racks[o.n.name]
	}
	return o.n.name
}

// unmappedPGs counts the placement groups for which the rule finds no OSD. A copy whose draw ends in a host outside the racks is
// skipped without another try ("bad item type" in crush_choose_firstn). A group without any OSD has no primary that could report
// it, so Ceph keeps its last state and HEALTH_OK, while its I/O waits.
func (s *cephState) unmappedPGs(p *cephPool) int {
	r := s.ruleOf(p)
	all, outside := 0, 0
	for _, o := range s.osds {
		if r.class == "" || o.class == r.class {
			all++
			outside += bit(s.bucketOf(o, r) == "")
		}
	}
	if all == 0 {
		return p.pgs
	}
	return int(math.Round(float64(p.pgs) * math.Pow(float64(outside)/float64(all), float64(p.size))))
}

// isRemapped reports whether the rule finds a place for some copies, but not for all. The other copies stay on their old OSDs.
func (s *cephState) isRemapped(p *cephPool) bool {
	r := s.ruleOf(p)
	buckets := map[string]bool{}
	for _, o := range s.osds {
		if bucket := s.bucketOf(o, r); bucket != "" && (r.class == "" || o.class == r.class) {
			buckets[bucket] = true
		}
	}
	return len(buckets) > 0 && len(buckets) < p.size
}

// poolServes reports whether each placement group of a pool can be read and written, whatever Ceph says about it.
func (s *cephState) poolServes(p *cephPool, now time.Time) bool {
	return s.quorum() != nil && !s.flags["pause"] && s.unmappedPGs(p) == 0 && strings.Contains(s.pgState(p, now), "active")
}

// poolShare is the part of the used bytes that belongs to a pool. Each placement group holds the same amount of data.
func (s *cephState) poolShare(p *cephPool) float64 {
	copies := 0
	for _, other := range s.pools {
		copies += other.pgs * other.size
	}
	return float64(p.pgs*p.size) / float64(max(copies, 1))
}

// poolBytes is the raw space that a pool uses.
func (s *cephState) poolBytes(p *cephPool) int64 {
	if s.fill == 0 {
		return int64(p.pgs) << 20
	}
	var used int64
	for _, o := range s.osds {
		used += s.usedOf(o.bytes)
	}
	return int64(s.poolShare(p) * float64(used))
}

// resize gives a pool another number of copies. New ones are made until the OSDs are too full.
func (s *cephState) resize(p *cephPool, size int) {
	growth := s.poolShare(p) * float64(size-p.size) / float64(p.size)
	s.fill = min(s.fill*(1+growth), max(s.fill, backfillFull))
	p.size, p.minSize = size, size-size/2
}

// tickCephNetwork cuts a node off from Ceph while its address in the public network is gone or cannot be reached. Its monitor and
// its OSDs are down for the others then, and recover what they have missed when the address is back.
func (c *Cluster) tickCephNetwork() {
	if c.ceph == nil || c.opt.AskCeph != nil {
		return
	}
	network := c.ceph.conf["public_network"]
	for _, n := range c.nodes {
		if !n.up {
			continue
		}
		reaches := n.reachesNetwork(network)
		if reaches && n.offCeph {
			for _, p := range c.ceph.pools {
				p.healed = c.now.Add(recoveryTime)
			}
		}
		if reaches {
			n.cephNetwork = network
		}
		n.offCeph = !reaches && network != "" && n.cephNetwork == network
	}
}

// reachesNetwork reports whether the node has a working address in one of a list of networks.
func (n *node) reachesNetwork(cidrs string) bool {
	return slices.ContainsFunc(n.addresses, func(a liveAddress) bool { return a.isIn(cidrs) && !n.cutAddresses[a.prefix.Addr().String()] })
}

// reachesCeph reports whether the node's clients and daemons of Ceph can talk to those of other nodes.
func (n *node) reachesCeph() bool { return n.up && !n.disconnected && !n.offCeph }
