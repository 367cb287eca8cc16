package collector

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A stateUse says for what the state of a scrape is assembled.
type stateUse int

const (
	// forMetrics is the input of the fault tracker and the other derived metrics. Each scrape needs it, so it has only what they read.
	forMetrics stateUse = iota
	// forVerdict is the whole state, with the results of the fault tracker.
	forVerdict
)

// assembleState returns the state of the cluster in this scrape. It combines the metrics in f, the data that the collectors pass on
// beside their metrics, and what the exporter remembers. corrected are the guests whose process contradicts their status in the API.
func (s *Scrape) assembleState(f MetricSet, at time.Time, use stateUse) (state cluster.State, corrected []pve.Guest) {
	e := s.exporter
	if use == forVerdict {
		state = f.ClusterState(at)
	} else {
		state = f.readFaultState(at).State
	}

	state.SourceNode = cmp.Or(e.sources.Node, state.SourceNode)
	state.SetNormal(e.settings(f))
	state.Failover = s.Failover()
	state.Agents = s.haLRMs()
	corrected = s.applyProcesses(&state)
	if remote := s.metrics.remote; remote != nil {
		corrected = remote.addTo(&state)
	}
	s.addServices(&state)
	s.addSilences(&state)
	s.addWorkingStorages(&state)
	state.Headroom.WithoutBackupJob = s.guestsWithoutJob(f)

	if use == forMetrics {
		if slices.Contains(e.Names(), "ceph") {
			state.Ceph = s.recentCeph(state.Ceph, at)
		}
		return state, corrected
	}

	s.faults.AddTo(&state)
	state.Inside = s.inside.Inside
	state.Stuck = f.stuckGuests()
	state.ClockErrors = f.clockErrors()
	state.QuorumAt = s.quorumAt
	omitRareFlaps(state, f)
	if state.Remote {
		s.addRemoteErrors(&state, f)
	}
	if remote := s.metrics.remote; remote != nil {
		remote.addWarnings(&state, f)
	}
	e.noteCephAnswer(state.Ceph, s.gatheredAt)
	if meter := e.sources.Links; meter != nil {
		state.Probes = meter.recent.summary(at)
	}
	return state, corrected
}
