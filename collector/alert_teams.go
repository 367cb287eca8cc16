package collector

import (
	"maps"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	guestHit = NewGauge("quorate_guest_hit",
		"Only for core-teams.yaml. 1 for a guest with a tag or a resource pool that the fault of a node, a storage or Ceph hits. "+
			"2 if HA restarts it, and 3 if nothing does. Label cause is the alert about that fault, and cause_node its node.",
		"cause", "cause_node", "id", "name", "tags", "resource_pool")
	guestOwner = NewGauge(metricname.GuestOwnerInfo,
		"Only for core-teams.yaml. 1 for each running guest with a tag or a resource pool, or 0 if it has the tag no-alert or an exception from GuestDown. "+
			"An exporter on a node has only the guests of that node.",
		"id", "name", "tags", "resource_pool")
)

// The values of guestHit.
const (
	hitPlain     = 1
	hitRestarted = 2
	hitStaysOff  = 3
)

// hitsKey stands for the name of an alert in Owners, which keeps the labels of a guest while any fault hits it.
const hitsKey = "hit"

// A hit is a guest that suffers from the fault of another object.
type hit struct {
	cause cluster.Code
	node  string // of the alert about the cause, or ""
	id    string
}

type hitDetails struct {
	name  string
	value float64
}

// teamFacts are what the alert for teams needs from the whole metrics of a scrape.
type teamFacts struct {
	hits    map[hit]hitDetails
	running []string // the IDs of the guests
}

// teamFacts reads them. self is the node of the exporter, or "".
func (f MetricSet) teamFacts(self string) (t teamFacts) {
	t.hits = f.hitsByNodes()
	maps.Copy(t.hits, f.hitsByStorages())

	up := f.By(pveUp.Name, "id")
	for g := range f.Each(pveGuestInfo.Name) {
		if up[g.Label("id")] == 1 && (self == "" || g.Label("node") == self) {
			t.running = append(t.running, g.Label("id"))
		}
	}
	return t
}

// hitsByNodes returns the guests that went down with a node. After a failure, a guest counts until it runs again: neither its move by HA
// nor the return of its node is a repair.
func (f MetricSet) hitsByNodes() map[hit]hitDetails {
	all := map[hit]hitDetails{}
	for id, one := range f.failovers() {
		all[hit{cluster.NodeDown, one.from, id}] = hitDetails{value: hitPlain}
	}
	for s, since := range f.Each(guestOffAt.Name) {
		if cause := faults.Cause(s.Label("cause")); since > 0 && (cause == faults.NodeLost || cause == faults.Interrupted) {
			all[hit{cluster.NodeDown, s.Label("node"), s.Label("id")}] = hitDetails{s.Label("name"), hitPlain}
		}
	}

	departed := f.By(nodeFailed.Name, "node")
	isShutDown := func(node string) bool {
		failed, isKnown := departed[node]
		return isKnown && failed == 0
	}
	for s := range f.Each(guestLost.Name) {
		if node := s.Label("node"); !isShutDown(node) {
			all[hit{cluster.NodeDown, node, s.Label("id")}] = hitDetails{s.Label("name"), valueOfLost(forecast.Outcome(s.Label("outcome")))}
		}
	}

	for s := range f.Each(guestOffWithNode.Name) {
		all[hit{cluster.NodeNotBack, s.Label("node"), s.Label("id")}] = hitDetails{s.Label("name"), hitPlain}
	}
	if len(departed) == 0 {
		return all
	}
	requested := f.States(haRequestedState.Name)
	for s := range f.Each(haServiceNode.Name) { // HA does not move a guest that it has frozen for a reboot
		if node, id := s.Label("node"), s.Label("id"); isShutDown(node) && requested[id] == string(pve.HARequestStarted) {
			all[hit{cluster.NodeNotBack, node, id}] = hitDetails{value: hitPlain}
		}
	}
	return all
}

func valueOfLost(outcome forecast.Outcome) float64 {
	switch stateOfLost(outcome) {
	case outageRestarting:
		return hitRestarted
	case outageStaysOff:
		return hitStaysOff
	}
	return hitPlain
}

// hitsByStorages returns the running guests whose disks do not work.
func (f MetricSet) hitsByStorages() map[hit]hitDetails {
	all := map[hit]hitDetails{}
	for s := range f.Each(guestAffected.Name) {
		add := func(cause cluster.Code, node string) {
			all[hit{cause, node, s.Label("id")}] = hitDetails{s.Label("name"), hitPlain}
		}

		switch effect, fault := s.Label("effect"), verdict.CephFault(s.Label("cause")); {
		case effect == "monitors": // only Prometheus sees whether other nodes reach them
			add(cluster.CephMonitorsUnreachable, "")
			add(cluster.CephNodeCutOff, s.Label("node"))
		case effect != "storage":
		case fault == verdict.PGsInactive, fault == verdict.TooFewOSDs:
			add(cluster.CephPGsInactive, "")
		case fault == verdict.IOPaused:
			add(cluster.CephIOPaused, "")
		case fault == verdict.OSDIsFull:
			add(cluster.CephHealthError, "")
		case fault == verdict.NetworkDown:
			add(cluster.CephNodeCutOff, s.Label("node"))
		default:
			add(cluster.GuestStorageLost, "")
		}
	}
	return all
}

// addFullPool adds the guests that may have a disk in a full pool of Ceph. No other metric lists them.
func (t teamFacts) addFullPool(guests []pve.Guest) {
	for _, g := range guests {
		t.hits[hit{"CephPoolFull", "", g.ID().Label()}] = hitDetails{g.Name, hitPlain}
	}
}

// addTeamFacts adds the series for the guests that can belong to a team.
func (a AlertScrape) addTeamFacts(m *Metrics) {
	for h, details := range a.teams.hits {
		guest, _ := pve.ParseGuestID(h.id) // a series with another ID has no owner
		isAboutNode := h.cause == cluster.NodeDown || h.cause == cluster.NodeNotBack
		if !a.owners.labels(hitsKey, guest.VMID, details.name, false, a.now).canBeTeam() || isAboutNode && a.mayBeOff(guest.VMID) {
			continue
		}
		o := a.owners.labels(hitsKey, guest.VMID, details.name, true, a.now)
		m.Add(guestHit, details.value, string(h.cause), h.node, h.id, o.Name, o.Tags, o.Pool)
	}

	for _, id := range a.teams.running {
		guest, _ := pve.ParseGuestID(id)
		if o := a.owners.labels(hitsKey, guest.VMID, "", false, a.now); o.canBeTeam() {
			m.Add(guestOwner, boolean(!a.mayBeOff(guest.VMID)), id, o.Name, o.Tags, o.Pool)
		}
	}
}

// mayBeOff reports whether a guest has the tag no-alert, or an exception from GuestDown.
func (a AlertScrape) mayBeOff(vmid int) bool {
	o := a.owners.object(vmid)
	return cluster.HasNoAlertTag(pve.Guest{Tags: o.Tags}) || a.settings.Excuses(string(cluster.GuestDown), o)
}

func (o owner) canBeTeam() bool { return o.Tags != "" || o.Pool != "" }
