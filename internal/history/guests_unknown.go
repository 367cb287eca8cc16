package history

import (
	"fmt"
	"slices"
)

// dropUnknownStatus removes from facts.off the times in which the status of a guest was unknown. A node whose pve-cluster has failed is
// offline in Proxmox VE, but has no outage, and its guests keep running. After 5 minutes, pve_up is 0 for all of them.
func (b *builder) dropUnknownStatus(facts *guestFacts) error {
	if !slices.ContainsFunc(facts.off, func(s span) bool { return !s.startedBefore }) {
		return nil
	}
	offline, err := b.readOfflineMembers()
	if err != nil {
		return err
	}

	var known []span
	for _, off := range facts.off {
		i := slices.IndexFunc(offline, func(o span) bool { return b.beganWithoutStatus(off, o, facts) })
		if i < 0 {
			known = append(known, off)
			continue
		}

		// The guest was off only if it is still reported so afterwards. Its status can return later than its node.
		off.from = offline[i].to
		if !offline[i].lasts && !isBrief(off) {
			known = append(known, off)
		}
	}
	slices.SortStableFunc(known, func(x, y span) int { return x.from.Compare(y.from) })
	facts.off = known
	return nil
}

// beganWithoutStatus reports whether a guest was first reported as off while its node was offline.
func (b *builder) beganWithoutStatus(off, offline span, facts *guestFacts) bool {
	id := off.label("id")
	if off.startedBefore || facts.placements[id].at(off.from) != offline.label("node") {
		return false
	}

	from := offline.from
	if facts.lastRun(id, off.from).Before(off.from) { // after a gap in the data, the rule can be later than the scrape
		from = from.Add(-skewSteps * b.step)
	}
	return !off.from.Before(from) && off.from.Before(offline.to)
}

// readOfflineMembers returns the times in which Proxmox VE listed a node as offline before it had an outage, or without one.
func (b *builder) readOfflineMembers() (all []span, err error) {
	offline, err := b.read(fmt.Sprintf(`quorate:node_online{cluster=%q} == 0`, b.cluster))
	if err != nil {
		return nil, err
	}

	for _, s := range offline {
		for _, outage := range overlapping(b.outages, s) {
			if sameNode(outage, s) {
				s.to = earlier(s.to, outage.from)
				s.lasts = false
			}
		}
		if !isBrief(s) { // in a shutdown, pve-cluster stops shortly before corosync
			all = append(all, s)
		}
	}
	return all, nil
}
