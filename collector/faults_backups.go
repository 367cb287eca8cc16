package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

var guestBackupOverdue = NewGauge("quorate_guest_backup_overdue",
	"1 for a running guest whose backup job was due twice since its last backup on the storage, first at least a day ago; then 0 for 10 minutes. "+
		"A failed task, a change of the job or a shutdown of the node begins no such fault. Absent while the tasks or the jobs are not read.",
	"id", "storage")

// addOverdueBackups judges the backups of the guests of the nodes that this exporter watches.
func (s *Scrape) addOverdueBackups(m *Metrics, state cluster.State) {
	byNode := map[string]map[jobKey]watch.JobHealth{}
	var nodes []string
	if state.HasQuorum() && state.Guests != nil {
		nodes = state.NodeNames()
		for node, guests := range s.guestSchedules(state) {
			if evidence, isRead := s.backupEvidence(node, state); isRead {
				byNode[node] = forRunningGuests(evidence.JudgeBackups(guests), state, node)
			}
		}
	}

	for key, isOverdue := range s.exporter.backupFaults.update(byNode, nodes, state.At) {
		m.Add(guestBackupOverdue, boolean(isOverdue), key.id, key.storage)
	}
}

// guestSchedules returns the schedules of the guests of each node for which they were read.
func (s *Scrape) guestSchedules(state cluster.State) map[string][]watch.GuestSchedule {
	byNode := map[string][]watch.GuestSchedule{}
	if own := s.metrics.schedules; own != nil {
		byNode[state.SourceNode] = *own
	}

	if remote := s.metrics.remote; remote != nil && remote.schedules != nil {
		for _, n := range state.Nodes {
			byNode[n.Name] = remote.schedules[n.Name]
		}
	}

	if len(byNode) == 0 {
		return nil
	}
	return s.exporter.sources.Selections.Continue(byNode)
}

// backupEvidence returns what the tasks show about the backups on a node, and whether they were read.
func (s *Scrape) backupEvidence(node string, state cluster.State) (watch.BackupEvidence, bool) {
	if remote := s.metrics.remote; remote != nil {
		return remote.BackupEvidence(node, state.At)
	}

	tasks, sources := s.metrics.tasks, s.exporter.sources
	if tasks == nil || s.Errors["tasks"] != nil {
		return watch.BackupEvidence{}, false
	}

	e := watch.BackupEvidence{Now: state.At, Tasks: *tasks, Replaced: tasks.Replaced, SeesAllNodes: len(state.Nodes) == 1}
	e.LastBackup = tasks.LastRun
	if sources.NodeTime != nil {
		e.Now = e.Now.In(sources.NodeTime().Location())
	}
	if sources.FailedBackups != nil {
		e.Failed = sources.FailedBackups()
	}
	return e, true
}

// forRunningGuests leaves a missing backup undecided unless its guest runs on the node. A template or a guest that is off does not change,
// but it can be off only for the reboot of its node.
func forRunningGuests(judgements map[watch.StoredGuest]watch.JobHealth, state cluster.State, node string) map[jobKey]watch.JobHealth {
	all := make(map[jobKey]watch.JobHealth, len(judgements))
	for stored, judgement := range judgements {
		if judgement != watch.Works {
			if g, _ := state.GuestByID(stored.ID); g.Node != node || !g.IsOn() {
				judgement = watch.Undecided
			}
		}
		all[jobKey{id: stored.ID, storage: stored.Storage}] = judgement
	}
	return all
}

// overdueBackups returns the backups that quorate_guest_backup_overdue reports.
func (f MetricSet) overdueBackups() (all []cluster.OverdueBackup) {
	for s, isOverdue := range f.Each(guestBackupOverdue.Name) {
		if id, ok := pve.ParseGuestID(s.Label("id")); ok && isOverdue == 1 {
			all = append(all, cluster.OverdueBackup{Guest: id, Storage: s.Label("storage")})
		}
	}
	return all
}
