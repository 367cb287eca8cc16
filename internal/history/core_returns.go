package history

import (
	"fmt"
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
	notEnded    ending = iota
	restarted          // it runs with a new process
	keptProcess        // it runs with the process that it had before
	released           // it is still off, but it need not run any more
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

// readEnds sets the end of each stretch of the cluster b.cluster. It reads a guest only from the end of a stretch until it has the answer,
// and all guests of a block together.
func (b *builder) readEnds(open []*stretch) error {
	seen := guestStatuses{byGuest: map[string][]span{}, listed: map[string][]span{}}
	for block := b.blockOf(b.from); block >= 0 && len(open) > 0; block-- {
		readUntil := b.blockEnd(block).Add(b.step)
		var ids []string
		for _, s := range open {
			if s.isDue(readUntil) {
				ids = append(ids, s.label("id"))
			}
		}

		runs, err := b.eachBlock(map[int][]string{block: ids}, func(r reader, guests string) ([]span, error) {
			return r.runs(b.ctx, statusQuery(b.cluster, guests))
		})
		if err != nil {
			return err
		}
		seen.add(runs)

		open = slices.DeleteFunc(open, func(s *stretch) bool {
			if !s.isDue(readUntil) {
				return false
			}
			s.end = seen.endOf(s, readUntil, b.step)
			return s.end.how != notEnded || !readUntil.Before(s.next)
		})
	}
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
	isReleased := false
	if !s.released.IsZero() {
		limit := s.released.Add(maxStatusDelay)
		isAllRead := s.isLast && until.Equal(s.next)
		isReleased = isAllRead || !limit.After(until)
		until = earlier(until, limit)
	}

	run := g.firstRun(s, until, step)
	gone := g.firstRemoval(s, until, step)
	switch {
	case gone.how == removed && (run.how == notEnded || gone.at.Before(run.at)):
		return gone
	case run.how == notEnded && isReleased:
		return outageEnd{how: released, at: s.released}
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
