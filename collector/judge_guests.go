package collector

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// maxFailoverTime is the time after which a failover has failed. One normally takes 140 to 200 s.
const maxFailoverTime = 330 * time.Second

var (
	guestDown = NewGauge("quorate_guest_down",
		"1 for a guest that has been in quorate_guest_off_timestamp_seconds for 30 s, with the cause ha, onboot, oom_kill or interrupted. "+
			"0 before and for 10 minutes after that, with the tag no-alert, and while it is in quorate_guest_excused.", "node", "id", "name")
	guestExcused = NewGauge("quorate_guest_excused",
		"1 for a guest that other exporters can wrongly report as down. Either its process runs, and Proxmox VE has an old status. Or it may "+
			"wait for its start: its node has booted less than 15 minutes ago, and still runs a task, such as Start all.", "id")
	failoverFailed = NewGauge("quorate_ha_failover_failed",
		"1 for an HA guest that has not run since the loss of this node, if 330 s have passed or it has the state error. Else absent.", "id", "node")
)

// addGuestsDown adds the guests that should run and do not. tracked has their tags, also while the API does not answer.
func (j *Judge) addGuestsDown(m *Metrics, now time.Time, f Facts, tracked []faults.OffGuest) {
	nodeBoots := f.By(bootTime.Name, "node")
	ongoing := map[string]bool{}
	boots := map[string]time.Time{}
	for outage, since := range f.Each(guestOffAt.Name) {
		ongoing[outage.Label("id")] = since > 0
		if faults.Cause(outage.Label("cause")) != faults.Interrupted { // no boot starts such a guest
			boots[outage.Label("id")] = time.Unix(int64(nodeBoots[outage.Label("node")]), 0) // 1970 if it is unknown
		}
	}
	j.outages.Observe(now, ongoing, boots)

	mayBeOff := map[string]bool{}
	for _, g := range tracked {
		mayBeOff[g.ID.Label()] = g.NoAlert
	}
	starting := f.nodesThatStartGuests(now)
	excused := f.excusedGuests(starting)
	for id := range excused {
		m.Add(guestExcused, 1, id)
	}

	for outage := range f.Each(guestOffAt.Name) {
		node, id := outage.Label("node"), outage.Label("id")
		if faults.Cause(outage.Label("cause")).IsFault() {
			hasExcuse := mayBeOff[id] || excused[id] || starting[node]
			m.Add(guestDown, boolean(j.outages.IsConfirmed(id) && !hasExcuse), node, id, outage.Label("name"))
		}
	}
}

// nodesThatStartGuests returns the nodes whose guests may wait for their turn to start.
func (f Facts) nodesThatStartGuests(now time.Time) map[string]bool {
	boots := f.By(bootTime.Name, "node")
	starting := map[string]bool{}
	for tasks, count := range f.Each(tasksRunning.Name) {
		node := tasks.Label("node")
		if boot, known := boots[node]; known && cluster.StartsGuests(now.Sub(time.Unix(int64(boot), 0)), count > 0) {
			starting[node] = true
		}
	}
	return starting
}

// excusedGuests returns the IDs of the guests that have a process despite their status, or are on one of the nodes in starting.
func (f Facts) excusedGuests(starting map[string]bool) map[string]bool {
	excused := map[string]bool{}
	for g, hasProcess := range f.Each(guestProcessUp.Name) {
		if hasProcess == 1 {
			excused[g.Label("id")] = true
		}
	}

	for g := range f.Each(pveOnBoot.Name) { // it has each guest of the node, also without the API
		if starting[g.Label("node")] {
			excused[g.Label("id")] = true
		}
	}
	return excused
}

func (m *Metrics) addFailedFailovers(f Facts) {
	givenUp := map[string]bool{}
	for c, seconds := range f.Each(haCondition.Name) {
		if c.Label("condition") == string(hawatch.KindError) && seconds > 0 {
			givenUp[c.Label("id")] = true
		}
	}

	for c, seconds := range f.Each(haCondition.Name) {
		isLost := c.Label("condition") == string(hawatch.KindLost) && seconds > 0
		if isLost && (givenUp[c.Label("id")] || seconds >= maxFailoverTime.Seconds()) {
			m.Add(failoverFailed, 1, c.Label("id"), c.Label("node"))
		}
	}
}
