package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A sign is a time in which an exporter reported that a guest does not work, although nobody has stopped it. Its labels are cluster, node,
// id and name. The end of a sign proves nothing, because it also ends with its exporter or with the quorum.
type sign struct {
	span
	why  outageReason
	loss *nodeAbsence // of the guest's node, if it is known
}

// An outageReason says why a guest does not work. If several signs begin together, the lowest reason counts.
type outageReason int

const (
	lostWithNode outageReason = iota
	stoppedWithNode
	killedForMemory
	endedWithoutTask
	halted
	stuck
	pausedByMigration
	notRunning // it should run; it has crashed, or was not started
)

// A guestKey identifies a guest. Two clusters can have the same IDs.
type guestKey struct{ cluster, id string }

func keyOfGuest(s span) guestKey { return guestKey{s.label("cluster"), s.label("id")} }

// guestSigns has what the exporters have reported about one guest.
type guestSigns struct {
	signs    []sign // sorted by their start
	released []span // the times in which an exporter reported that an outage is over: the guest runs, or need not run
}

// readSigns returns the signs of each guest that has one. Their series exist only during an outage, so other guests cost nothing.
func (b *outageReader) readSigns() (map[guestKey]*guestSigns, error) {
	offSince, err := b.ofGuests.runs(b.ctx, "max by (cluster, node, id, name, cause) "+current(b.selector(guestOffMetric)))
	if err != nil {
		return nil, err
	}
	signs, err := b.readOutageStates()
	if err != nil {
		return nil, err
	}
	ofNodes, err := b.readGuestsOfNodes()
	if err != nil {
		return nil, err
	}

	all := map[guestKey]*guestSigns{}
	of := func(s span) *guestSigns {
		if all[keyOfGuest(s)] == nil {
			all[keyOfGuest(s)] = &guestSigns{}
		}
		return all[keyOfGuest(s)]
	}
	for _, run := range offSince {
		if run.value == 0 {
			of(run).released = append(of(run).released, run)
			continue
		}
		signs = append(signs, sign{span: b.startingAt(run, time.Unix(int64(run.value), 0)), why: reasonOfCause(faults.Cause(run.label("cause")))})
	}

	signs = append(signs, ofNodes...)
	slices.SortStableFunc(signs, func(x, y sign) int { return cmp.Or(x.from.Compare(y.from), cmp.Compare(x.why, y.why)) })
	for _, s := range signs {
		of(s.span).signs = append(of(s.span).signs, s)
	}
	return all, nil
}

func reasonOfCause(cause faults.Cause) outageReason {
	switch cause {
	case faults.NodeLost, faults.Interrupted:
		return lostWithNode
	case faults.Killed:
		return killedForMemory
	case faults.Ended:
		return endedWithoutTask
	}
	return notRunning
}

// reasonOfState returns the reason for a value of the label state of quorate_guest_outage_info.
func reasonOfState(state string) outageReason {
	switch state {
	case "restarting", "restart_unknown", "may_not_restart", "stays_off":
		return lostWithNode
	case "halted":
		return halted
	case "stuck":
		return stuck
	case "paused_after_migration":
		return pausedByMigration
	}
	return notRunning
}

// readOutageStates returns the signs of the guests of lost nodes, and of halted VMs. It ignores exporters without quorum, because a node
// that is cut off reports the guests of all others as lost.
func (b *outageReader) readOutageStates() (all []sign, err error) {
	nodes, metric := b.nodes, b.selector(guestOutageMetric)
	times, err := b.ofGuests.timesOf(b.ctx, metric)
	if err != nil {
		return nil, err
	}

	for _, t := range times {
		runs, err := b.ofGuests.between(t.from, t.to).runs(b.ctx, "group by (cluster, node, id, name, state) "+withQuorum(current(metric)))
		if err != nil {
			return nil, err
		}
		for _, run := range runs {
			s := sign{span: b.startingAt(run, run.from), why: reasonOfState(run.label("state"))}
			i := slices.IndexFunc(nodes, func(n nodeAbsence) bool { return sameNode(n.span, run) && n.overlaps(run) })
			switch {
			case s.why != lostWithNode, i < 0:
			case nodes[i].how == cluster.ShutDown: // this exporter has not seen the shutdown
				continue
			default:
				s.loss = &nodes[i]
				s.span = b.startingAt(run, nodes[i].from)
			}
			all = append(all, s)
		}
	}
	return all, nil
}

// readGuestsOfNodes returns a sign for each guest that a crash or a shutdown of its node has ended. No exporter reports such a guest if
// it starts at boot, and if the node was shut down or nothing saw it while it was off.
func (b *outageReader) readGuestsOfNodes() (all []sign, err error) {
	for i, n := range b.nodes {
		why, running := lostWithNode, withAnyPrefix(metricname.PVEUp, b.guests)+" == 1"
		switch {
		case n.startedBefore:
			continue
		case n.wasShutDown:
			why, running = stoppedWithNode, ranBeforeShutdown(b.guests)
		case !n.hasCrashed:
			continue
		}

		there := withQuorum(withAnyPrefix(metricname.PVEGuestInfo, nodeMatchers(n.span)+", "+b.guests))
		expr := fmt.Sprintf("group by (cluster, node, id, name) (%s and on (cluster, job, instance, id) (%s))", there, running)
		found, err := b.vector(b.ctx, expr, n.from.Add(-b.step))
		if err != nil {
			return nil, err
		}
		for _, g := range found {
			all = append(all, sign{span: span{labels: g.Metric, from: n.from, to: n.from.Add(b.step)}, why: why, loss: &b.nodes[i]})
		}
	}
	return all, nil
}

// ranBeforeShutdown returns a query for the guests that ran in the minutes in which a node stops its guests, and that it starts again.
// guests is a label matcher, or "".
func ranBeforeShutdown(guests string) string {
	return fmt.Sprintf("max_over_time(%s[5m]) == 1 and on (cluster, id) (last_over_time(%s[5m]) == 1 or %s == 1)",
		withAnyPrefix(metricname.PVEUp, guests), withAnyPrefix("pve_onboot_status", guests),
		withAnyPrefix("pve_ha_requested_state", `state="started", `+guests))
}
