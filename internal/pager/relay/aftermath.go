package relay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// aftermathTimeout limits the queries for the nodes and guests that are not back after a fault.
const aftermathTimeout = 2 * time.Second

// readAftermath returns the lines that name the nodes and guests that are not back, and the nodes that were reset. It returns nil unless
// the title of the message is about the end of an outage or of the loss of a node. m.boots must be set already.
func (r *Relay) readAftermath(ctx context.Context, m Message) []string {
	losses := slices.DeleteFunc(m.titleEnds(), func(a Alert) bool { return !a.isCriticalLoss() })
	if len(losses) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, aftermathTimeout)
	defer cancel()

	e := newEvidence(r)
	lines := e.aftermath(ctx, losses[0])

	// The list is not needed if each of its nodes has a line with the reason for its boot.
	reset := e.resetNodes(ctx, losses)
	lacksOwnLine := func(node string) bool {
		return !slices.ContainsFunc(m.boots, func(boot Alert) bool { return boot.Labels["node"] == node })
	}
	if slices.ContainsFunc(reset, lacksOwnLine) {
		lines = append(lines, "Rebooted without a shutdown: "+human.CountedList("node", reset))
	}
	return lines
}

// isCriticalLoss returns whether an alert is critical, and is about an outage, a lost node, or a node without pve-cluster.
func (a Alert) isCriticalLoss() bool {
	isLoss := a.isAboutOutage() || a.isAboutLostNode() || a.Labels["alertname"] == "NodeClusterServiceDown"
	return isLoss && a.Labels["severity"] == "critical"
}

// earliestFaultStart returns when the fault of an alert began. If an exporter has seen it begin, that time is used. Otherwise the time is
// an estimate, which becomes later with each reset of the pager. In that case, the start in the first message about the alert is used if it
// is earlier.
func (a Alert) earliestFaultStart() time.Time {
	isWitnessed := a.faultTime.Kind == collector.FaultStart
	if !isWitnessed && !a.firstStart.IsZero() && a.firstStart.Before(a.faultStart()) {
		return a.firstStart
	}
	return a.faultStart()
}

// aftermath returns lines that name the guests that nobody has seen running since they went off. After an outage, it lists the missing
// nodes too, because the alert NodeDown gives them some minutes to boot before it fires.
func (e *evidence) aftermath(ctx context.Context, a Alert) (lines []string) {
	if a.isAboutOutage() {
		if nodes := e.nodesOf(ctx, fmt.Sprintf("quorate:node_up{cluster=%q} == 0", a.Labels["cluster"])); nodes != nil {
			lines = append(lines, "Not back yet: "+human.CountedList("node", nodes))
		}
	}

	switch off, err := e.query(ctx, fmt.Sprintf("quorate:guest_off{cluster=%q}", a.Labels["cluster"]), e.now); {
	case err != nil:
		lines = append(lines, "The pager could not read whether all guests run again.")
	case len(off) > 0:
		lines = append(lines, "Not yet seen running again: "+human.CountedList("guest", guestNames(off)))
	}
	return lines
}

// resetNodes returns the nodes that have booted without a shutdown since their loss, or since the start of an outage.
func (e *evidence) resetNodes(ctx context.Context, losses []Alert) (names []string) {
	const booted = "quorate:boot_unexpected:timestamp_seconds{cluster=%q} > %d"
	for _, a := range losses {
		for _, node := range e.nodesOf(ctx, fmt.Sprintf(booted, a.Labels["cluster"], a.earliestFaultStart().Unix())) {
			if a.isAboutOutage() || node == a.Labels["node"] {
				names = append(names, node)
			}
		}
	}
	slices.SortFunc(names, human.CompareNames)
	return slices.Compact(names)
}

// nodesOf returns the sorted nodes in the result of a query.
func (e *evidence) nodesOf(ctx context.Context, query string) (names []string) {
	all, _ := e.query(ctx, query, e.now) // after an error, the list is omitted: a lost or reset node has an alert of its own
	for _, s := range all {
		names = append(names, string(s.Metric["node"]))
	}
	slices.SortFunc(names, human.CompareNames)
	return names
}

// guestNames returns each guest in the result of a query once, ordered by VMID.
func guestNames(all model.Vector) (names []string) {
	var guests []pve.Guest
	for _, s := range all {
		if id, ok := pve.ParseGuestID(string(s.Metric["id"])); ok {
			guests = append(guests, pve.Guest{Kind: id.Kind, VMID: id.VMID, Name: string(s.Metric["name"])})
		}
	}

	// Proxmox VE forgets the name of a guest on a lost node, so a guest can have one series with its name and one without. Sort the one
	// with the name first, and keep only that.
	slices.SortFunc(guests, func(a, b pve.Guest) int { return cmp.Or(cmp.Compare(a.VMID, b.VMID), cmp.Compare(b.Name, a.Name)) })
	for _, g := range slices.CompactFunc(guests, func(a, b pve.Guest) bool { return a.VMID == b.VMID }) {
		names = append(names, g.String())
	}
	return names
}
