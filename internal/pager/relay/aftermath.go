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

// aftermathTimeout limits the queries about the guests in the message about an end. The end is right without their answers.
const aftermathTimeout = 2 * time.Second

// Queries about the time of a fault. %[1]q is the cluster, %[2]d the start in Unix seconds, and %[3]d the seconds since then.
const (
	// A node that does not answer can run its guests. So only its boot shows that they were off.
	guestsThatWereOff = `group by (id, name) (
		(
			max_over_time(quorate:guest_off{cluster=%[1]q}[%[3]ds])
			or max_over_time(quorate_guest_affected_info{cluster=%[1]q, effect="reset"}[%[3]ds])
		)
		and on (node) quorate_boot_timestamp_seconds{cluster=%[1]q} > %[2]d
	)`
	// Proxmox VE repeats the last status of a guest until its node reports again. So a guest is back only if it has started since.
	guestsNotBack = `group by (id, name) (
		quorate:guest_off{cluster=%[1]q}
		or on (id) (` + guestsThatWereOff + ` unless on (id) (0 < pve_uptime_seconds{cluster=%[1]q} < %[3]d))
	)`
	// The story has those that still lack their storage.
	guestsWithoutStorage = `group by (id, name) (
		max_over_time(quorate_guest_affected_info{cluster=%[1]q, effect="storage"}[%[3]ds])
		unless on (id) quorate_guest_affected_info{cluster=%[1]q, effect="storage"}
	)`
)

// readAftermath returns the lines about the nodes and guests for a message whose title is the end of a critical alert.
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

// earliestFaultStart returns the start of a fault if an exporter has seen it. Otherwise a message after a reset has a later time than the
// first message, and the earlier of the two counts.
func (a Alert) earliestFaultStart() time.Time {
	isWitnessed := a.faultTime.Kind == collector.FaultStart
	if !isWitnessed && !a.firstStart.IsZero() && a.firstStart.Before(a.faultStart()) {
		return a.firstStart
	}
	return a.faultStart()
}

// aftermath says which guests a fault has hit since its start, and what is not back. The nodes get some minutes to boot after an
// outage before NodeDown fires.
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

// shortList names as many as a problem of the verdict does.
func shortList(names []string) string {
	const most = 30
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

func (e *evidence) offlineNodes(ctx context.Context, cluster string) (names []string) {
	all, _ := e.query(ctx, fmt.Sprintf("quorate:node_up{cluster=%q} == 0", cluster), e.now) // the end is right without this
	for _, s := range all {
		names = append(names, string(s.Metric["node"]))
	}
	slices.Sort(names)
	return names
}

// guestsOf returns each guest in the result of a query once, ordered by VMID.
func (e *evidence) guestsOf(ctx context.Context, query string) (names []string) {
	all, _ := e.query(ctx, query, e.now) // the end is right without this
	var guests []pve.Guest
	for _, s := range all {
		if id, ok := pve.ParseGuestID(string(s.Metric["id"])); ok {
			guests = append(guests, pve.Guest{Kind: id.Kind, VMID: id.VMID, Name: string(s.Metric["name"])})
		}
	}

	// Proxmox VE forgets the name of a guest on a lost node, so a guest can also have a series without it.
	slices.SortFunc(guests, func(a, b pve.Guest) int { return cmp.Or(cmp.Compare(a.VMID, b.VMID), cmp.Compare(b.Name, a.Name)) })
	for _, g := range slices.CompactFunc(guests, func(a, b pve.Guest) bool { return a.VMID == b.VMID }) {
		names = append(names, g.String())
	}
	return names
}
