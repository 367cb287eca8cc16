package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// allGuests selects the guests of the reader's cluster.
func (r reader) allGuests() string {
	return fmt.Sprintf(`{cluster=%q, id=~"(qemu|lxc)/.+"}`, r.cluster)
}

// fromQuorum limits a query to the exporters whose view of the guests can be trusted. It leaves out an exporter in four cases: it does not
// answer, its node has no quorum, it cannot read the API, or its node is in a minority with a forced quorum beside a larger partition.
//
// For the API, quorate_source_up{source="pve"} == 0 is not enough, because it is also 0 if only the requests of another collector fail. So
// the query also requires that the collector pve has not succeeded.
func fromQuorum(series string) string {
	return series + ` unless on (cluster, instance) (
		up{job="proxmox"} == 0 or pve_up{id=~"cluster/.+"} == 0
		or (quorate_source_up{source="pve"} == 0 unless on (cluster, instance) quorate_scrape_collector_success{collector="pve"} == 1)
		or (
			2 * corosync_total_votes <= corosync_configured_votes
			and corosync_quorum_votes < on (cluster) group_left () max by (cluster) (corosync_quorum_votes)
		)
	)`
}

// hadQuorum is appended to a query for a block. It leaves out the values of a node that never had quorum in that block.
const hadQuorum = ` unless on (cluster, instance) max_over_time(pve_up{id=~"cluster/.+"}[BLOCK]) == 0`

// guestFacts are what Prometheus knows about the guests that stopped, moved or lost their node.
type guestFacts struct {
	placements map[string]placementList // by ID
	names      map[string]string        // by ID
	off        []span                   // the times in which Proxmox VE reported a guest as stopped
	on         []span                   // the times in which Proxmox VE reported a guest as running
	locks      map[string][]span        // by ID: the guest's locks around the times at which it stopped
	stops      map[string][]time.Time   // by ID: the times of the tasks that stopped the guest
	lost       [][]lostGuest            // the guests of each node outage, in the order of the outages

	recordedOff []span // the times in which the rule quorate:guest_off had a guest

	listed map[int64]bool // cache of hasStatusAt, by Unix time
}

// A lostGuest ran on a node when the cluster lost it.
type lostGuest struct {
	id string
	ha bool
}

// readGuests reads the facts about the guests of r.cluster. outages are the outages of its nodes, and lostIn returns the guests that ran on
// the node when one of them began.
func (r reader) readGuests(ctx context.Context, outages []span, lostIn func(outage span) ([]lostGuest, error)) (guestFacts, error) {
	running := guestStates{
		inBlock:  `avg by (cluster, id) (avg_over_time(pve_up` + r.allGuests() + `[BLOCK])` + hadQuorum + `)`,
		metric:   metricname.PVEUp,
		atStep:   `max by (cluster, id) (%s)`,
		statesOf: onAndOff,
	}
	placed := guestStates{
		inBlock:  `max by (cluster, id, node, name) (present_over_time(pve_guest_info` + r.allGuests() + `[BLOCK])` + hadQuorum + `)`,
		metric:   metricname.PVEGuestInfo,
		atStep:   `max by (cluster, id, node, name) (%s)`,
		statesOf: func(runs []span) []span { return runs },
	}

	// First pass: the states of all guests in each block.
	f := guestFacts{listed: map[int64]bool{}}
	steady, err := r.readSteady(ctx, "guests", minSteadyOfGuests)
	if err != nil {
		return f, err
	}
	ofStates := r // skips steady periods, so it may read only what quorate:history_steady:guests watches
	ofStates.steady = steady
	runningBlocks, err := ofStates.readBlocks(ctx, running)
	if err != nil {
		return f, err
	}
	placedBlocks, err := ofStates.readBlocks(ctx, placed)
	if err != nil {
		return f, err
	}

	// Only guests that have started, stopped, moved or lost their node need a second pass.
	var ids []string
	for id, states := range runningBlocks {
		if hasSeveralValues(states, "state") {
			ids = append(ids, id)
		}
	}
	for id, states := range placedBlocks {
		if hasSeveralValues(states, "node") {
			ids = append(ids, id)
		}
	}

	for _, node := range outages {
		lost, err := lostIn(node)
		if err != nil {
			return f, err
		}
		f.lost = append(f.lost, lost)
		for _, g := range lost {
			ids = append(ids, g.id)
		}
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)

	// Second pass: the exact times of the states of these guests.
	places, err := ofStates.readExactSpans(ctx, placed, placedBlocks, ids)
	if err != nil {
		return f, err
	}
	f.setPlaces(places)

	runs, err := ofStates.readExactSpans(ctx, running, runningBlocks, ids)
	if err != nil {
		return f, err
	}
	for _, s := range runs {
		if s.label("state") == "off" {
			f.off = append(f.off, s)
		} else {
			f.on = append(f.on, s)
		}
	}
	return f, r.readReasons(ctx, &f)
}

// onAndOff adds the label state="on" or state="off" to the runs of pve_up. The average of a block can be between 0 and 1; such a run is
// returned twice, once with each state.
func onAndOff(runs []span) (states []span) {
	add := func(run span, state model.LabelValue) {
		run.labels = run.labels.Clone()
		run.labels["state"] = state
		states = append(states, run)
	}
	for _, run := range runs {
		if run.value < 1 {
			add(run, "off")
		}
		if run.value > 0 {
			add(run, "on")
		}
	}
	return states
}

// lastRun returns the end of the last span that began before t and in which a guest ran. It is zero if the guest was not seen running.
func (f *guestFacts) lastRun(id string, t time.Time) (end time.Time) {
	for _, s := range f.on {
		if s.from.Before(t) && s.to.After(end) && s.label("id") == id {
			end = s.to
		}
	}
	return end
}

// nextStatus returns the first time from t on at which a guest had a status.
func (f *guestFacts) nextStatus(id string, t time.Time) (next time.Time, found bool) {
	for _, spans := range [][]span{f.on, f.off} { // both count as a status
		for _, s := range spans {
			isEarliest := !found || s.from.Before(next)
			if s.to.After(t) && isEarliest && s.label("id") == id {
				next = s.from
				found = true
			}
		}
	}
	if found && next.Before(t) {
		return t, true
	}
	return next, found
}

// maxStatusDelay is the time for which the status of a guest can be outdated or missing after its node is back.
const maxStatusDelay = 5 * time.Minute

// continues reports whether the span off, in which Proxmox VE reported a guest as stopped, continues the absence a of the same guest. The
// span must begin at most maxStatusDelay after the end of the absence. If the guest was reported as running in between, that status must
// be one from before the absence, which Proxmox VE repeats for at most detectionDelay.
func (b *builder) continues(a absence, off span, f *guestFacts) (bool, error) {
	if off.label("id") != a.id || off.from.Before(a.from) {
		return false, nil
	}

	lastRun := f.lastRun(a.id, off.from)
	switch {
	case !lastRun.After(a.to):
		return off.from.Sub(a.to) <= maxStatusDelay, nil
	case off.from.Sub(a.to) > detectionDelay:
		return false, nil
	}
	hasRun, err := b.hasRestarted(a, lastRun.Add(-b.step))
	return !hasRun, err
}

// hasRestarted reports whether a guest runs at a time, and was started during its absence. The uptime of an old status does not advance.
func (b *builder) hasRestarted(a absence, at time.Time) (bool, error) {
	uptime := fmt.Sprintf(`%s{cluster=%q, id=%q}`, metricname.PVEUptimeSeconds, b.cluster, a.id)
	found, err := b.vector(b.ctx, fmt.Sprintf(`%s < %.0f and idelta(%[1]s[135s]) > 0`, uptime, at.Sub(a.from).Seconds()), at)
	return len(found) > 0, err
}

// firstRunAfter returns the first time from t on at which a guest was seen running, or zero if that was not soon.
func (f *guestFacts) firstRunAfter(id string, t time.Time, step time.Duration) time.Time {
	for _, s := range f.on {
		beganInTime := s.from.Before(t.Add(detectionDelay))
		outlastsStep := s.lasts || s.to.After(t.Add(step))
		if s.label("id") == id && beganInTime && outlastsStep {
			return later(t, s.from)
		}
	}
	return time.Time{}
}

// setPlaces fills f.placements and f.names from the spans of pve_guest_info.
func (f *guestFacts) setPlaces(places []span) {
	f.placements = map[string]placementList{}
	f.names = map[string]string{}
	for _, s := range places {
		id := s.label("id")
		f.placements[id] = append(f.placements[id], placement{s, s.label("node")})
		if s.label("name") != "" || f.names[id] == "" { // Proxmox VE lists the guests of a lost node without their names
			f.names[id] = guestOf(s).Named(s.label("name"))
		}
	}

	for _, stays := range f.placements {
		stays.sort()
	}
}

// readLost returns the guests that ran on a node right before its outage.
func (b *builder) readLost(node span) ([]lostGuest, error) {
	crash, crashed := b.crashOf(node)
	switch {
	case node.startedBefore, crash.neverJoined:
		return nil, nil
	case crashed:
		return b.readLastRunning(b.ctx, node, crash.lastStatus)
	}

	// Read one minute into the outage, or at its last step: by then each exporter has been scraped, and HA has not moved a guest yet.
	recorded := fmt.Sprintf(`quorate:guest_of_absent_node{cluster=%q, node=%q}`, b.cluster, node.label("node"))
	lastStep := node.to.Add(-b.step)
	found, err := b.vector(b.ctx, freshOnly(recorded), earlier(node.from.Add(time.Minute), lastStep))
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return b.readLastRunning(b.ctx, node, node.from.Add(-b.step))
	}

	var lost []lostGuest
	for _, s := range found {
		id := string(s.Metric["id"])
		if !slices.ContainsFunc(lost, func(g lostGuest) bool { return g.id == id }) {
			lost = append(lost, lostGuest{id: id, ha: s.Metric["outcome"] != "no-ha"})
		}
	}
	return lost, nil
}

// readLastRunning returns the guests that Proxmox VE reported as running on a node at a time. It is used for a crash, and for an outage for
// which the exporters have recorded no lost guests.
func (r reader) readLastRunning(ctx context.Context, node span, at time.Time) ([]lostGuest, error) {
	there := fmt.Sprintf(`pve_guest_info{cluster=%q, node=%q, template!="1"}`, r.cluster, node.label("node"))
	ran := fmt.Sprintf(`max by (cluster, id) (%s) and on (cluster, id) max by (cluster, id) (pve_up%s) == 1`, inLastScrape(there), r.allGuests())
	// The query gives a guest under HA the value 2, and any other guest the value 1. It also checks the requested HA state, because a guest
	// has no other HA state while no HA manager runs.
	found, err := r.vector(ctx, fmt.Sprintf(`2 * (%s) and on (cluster, id) (pve_ha_state == 1 or pve_ha_requested_state{state="started"} == 1) or %[1]s`, ran), at)
	if err != nil {
		return nil, err
	}
	var lost []lostGuest
	for _, s := range found {
		lost = append(lost, lostGuest{id: string(s.Metric["id"]), ha: s.Value == 2})
	}
	return lost, nil
}

// readReasons fills f.stops and f.locks, which can explain why a guest stopped. It reads only the blocks in which a span of f.off begins.
func (r reader) readReasons(ctx context.Context, f *guestFacts) error {
	guests := map[int][]string{}
	for _, s := range f.off {
		if s.startedBefore {
			continue
		}
		for _, at := range []time.Time{s.from, s.from.Add(detectionDelay)} {
			block := max(r.blockOf(at), 0)
			guests[block] = append(guests[block], s.label("id"))
		}
	}

	runs, err := r.readSteps(ctx, `max by (cluster, id) (`+metricname.GuestStopTimestamp+`{GUESTS})`, guests)
	if err != nil {
		return err
	}
	f.stops = map[string][]time.Time{}
	for _, run := range runs {
		f.stops[run.label("id")] = append(f.stops[run.label("id")], time.Unix(int64(run.value), 0))
	}

	locks, err := r.readSteps(ctx, `max by (cluster, id) (`+metricname.PVELockState+`{GUESTS}) == 1`, guests)
	f.locks = map[string][]span{}
	for _, s := range locks {
		f.locks[s.label("id")] = append(f.locks[s.label("id")], s)
	}
	return err
}

// guestOf returns the guest that a span is about, from its label vmid or id. If there is no such guest, the Kind of the result is "".
func guestOf(s span) pve.GuestID {
	if vmid := s.label("vmid"); vmid != "" {
		return pve.GuestIDOfKind(pve.KindVM, vmid)
	}
	id, _ := pve.ParseGuestID(s.label("id"))
	return id
}

// nameOf returns the text for a guest, such as "vm:100 (web)", with the name that the guest had at the start of a span.
func (b *builder) nameOf(id pve.GuestID, s span) (string, error) {
	expr := fmt.Sprintf(`group by (name) (last_over_time(pve_guest_info{cluster=%q, id=%q, name!=""}[1h]))`, s.label("cluster"), id.Label())
	found, err := b.vector(b.ctx, expr, s.from)
	if err != nil {
		return "", err
	}
	if len(found) == 0 {
		return id.String(), nil
	}
	return id.Named(string(found[0].Metric["name"])), nil
}
