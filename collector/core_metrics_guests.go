package collector

import (
	"cmp"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
)

// minGuestAlertTime is the time for which a guest must be in quorate_guest_down before its alert can fire, less the jitter of a scrape.
const minGuestAlertTime = 25 * time.Second

// excusedByFailover is the label reason of a guest that is off, and that the alert about its failover reports.
const excusedByFailover = "failover"

// Why a guest that is off although it should run does not count as down.
const (
	reasonNoAlertTag  faults.Reason = "it has the tag no-alert"
	reasonHasProcess  faults.Reason = "its process runs, and Proxmox VE has an old status"
	reasonNodeStarts  faults.Reason = "its node has booted less than 15 minutes ago, and still runs a task, such as Start all"
	reasonInFailover  faults.Reason = "the alert about its failover reports it"
	reasonUnconfirmed faults.Reason = "it has not been seen off for long enough"
)

var (
	guestDown = NewGauge("quorate_guest_down",
		"1 for a guest that is in quorate_guest_off_timestamp_seconds with the cause ha, onboot, oom_kill or interrupted, "+
			"or with node_lost after a failed start on another node: at once after its last failed start, 30 s after a crash, else after 150 s. "+
			"0 before and for 10 minutes after that, with the tag no-alert, and while it "+
			"is in quorate_guest_excused. 2 in the first 90 s after its fourth outage, if it has not run for longer between them.", "node", "id", "name")
	guestExcused = NewGauge("quorate_guest_excused",
		"1 for a guest that other exporters can wrongly report as down. Either its process runs, and Proxmox VE has an old status. Or it may "+
			"wait for its start: its node has booted less than 15 minutes ago, and still runs a task, such as Start all. "+
			"With the reason failover, it is off and has not run since the loss of its node: see quorate_ha_failover_failed.", "id", "reason")
)

// guestFailsRepeatedly is the value of guestDown for a guest that runs between two outages.
const guestFailsRepeatedly = 2

// addGuestsDown adds the guests that should run and do not. tracked has their tags, also while the API does not answer.
//
// It returns the guests that still wait for their confirmation, although they have been off for longer, as after their time to start.
func (j *CoreMetrics) addGuestsDown(m *Metrics, now time.Time, f MetricSet, tracked *faults.TrackerResult) (overdue outages) {
	starting := f.nodesThatStartGuests(now)
	readings := f.outageReadings(tracked, starting)
	j.outages.Observe(now, readings)

	tagged := map[string]faults.Reason{}
	failsOnNewNode := map[string]bool{}
	for _, g := range tracked.Off {
		if g.NoAlert {
			tagged[g.ID.Label()] = reasonNoAlertTag
		}
		failsOnNewNode[g.ID.Label()] = g.FailsOnNewNode
	}
	excused := f.excusedGuests(starting)
	maps.DeleteFunc(excused, func(id string, why faults.Reason) bool {
		return why == reasonNodeStarts && readings[id].Evidence == faults.StartFailed
	})
	for id := range excused {
		m.Add(guestExcused, 1, id, "")
	}

	failovers := f.failovers()
	downSince := map[string]time.Time{}
	j.excuses = map[string]faults.Reason{}
	overdue = outages{}
	tasks := f.By(tasksRunning.Name, "node")
	for outage, since := range f.Each(guestOffAt.Name) {
		node, id := outage.Label("node"), outage.Label("id")
		if !faults.Cause(outage.Label("cause")).IsFault() && !failsOnNewNode[id] {
			continue
		}

		excuse := cmp.Or(tagged[id], excused[id])
		if readings[id].AwaitsTurn {
			excuse = cmp.Or(excuse, reasonNodeStarts)
		}
		hasExcuse := excuse != ""
		offFor := now.Sub(time.Unix(int64(since), 0))
		_, knowsExcuses := tasks[node]
		if since > 0 && offFor > faults.GuestDownDelay && !j.outages.IsConfirmed(id) && knowsExcuses && !hasExcuse {
			overdue.note(id, node, outageOff)
		}

		isDown := j.outages.IsConfirmed(id) && !hasExcuse
		reportedAt := cmp.Or(j.downSince[id], now)
		mayHaveAlert := now.Sub(reportedAt) >= minGuestAlertTime // an excuse would end that alert
		if isDown && since > 0 && !mayHaveAlert && failovers[id].explainsOutage(offFor) {
			m.Add(guestExcused, 1, id, excusedByFailover)
			excuse = reasonInFailover
			isDown = false
		}

		if isDown {
			downSince[id] = reportedAt
		} else if since > 0 {
			j.excuses[id] = cmp.Or(excuse, reasonUnconfirmed)
		}

		value := boolean(isDown)
		if j.outages.FailsRepeatedly(id) && !hasExcuse { // so that the wait of its alert does not begin again
			value = guestFailsRepeatedly
		}
		m.Add(guestDown, value, node, id, outage.Label("name"))
	}
	j.downSince = downSince
	return overdue
}

// outageReadings returns the outages of a scrape, by the ID of their guest. starting has the nodes whose guests may wait for their turn.
func (f MetricSet) outageReadings(tracked *faults.TrackerResult, starting map[string]faults.Reason) map[string]faults.OutageReading {
	evidence := map[string]faults.OutageEvidence{}
	for _, g := range tracked.Off {
		evidence[g.ID.Label()] = g.Evidence
	}
	stopped := map[string]time.Time{}
	for _, g := range tracked.Guests {
		if !g.Stopped.IsZero() {
			stopped[pve.GuestID{Kind: g.Kind, VMID: g.VMID}.Label()] = g.Stopped
		}
	}

	boots := f.By(bootTime.Name, "node")
	all := map[string]faults.OutageReading{}
	for outage, since := range f.Each(guestOffAt.Name) {
		id, node := outage.Label("id"), outage.Label("node")
		r := faults.OutageReading{Stopped: stopped[id], Evidence: evidence[id], AwaitsTurn: starting[node] != "" && evidence[id] != faults.StartFailed}
		if since > 0 {
			r.Since = time.Unix(int64(since), 0)
		}
		if faults.Cause(outage.Label("cause")) != faults.Interrupted { // no boot starts such a guest
			r.Boot = time.Unix(int64(boots[node]), 0) // 1970 if it is unknown
		}
		all[id] = r
	}
	return all
}

// addExcuses adds why each guest that was off in the last scrape does not count as down, by its ID.
func (j *CoreMetrics) addExcuses(all map[string]faults.Reason) {
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.Copy(all, j.excuses)
}

// nodesThatStartGuests returns the nodes whose guests may wait for their turn to start, with that excuse.
func (f MetricSet) nodesThatStartGuests(now time.Time) map[string]faults.Reason {
	boots := f.By(bootTime.Name, "node")
	starting := map[string]faults.Reason{}
	for tasks, count := range f.Each(tasksRunning.Name) {
		node := tasks.Label("node")
		if boot, known := boots[node]; known && cluster.StartsGuests(now.Sub(time.Unix(int64(boot), 0)), count > 0) {
			starting[node] = reasonNodeStarts
		}
	}
	return starting
}

// excusedGuests returns, by ID, the excuses of the guests that have a process despite their status, or are on one of the nodes in starting.
func (f MetricSet) excusedGuests(starting map[string]faults.Reason) map[string]faults.Reason {
	excused := map[string]faults.Reason{}
	for g, hasProcess := range f.Each(guestProcessUp.Name) {
		if hasProcess == 1 {
			excused[g.Label("id")] = reasonHasProcess
		}
	}

	for g := range f.Each(pveOnBoot.Name) { // it has each guest of the node, also without the API
		if excuse, isStarting := starting[g.Label("node")]; isStarting {
			excused[g.Label("id")] = excuse
		}
	}
	return excused
}
