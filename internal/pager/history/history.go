package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// An Event is something that happened in a cluster, at one moment or during a time.
type Event struct {
	Start  time.Time  `json:"start"`
	End    *time.Time `json:"end,omitempty"`           // nil if the event is not over, or has no duration
	Lasts  bool       `json:"lasts"`                   // the event is not over at the end of the period
	Before bool       `json:"startedBefore,omitempty"` // the event started before the period
	// Kind is data, quorum, shutdown, node, boot, maintenance, guest, link, network, ceph, ha, migration, task or alert.
	Kind    string `json:"kind"`
	Cluster string `json:"cluster,omitempty"`
	Text    string `json:"text"`
	Effect  bool   `json:"effect,omitempty"` // an effect of the node loss that precedes it in the list

	Severity string `json:"-"` // of an alert: critical or warning

	node         string // the node that the event is about; "" for the whole cluster
	independent  bool   // the event is never an effect of the loss of a node
	alert        string // the name of the alert, if the event is one
	maybeEarlier bool   // Start is only the time at which Prometheus first saw the event
	sent         bool   // a message about the alert was sent
}

// errNoRules means that Prometheus lacks the recording rules.
var errNoRules = errors.New("this Prometheus has no data of Quorate's rules. Wait two minutes if it has just started, else install the rules: with `quorate pager install`, or with `quorate bundle write` for your own Prometheus")

// detectionDelay is the longest time until Prometheus shows all effects of one fault: the timeout of corosync, two scrapes and two rule
// evaluations. Changes that are closer to each other than this can have happened at the same time.
const detectionDelay = 90 * time.Second

// Read returns the events that one Prometheus has of a period, in the order of their start.
func Read(ctx context.Context, p client.Pager, from, to time.Time) ([]Event, error) {
	report, err := ReadAll(ctx, []Source{{Pager: p}}, from, to)
	return report.Events, err
}

// ReadAll returns the events of a period from all pagers that answer. The order of the sources does not matter.
// If a pager fails during the read, the others are read again without it.
func ReadAll(ctx context.Context, sources []Source, from, to time.Time) (Report, error) {
	apis, unread, err := connect(ctx, sources)
	if err != nil {
		return Report{}, err
	}
	for {
		events, err := readEvents(ctx, apis, from, to)
		if err == nil {
			slices.Sort(unread)
			return Report{Events: events, Unread: unread}, nil
		}
		failed := slices.IndexFunc(apis, func(m *pagerAPI) bool { return m.failed })
		if failed < 0 || len(apis) == 1 || ctx.Err() != nil {
			return Report{Events: events, Unread: unread}, err
		}
		unread = append(unread, apis[failed].node)
		apis = slices.Delete(apis, failed, failed+1)
	}
}

// readEvents makes one attempt to read the events of a period from the given pagers.
func readEvents(ctx context.Context, apis []*pagerAPI, from, to time.Time) ([]Event, error) {
	b, err := newBuilder(ctx, apis, from, to)
	if err != nil {
		return nil, err
	}

	// After an error, the status page shows the events that were read until then.
	err = b.addEvents()
	b.markUncertainTimes()
	return ordered(b.withoutShutdownEffects()), err
}

// addEvents adds the events of each kind, and stops at the first error. The order matters: a step uses what earlier steps have read.
func (b *builder) addEvents() error {
	steps := []func() error{
		b.addDataGaps,
		b.checkRules,
		b.addSilentClusters,
		b.addQuorumLosses,
		b.addShutdowns,
		b.addBoots,
		b.addNodeOutages,
		b.addFences,
		b.addIncidents,
		b.addMaintenance,
		b.addGuestEvents,
		b.addHARestarts,
		b.addHaltedVMs,
		b.addLinkFaults,
		b.addNetworkFaults,
		b.addCephFaults,
		b.addFailedTasks,
		b.addAlerts,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// ordered sorts the events by their start, and marks the effects of a lost node. The effects come right after the loss of their node, even
// if Prometheus saw them first.
func ordered(events []Event) []Event {
	type entry struct {
		Event
		sortTime time.Time // the start of the event or, for an effect, the start of its cause
	}
	entries := make([]entry, len(events))
	for i, e := range events {
		entries[i] = entry{Event: e, sortTime: e.Start}
		if loss, ok := causingNodeLoss(e, events); ok {
			entries[i].sortTime = loss.Start
			entries[i].Effect = true
			entries[i].node = loss.node
		}
	}

	slices.SortStableFunc(entries, func(x, y entry) int {
		return cmp.Or(
			x.sortTime.Compare(y.sortTime),
			// The reset of a node can have the same time as the boot that follows it. The boot must come last.
			falseFirst(x.Kind == "boot", y.Kind == "boot"),
			cmp.Compare(x.nodeLossKey(), y.nodeLossKey()),
			falseFirst(x.Effect, y.Effect),
			x.Start.Compare(y.Start),
		)
	})

	all := make([]Event, len(entries))
	for i, e := range entries {
		all[i] = e.Event
	}
	return all
}

// nodeLossKey returns a sort key that the loss of a node shares with its effects. It is "" for all other events.
func (e Event) nodeLossKey() string {
	if e.Effect || e.Kind == "node" {
		return e.Cluster + "/" + e.node
	}
	return ""
}

// falseFirst compares two booleans for sorting, with false before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// causingNodeLoss returns the loss of a node that has caused event e. An event about one node can only be caused by the loss of that node.
// An event about the whole cluster gets a cause only if exactly one node was lost at that time.
func causingNodeLoss(e Event, events []Event) (Event, bool) {
	if slices.Contains(independentKinds, e.Kind) || e.Before || e.independent {
		return Event{}, false
	}

	var found []Event
	for _, other := range events {
		if mayBeEffectOf(e, other) {
			found = append(found, other)
		}
	}

	isAmbiguous := len(found) > 1 && e.node == ""
	if len(found) == 0 || isAmbiguous {
		return Event{}, false
	}
	return found[0], true
}

// mayBeEffectOf reports whether loss is the loss of a node, and event e matches it in cluster, node and time.
func mayBeEffectOf(e, loss Event) bool {
	if loss.Kind != "node" || loss.Before || loss.Cluster != e.Cluster {
		return false
	}
	if e.node != "" && e.node != loss.node {
		return false
	}

	beganAfterReturn := loss.End != nil && e.Start.After(*loss.End)
	endedBeforeLoss := e.End != nil && e.End.Before(loss.Start)
	if beganAfterReturn || endedBeforeLoss {
		return false
	}

	delay := e.Start.Sub(loss.Start)
	if delay < 0 {
		// Prometheus can see an effect shortly before it sees the loss. An alert that fired before the loss has another cause.
		return e.Kind != "alert" && delay > -detectionDelay
	}
	return delay < 2*detectionDelay
}

// independentKinds are the kinds of events that are never shown as effects of a lost node.
var independentKinds = []string{"data", "quorum", "shutdown", "node", "maintenance", "migration", "task"}

// A builder collects the events of one period. Its add methods also store facts in the fields below, which later methods use.
type builder struct {
	reader
	ctx    context.Context
	events []Event

	pagers      []reader // one for each pager, each for the whole period and with that pager's steady periods for the nodes
	steadyNodes []period // the periods in which the metrics about nodes did not change
	dataGaps    []span   // the times in which Prometheus did not run, or had no targets
	switchedOff []span   // the times in which a cluster was switched off by `quorate shutdown`

	withoutQuorum []span // the times in which Prometheus saw no node with quorum
	quorumLosses  []span // withoutQuorum, but with the starts that the exporters have recorded
	withQuorum    []span // the times with quorum; read only if withoutQuorum is not empty
	answered      []span // the times in which any pager could scrape a node; read only if withoutQuorum is not empty

	online          []span        // the times in which a node was in the cluster
	outages         []span        // the times in which a node was not in the cluster, or was off after a crash
	missedByCluster []span        // the times in which nodes with quorum reported a node as offline
	crashOutages    []crashOutage // the outages that began with a crash

	bootIDs   []span // the runs of the boot ID of each node, from each pager
	bootTimes map[bootKey]time.Time
}

// query returns the runs of an expression in the whole period.
func (b *builder) query(expr string) ([]span, error) {
	return b.runs(b.ctx, expr)
}

// queryNodes is like query, but much faster, because it skips the periods in which nothing changed on the nodes. The expression may only
// read the metrics that the rule quorate:history_steady:nodes watches.
func (b *builder) queryNodes(expr string) ([]span, error) {
	r := b.reader
	r.steady = b.steadyNodes
	return r.runs(b.ctx, expr)
}

// readNodes is like read, with the speed and the restriction of queryNodes.
func (b *builder) readNodes(expr string) ([]span, error) {
	runs, err := b.queryNodes(expr)
	if err != nil {
		return nil, err
	}
	return b.join(runs), nil
}

// read returns the spans in which an expression had any value, for each of its series.
func (b *builder) read(expr string) ([]span, error) {
	runs, err := b.query(expr)
	if err != nil {
		return nil, err
	}
	return b.join(runs), nil
}

// add adds an event that lasted as long as s.
func (b *builder) add(kind string, s span, format string, args ...any) {
	b.events = append(b.events, newEvent(kind, s, fmt.Sprintf(format, args...)))
}

// lastEvent returns the event that was added last, so that the caller can set further fields.
func (b *builder) lastEvent() *Event { return &b.events[len(b.events)-1] }

// newEvent returns an event that lasted as long as s.
func newEvent(kind string, s span, text string) Event {
	e := Event{Start: s.from, Lasts: s.lasts, Before: s.startedBefore, Kind: kind, Cluster: s.label("cluster"), Text: text}
	e.node = s.label("node")
	if !s.lasts {
		e.End = &s.to
	}
	return e
}

// addDataGaps finds the times in which Prometheus scraped nothing, and adds events for the long ones.
func (b *builder) addDataGaps() error {
	// A plain selector would hide the first 5 minutes of a gap, because Prometheus repeats the last value for that long.
	scraped, err := b.readNodes(fmt.Sprintf(`group(present_over_time(up{job="proxmox"}[%ds]))`, int((2 * b.step).Seconds())))
	if err != nil {
		return err
	}

	gapStart := b.from
	for _, s := range scraped {
		gap := span{from: gapStart, to: s.from}
		b.dataGaps = append(b.dataGaps, gap)
		if gap.length() > detectionDelay {
			b.add("data", gap, "%s", b.gapText(gap))
		}
		gapStart = s.to
	}
	if b.to.Sub(gapStart) > detectionDelay {
		b.add("data", span{from: gapStart, lasts: true}, "no data: Prometheus does not run, or has no targets")
	}
	return nil
}

// gapText returns the text of the event for a gap in the data that has ended.
func (b *builder) gapText(gap span) string {
	switch {
	case len(b.pagers) > 1:
		return fmt.Sprintf("no data: none of %d pagers has data of this time", len(b.pagers))
	case gap.from.Equal(b.from):
		return "no data: Prometheus did not run yet, or has deleted its data"
	}
	return "no data: Prometheus did not run, or had no targets"
}

// checkRules returns errNoRules if Quorate's recording rules have recorded nothing in the whole period.
func (b *builder) checkRules() error {
	// A node that belongs to no cluster has no series quorate:node_up, only quorate:instance_node.
	const query = "group(present_over_time(quorate:node_up[%ds]) or present_over_time(quorate:instance_node[%[1]ds]))"
	recorded, err := b.readNodes(fmt.Sprintf(query, int((2 * b.step).Seconds())))
	if err != nil {
		return err
	}
	if len(recorded) == 0 {
		return errNoRules
	}
	return nil
}

// isDataGap reports whether the time between from and to lies within one gap of the data, with detectionDelay as tolerance at both ends.
func (b *builder) isDataGap(from, to time.Time) bool {
	return slices.ContainsFunc(b.dataGaps, func(gap span) bool {
		return from.After(gap.from.Add(-detectionDelay)) && from.Before(to) && to.Before(gap.to.Add(detectionDelay))
	})
}

// firstScrapedAfter returns t, unless t is in a gap of the data or shortly before one. It then returns the time after the gap by which
// Prometheus has scraped each node again.
func (b *builder) firstScrapedAfter(t time.Time) time.Time {
	for _, gap := range b.dataGaps {
		if t.After(gap.from.Add(-2*b.step)) && t.Before(gap.to) {
			return gap.to.Add(2 * b.step)
		}
	}
	return t
}

// addSilentClusters adds events for the times in which no exporter of a cluster answered.
func (b *builder) addSilentClusters() error {
	silent, err := b.readNodes(`max by (cluster) (up{job="proxmox"}) == 0`)
	if err != nil {
		return err
	}

	for _, s := range silent {
		if !s.lasts {
			if b.isAtPrometheusStart(s) {
				continue
			}

			twice, err := b.hasMissedTwoScrapes(s)
			if err != nil {
				return err
			}
			if !twice {
				continue
			}
		}
		b.add("quorum", s, "no node answered")
	}
	return nil
}

// isAtPrometheusStart reports whether a span began and ended right around the time at which Prometheus started after a gap in its data.
// Prometheus has not scraped each node yet at that time.
func (b *builder) isAtPrometheusStart(s span) bool {
	return slices.ContainsFunc(b.dataGaps, func(gap span) bool {
		return gap.length() > detectionDelay && s.startsNear(gap.to, detectionDelay) && s.to.Sub(gap.to).Abs() < detectionDelay
	})
}

// addQuorumLosses adds events for the times in which no node that answered had quorum.
func (b *builder) addQuorumLosses() error {
	var err error
	b.withoutQuorum, err = b.readNodes("quorate:cluster_quorate == 0")
	if err != nil {
		return err
	}
	if len(b.withoutQuorum) == 0 {
		return nil
	}
	b.withQuorum, err = b.readHealthy("quorate:cluster_quorate")
	if err != nil {
		return err
	}

	// "No node had quorum" is certain only if most nodes answered. Otherwise the silent nodes can have had quorum among themselves.
	mostAnswered, err := b.readNodes(`avg by (cluster) (up{job="proxmox"}) > 0.5 unless on (cluster) (pve_cluster_quorum == 1 unless up == 0)`)
	if err != nil {
		return err
	}
	const answers = `quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 1`
	b.answered, err = b.readEach(b.whileRunning(answers))
	if err != nil {
		return err
	}
	lacked, err := b.readEach(b.whileRunning(answers + " unless on (cluster, instance) pve_cluster_quorum == 1"))
	if err != nil {
		return err
	}
	losses, err := b.withExactStarts(b.withoutQuorum, quorumLossStartQuery, b.withQuorum)
	if err != nil {
		return err
	}

	for _, l := range losses {
		b.quorumLosses = append(b.quorumLosses, l.span)
		text := "no node that answered had quorum"
		if some := overlapping(lacked, b.middle(l.seen)); some != nil {
			text += ": " + labelList(some, "node")
		}
		if overlapping(mostAnswered, b.middle(l.seen)) != nil {
			text = "no node had quorum"
		}
		if !b.hasKnownStart(l, b.withQuorum) {
			text += " (it may have begun earlier)"
		}
		b.add("quorum", l.span, "%s", text)
	}
	return nil
}

// hasMissedTwoScrapes reports whether each exporter of a cluster had missed at least two scrapes in a row at the end of a span. A single
// missed scrape is no outage: it happens at each restart of an exporter.
func (b *builder) hasMissedTwoScrapes(s span) (bool, error) {
	once, err := b.vector(b.ctx, fmt.Sprintf(`idelta(up{job="proxmox", cluster=%q}[135s]) < 0`, s.label("cluster")), s.to.Add(-b.step))
	if err != nil {
		return false, err
	}
	return len(once) == 0, nil
}

// overlapping returns the spans of the same cluster that overlap s.
func overlapping(spans []span, s span) (all []span) {
	for _, o := range spans {
		if o.label("cluster") == s.label("cluster") && o.overlaps(s) {
			all = append(all, o)
		}
	}
	return all
}

// middle returns a span without up to two steps at each end. Near the ends, some nodes are already scraped in the new state and others not.
func (b *builder) middle(s span) span {
	margin := min(2*b.step, (s.to.Sub(s.from)-b.step)/2)
	s.from = s.from.Add(margin)
	s.to = s.to.Add(-margin)
	return s
}

// addShutdowns adds one event for each `quorate shutdown`, from its start until all guests ran again.
func (b *builder) addShutdowns() error {
	parts, err := b.read(`max by (cluster) (quorate_shutdown_timestamp_seconds{state="off"})`)
	if err != nil {
		return err
	}

	// The metric is interrupted while the pagers are off. Its value is the start of the shutdown, so it identifies the parts of one.
	var shutdowns []span
	for _, part := range parts {
		i := slices.IndexFunc(shutdowns, func(s span) bool { return s.value == part.value })
		if i < 0 {
			part.from = time.Unix(int64(part.value), 0)
			shutdowns = append(shutdowns, part)
			continue
		}
		shutdowns[i].to = part.to
		shutdowns[i].lasts = part.lasts
	}

	for _, s := range shutdowns {
		b.add("shutdown", s, "the cluster was switched off by `quorate shutdown`, until all guests ran again")

		off := span{labels: model.Metric{"cluster": s.labels["cluster"]}, from: s.from, to: s.to}
		if s.lasts {
			off.to = b.to.Add(b.step)
		}
		b.switchedOff = append(b.switchedOff, off)
	}
	return nil
}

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
	if err := b.addPGFaults("cluster:ceph_pg_inactive:sum", "Ceph: guests could not use a part of the data", silent); err != nil {
		return err
	}
	return b.addPGFaults("cluster:ceph_pg_degraded:sum", "Ceph: a part of the data had too few copies", silent)
}

// readDaemonsDown returns the times in which a rule with one series for each Ceph daemon was 0. silent are the times in which no exporter
// could read Ceph.
func (b *builder) readDaemonsDown(rule string, silent []span) ([]span, error) {
	faults, err := b.readNodes(rule + " == 0")
	if err != nil {
		return nil, err
	}
	// A fault that exists only while no exporter can read Ceph is an old value from before a restart of Prometheus. It may end one
	// step later, because the rules lag behind the scrapes.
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

	for _, group := range groupSpans(down, "cluster") {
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

	for _, group := range groupSpans(down, "node") {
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

// addPGFaults adds an event with text for each time in which a rule that counts placement groups was above 0. silent are the times in which
// no exporter could read Ceph.
func (b *builder) addPGFaults(rule, text string, silent []span) error {
	faults, err := b.read(rule + " > 0")
	if err != nil {
		return err
	}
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

// addFailedTasks adds an event for each increase of the counters of failed Proxmox VE tasks and migrations.
func (b *builder) addFailedTasks() error {
	counters, err := b.queryNodes(`max by (cluster, node, type) (pve_task_failed_total * on (cluster, instance) group_left (node) quorate:instance_node)
		or label_replace(max by (cluster, node) (pve_vm_migrate_failed_total), "type", "migrate", "", "")`)
	if err != nil {
		return err
	}
	running, err := b.readNodes("max by (cluster, node, vmid) (qemu_migration_active * on (cluster, instance) group_left (node) quorate:instance_node) == 1")
	if err != nil {
		return err
	}

	for _, failure := range counterIncreases(counters) {
		if pve.TaskType(failure.labels["type"]) == pve.TaskHAMigrate {
			continue // this task of HA only starts the migration task, whose failure is counted too
		}
		text, err := b.failedTaskText(failure, running)
		if err != nil {
			return err
		}
		cluster := string(failure.labels["cluster"])
		b.events = append(b.events, Event{Start: failure.at, Kind: "task", Cluster: cluster, Text: text, maybeEarlier: failure.maybeEarlier})
	}
	return nil
}

// failedTaskText returns the text of the event for a failed task. migrations are the times in which a VM was being migrated.
func (b *builder) failedTaskText(failure occurrence, migrations []span) (string, error) {
	node := string(failure.labels["node"])
	kind := string(failure.labels["type"])

	switch pve.TaskType(kind) {
	case pve.TaskStartVM, pve.TaskStartContainer:
		guests, err := b.readFailedStarts(failure)
		if err != nil {
			return "", err
		}
		if guests != nil {
			return fmt.Sprintf("the start of %s failed on %s", human.ShortList(guests), node), nil
		}
	case pve.TaskBackup:
		return "a backup failed on " + node, nil
	case "replication":
		return "a replication from " + node + " failed", nil
	case "migrate":
		return b.failedMigrationText(failure, migrations)
	}
	return fmt.Sprintf("the task %s failed on %s", kind, node), nil
}

// failedMigrationText returns the text of the event for a failed migration. The counter of failures does not name the guest, so the text
// names the last VM that was migrating from the same node shortly before the failure, if there is one.
func (b *builder) failedMigrationText(failure occurrence, migrations []span) (string, error) {
	node := string(failure.labels["node"])
	text := "a migration from " + node + " failed or was cancelled"
	for _, s := range migrations {
		ranShortlyBefore := s.from.Before(failure.at) && failure.at.Sub(s.to) < detectionDelay
		if s.label("node") != node || !ranShortlyBefore {
			continue
		}
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return "", err
		}
		text = fmt.Sprintf("the migration of %s from %s failed or was cancelled", name, node)
	}
	return text, nil
}

// readFailedStarts returns the names of the guests whose start failed on a node right before its counter of failed tasks rose.
func (b *builder) readFailedStarts(failure occurrence) ([]string, error) {
	failed := fmt.Sprintf("%s{cluster=%q, node=%q}", metricname.GuestStartFailedTimestamp, failure.labels["cluster"], failure.labels["node"])
	// The timestamp of the failure must be recent, and must have changed. A change alone is not enough: after a boot of the node, the
	// series of an old failure appears as new.
	expr := fmt.Sprintf(`group by (cluster, id) (%[1]s > time() - %[2]d unless %[1]s == %[1]s offset %[3]ds)`,
		failed, (detectionDelay+b.step)/time.Second, 2*b.step/time.Second)
	found, err := b.vector(b.ctx, expr, failure.at)
	if err != nil {
		return nil, err
	}

	var guests []span
	for _, g := range found {
		guests = append(guests, span{labels: g.Metric, from: failure.at})
	}
	return b.guestNames(guests)
}

// addAlerts adds events for the alerts that fired. If the relay has sent any message in the period, alerts without a message are left out,
// because they are only effects of another alert.
func (b *builder) addAlerts() error {
	timestamps, err := b.query("max by (cluster, alertname, kind) (" + metricname.PagerSentTimestamp + ")")
	if err != nil {
		return err
	}
	sent := b.timestampsInPeriod(timestamps)
	firing, err := b.readFiring()
	if err != nil {
		return err
	}

	for _, group := range groupSpans(firing, "alertname") {
		s := mergeSpans(group)
		name := s.label("alertname")
		services := servicesThatSent(s, sent)
		if services == nil && len(sent) > 0 {
			continue
		}

		guests, err := b.guestNames(group)
		if err != nil {
			return err
		}
		text := "alert " + name
		if guests != nil {
			text += " for " + human.ShortList(guests)
		}
		if services != nil {
			text += ", sent by " + strings.Join(services, ", ")
		}
		e := newEvent("alert", s, text)
		e.Severity = severityOf(group)
		e.independent = slices.Contains([]string{"backups", "boot", "hardware", "migration"}, s.label("subject"))
		e.alert = name
		e.sent = services != nil
		b.events = append(b.events, e)
	}
	return nil
}

// servicesThatSent returns the sorted kinds of services, such as ntfy, through which the relay sent a message about an alert.
func servicesThatSent(alert span, messages []occurrence) (services []string) {
	for _, m := range messages {
		afterStart := m.at.After(alert.from.Add(-detectionDelay))
		beforeEnd := alert.lasts || m.at.Before(alert.to)
		if string(m.labels["alertname"]) == alert.label("alertname") && afterStart && beforeEnd {
			services = append(services, string(m.labels["kind"]))
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// severityOf returns the highest severity of some alerts.
func severityOf(alerts []span) string {
	if slices.ContainsFunc(alerts, func(s span) bool { return s.label("severity") == "critical" }) {
		return "critical"
	}
	return "warning"
}

// readFiring returns the times in which critical and warning alerts fired. A restart of Prometheus makes an alert pending again, which does
// not count as its end.
func (b *builder) readFiring() ([]span, error) {
	// ClusterQuorumLost ends when quorum is back. Its series often has no staleness marker, because the watchdog resets the pagers' nodes.
	const alerts = `(ALERTS{severity=~"critical|warning", alertname!="PagerTest"}
		unless (ALERTS{alertname="ClusterQuorumLost"} and on (cluster) quorate:cluster_quorate == 1))`
	// If an alert ends while Prometheus restarts, queries repeat its last sample for 5 minutes. Quorate's alerts (those with the label
	// subject) get a sample at least once a minute, so an alert without a recent sample is such a repetition.
	old := fmt.Sprintf("%s unless present_over_time(%[1]s[%ds])", `ALERTS{subject!=""}`, (detectionDelay-time.Second)/time.Second)
	read := func(expr string) ([]span, error) { return b.read("max without (alertstate) (" + expr + ")") }
	repeats, err := read(old)
	if err != nil {
		return nil, err
	}
	if len(repeats) > 0 { // only then, because the condition of whileRunning is slow: it reads each step of each node
		old = b.whileRunning(old)
		repeats, err = read(old)
		if err != nil {
			return nil, err
		}
	}

	active, err := read(alerts + " unless (" + old + ")")
	if err != nil {
		return nil, err
	}
	active = bridgePauses(active, func(pause span) bool { return isBrief(pause) && !b.isRealEnd(pause, repeats) })
	firing, err := read(alerts + ` and ALERTS{alertstate="firing"} unless (` + old + ")")
	if err != nil {
		return nil, err
	}

	all := mergeWhileActive(firing, active)
	b.correctStaleEnds(all, repeats)
	return all, nil
}

// mergeWhileActive merges the firing spans of an alert that lie in the same span of active, in which the alert was pending or firing.
func mergeWhileActive(firing, active []span) (merged []span) {
	indexOf := map[int]int{} // from the index in active to the index in merged
	for _, s := range firing {
		within := slices.IndexFunc(active, func(a span) bool { return a.overlaps(s) && a.labels.Equal(s.labels) })
		if i, known := indexOf[within]; known && within >= 0 {
			merged[i] = mergeSpans([]span{merged[i], s})
			continue
		}
		indexOf[within] = len(merged)
		merged = append(merged, s)
	}
	return merged
}

// correctStaleEnds shortens each alert that is directly followed by a time in stale, in which Prometheus only repeated its last sample.
// A sample counts as stale only after 90 s, but the alert has ended one step after the sample.
func (b *builder) correctStaleEnds(alerts, stale []span) {
	excess := max(detectionDelay-b.step, 0)
	for _, repeated := range stale {
		end := repeated.from.Add(-excess)
		for i, s := range alerts {
			if s.to.Equal(repeated.from) && s.labels.Equal(repeated.labels) && end.After(s.from) {
				alerts[i].to = end
			}
		}
	}
}

// isRealEnd reports whether an alert really ended at a pause in its series. It did not if Prometheus only failed to record it, or if the
// history changes to another pager there. repeats are the times in which Prometheus only repeated the last sample of an alert.
func (b *builder) isRealEnd(pause span, repeats []span) bool {
	if pause.label("alertname") == "ClusterQuorumLost" {
		return overlapping(b.withQuorum, pause) != nil
	}

	_, segmentEnd := b.segmentAt(pause.from.Add(-b.step))
	pagerChanged := segmentEnd.Before(pause.from)
	isStale := slices.ContainsFunc(repeats, func(s span) bool { return s.labels.Equal(pause.labels) && s.overlaps(pause) })
	isInDataGap := slices.ContainsFunc(b.dataGaps, func(gap span) bool { return !isBrief(gap) && gap.overlaps(pause) })
	return !pagerChanged && !isStale && !isInDataGap
}

// guestNames returns the names of the guests that alerts are about.
func (b *builder) guestNames(alerts []span) (names []string, err error) {
	const lookedUp = 5 // human.ShortList prints at most 5 names, so further ones need no query
	for _, s := range alerts {
		switch id := guestOf(s); {
		case id.Kind == "":
		case len(names) < lookedUp:
			name, err := b.nameOf(id, s)
			if err != nil {
				return nil, err
			}
			names = append(names, name)
		default:
			names = append(names, id.String())
		}
	}
	return names, nil
}

func isBrief(s span) bool { return s.length() <= detectionDelay }

// bridgePauses merges two consecutive spans of a series if goesOn returns true for the pause between them. The spans must be sorted by
// their start.
func bridgePauses(spans []span, goesOn func(pause span) bool) (all []span) {
	last := map[model.Fingerprint]int{} // index in all
	for _, s := range spans {
		key := s.labels.Fingerprint()
		if i, known := last[key]; known && goesOn(span{labels: s.labels, from: all[i].to, to: s.from}) {
			all[i] = mergeSpans([]span{all[i], s})
			continue
		}
		last[key] = len(all)
		all = append(all, s)
	}
	return all
}

// startsDuring reports whether s starts within one of the spans of the same cluster. Each of the spans is widened by slack at both ends.
func startsDuring(spans []span, s span, slack time.Duration) bool {
	return slices.ContainsFunc(spans, func(o span) bool {
		return o.label("cluster") == s.label("cluster") && !s.from.Before(o.from.Add(-slack)) && s.from.Before(o.to.Add(slack))
	})
}

// groupSpans groups the spans that have the same cluster and the same value of a label, and that start at about the same time.
func groupSpans(spans []span, label string) (all [][]span) {
	for _, s := range spans {
		i := slices.IndexFunc(all, func(g []span) bool {
			return g[0].label(label) == s.label(label) && g[0].label("cluster") == s.label("cluster") && g[0].startsNear(s.from, detectionDelay)
		})
		if i < 0 {
			all = append(all, []span{s})
		} else {
			all[i] = append(all[i], s)
		}
	}
	return all
}

// mergeSpans returns the first span of a group, extended to the latest end in the group.
func mergeSpans(group []span) span {
	s := group[0]
	for _, o := range group {
		s.lasts = s.lasts || o.lasts
		if o.to.After(s.to) {
			s.to = o.to
		}
	}
	return s
}

// labelList returns the distinct values of a label in a group of spans, sorted and separated by commas.
func labelList(group []span, label string) string {
	var all []string
	for _, s := range group {
		all = append(all, s.label(label))
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ", ")
}
