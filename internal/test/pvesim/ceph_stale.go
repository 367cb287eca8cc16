package pvesim

import (
	"slices"
	"time"
)

// What Ceph reports can be older than what its daemons do.
const (
	// heartbeatGrace is the time until the other OSDs have reported one that does not answer: osd_heartbeat_grace, and one
	// heartbeat.
	heartbeatGrace = 25 * time.Second
	// firstReport is how long a manager that has started waits for the OSDs (four times mgr_stats_period). Until then, the
	// monitors show the last report that they have stored.
	firstReport = 20 * time.Second
)

// listedUp reports whether the OSD map has the OSD as up.
func (o *cephOSD) listedUp() bool {
	return o.up() || o.heldUp || o.n.c.now.Before(o.heldUntil)
}

// applyNodown gives the flag nodown its effect: an OSD that stops is not marked down.
func (s *cephState) applyNodown(now time.Time) {
	for _, o := range s.osds {
		set := o.hasFlag("nodown")
		if o.heldUp && !set && !o.up() {
			o.heldUntil = now.Add(heartbeatGrace)
		}
		o.heldUp = set && o.listedUp()
	}
}

// waitsForDeadOSD reports whether an OSD counts as up although it does not run. Placement groups cannot finish peering then.
func (s *cephState) waitsForDeadOSD() bool {
	return slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.in && o.listedUp() && !o.up() })
}

// storeReport lets the monitors store the states of the placement groups, before a node goes off.
func (s *cephState) storeReport(now time.Time) {
	if s == nil || s.quorum() == nil || now.Before(s.staleUntil) {
		return
	}
	for _, p := range s.pools {
		if p.stored == "" || !s.waitsForDeadOSD() { // with nodown and without writes, the states do not change
			p.stored = s.pgState(p, now)
		}
	}
}

// reportedPGState is the state of a pool's placement groups in `ceph status`.
func (s *cephState) reportedPGState(p *cephPool, now time.Time) string {
	if p.stored != "" && now.Before(s.staleUntil) {
		return p.stored
	}
	return s.pgState(p, now)
}
