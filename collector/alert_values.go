package collector

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	alertValue = NewGauge("quorate_alert_value",
		"Only for core.yaml and the dashboards. What the rule of an alert reads: [the value of another metric](exporter.md#what-the-core-reads), "+
			"or that of health, or -1, if the alerts file excuses the object. A series has only the labels that its alert needs.",
		"alert", "boot", "ceph_daemon", "chip", "condition", "daemon", "id", "link", "model", "mountpoint", "name", "node", "osd_host", "peer",
		"pool", "pool_id", "reason", "resource_pool", "sensor", "serial", "source", "status", "storage", "storage_node", "tags", "target", "vmid")
	alertLimit = NewGauge("quorate_alert_limit",
		"The limit for the series of quorate_alert_value with the same labels, as a ratio or in seconds. Infinite for an excused object.",
		"alert", "id", "model", "mountpoint", "name", "node", "pool", "resource_pool", "serial", "storage", "storage_node", "tags", "vmid")
	alertFault = NewGauge("quorate_alert_fault",
		"Only for core.yaml. quorate_alert_value of a measured value while it is beyond its limit. Else 0 or absent.",
		"alert", "id", "model", "mountpoint", "name", "node", "pool", "resource_pool", "serial", "storage", "storage_node", "tags", "vmid")
	alertExcused = NewGauge("quorate_alert_excused",
		"1 if the alerts file excuses QuorateDown or NodeNotMonitored for a node, QuorateClustersMixed or ClusterSplitView. "+
			"Only Prometheus sees these faults. Else absent.",
		"alert", "node")
	alertsFileMistake = NewGauge(metricname.AlertsFileMistakeLine,
		"The line of the alerts file that has a mistake, or 0 if the whole file cannot be read. Absent if the file is good.")
	alertsFileRuleKey = NewGauge(metricname.AlertsFileRuleKey,
		"Only for `quorate check`. 1 for each key of the alerts file that needs a change of the rules: for, severity, a label or a group.",
		"file", "line", "key", "checksum")
	spareNodeOff = NewGauge("quorate_spare_node_off",
		"1 for a node of spareNodes in the alerts file while it is shut down. Else absent, also after a crash.", "node")
)

// An AlertScrape has what one scrape needs to turn its metrics into the series that the core reads.
type AlertScrape struct {
	now         time.Time
	settings    normal.Settings
	owners      *Owners
	past        *PastFaults
	self        string // the node of the exporter, or ""
	nodes       []string
	spares      map[string]float64
	readsNoNode bool                // ClusterUnreachable reports that
	lacksPBS    bool                // no node can use the backup storages that are not read; StorageUnavailable reports that
	failing     map[string][]string // by source: the nodes that keep it down, for an exporter that is not on a node
	teams       teamFacts
}

// NewAlertScrape reads the guests and nodes in the whole metrics of a scrape, which a Reduction may then remove.
func NewAlertScrape(now time.Time, f MetricSet, settings normal.Settings, owners *Owners, past *PastFaults) AlertScrape {
	a := AlertScrape{now: now, settings: settings, owners: owners, past: past, spares: f.By(spareNodeOff.Name, "node")}
	for s := range f.Each(ownNode.Name) {
		a.self = s.Label("node")
	}
	a.nodes = slices.Collect(maps.Keys(f.By(corosyncMemberUp.Name, "node")))

	a.readsNoNode = f.Is(remoteOutage.Name, 1)
	unread, explained := f.unreadBackupStorages()
	a.lacksPBS = unread == nil && explained != nil
	a.failing = map[string][]string{}
	for s := range f.Each(sourceNodeFailed.Name) {
		a.failing[s.Label("source")] = append(a.failing[s.Label("source")], s.Label("node"))
	}
	a.teams = f.teamFacts(a.self)
	owners.observe(now, f)
	return a
}

// An alertSeries is a series of quorate_alert_value.
type alertSeries struct {
	alert        string
	labels       []*dto.LabelPair
	value, limit float64
	hasLimit     bool
	delaysEnd    bool
}

// AddTo adds to m the series that the core reads, for the metrics in f.
func (a AlertScrape) AddTo(m *Metrics, f MetricSet) {
	all := map[string]alertSeries{}
	for _, in := range alertInputs() {
		for s, v := range f.Each(in.metric) {
			one, isExported := a.seriesOf(in, s, v)
			if !isExported || f.hasDetailsOf(s, in.replacedBy) {
				continue
			}
			key := labelKey(one.labels)
			if other, exists := all[key]; !exists || one.value > other.value {
				all[key] = one
			}
		}
	}

	a.past.forget(a.now)
	for key, one := range all {
		m.add(alertValue, one.value, one.labels)
		if one.hasLimit {
			m.add(alertLimit, one.limit, one.labels)
			a.addFault(m, key, one)
		}
	}
	a.addExcusesForPrometheus(m)
	a.addTeamFacts(m)
	if mistake := a.settings.Mistake; mistake.Text != "" {
		m.Add(alertsFileMistake, float64(mistake.Line))
	}
	for _, key := range a.settings.RuleKeys {
		m.Add(alertsFileRuleKey, 1, a.settings.Path, strconv.Itoa(key.Line), key.Text, key.Sum)
	}
}

// hasDetailsOf reports whether a metric has a series with all labels of s.
func (f MetricSet) hasDetailsOf(s Series, metric string) bool {
	for detailed := range f.Each(metric) {
		differs := func(l *dto.LabelPair) bool { return detailed.Label(l.GetName()) != l.GetValue() }
		if !slices.ContainsFunc(s.metric.GetLabel(), differs) {
			return true
		}
	}
	return false
}

// seriesOf returns the series of an alert for one series of its metric, and whether the rule needs it.
func (a AlertScrape) seriesOf(in alertInput, s Series, v float64) (one alertSeries, isExported bool) {
	if in.where != nil && !in.where(s, v) {
		return one, false
	}
	limit, hasLimit := normal.LimitOf(in.alert)
	if !hasLimit && !in.keepsHealth && v == in.healthy {
		return one, false
	}

	o := a.objectOf(in, s)
	one = alertSeries{alert: in.alert, value: v, hasLimit: hasLimit, delaysEnd: in.delaysEnd}
	var isFault bool
	if hasLimit {
		one.limit = a.settings.Limit(in.alert, o)
		isFault = a.isBeyondLimit(one, v)
		isExported = isFault || one.limit != limit.Base() // so that a higher limit ends the alert at once
	} else {
		isExcused := a.excuses(in.alert, s, o, v)
		switch {
		case isExcused && in.marksExcuse:
			one.value = excusedValue
		case isExcused:
			one.value = in.healthy
		}
		isFault = !isExcused && v != in.healthy
		isExported = one.value != in.healthy
	}
	if !isExported && !in.keepsHealth {
		return one, false
	}

	one.labels = a.labelsOf(in, s, o, isFault)
	return one, true
}

// objectOf returns what a series is about, as the alerts file names it.
func (a AlertScrape) objectOf(in alertInput, s Series) normal.Object {
	var o normal.Object
	if in.ofGuest {
		o = a.owners.object(vmidOf(s))
	}
	o.Storage = s.Label("storage")
	o.Pool = s.Label("pool")
	o.Serial = s.Label("serial")
	o.Service = s.Label("daemon")
	o.MountPoint = s.Label("mountpoint")

	host, _, _ := strings.Cut(s.Label("osd_host"), ".")
	o.Node = cmp.Or(s.Label("node"), s.Label("storage_node"), s.Label("peer"), host)
	if in.alert == string(cluster.CephMonDown) { // Proxmox VE names a monitor after its node
		o.Node = strings.TrimPrefix(s.Label("ceph_daemon"), "mon.")
	}
	return o
}

// vmidOf returns the VMID in the label vmid or id of a series, or 0. The ID of a replication job begins with it.
func vmidOf(s Series) int {
	if id, ok := pve.ParseGuestID(s.Label("id")); ok {
		return id.VMID
	}
	number, _, _ := strings.Cut(cmp.Or(s.Label("vmid"), s.Label("id")), "-")
	vmid, _ := strconv.Atoi(number)
	return vmid
}

// excuses reports whether the alerts file says that the value of an object is normal.
func (a AlertScrape) excuses(alert string, s Series, o normal.Object, v float64) bool {
	if alert == string(cluster.QuorateSourceDown) {
		return a.excusesSource(s.Label("source"))
	}
	if a.settings.Excuses(alert, o) {
		return true
	}

	switch cluster.Code(alert) {
	case cluster.NodeNotBack, cluster.CephMonDown, cluster.CephOSDDown:
		return a.spares[o.Node] == 1
	case cluster.CorosyncLinkDown: // a link has two ends
		return a.settings.Excuses(alert, normal.Object{Node: a.self})
	case cluster.CephOSDFlapping:
		return flapsTooSeldom(a.settings, v)
	case cluster.CephHealthWarning: // the page and the full set have an alert of its own for some checks
		return a.settings.Excuses(cluster.Check{Code: s.Label("name")}.Definition().Alert, o)
	}
	return false
}

// excusesSource reports whether a source may be down: another alert reports the cause, or each node that keeps it down is excused. A mistake in the
// alerts file has no excuse, because the user could not otherwise tell that a change has no effect.
func (a AlertScrape) excusesSource(source string) bool {
	if a.readsNoNode && source != normal.Source || a.lacksPBS && source == "pbs" {
		return true
	}

	nodes := a.failing[source]
	if nodes == nil {
		nodes = []string{a.self}
	}
	isReported := func(node string) bool {
		return !a.settings.Excuses(string(cluster.QuorateSourceDown), normal.Object{Node: node})
	}
	return source != normal.Source && !slices.ContainsFunc(nodes, isReported)
}

// flapsTooSeldom reports whether the failures of an OSD are below the user's threshold, which counts the changes between up and down.
func flapsTooSeldom(settings normal.Settings, failures float64) bool {
	changes, isSet := settings.Threshold(string(cluster.CephOSDFlapping), normal.Object{})
	return isSet && 2*failures < changes
}

// omitRareFlaps does for the verdict what flapsTooSeldom does for the alert.
func omitRareFlaps(state cluster.State, f MetricSet) {
	if !state.Ceph.Runs() {
		return
	}
	failures := f.By(osdFlapping.Name, "ceph_daemon")
	state.Ceph.Flapping = slices.DeleteFunc(state.Ceph.Flapping, func(id int) bool {
		return flapsTooSeldom(state.Normal, failures[pve.OSDID(id).String()])
	})
}

// labelsOf returns the labels of an alert's series, sorted by name. It leaves out empty ones.
func (a AlertScrape) labelsOf(in alertInput, s Series, o normal.Object, isFault bool) (pairs []*dto.LabelPair) {
	values := map[string]string{"alert": in.alert}
	for name := range strings.FieldsSeq(in.labels) {
		values[name] = s.Label(name)
	}

	if in.ofGuest {
		vmid := strconv.Itoa(o.VMID)
		if _, needsVMID := values["vmid"]; needsVMID {
			values["vmid"] = vmid
		}
		owner := a.owners.labels(in.alert, o.VMID, s.Label("name"), isFault, a.now)
		values["id"] = cmp.Or(s.Label("id"), pve.GuestIDOfKind(pve.KindVM, vmid).Label())
		values["name"] = owner.Name
		values["tags"] = owner.Tags
		values["resource_pool"] = owner.Pool
	}

	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" {
			pairs = append(pairs, &dto.LabelPair{Name: new(name), Value: new(values[name])})
		}
	}
	return pairs
}

func labelKey(pairs []*dto.LabelPair) string {
	var key strings.Builder
	for _, p := range pairs {
		key.WriteString(p.GetName() + "\x00" + p.GetValue() + "\x00")
	}
	return key.String()
}

// addExcusesForPrometheus adds the excuses of the faults that no exporter can see.
func (a AlertScrape) addExcusesForPrometheus(m *Metrics) {
	for _, node := range a.nodes {
		for _, alert := range []string{"QuorateDown", "NodeNotMonitored"} {
			if a.spares[node] == 1 || a.settings.Excuses(alert, normal.Object{Node: node}) {
				m.Add(alertExcused, 1, alert, node)
			}
		}
	}
	for _, alert := range []string{"QuorateClustersMixed", "ClusterSplitView"} {
		if a.settings.Excuses(alert, normal.Object{}) {
			m.Add(alertExcused, 1, alert, "")
		}
	}
}

// settings returns those of the alerts file, for the cluster that the exporter has read last.
func (e *Exporter) settings(f MetricSet) (s normal.Settings) {
	if e.sources.Normal == nil {
		return s
	}
	for c := range f.Each(pveClusterInfo.Name) {
		e.clusterName.Store(new(strings.TrimPrefix(c.Label("id"), "cluster/")))
	}

	s = e.sources.Normal()
	if name := e.clusterName.Load(); name != nil {
		s.Cluster = *name
	}
	return s
}

// addSpareNodes adds the spare nodes that are off, and logs the entries of the alerts file that match nothing. It returns the state
// with what the tracker knows about these nodes.
func (s *Scrape) addSpareNodes(m *Metrics, f MetricSet, state cluster.State) cluster.State {
	if state.Normal.Alerts == nil && state.Normal.SpareNodes == nil {
		return state
	}

	state.Absences = s.faults.Absences
	state.LastSeen = s.faults.Guests
	for _, n := range state.Nodes {
		if state.IsOffAsSpare(n.Name) {
			m.Add(spareNodeOff, 1, n.Name)
		}
	}
	s.exporter.decisions.reportExcuses(s.withDisks(f, state))
	return state
}

// withDisks adds to a state for the metrics what only the list of excuses needs.
func (s *Scrape) withDisks(f MetricSet, state cluster.State) cluster.State {
	if remote := s.metrics.remote; remote != nil {
		state.Disks = f.reportedDisks()
		state.UnknownDisks = remote.unknownDisks
	}
	return state
}
