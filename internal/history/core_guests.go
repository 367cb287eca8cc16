package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// A guestOutage lasts from the first sign of a guest until it is known to run, or to be off on purpose.
type guestOutage struct {
	span
	first     sign // has the reason, and the node
	name      string
	end       outageEnd
	signedFor time.Duration // from the start until the end of the last sign

	hasFailedFailover, hasFailedStart bool
}

// addGuestOutages adds the outages of guests, for a Prometheus without recording rules.
func (b *outageReader) addGuestOutages() error {
	outages := slices.Clone(b.outages)
	restarts, err := b.ofGuests.runs(b.ctx, "max by (cluster, id) ("+b.selector(guestRestartMetric)+")")
	if err != nil {
		return err
	}
	if err := b.addUnseenRestarts(b.timestampsInPeriod(restarts), outages); err != nil {
		return err
	}

	outages = slices.DeleteFunc(outages, guestOutage.isSideEffectOfTask)
	if err := b.readReasonsOf(outages); err != nil {
		return err
	}
	for _, group := range groupOutages(outages) {
		b.addOutageGroup(group)
	}
	return nil
}

// readGuestOutages returns the outages of all guests, sorted by their cluster and their guest.
func (b *outageReader) readGuestOutages() (all []guestOutage, err error) {
	guests, err := b.readSigns()
	if err != nil {
		return nil, err
	}

	byCluster := map[string][]*stretch{}
	byKey := func(x, y guestKey) int { return cmp.Or(cmp.Compare(x.cluster, y.cluster), cmp.Compare(x.id, y.id)) }
	for _, key := range slices.SortedFunc(maps.Keys(guests), byKey) {
		byCluster[key.cluster] = append(byCluster[key.cluster], stretchesOf(guests[key], b.to.Add(b.step))...)
	}

	for _, name := range slices.Sorted(maps.Keys(byCluster)) {
		b.cluster = name
		if err := b.readEnds(slices.Clone(byCluster[name])); err != nil {
			return nil, err
		}

		var signs []sign
		for _, s := range byCluster[name] {
			signs = append(signs, s.signs...)
			if s.end.how != notEnded || s.isLast {
				all = append(all, newGuestOutage(signs, s))
				signs = nil
			}
		}
	}
	return all, nil
}

// newGuestOutage returns the outage that has some signs, and that ends after a stretch.
func newGuestOutage(signs []sign, last *stretch) guestOutage {
	o := guestOutage{span: signs[0].span, first: signs[0], end: last.end, signedFor: last.to.Sub(signs[0].from)}
	name := ""
	for _, s := range signs {
		name = cmp.Or(name, s.label("name"))
		isMoreExact := s.why < o.first.why || s.loss != nil && o.first.loss == nil
		if isMoreExact && s.startsNear(o.from, accuracy) {
			o.first = s
		}
	}
	o.name = guestOf(o.span).Named(name)

	o.lasts = last.end.how == notEnded
	o.to = last.end.at
	if o.lasts {
		o.to = last.next
	}
	return o
}

// isSideEffectOfTask reports whether a guest only seemed to have an outage. A task counts when it has ended, so an exporter can report a
// guest for one scrape while a task shuts it down, or moves a container.
func (o guestOutage) isSideEffectOfTask() bool {
	if o.first.why == lostWithNode || o.first.why == stoppedWithNode || o.signedFor > detectionDelay {
		return false
	}

	switch o.end.how {
	case released, justReleased, removed:
		return true
	case restarted:
		hasMoved := o.end.node != o.first.label("node")
		isStartedLater := o.length() > o.signedFor+accuracy
		// The exporter releases a guest when the task has ended. So a much later start means that its report was cut off by a gap in the data.
		isStartedSoon := o.length() <= o.signedFor+accuracy+maxStatusDelay
		return o.signedFor <= accuracy && isStartedSoon && (hasMoved || isStartedLater)
	}
	return false
}

// readReasonsOf finds out which guests have crashed, and which have failed to start.
func (b *outageReader) readReasonsOf(outages []guestOutage) error {
	if len(outages) == 0 {
		return nil
	}
	failovers, err := b.ofGuests.runs(b.ctx, "group by (cluster, id) ("+b.selector(failoverFailedMetric)+")")
	if err != nil {
		return err
	}
	starts, err := b.ofGuests.runs(b.ctx, "max by (cluster, id) ("+b.selector(metricname.GuestStartFailedTimestamp)+")")
	if err != nil {
		return err
	}

	for i := range outages {
		o := &outages[i]
		isOfGuest := func(s span) bool { return keyOfGuest(s) == keyOfGuest(o.span) }
		o.hasFailedFailover = slices.ContainsFunc(failovers, func(s span) bool { return isOfGuest(s) && s.overlaps(o.span) })
		o.hasFailedStart = slices.ContainsFunc(starts, func(s span) bool {
			at := time.Unix(int64(s.value), 0)
			return isOfGuest(s) && at.After(o.from.Add(-accuracy)) && at.Before(o.to)
		})

		if o.first.why != notRunning || o.signedFor <= accuracy { // a short outage can be the task that reboots the guest
			continue
		}
		ran, err := b.ranUntil(o.span)
		if err != nil {
			return err
		}
		if ran {
			o.first.why = endedWithoutTask
		}
	}
	return nil
}

// ranUntil reports whether the uptime of a guest has advanced right before its outage. The change to 0 is no advance.
func (b *builder) ranUntil(outage span) (bool, error) {
	uptime := withAnyPrefix(metricname.PVEUptimeSeconds, fmt.Sprintf("cluster=%q, id=%q", outage.label("cluster"), outage.label("id")))
	found, err := b.vector(b.ctx, withQuorum("changes("+uptime+"[1m]) > 1"), outage.from)
	return len(found) > 0, err
}

// addUnseenRestarts adds an event for each start of a guest that had ended without a task, unless it ends one of the outages. HA starts a
// guest again within seconds. Only the package reports these starts.
func (b *builder) addUnseenRestarts(starts []occurrence, outages []guestOutage) error {
	type start struct {
		guest guestKey
		at    time.Time
	}
	isDone := map[start]bool{} // a gap in the data repeats a start

	for _, one := range starts {
		s := span{labels: one.labels, from: one.at, to: one.at}
		key := start{keyOfGuest(s), one.at}
		if isDone[key] {
			continue
		}
		isDone[key] = true

		i := slices.IndexFunc(outages, func(o guestOutage) bool {
			return keyOfGuest(o.span) == key.guest && one.at.After(o.from.Add(-accuracy)) && one.at.Before(o.to.Add(accuracy))
		})
		if i >= 0 {
			continue
		}

		name, err := b.coreGuestName(s)
		if err != nil {
			return err
		}
		b.addInstant("guest", s, guestOf(s).Named(name)+" was started again after it had ended without a task")
	}
	return nil
}

// groupOutages groups the outages that have the same text, and that begin and end within one scrape of each other.
func groupOutages(outages []guestOutage) (groups [][]guestOutage) {
	slices.SortStableFunc(outages, func(x, y guestOutage) int { return cmp.Or(x.from.Compare(y.from), x.to.Compare(y.to)) })

	type kind struct {
		cluster, text string
		lasts         bool
	}
	lastGroup := map[kind]int{} // index in groups
	for _, o := range outages {
		key := kind{o.label("cluster"), o.text(""), o.lasts}
		i, known := lastGroup[key]
		if !known || !o.startsNear(groups[i][0].from, scrapeInterval) || o.to.Sub(groups[i][0].to).Abs() > scrapeInterval {
			i = len(groups)
			lastGroup[key] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], o)
	}
	return groups
}

func (b *builder) addOutageGroup(group []guestOutage) {
	first := group[0]
	all := first.span
	var names []string
	slices.SortFunc(group, func(x, y guestOutage) int { return cmp.Compare(guestOf(x.span).VMID, guestOf(y.span).VMID) })
	for _, o := range group {
		names = append(names, o.name)
		all.to = later(all.to, o.to)
	}

	b.add("guest", all, "%s", first.text(strings.Join(names, ", ")))
	e := b.lastEvent()
	e.node = first.first.label("node")
	if loss := first.first.loss; loss != nil {
		e.lostAt = loss.from
	} else {
		e.independent = true
	}
}

// text says why some guests did not work, and how that has ended.
func (o guestOutage) text(guests string) string { return o.withEnding(o.reasonText(guests)) }

// ownText is text for the list of one guest, which need not name it.
func (o guestOutage) ownText() string {
	node := o.first.label("node")
	switch loss := o.first.loss; {
	case o.first.why != lostWithNode && o.first.why != stoppedWithNode:
		return o.text(guestOf(o.span).String())
	case o.end.how == keptProcess:
		return "kept running while " + node + " was not in the cluster"
	case o.first.why == stoppedWithNode:
		return o.withEnding("off after the shutdown of " + node)
	case loss != nil && loss.hasCrashed && !loss.hasStart:
		return o.withEnding("off with " + node + ", for all or a part of this time")
	}
	return o.withEnding("off or unreachable with " + node)
}

func (o guestOutage) withEnding(reason string) string {
	parts := []string{reason}
	switch {
	case o.hasFailedFailover:
		parts = append(parts, "the failover failed")
	case o.hasFailedStart:
		parts = append(parts, "a start failed")
	}

	switch o.end.how {
	case restarted:
		parts = append(parts, "started again on "+o.end.node)
	case released:
		parts = append(parts, "then no longer expected to run")
	case removed:
		parts = append(parts, "then removed")
	}
	return strings.Join(parts, "; ")
}

func (o guestOutage) reasonText(guests string) string {
	node := o.first.label("node")
	switch o.first.why {
	case lostWithNode, stoppedWithNode:
		return o.lossText(guests, node)
	case killedForMemory:
		return fmt.Sprintf("the kernel of %s killed %s for lack of memory", node, guests)
	case endedWithoutTask:
		return fmt.Sprintf("%s on %s ended without a task, as in a crash", guests, node)
	case halted:
		return fmt.Sprintf("%s on %s hung, or was stopped by an error", guests, node)
	case stuck:
		return fmt.Sprintf("%s on %s hung, slept, or stayed frozen or locked", guests, node)
	case pausedByMigration:
		return fmt.Sprintf("%s on %s stayed paused after a migration", guests, node)
	}
	return fmt.Sprintf("%s on %s did not run", guests, node)
}

// lossText does not say "off" alone for a lost node, because its guests run on while it is only cut off.
func (o guestOutage) lossText(guests, node string) string {
	switch loss := o.first.loss; {
	case o.end.how == keptProcess:
		return fmt.Sprintf("guests that kept running while %s was not in the cluster: %s", node, guests)
	case o.first.why == stoppedWithNode:
		return fmt.Sprintf("guests off after the shutdown of %s: %s", node, guests)
	case loss != nil && loss.hasCrashed && !loss.hasStart:
		return fmt.Sprintf("guests off with %s, for all or a part of this time: %s", node, guests)
	}
	return fmt.Sprintf("guests off or unreachable with %s: %s", node, guests)
}
