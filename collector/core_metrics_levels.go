package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// These metrics have what the dashboards show about the guests, so that a query only chooses between the exporters.
var (
	outageLevel = NewGauge("quorate_guest_outage_level",
		"For each guest in quorate_guest_outage_info, or with quorate_guest_down 1: 4 off, 5 to be restarted by HA, 6 restart unknown, "+
			"7 may not restart, 8 stays off, 9 halted, 10 stuck. Label kind matches quorate_guest_outage_disputed. "+
			"Label own is true if this holds also without quorum.", "node", "id", "name", "kind", "own")
	outageDisputed = NewGauge("quorate_guest_outage_disputed",
		"1 if this exporter knows that another one is wrong if it has the guest with this kind in quorate_guest_outage_level.", "id", "kind")
	guestsOverview = NewGauge("quorate_guests_overview",
		"What this exporter knows about the guests that are not down: 0 quorate_guests_known is 0, 1 one may hang, "+
			"2 some are stopped or paused, 3 all run, 4 none is listed.")
)

// The values of outageLevel. If exporters differ, the highest counts, so a restart is promised only if all of them expect it.
const (
	levelOff = 4 + iota
	levelRestarting
	levelRestartUnknown
	levelMayNotRestart
	levelStaysOff
	levelHalted
	levelStuck
)

// An outageKind groups the outages that the same fact of another exporter disproves.
type outageKind string

const (
	kindDown   outageKind = "down"   // disproved by an excuse
	kindOff    outageKind = "off"    // by its process
	kindLost   outageKind = "lost"   // by a node that runs guests
	kindAbsent outageKind = "absent" // by that too, or by the shutdown of its node
	kindPaused outageKind = "paused" // by a pause from before the migration
	kindHalted outageKind = "halted" // by nothing
)

// The values of guestsOverview. Of several exporters, the lowest counts.
const (
	overviewUnknown = iota
	overviewMayHang
	overviewSomeRest
	overviewAllRun
	overviewNoGuests
)

func (s outageState) levelAndKind() (float64, outageKind) {
	switch s {
	case outageRestarting:
		return levelRestarting, kindLost
	case outageRestartUnknown:
		return levelRestartUnknown, kindLost
	case outageMayNotRestart:
		return levelMayNotRestart, kindLost
	case outageStaysOff:
		return levelStaysOff, kindLost
	case outageHalted:
		return levelHalted, kindHalted
	case outageStuck:
		return levelStuck, kindHalted
	case outagePaused:
		return levelHalted, kindPaused
	case outageNotStarted:
		return levelOff, kindLost
	}
	return levelOff, kindOff
}

// addLevels adds the metrics for the dashboards. m must have the judgements on the guests. seen has also the guests of lost nodes.
func (m *Metrics) addLevels(f MetricSet, seen []cluster.LastSeen) {
	m.addOutageLevels(f)
	m.addDisputes(f, seen)
	m.addHALevels(f)

	overview := overviewUnknown
	if m.families.Is(guestsKnown.Name, 1) {
		overview = f.overview()
	}
	m.Add(guestsOverview, float64(overview))
}

func (m *Metrics) addOutageLevels(f MetricSet) {
	departed := f.By(nodeFailed.Name, "node")
	for s := range m.families.Each(guestOutage.Name) {
		level, kind := outageState(s.Label("state")).levelAndKind()
		if kind == kindLost && level != levelOff && departed[s.Label("node")] != 1 {
			kind = kindAbsent
		}
		m.Add(outageLevel, level, s.Label("node"), s.Label("id"), s.Label("name"), string(kind), "")
	}
	for s, down := range m.families.Each(guestDown.Name) {
		if down == 1 {
			m.Add(outageLevel, levelOff, s.Label("node"), s.Label("id"), s.Label("name"), string(kindDown), "true")
		}
	}
}

func (m *Metrics) addDisputes(f MetricSet, seen []cluster.LastSeen) {
	dispute := func(id string, kind outageKind) { m.Add(outageDisputed, 1, id, string(kind)) }

	for id := range m.families.By(guestExcused.Name, "id") {
		dispute(id, kindDown)
	}
	for id, hasProcess := range f.By(guestProcessUp.Name, "id") { // without pvestatd, the other nodes do not see a start
		if hasProcess == 1 {
			dispute(id, kindOff)
		}
	}
	for vmid := range f.By(migrationMovedPaused.Name, "vmid") {
		dispute(pve.KindVM+"/"+vmid, kindPaused)
	}

	// While all nodes are members, none takes another one for lost.
	isSplit := !f.Is(clusterQuorum.Name, 1) || len(f.listedOffline()) > 0
	running, departed := f.By(guestsRunning.Name, "node"), f.By(nodeFailed.Name, "node")
	for _, g := range seen {
		failed, isKnown := departed[g.Node]
		id := func() string { return pve.GuestID{Kind: g.Kind, VMID: g.VMID}.Label() }
		switch {
		case isSplit && running[g.Node] > 0:
			dispute(id(), kindLost)
			dispute(id(), kindAbsent)
		case isKnown && failed == 0:
			dispute(id(), kindAbsent)
		}
	}
}

// overview returns the value of guestsOverview for an exporter that knows its guests. A guest without a status may hang, as when
// pvestatd waits for a NAS. So may one of an offline node, whose status is old.
func (f MetricSet) overview() int {
	if _, isAffected := f.One(guestAffected.Name); isAffected {
		return overviewMayHang
	}

	overview := overviewNoGuests
	up, offline := f.By(pveUp.Name, "id"), f.listedOffline()
	for g := range f.Each(pveGuestInfo.Name) {
		switch runs, hasStatus := up[g.Label("id")]; {
		case g.Label("template") == "1":
		case !hasStatus, runs == 1 && offline[g.Label("node")]:
			return overviewMayHang
		case runs == 1:
			overview = min(overview, overviewAllRun)
		default:
			overview = overviewSomeRest
		}
	}

	_, someRest := f.One(guestStatus.Name)
	for _, hasProcess := range f.Each(guestProcessUp.Name) {
		someRest = someRest || hasProcess == 0
	}
	if overview == overviewAllRun && (someRest || len(offline) > 0) {
		return overviewSomeRest
	}
	return overview
}
