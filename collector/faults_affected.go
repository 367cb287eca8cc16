package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

var guestAffected = NewGauge("quorate_guest_affected_info",
	"1 for each guest that runs on this node and is hit by a fault. Label effect is storage if one of its storages does not work or probably hangs, "+
		"storage_suspected if its node waits either for its storage or for one without running guests, monitors if it "+
		"has disks in Ceph and the monitors do not answer, and reset if the watchdog is about to reset the node. If a fault of Ceph explains the "+
		"effect storage, label cause is pgs_inactive, too_few_osds, ceph_paused, osd_full or ceph_network.", "node", "id", "name", "effect", "cause")

var nodeLacksCeph = NewGauge("quorate_node_lacks_ceph",
	"1 if this node reaches no monitor of Ceph, and its RBD storage or its Ceph network is down. Else absent.", "node")

const effectStorageSuspected = "storage_suspected"

// addAffectedGuests adds the running guests that a fault hits. It covers only the guests of this node, because a node that cannot reach
// Ceph cannot tell whether the other nodes can.
func (s *Scrape) addAffectedGuests(m *Metrics, state cluster.State) {
	withDisks := s.exporter.withLastDisks(state)
	hanging := verdict.GuestsWithoutStorage(withDisks)
	causes := verdict.CephFaultsOf(withDisks, hanging)
	for _, g := range hanging {
		m.Add(guestAffected, 1, g.Node, g.ID().Label(), g.Name, "storage", string(causes[g.ID()]))
	}
	for _, g := range verdict.GuestsOnSuspectedStorage(state) {
		m.Add(guestAffected, 1, g.Node, g.ID().Label(), g.Name, effectStorageSuspected, "")
	}
	for _, g := range verdict.GuestsOnSilentCeph(state) {
		m.Add(guestAffected, 1, g.Node, g.ID().Label(), g.Name, "monitors", "")
	}
	for _, g := range verdict.GuestsBeforeReset(state, state.SourceNode) {
		m.Add(guestAffected, 1, g.Node, g.ID().Label(), g.Name, "reset", "")
	}
	s.onFullPool = verdict.GuestsThatMayUseFullPool(withDisks)

	if verdict.LacksCeph(state) {
		m.Add(nodeLacksCeph, 1, state.SourceNode)
	}
}

// withLastDisks remembers on which storages the guests have disks, and adds that to a state without quorum, which lacks it. For the guests
// that run on this node it stays true, because their configuration cannot change without quorum.
func (e *Exporter) withLastDisks(state cluster.State) cluster.State {
	switch {
	case state.Failover != nil:
		e.failover.Store(state.Failover)
	case !state.HasQuorum():
		state.Failover = e.failover.Load()
	}
	return state
}

// haLRMs returns the last status of each node's HA local resource manager. If this node has lost quorum, the statuses are from before that
// loss.
func (s *Scrape) haLRMs() []pve.HALRM {
	if s.metrics.ha == nil {
		return nil
	}
	return s.metrics.ha.LRMs
}
