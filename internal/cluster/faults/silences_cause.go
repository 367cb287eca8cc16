package faults

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

const (
	// maxSilenceSpread is the longest time between the last reports of nodes that wait for the same storage. An NFS client answers from
	// its cache for up to a minute.
	maxSilenceSpread = 2 * time.Minute
	// lastingSilence is the time after which a node that waits for a storage does so until it reports again. The other nodes can leave
	// meanwhile, and a restart of pvestatd can fail.
	lastingSilence = 4 * time.Minute
)

// AddTo sets WaitsForStorage for the nodes of a state. Their fields Silent and ShutsDown must be set, and so must the Services.
func (s *Silences) AddTo(state *cluster.State) {
	s.mu.Lock()
	defer s.mu.Unlock()

	// If its corosync or pmxcfs fails, a node gets no reports from any other.
	if !state.HasQuorum() || len(state.Down) > 0 {
		return
	}

	now := s.now()
	silent := map[string]*nodeReport{}
	var mayHang []*nodeReport
	for _, n := range state.Nodes {
		report := s.reports[n.Name]
		if !n.Silent || n.ShutsDown || report == nil || !report.isSilent {
			continue
		}

		report.noteDaemon(state.Services[pve.UnitPVEStatd][n.Name], now)
		silent[n.Name] = report
		if !report.isDead() {
			mayHang = append(mayHang, report)
		}
	}

	var common []*nodeReport
	for _, report := range mayHang {
		isCommon := report.beganWithAnotherOf(mayHang)
		if isCommon && now.Sub(report.changedAt) >= lastingSilence {
			report.wasCommon = true
		}
		if isCommon || report.wasCommon {
			common = append(common, report)
		}
	}

	for i, n := range state.Nodes {
		if report := silent[n.Name]; report != nil {
			state.Nodes[i].WaitsForStorage = report.waitsForStorage(common)
		}
	}
}

// noteDaemon takes the state of pvestatd on a silent node. It is "" if the node does not answer, which a storage that hangs can cause.
func (r *nodeReport) noteDaemon(state pve.ServiceState, now time.Time) {
	hasWaitedLong := r.wasCommon || r.daemon == pve.ServiceRunning && now.Sub(r.changedAt) >= lastingSilence
	if state == pve.ServiceRunning || state != "" && !hasWaitedLong {
		r.daemon = state
	}
}

func (r *nodeReport) isDead() bool {
	return r.daemon == pve.ServiceStopped || r.daemon == pve.ServiceFailed
}

// waitsForStorage reports whether a storage probably hangs on a silent node. common are the nodes that have gone silent together.
func (r *nodeReport) waitsForStorage(common []*nodeReport) bool {
	switch {
	case r.daemon == pve.ServiceRunning:
		return true
	case r.isDead() && r.beganWithAnotherOf(common):
		return false // the daemon has probably ended on the others too, as after a bad update
	}
	return common != nil // the cause of a common silence also hits a node whose pvestatd was dead before
}

func (r *nodeReport) beganWithAnotherOf(others []*nodeReport) bool {
	for _, other := range others {
		if other != r && other.changedAt.Sub(r.changedAt).Abs() <= maxSilenceSpread {
			return true
		}
	}
	return false
}
