package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// minFailoverTime is the shortest time from the loss of a node, as Prometheus sees it, until HA moves its guests to another node.
const minFailoverTime = 45 * time.Second

// A placement is a span in which a guest was on one node.
type placement struct {
	span
	node string
}

// A placementList has the placements of one guest, sorted by their start.
type placementList []placement

// sort puts the placements in the order of the guest's moves. Two can begin in the same step, as just after a migration, when an exporter
// still lists the guest on its old node. The one that ends first is then the earlier one.
func (s placementList) sort() {
	slices.SortStableFunc(s, func(a, b placement) int { return cmp.Or(compareStarts(a, b), a.to.Compare(b.to)) })
}

// at returns the node on which the guest last arrived at or before t. If t is before all placements, it returns the first node.
func (s placementList) at(t time.Time) string {
	node := ""
	for _, p := range s {
		if node == "" || !p.from.After(t) {
			node = p.node
		}
	}
	return node
}

// movedAway reports whether the guest reached another node by a migration, and not by a failover. That is assumed if it arrived there less
// than minFailoverTime after the outage began, which is too early for HA, or before the time seen. seen is when Prometheus first scraped
// the nodes again after a gap in its data.
func (s placementList) movedAway(outage span, seen time.Time) bool {
	var last placement
	for _, p := range s {
		early := p.from.Before(outage.from.Add(minFailoverTime)) || p.from.Before(seen)
		if early && !p.from.Before(last.from) {
			last = p
		}
	}
	return last.node != "" && last.node != outage.label("node")
}

// leftBefore reports whether the guest had already migrated to another node when an outage began. After a migration, an exporter can list
// the guest on its old node for one more scrape, whereas a lost guest stays listed there until HA moves it. So the guest must be on another
// node one scrape into the outage, and must be gone from the old node before a failover is possible.
func (s placementList) leftBefore(outage span) bool {
	node := outage.label("node")
	has := func(p placement, t time.Time) bool {
		notEnded := p.lasts || p.to.After(t)
		return !p.from.After(t) && notEnded
	}
	arrived := slices.ContainsFunc(s, func(p placement) bool { return p.node != node && has(p, outage.from.Add(scrapeInterval)) })
	stayed := slices.ContainsFunc(s, func(p placement) bool { return p.node == node && has(p, outage.from.Add(minFailoverTime)) })
	return arrived && !stayed
}

// An absence is a time in which a guest did not run.
type absence struct {
	span
	id, name string    // of the guest
	fromNode string    // the node of the guest when the absence began
	toNode   string    // the node of the guest when the absence ended
	ha       bool      // the guest is under HA
	movedAt  time.Time // when the guest got another node; zero if it did not
	ranAt    time.Time // when the guest was first seen running on its new node; zero if it was not
}

func compareVMIDs(a, b absence) int {
	first, _ := pve.ParseGuestID(a.id)
	second, _ := pve.ParseGuestID(b.id)
	return cmp.Compare(first.VMID, second.VMID)
}

// addGuestEvents adds the events about guests, one cluster at a time, because two clusters can have the same VMIDs and node names.
func (b *builder) addGuestEvents() error {
	scraped, err := b.readNodes(`group by (cluster) (up{job="proxmox"})`)
	if err != nil {
		return err
	}
	clusters := map[string]bool{}
	for _, s := range scraped {
		clusters[s.label("cluster")] = true
	}

	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		b.cluster = name
		if err := b.addGuestsOfCluster(); err != nil {
			return err
		}
	}
	return nil
}

// addGuestsOfCluster adds the events about the guests of b.cluster: those lost with their node, those that were off for another reason, and
// those that migrated.
func (b *builder) addGuestsOfCluster() error {
	outages := b.outagesThatAffectGuests()
	facts, err := b.readGuests(b.ctx, outages, b.readLost)
	if err != nil {
		return err
	}
	if err := b.dropUnknownStatus(&facts); err != nil {
		return err
	}

	// Leave out the halted VMs, for which addHaltedVMs adds events. label_replace gives their alerts the label id, such as qemu/100.
	halted := `label_replace(ALERTS{alertname=~"VMStoppedByError|VMPausedAfterMigration"}, "id", "qemu/$1", "vmid", "(.+)")`
	facts.recordedOff, err = b.read(`group by (cluster, id) (quorate:guest_off` + b.allGuests() + ` unless on (cluster, id) ` + halted + `)`)
	if err != nil {
		return err
	}

	lost, stillOff, err := b.addGuestsOfOutages(outages, &facts)
	if err != nil {
		return err
	}
	stopped, reported, err := b.addStoppedGuests(stillOff, &facts)
	if err != nil {
		return err
	}
	if err := b.addOtherAbsences(facts.recordedOff, slices.Concat(lost, reported)); err != nil {
		return err
	}

	b.addMigrations(facts.placements, facts.names, slices.Concat(lost, stopped))
	return nil
}

// outagesThatAffectGuests returns the node outages of b.cluster, except those that may be false. An outage may be false if no node with
// quorum reported the node as offline, and the node did not reboot: it can have been in the cluster all the time.
func (b *builder) outagesThatAffectGuests() (outages []span) {
	for _, outage := range b.outages {
		mayBeFalse := !b.wasMissedByCluster(outage) && b.powerDuring(outage) == keptRunning
		if outage.label("cluster") == b.cluster && !mayBeFalse {
			outages = append(outages, outage)
		}
	}
	return outages
}

// addGuestsOfOutages adds events for the guests that ran on a node when its outage began. It returns the absences of these guests, and
// the spans of facts.off that belong to no outage.
func (b *builder) addGuestsOfOutages(outages []span, facts *guestFacts) (all []absence, unexplained []span, err error) {
	unexplained = slices.Clone(facts.off)
	for i, outage := range outages {
		nodeMayBeOff := b.powerDuring(outage) != keptRunning

		var lost []absence
		for _, guest := range facts.lost[i] {
			if b.hadLeftNode(facts.placements[guest.id], outage) {
				continue
			}

			a := absenceIn(outage, guest, facts)
			if a.movedAt.IsZero() && nodeMayBeOff {
				a.span = facts.untilSeenRunning(a.id, b.untilQuorum(a.span), outages)
				a.span, err = b.whileExportersReportOff(a, facts)
				if err != nil {
					return nil, nil, err
				}
			}
			unexplained, err = b.extendAbsence(&a, unexplained, nodeMayBeOff, facts)
			if err != nil {
				return nil, nil, err
			}
			if !a.movedAt.IsZero() {
				a.toNode = facts.placements[a.id].at(a.to) // if the start fails on the first node, HA tries another one
				a.ranAt = facts.firstRunAfter(a.id, a.to, b.step)
			}
			lost = append(lost, a)
		}

		b.addLostGuests(outage, lost)
		all = append(all, lost...)
	}
	return all, unexplained, nil
}

// untilSeenRunning extends the absence of a guest if the rule quorate:guest_off has it for clearly longer. A node can be back in corosync
// and still start no guest, while Proxmox VE repeats the status from before the loss. A further outage has an event of its own.
func (f *guestFacts) untilSeenRunning(id string, absent span, outages []span) span {
	for _, off := range f.recordedOff {
		if off.label("id") != id || !f.isOneAbsence(absent, off) || off.to.Sub(absent.to) < detectionDelay {
			continue
		}

		isFurther := func(o span) bool { return o.from.After(absent.to) && o.from.Before(off.to) }
		if !slices.ContainsFunc(outages, isFurther) {
			absent.to = off.to
			absent.lasts = off.lasts
		}
	}
	return absent
}

// isOneAbsence reports whether a guest did not run between an absence and a time in which the rule quorate:guest_off has it. After a planned
// reboot, the rule has a guest only when its start has failed.
func (f *guestFacts) isOneAbsence(absent, recorded span) bool {
	return absent.overlaps(recorded) || slices.ContainsFunc(f.off, func(s span) bool {
		return s.label("id") == recorded.label("id") && s.overlaps(absent) && s.overlaps(recorded)
	})
}

// hadLeftNode reports whether a guest that seems to be lost in the outage of a node had in fact migrated away before the outage.
func (b *builder) hadLeftNode(guest placementList, outage span) bool {
	// If a step is as long as a failover, a migration just before the outage cannot be told from a failover.
	if b.step < minFailoverTime && guest.leftBefore(outage) {
		return true
	}

	// If the outage began in a gap of the data, the guest can have migrated in the same gap.
	beganInDataGap := b.isDataGap(outage.from.Add(-b.step), outage.from)
	return beganInDataGap && guest.movedAway(outage, b.firstScrapedAfter(outage.from))
}

// absenceIn returns the absence of a guest in the outage of its node. It ends with the outage, or when the guest gets another node.
func absenceIn(outage span, guest lostGuest, facts *guestFacts) absence {
	node := outage.label("node")
	a := absence{span: outage, id: guest.id, name: facts.names[guest.id], fromNode: node, toNode: node, ha: guest.ha}
	for _, p := range facts.placements[guest.id] {
		if p.node != node && p.from.After(a.from) && p.from.Before(a.to) {
			a.toNode = p.node
			a.movedAt = p.from
			a.to = p.from
			a.lasts = false
		}
	}
	return a
}

// extendAbsence extends the absence of a lost guest. off has the times in which Proxmox VE reported a guest as stopped. Those that continue
// the absence are added to it, and the others are returned. Such a time can begin later than the absence, because Proxmox VE reports the
// guests of a lost node as running for some minutes.
func (b *builder) extendAbsence(a *absence, off []span, nodeMayBeOff bool, facts *guestFacts) (others []span, err error) {
	for _, s := range off {
		continues, err := b.continues(*a, s, facts)
		if err != nil {
			return nil, err
		}
		if !continues {
			others = append(others, s)
			continue
		}

		if nodeMayBeOff {
			s, err = b.untilNextStatus(s, facts)
			if err != nil {
				return nil, err
			}
		}
		if s.to.After(a.to) {
			a.to = s.to
			a.lasts = s.lasts
		}
	}
	return others, nil
}

// addStoppedGuests adds events for guests that were off although their node had no outage. off has these times. The result all has each of
// them as an absence. The result reported has only those that got an event, which a stop on purpose does not.
func (b *builder) addStoppedGuests(off []span, facts *guestFacts) (all, reported []absence, err error) {
	for i, s := range off {
		off[i], err = b.untilNextStatus(s, facts)
		if err != nil {
			return nil, nil, err
		}
	}
	silent, err := b.readNodes(`group by (cluster, node) (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0))`)
	if err != nil {
		return nil, nil, err
	}

	for _, s := range bridgePauses(off, facts.stayedOff) {
		id := s.label("id")
		a := absence{span: s, id: id, name: facts.names[id], fromNode: facts.placements[id].at(s.from.Add(-b.step))}
		all = append(all, a)
		if b.addStoppedGuest(a, facts, silent) {
			reported = append(reported, a)
		}
	}
	return all, reported, nil
}

// stayedOff is called for the pause between two spans in which a guest was off. It reports whether the guest was off during the pause too,
// and only its status was missing. If the pause is longer than maxStatusDelay, the ID is taken to belong to a new guest.
func (f *guestFacts) stayedOff(pause span) bool {
	return pause.length() <= maxStatusDelay && !f.lastRun(pause.label("id"), pause.to).After(pause.from)
}

// addStoppedGuest adds an event for a guest that was off outside of an outage of its node, unless it was stopped on purpose. silent are the
// times in which the exporter of a node did not answer, so that the node's tasks are unknown.
func (b *builder) addStoppedGuest(a absence, facts *guestFacts, silent []span) (reported bool) {
	lastRun := facts.lastRun(a.id, a.from)
	isShort := !a.lasts && a.length() < detectionDelay
	hasMoved := facts.placements[a.id].at(a.to) != a.fromNode
	wasLocked := startsDuring(facts.locks[a.id], a.span, b.step) // a backup or a restart migration locks the guest while it is stopped
	switch {
	case lastRun.IsZero(), a.fromNode == "": // the guest was never seen running, or its node is unknown
		return false
	case b.wasStoppedByTask(a, lastRun, facts.stops[a.id]), startsDuring(b.switchedOff, a.span, detectionDelay):
		return false
	case isShort && wasLocked, isShort && hasMoved:
		return false
	}

	// Say "no task had stopped it" only if that is certain. It is not certain for a short absence, which can be a reboot, whose task does
	// not count as a stop. Nor is it if the node went off or the status was missing, because Prometheus may not have scraped the task.
	nodeWentOff := slices.ContainsFunc(slices.Concat(b.outages, silent), func(o span) bool {
		return o.label("node") == a.fromNode && startsDuring([]span{o}, a.span, 2*detectionDelay)
	})
	statusWasMissing := a.from.Sub(lastRun) > detectionDelay
	text := "%s on %s did not run, and no task had stopped it"
	switch {
	case b.mayHaveRunIsolated(a.fromNode, a.span):
		text = "%s on %s was off or unreachable"
	case isShort, wasLocked, nodeWentOff, startsDuring(b.withoutQuorum, a.span, b.step), statusWasMissing:
		text = "%s on %s did not run"
	}

	b.add("guest", a.span, text, a.name, a.fromNode)
	b.lastEvent().node = a.fromNode
	b.lastEvent().maybeEarlier = statusWasMissing
	return true
}

// wasStoppedByTask reports whether one of the tasks that stopped a guest explains an absence. stops are the times of these tasks, and
// lastRun is the time until which the guest was last seen running.
func (b *builder) wasStoppedByTask(a absence, lastRun time.Time, stops []time.Time) bool {
	const shortRestart = 30 * time.Second // a restart of Prometheus can make lastRun this much too late
	return slices.ContainsFunc(stops, func(stop time.Time) bool {
		isNear := stop.After(lastRun.Add(-detectionDelay-shortRestart)) && stop.Before(a.from.Add(detectionDelay))
		// A task in a gap of the data counts too. Prometheus repeats the last status during the gap, so the guest seems to stop later.
		isInDataGap := b.isDataGap(stop, a.from) || b.isDataGap(stop, lastRun)
		return isNear || isInDataGap
	})
}

// addOtherAbsences adds events for the guests that the rule quorate:guest_off lists. It skips the absences in told, which already have an
// event. Each remaining guest either did not start again after a planned stop, or lost its node during a migration.
func (b *builder) addOtherAbsences(off []span, told []absence) error {
	for _, s := range off {
		known := slices.ContainsFunc(told, func(a absence) bool { return a.id == s.label("id") && a.overlaps(s) })
		isShort := !s.lasts && s.length() < time.Minute
		if known || isShort || startsDuring(b.switchedOff, s, detectionDelay) {
			continue
		}

		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		node, err := b.nodeOfOffGuest(s)
		if err != nil {
			return err
		}

		if b.mayHaveRunIsolated(node, s) {
			b.add("guest", s, "%s on %s was off or unreachable", name, node)
		} else {
			b.add("guest", s, "%s did not run", name)
		}
		b.lastEvent().independent = true
	}
	return nil
}

// nodeOfOffGuest returns the node that the rule quorate:guest_off names at the start of a span.
func (b *builder) nodeOfOffGuest(s span) (string, error) {
	found, err := b.vector(b.ctx, fmt.Sprintf(`quorate:guest_off{cluster=%q, id=%q}`, s.label("cluster"), s.label("id")), s.from)
	if err != nil {
		return "", err
	}
	if len(found) == 0 {
		return "", nil
	}
	return string(found[0].Metric["node"]), nil
}

// addHaltedVMs adds events for VMs that had a QEMU process but did not run, for example after an I/O error.
func (b *builder) addHaltedVMs() error {
	halted, err := b.readFault(fault{selector: metricname.QEMUVMHalted + `{status!~"paused|suspended"}`, value: 1, by: "cluster, vmid, status"})
	if err != nil {
		return err
	}
	for _, s := range halted {
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		b.add("guest", s, "QEMU had stopped %s with the status %s", name, s.label("status"))
		b.lastEvent().independent = true
	}

	paused, err := b.read(`group by (cluster, vmid) (ALERTS{alertname="VMPausedAfterMigration"})`)
	if err != nil {
		return err
	}
	for _, s := range paused {
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		if s.from, err = b.startOfPause(s); err != nil {
			return err
		}
		b.add("guest", s, "%s stayed paused after its migration", name)
		b.lastEvent().independent = true
	}
	return nil
}

// startOfPause returns the first step at which a VM was paused after its migration. The alert about that begins only after a wait.
func (b *builder) startOfPause(alert span) (time.Time, error) {
	expr := fmt.Sprintf(`max(quorate:vm_paused:seconds{cluster=%q, vmid=%q})`, alert.label("cluster"), alert.label("vmid"))
	found, err := b.vector(b.ctx, expr, alert.from)
	if err != nil || len(found) == 0 {
		return alert.from, err
	}

	lasted := time.Duration(found[0].Value) * time.Second
	return later(alert.from.Add(-lasted.Truncate(b.step)), b.from), nil
}

// addMigrations adds events for migrations. A change of node during an absence of the guest is left out: it is a failover or an offline
// move.
func (b *builder) addMigrations(stays map[string]placementList, names map[string]string, absences []absence) {
	type route struct{ from, to string }
	arrivals := map[route][]placement{}
	for _, id := range slices.Sorted(maps.Keys(stays)) {
		places := stays[id]
		for i := 1; i < len(places); i++ {
			source, target := places[i-1], places[i]
			if source.node != target.node && !wasAbsentAt(absences, id, target.from) {
				r := route{source.node, target.node}
				arrivals[r] = append(arrivals[r], target)
			}
		}
	}

	byNodes := func(x, y route) int {
		return cmp.Or(human.CompareNames(x.from, y.from), human.CompareNames(x.to, y.to))
	}
	for _, r := range slices.SortedFunc(maps.Keys(arrivals), byNodes) {
		for _, batch := range splitIntoBatches(arrivals[r]) {
			b.addMigrationBatch(batch, r.from, r.to, names)
		}
	}
}

func compareStarts(a, b placement) int { return a.from.Compare(b.from) }

// wasAbsentAt reports whether one of the absences is of the guest id and includes the time t.
func wasAbsentAt(absences []absence, id string, t time.Time) bool {
	return slices.ContainsFunc(absences, func(a absence) bool { return a.id == id && a.from.Before(t) && !a.to.Before(t) })
}

// splitIntoBatches sorts the arrivals of guests on a node by time, and splits them at each pause of 3 minutes or more.
func splitIntoBatches(arrivals []placement) (batches [][]placement) {
	slices.SortStableFunc(arrivals, compareStarts)
	for i, p := range arrivals {
		if i == 0 || p.from.Sub(arrivals[i-1].from) >= 2*detectionDelay {
			batches = append(batches, nil)
		}
		last := len(batches) - 1
		batches[last] = append(batches[last], p)
	}
	return batches
}

// addMigrationBatch adds one event for guests that migrated one after the other between the same two nodes.
func (b *builder) addMigrationBatch(arrivals []placement, source, target string, names map[string]string) {
	var guests []string
	for _, p := range arrivals {
		if name := names[p.label("id")]; !slices.Contains(guests, name) {
			guests = append(guests, name)
		}
	}

	end := arrivals[len(arrivals)-1].from
	b.events = append(b.events, Event{
		Start:   arrivals[0].from,
		End:     &end,
		Kind:    "migration",
		Cluster: arrivals[0].label("cluster"),
		Text:    fmt.Sprintf("%s moved from %s to %s", strings.Join(guests, ", "), source, target),

		Migrations: len(arrivals),
	})
}
