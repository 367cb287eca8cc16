package relay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
)

// aftermathTimeout limits the queries for the nodes and guests that a fault has affected. If they take longer, the message about the end of
// the fault is sent without these lists.
const aftermathTimeout = 2 * time.Second

// Queries for the guests that a fault has affected. %[1]q is the cluster, %[2]d the start of the fault in Unix seconds, and %[3]d the
// number of seconds since then.
const (
	// guestsThatWereOff selects the guests that were off or were reset during the fault. A guest counts only if its node has booted since
	// the fault began, because a node that was merely unreachable may have kept its guests running.
	guestsThatWereOff = `group by (id, name) (
		(
			max_over_time(quorate:guest_off{cluster=%[1]q}[%[3]ds])
			or max_over_time(quorate_guest_affected_info{cluster=%[1]q, effect="reset"}[%[3]ds])
		)
		and on (node) quorate_boot_timestamp_seconds{cluster=%[1]q} > %[2]d
	)`
	// guestsNotBack selects the guests that are off now, and those of guestsThatWereOff whose uptime shows no start since the fault began.
	// It uses the uptime because Proxmox VE repeats the last status of a guest until the node reports again. A guest that the list of
	// guests lacks was deleted, and is left out. If that list is empty because it was not read, all count; quorate:node_online
	// is then absent too.
	guestsNotBack = `group by (id, name) (
		quorate:guest_off{cluster=%[1]q}
		or on (id) (
			` + guestsThatWereOff + `
			unless on (id) (0 < pve_uptime_seconds{cluster=%[1]q} < %[3]d)
			and on (id) (
				quorate:guest_listed{cluster=%[1]q}
				or ` + guestsThatWereOff + ` unless on () (quorate:guest_listed{cluster=%[1]q} or quorate:node_online{cluster=%[1]q})
			)
		)
	)`
	// guestsWithoutStorage selects the guests whose storage has failed and works again. Those whose storage still fails are in the
	// message's list of current problems.
	guestsWithoutStorage = `group by (id, name) (
		max_over_time(quorate_guest_affected_info{cluster=%[1]q, effect="storage"}[%[3]ds])
		unless on (id) quorate_guest_affected_info{cluster=%[1]q, effect="storage"}
	)`
)

// readAftermath returns the lines that name the nodes and guests that a fault has affected. It returns nil unless the title of the message
// is about the end of a critical alert.
func (r *Relay) readAftermath(ctx context.Context, m Message) []string {
	ended := m.titleEnds()
	if ended == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, aftermathTimeout)
	defer cancel()

	first := slices.MinFunc(ended, func(a, b Alert) int { return a.earliestFaultStart().Compare(b.earliestFaultStart()) })
	return newEvidence(r).aftermath(ctx, first, first.earliestFaultStart())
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

// aftermath returns lines that name the guests that a fault has affected since the time began, and the nodes and guests that are not back.
// After an outage, it lists the missing nodes too, because the alert NodeDown gives them some minutes to boot before it fires.
func (e *evidence) aftermath(ctx context.Context, a Alert, began time.Time) (lines []string) {
	if a.Labels["severity"] != "critical" || !a.isAboutCluster() {
		return nil
	}
	add := func(head string, names []string) {
		if names != nil {
			lines = append(lines, head+": "+shortList(names)+".")
		}
	}
	guests := func(query string) []string {
		seconds := max(e.now.Unix()-began.Unix(), 1) // PromQL has no range of 0 s
		return e.guestsOf(ctx, fmt.Sprintf(query, a.Labels["cluster"], began.Unix(), seconds))
	}

	if a.isAboutOutage() {
		add("Nodes that are not back yet", e.offlineNodes(ctx, a.Labels["cluster"]))
	}
	if a.isAboutOutage() || a.isAboutLostNode() {
		add("Guests that may still be off", guests(guestsNotBack))
		add("Guests that were off", guests(guestsThatWereOff))
	}
	add("Guests whose storage did not work", guests(guestsWithoutStorage))
	return lines
}

// shortList joins up to 30 names, and counts the rest. The lists of guests in `quorate status` have the same limit.
func shortList(names []string) string {
	const most = 30
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

func (e *evidence) offlineNodes(ctx context.Context, cluster string) (names []string) {
	all, _ := e.query(ctx, fmt.Sprintf("quorate:node_up{cluster=%q} == 0", cluster), e.now) // after an error, the list is omitted
	for _, s := range all {
		names = append(names, string(s.Metric["node"]))
	}
	slices.Sort(names)
	return names
}

// guestsOf returns each guest in the result of a query once, ordered by VMID.
func (e *evidence) guestsOf(ctx context.Context, query string) (names []string) {
	all, _ := e.query(ctx, query, e.now) // after an error, the list is omitted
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
