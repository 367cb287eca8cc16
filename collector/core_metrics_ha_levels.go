package collector

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

var haLevel = NewGauge("quorate_ha_guest_level",
	"For each HA guest: 0 it runs, 1 stopped, 2 starting or moving, 3 recovering, 4 frozen, 5 down, 6 error. Absent if that is unknown. "+
		"Label witness is true if this exporter would see that the guest is halted.", "id", "witness")

// The values of haLevel.
const (
	haLevelRuns = iota
	haLevelStopped
	haLevelMoves
	haLevelRecovers
	haLevelFrozen
	haLevelDown
	haLevelError
)

// haLevels has the worst level of each HA guest, by its ID.
type haLevels map[string]int

func (all haLevels) raise(id string, level int) { all[id] = max(all[id], level) }

// addHALevels adds haLevel. HA's own state is not enough: it stays "started" for minutes after the loss of a node, and for a guest that has
// crashed or is halted. m must have the outages and the failed failovers.
func (m *Metrics) addHALevels(f MetricSet) {
	all := haLevels{}
	all.noteStates(f)
	for id := range f.failovers() {
		all.raise(id, haLevelRecovers)
	}
	for id := range m.families.By(failoverFailed.Name, "id") {
		all.raise(id, haLevelDown)
	}

	requested := f.States(haRequestedState.Name)
	if len(requested)+len(all) == 0 {
		return
	}
	listedOn, placedOn := f.nodesOf(pveGuestInfo), f.nodesOf(haServiceNode)
	up, offline := f.By(pveUp.Name, "id"), f.listedOffline()
	halted := m.haltedVMs(f, offline)
	for id, request := range requested {
		node, isPlaced := placedOn[id]
		if !isPlaced { // as without a master
			node = listedOn[id]
		}
		switch runs, hasStatus := up[id]; {
		case request != string(pve.HARequestStarted):
		case halted[id]:
			all.raise(id, haLevelDown)
		case offline[node]:
			all.raise(id, haLevelRecovers)
		case hasStatus && runs == 0:
			all.raise(id, haLevelMoves)
		case hasStatus && !offline[listedOn[id]]:
			all.raise(id, haLevelRuns)
		}
	}

	// Only the exporter of its node, or one with a token, sees that a guest is halted.
	_, hasToken := f.One(remoteUp.Name)
	running := f.By(guestsRunning.Name, "node")
	for id, level := range all {
		_, isOwn := running[listedOn[id]]
		_, hasStatus := up[id]
		m.Add(haLevel, float64(level), id, strconv.FormatBool(hasStatus && !offline[listedOn[id]] && (hasToken || isOwn)))
	}
}

func (all haLevels) noteStates(f MetricSet) {
	for id, state := range f.States(haState.Name) {
		if strings.HasPrefix(id, "node/") {
			continue
		}
		switch pve.HAState(state) {
		case pve.HAServiceError:
			all.raise(id, haLevelError)
		case pve.HAServiceFreeze:
			all.raise(id, haLevelFrozen)
		case pve.HAServiceMigrate, pve.HAServiceRelocate:
			all.raise(id, haLevelMoves)
		case pve.HAServiceStopped:
			all.raise(id, haLevelStopped)
		}
	}
}

// nodesOf returns the label node of a metric by its label id.
func (f MetricSet) nodesOf(family *Family) map[string]string {
	nodes := make(map[string]string, len(f[family.Name].GetMetric()))
	for s := range f.Each(family.Name) {
		nodes[s.Label("id")] = s.Label("node")
	}
	return nodes
}

// haltedVMs returns the IDs of the VMs that are halted. The statuses of an offline node are old.
func (m *Metrics) haltedVMs(f MetricSet, offline map[string]bool) map[string]bool {
	halted := map[string]bool{}
	for s := range f.Each(guestStatus.Name) {
		halted[s.Label("id")] = pve.GuestStatus(s.Label("status")).Activity() == pve.Faulted && !offline[s.Label("node")]
	}
	for s := range m.families.Each(guestOutage.Name) {
		if s.Label("state") == string(outageHalted) {
			halted[s.Label("id")] = true
		}
	}
	return halted
}
