package collector

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

var (
	guestFailover = NewGauge("quorate_guest_failover_info",
		"1 for each HA guest that should run on an online node. Label outcome says what happens if the node fails now: starts, "+
			"may-not-start, stays-off or unknown. Label target is the node that HA most likely chooses.", "id", "node", "outcome", "target")
	guestFailoverIssue = NewGauge("quorate_guest_failover_issue",
		"For each reason why an HA guest does not start for sure on another node: 1, or 0 if the risk is accepted. Label reason is the "+
			"name of the risk, and label text describes the first issue of that name.", "id", "reason", "text")
	guestFailoverNote = NewGauge("quorate_guest_failover_note_info",
		"1 for each drawback that does not prevent the start of an HA guest on another node, such as a USB device that it loses. "+
			"The age of a replica is left out.", "id", "text")
	guestFailoverBlocked = NewGauge("quorate_guest_failover_blocked",
		"1 if the node of this exporter (label target) lacks something that the HA guest needs, beside memory, else 0. Only for guests "+
			"of other nodes that need a path, a device or a local snippet, which other exporters cannot see.", "id", "target")
	guestFailoverNeeded = NewGauge("quorate_guest_failover_targets_needed",
		"For an issue that depends on what other exporters see, a series for each of their nodes (label target). The issue does not "+
			"apply if at least this number of them is not blocked.", "id", "reason", "target")
	guestStorage = NewGauge("quorate_guest_storage_info",
		"1 for each storage on which a guest has a disk. Unused disks and ISO images are not included.", "id", "storage")
	riskAccepted = NewGauge("quorate_risk_accepted",
		"1 for each risk that `quorate accept` has accepted. Label of is its subject, and is empty for all subjects.", "risk", "of")
)

// ForecastSpec returns the collector that reads the input of the failover forecast. A Scrape computes the forecast afterwards, because it
// needs the results of other collectors too.
func ForecastSpec() Spec {
	return Spec{
		Name: "forecast", Scope: Cluster,
		Help: "Which HA guests start on other nodes if their node fails, see [Forecast and risks](../guides/forecast.md). The forecast is only in a " +
			"scrape that also has the collectors `corosync`, `ha` and `pve`. With only a token, the collector `pve` exports it. The collector also has the results of the last [drills](../guides/operate.md#last-results).",
		Families: []*Family{guestFailover, guestFailoverIssue, guestFailoverNote, guestFailoverBlocked, guestFailoverNeeded,
			guestStorage, riskAccepted, drillPassedAt, drillRunAt, drillPassed, drillWrites},
		Has:   func(s Sources) bool { return s.Failover != nil },
		Lacks: "this machine is not a Proxmox VE node with an API token: run `quorate setup` on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) (err error) {
			m.failover, err = s.Failover(ctx)
			if m.failover == nil {
				return err
			}

			disksOn := m.failover.DisksOn
			m.addOnDemand(func(m *Metrics, d demand) {
				if !d.noCopies {
					m.addGuestStorages(disksOn)
				}
			})

			for _, a := range m.failover.Accepted {
				m.Add(riskAccepted, 1, riskLabel(a), a.Subject)
			}
			m.addDrills(m.failover.Drills)
			return err
		},
	}
}

func (m *Metrics) addGuestStorages(disksOn map[pve.GuestID][]string) {
	// Adding the guests in order saves most of the later sorting of the series.
	guests := slices.SortedFunc(maps.Keys(disksOn), func(a, b pve.GuestID) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.VMID, b.VMID))
	})
	for _, guest := range guests {
		for _, name := range disksOn[guest] {
			m.Add(guestStorage, 1, guest.Label(), name)
		}
	}
}

// Failover returns the input of the failover forecast, or nil if it was not read. The caller must not change it.
func (s *Scrape) Failover() *pve.Failover { return s.metrics.failover }

// addLosses adds what happens if each of the online nodes fails.
func (m *Metrics) addLosses(state cluster.State) {
	for _, l := range forecast.Losses(state) {
		if l.Unknown == "" {
			m.Add(nodeLossTolerated, boolean(len(l.Reasons) == 0), l.Node)
		}

		switch {
		case state.Failover != nil:
			m.addForecast(l, state.Failover.Self)
		case state.Remote: // it has no failed collector that shows why the forecast is missing, so its guests are "unknown"
			m.addForecast(l, "")
		}
	}
}

// addForecast adds, for each HA guest of the node l.Node, what happens to it if that node fails. self is the exporter's own node.
func (m *Metrics) addForecast(l forecast.Loss, self string) {
	for _, g := range l.Guests {
		if !g.HA {
			continue
		}

		id := pve.HAService{SID: g.ID}.ID()
		m.Add(guestFailover, 1, id, g.Node, string(g.Outcome), g.Target)
		// g.Here is the outcome if the guest moves to this node. It is set only if the guest needs something here, such as a device, that
		// the exporters of other nodes cannot check.
		if g.Here != "" && g.Here != forecast.OutcomeUnknown {
			m.Add(guestFailoverBlocked, boolean(g.Here != forecast.Starts), id, self)
		}

		for _, note := range g.LastingNotes() {
			m.Add(guestFailoverNote, 1, id, note)
		}

		added := map[cluster.Code]bool{}
		for _, issue := range g.Reasons {
			if !issue.IsOwn() || added[issue.Code] {
				continue
			}
			added[issue.Code] = true
			m.Add(guestFailoverIssue, boolean(!issue.Accepted), id, string(issue.Code), issue.Text)

			unless := g.Unless(issue.Code)
			for _, node := range unless.Nodes {
				m.Add(guestFailoverNeeded, float64(unless.Needed), id, string(issue.Code), node)
			}
		}
	}
}

// riskLabel returns the name of an accepted risk as the alert rules spell it, because the user can have spelled it differently. An unknown
// name is returned unchanged.
func riskLabel(a pve.Acceptance) string {
	for _, code := range cluster.AcceptableRisks() {
		if a.Is(string(code), a.Subject) {
			return string(code)
		}
	}
	return a.Risk
}
