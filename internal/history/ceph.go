package history

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/metricname"
)

// cephUnreadQuery has a value while no exporter can read Ceph.
const cephUnreadQuery = `max by (cluster) (` + metricname.SourceUp + `{source="ceph"}) == 0`

// addCephUnread adds events for the times in which no exporter could read Ceph. Each event names the reason.
func (b *builder) addCephUnread() error {
	report := func(expr, text string) error {
		spans, err := b.readNodes(expr)
		if err != nil {
			return err
		}
		for _, s := range spans {
			if s.to.Sub(s.from) > 2*b.step { // a shorter time is normal: the monitors do not answer during an election
				b.add("ceph", s, "%s", text)
			}
		}
		return nil
	}

	if err := report(cephUnreadQuery+" unless quorate:ceph_no_login", "Ceph did not answer"); err != nil {
		return err
	}
	return report(cephUnreadQuery+" and quorate:ceph_no_login", "the exporters could not log in to Ceph")
}

// addCephFaults adds events for the times in which Ceph could not be read, and for faults of its monitors, OSDs and placement groups.
func (b *builder) addCephFaults() error {
	silent, err := b.readNodes(cephUnreadQuery)
	if err != nil {
		return err
	}
	if len(silent) > 0 {
		if err := b.addCephUnread(); err != nil {
			return err
		}
	}

	if err := b.addMonitorFaults(silent); err != nil {
		return err
	}
	if err := b.addOSDFaults(silent); err != nil {
		return err
	}
	if err := b.addInactivePGs(silent); err != nil {
		return err
	}
	return b.addDegradedPGs(silent)
}

// readDaemonsDown returns the times in which a rule with one series for each Ceph daemon was 0. silent are the times in which no exporter
// could read Ceph.
func (b *builder) readDaemonsDown(rule string, silent []span) ([]span, error) {
	faults, err := b.readNodes(rule + " == 0")
	if err != nil {
		return nil, err
	}
	// Drop a fault that lies within a time in which no exporter could read Ceph: it is an old value from before a restart of Prometheus.
	// Such a fault may end one step after that time, because the rules lag behind the scrapes.
	isOldValue := func(fault span) bool {
		return slices.ContainsFunc(overlapping(silent, fault), func(unread span) bool {
			return !fault.from.Before(unread.from) && fault.to.Sub(unread.to) <= b.step
		})
	}
	faults = slices.DeleteFunc(faults, isOldValue)

	gaps, err := b.readRuleGaps(rule, faults, b.readNodes)
	if err != nil {
		return nil, err
	}
	return b.extendOverUnknown(faults, slices.Concat(silent, gaps)), nil
}

// addMonitorFaults adds events for Ceph monitors that were not in quorum. silent are the times in which no exporter could read Ceph.
func (b *builder) addMonitorFaults(silent []span) error {
	down, err := b.readDaemonsDown("ceph_daemon:ceph_mon_quorum_status:max", silent)
	if err != nil {
		return err
	}

	for _, group := range groupSpans(down, "cluster", accuracy) {
		b.add("ceph", mergeSpans(group), "Ceph: %s not in quorum", labelList(group, "ceph_daemon"))
		// Proxmox VE names a monitor after its node.
		b.lastEvent().node = strings.TrimPrefix(labelList(group, "ceph_daemon"), "mon.")
	}
	return nil
}

// addOSDFaults adds events for OSDs that were down. silent are the times in which no exporter could read Ceph.
func (b *builder) addOSDFaults(silent []span) error {
	down, err := b.readDaemonsDown("ceph_daemon:ceph_osd_up:max", silent)
	if err != nil {
		return err
	}

	for _, group := range groupSpans(down, "node", accuracy) {
		switch s := mergeSpans(group); {
		case s.label("node") != "":
			b.add("ceph", s, "Ceph: %s on %s down", labelList(group, "ceph_daemon"), s.label("node"))
		case s.lasts: // a new OSD has no node until its first start; once it has started, it needs no event
			b.add("ceph", s, "Ceph: %s not started yet", labelList(group, "ceph_daemon"))
			b.lastEvent().independent = true
		}
	}
	return nil
}

// addInactivePGs adds an event for each time with inactive placement groups, unless the exporters took all of it for a split or a merge.
func (b *builder) addInactivePGs(silent []span) error {
	const rule = "cluster:ceph_pg_inactive:sum"
	inactive, err := b.read(rule + " > 0")
	if err != nil || len(inactive) == 0 {
		return err
	}

	// The exporters need a minute to tell a hang from a merge, so their judgement does not show the start.
	blocked, err := b.read(rule + " > 0 unless on (cluster) max by (cluster) (" + metricname.CephPGsUnavailable + ") == 0")
	if err != nil {
		return err
	}
	inactive = slices.DeleteFunc(inactive, func(s span) bool { return overlapping(blocked, s) == nil })
	return b.addPGFaults(rule, inactive, "Ceph: guests could not use a part of the data", silent)
}

func (b *builder) addDegradedPGs(silent []span) error {
	const rule = "cluster:ceph_pg_degraded:sum"
	degraded, err := b.read(rule + " > 0")
	if err != nil {
		return err
	}
	return b.addPGFaults(rule, degraded, "Ceph: a part of the data had too few copies", silent)
}

// addPGFaults adds an event with text for the faults, in which a rule that counts placement groups was above 0. silent are the times in
// which no exporter could read Ceph.
func (b *builder) addPGFaults(rule string, faults []span, text string, silent []span) error {
	// Ignore faults of up to two steps: placement groups are inactive for a moment after each change of the OSDs.
	faults = slices.DeleteFunc(faults, func(s span) bool { return s.length() <= 2*b.step })

	gaps, err := b.readRuleGaps(rule, faults, b.read)
	if err != nil {
		return err
	}
	for _, s := range b.extendOverUnknown(faults, slices.Concat(silent, gaps)) {
		b.add("ceph", s, "%s", text)
	}
	return nil
}
