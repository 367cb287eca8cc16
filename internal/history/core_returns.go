package history

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// maxSignLag is how long an exporter can report a guest as off after its start, because it does not trust the first status of a node.
const maxSignLag = 75 * time.Second

// A stretch is a time in which a guest had a sign without interruption. If the guest was not seen to run afterwards, its outage goes on.
type stretch struct {
	span
	signs    []sign
	next     time.Time // the start of the guest's next stretch, or the end of the period
	isLast   bool      // the guest has no next stretch
	released time.Time // when an exporter first reported after the stretch that the outage is over; zero if none did
	end      outageEnd
}

// An outageEnd says when and how the outage of a guest has ended.
type outageEnd struct {
	how  ending
	at   time.Time
	node string // on which the guest runs
}

type ending int

const (
	notEnded     ending = iota
	restarted           // it runs with a new process
	keptProcess         // it runs with the process that it had before
	released            // it is still off, but it need not run any more
	justReleased        // it runs or need not run, and its status does not show yet which
	removed
)

// isDue reports whether a status before a time can show the end of the outage.
func (s *stretch) isDue(until time.Time) bool { return s.to.Add(-maxSignLag).Before(until) }

// stretchesOf joins the signs of a guest that overlap. end is the end of the period.
func stretchesOf(g *guestSigns, end time.Time) (all []*stretch) {
	for _, s := range g.signs {
		if len(all) == 0 || s.from.After(all[len(all)-1].to) {
			all = append(all, &stretch{span: s.span})
		}
		last := all[len(all)-1]
		last.signs = append(last.signs, s)
		last.to = later(last.to, s.to)
	}

	for i, s := range all {
		s.next = end
		s.isLast = i == len(all)-1
		if !s.isLast {
			s.next = all[i+1].from
		}
		for _, r := range g.released {
			isOfThisOutage := r.from.After(s.from) && r.from.Before(s.next) && r.to.After(s.to)
			if at := later(r.from, s.to); isOfThisOutage && (s.released.IsZero() || at.Before(s.released)) {
				s.released = at
			}
		}
	}
	return all
}

// guestStatuses are the answers to statusQuery. The value of a span is an uptime in seconds, or 0 if the guest does not run.
type guestStatuses struct {
	byGuest map[string][]span // by ID
	listed  map[string][]span // by node: the times in which its guests were listed
}

// statusQuery returns the uptime and the node of some guests. Further series without the label id show which nodes were listed.
func statusQuery(cluster, guests string) string {
	info := withQuorum(withAnyPrefix(metricname.PVEGuestInfo, guests))
	uptime := fmt.Sprintf("max by (cluster, job, instance, id) (%s)", withAnyPrefix(metricname.PVEUptimeSeconds, guests))
	nodes := withQuorum(withAnyPrefix(metricname.PVEUp, fmt.Sprintf(`cluster=%q, id=~"node/.+"`, cluster)))
	return fmt.Sprintf(`max by (cluster, id, node) (%s * on (cluster, job, instance, id) group_left () %s) or 0 * group by (cluster, id, node) %[1]s
		or group by (cluster, node) (label_replace(%[3]s, "node", "$1", "id", "node/(.+)") and on (cluster, job, instance) %[4]s{collector="pve"} == 1)`,
		info, uptime, nodes, metricname.ScrapeCollectorSuccess)
}

// A pace says how the statuses of guests are read after their stretches. An uptime gives the exact start of a guest at any step. A longer
// step only misses a run that is shorter than two steps.
type pace struct {
	window     time.Duration // of one query
	maxWindows int           // for one stretch
	fineGuests int           // up to this number of guests in a window are read at each scrape
	step       time.Duration // for more guests
}

const (
	// statusLead is how long before the end of a stretch its guest is read, so that a first status is there for the comparison.
	statusLead = maxSignLag + 2*time.Minute
	// fineTail is the end of the period that is always read at each scrape, so that a start shows at once.
	fineTail = 4 * time.Minute
)

// readEnds sets the end of each stretch of the cluster b.cluster. Most guests run again within hours, and the others can be off for months.
func (b *outageReader) readEnds(open []*stretch) error {
	late, err := b.followGuests(open, pace{window: 30 * time.Minute, maxWindows: 6, fineGuests: 20, step: 2 * time.Minute})
	if err != nil {
		return err
	}
	_, err = b.followGuests(late, pace{window: 24 * time.Hour, maxWindows: math.MaxInt, step: 10 * time.Minute})
	return err
}

// followGuests reads a guest only from the end of a stretch until it has the answer, and all guests of a window together. It returns the
// stretches that have no end after p.maxWindows.
func (b *outageReader) followGuests(open []*stretch, p pace) (late []*stretch, err error) {
	seen := guestStatuses{byGuest: map[string][]span{}, listed: map[string][]span{}}
	windows := map[*stretch]int{}
	withQuorum := b.timesSeen(b.cluster, sawQuorum)
	end := b.to.Add(b.step)

	for from := b.from; len(open) > 0; {
		first := slices.MinFunc(open, func(x, y *stretch) int { return x.to.Compare(y.to) })
		from = later(from, first.to.Add(-statusLead).Truncate(b.step))
		if i := slices.IndexFunc(withQuorum, func(s span) bool { return s.to.After(from) }); i >= 0 {
			from = later(from, withQuorum[i].from)
		} else {
			from = end
		}
		until := earlier(from.Add(p.window), end)

		var ids []string
		for _, s := range open {
			if s.to.Add(-statusLead).Before(until) {
				ids = append(ids, s.label("id"))
				windows[s]++
			}
		}
		step := b.step
		if len(ids) > p.fineGuests {
			step = p.step
		}
		if err := b.readStatuses(&seen, ids, from, until, step); err != nil {
			return nil, err
		}

		open = slices.DeleteFunc(open, func(s *stretch) bool {
			if s.isDue(until) {
				s.end = seen.endOf(s, until, step)
			}
			isDone := s.end.how != notEnded || !until.Before(s.next)
			if !isDone && windows[s] >= p.maxWindows {
				late = append(late, s)
				return true
			}
			return isDone
		})
		from = until
	}
	return late, nil
}

// readStatuses adds the statuses of some guests between two times.
func (b *outageReader) readStatuses(seen *guestStatuses, ids []string, from, until time.Time, step time.Duration) error {
	coarse := b.reader
	coarse.step = step
	tail := from
	if step > b.step {
		tail = from.Add(max(earlier(until, b.to.Add(-fineTail)).Sub(from), 0).Truncate(step))
	}

	var all []span
	for some := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(ids))), guestsPerQuery) {
		query := statusQuery(b.cluster, fmt.Sprintf("cluster=%q, %s", b.cluster, oneOf("id", some...)))
		for _, r := range []reader{coarse.between(from, tail), b.between(tail, until)} {
			runs, err := r.runs(b.ctx, query)
			if err != nil {
				return err
			}
			all = append(all, runs...)
		}
	}
	seen.add(all)
	return nil
}

func (g *guestStatuses) add(runs []span) {
	slices.SortStableFunc(runs, func(x, y span) int { return x.from.Compare(y.from) })
	for _, run := range runs {
		if id := run.label("id"); id != "" {
			g.byGuest[id] = append(g.byGuest[id], run)
		} else {
			g.listed[run.label("node")] = append(g.listed[run.label("node")], run)
		}
	}
}

// endOf returns how the outage of a stretch has ended, as far as the statuses before readUntil show that.
func (g *guestStatuses) endOf(s *stretch, readUntil time.Time, step time.Duration) outageEnd {
	// A person who repairs an HA guest disables it first. So a release ends an outage only if no start or further sign follows soon.
	until := earlier(s.next, readUntil)
	withoutStart := notEnded
	if !s.released.IsZero() {
		limit := s.released.Add(maxStatusDelay)
		switch {
		case !limit.After(until):
			withoutStart = released
		case s.isLast && until.Equal(s.next): // the period ends before the limit
			withoutStart = justReleased
		}
		until = earlier(until, limit)
	}

	run := g.firstRun(s, until, step)
	gone := g.firstRemoval(s, until, step)
	switch {
	case gone.how == removed && (run.how == notEnded || gone.at.Before(run.at)):
		return gone
	case run.how == notEnded && withoutStart != notEnded:
		return outageEnd{how: withoutStart, at: s.released}
	}
	return run
}

// firstRun returns when a guest was first seen to run after a stretch. Proxmox VE repeats the last status of a lost node, and Prometheus
// its last sample. So a guest runs only if its uptime advances. That also shows the time of its start, even after a gap in the data.
func (g *guestStatuses) firstRun(s *stretch, until time.Time, step time.Duration) outageEnd {
	nodeHasBooted := slices.ContainsFunc(s.signs, func(one sign) bool { return one.loss != nil && one.loss.hasCrashed })
	previous := map[string]span{} // by node
	for _, status := range g.byGuest[s.label("id")] {
		node := status.label("node")
		before := previous[node]
		previous[node] = status
		advances := before.value > 0 && status.value > before.value
		if !advances || status.from.Before(s.to.Add(-maxSignLag)) || status.from.After(until) {
			continue
		}

		started := status.from.Add(-time.Duration(status.value) * time.Second)
		mayHaveOldProcess := !nodeHasBooted || node != s.label("node")
		switch {
		case started.After(s.from):
			return outageEnd{how: restarted, at: started, node: node}
		case mayHaveOldProcess && before.to.After(s.to) && status.from.Before(s.next):
			// Prometheus repeats a status into a gap in the data. So the earlier one counts only for the step before this one.
			return outageEnd{how: keptProcess, at: later(status.from.Add(-step), s.to), node: node}
		}
	}
	return outageEnd{}
}

// firstRemoval returns when the list of guests first lacked a guest after a stretch.
func (g *guestStatuses) firstRemoval(s *stretch, until time.Time, step time.Duration) outageEnd {
	at := s.to
	statuses := g.byGuest[s.label("id")]
	for _, listed := range g.listed[s.label("node")] {
		at = later(at, listed.from)
		for len(statuses) > 0 && !statuses[0].from.After(at) {
			at = later(at, statuses[0].to)
			statuses = statuses[1:]
		}
		if !at.Add(step).After(earlier(listed.to, until)) {
			return outageEnd{how: removed, at: at}
		}
	}
	return outageEnd{}
}
