package collector

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	haState = NewGauge(metricname.PVEHAState,
		"State of the node or guest in the HA manager: 1 for the current state, 0 for the others. Without quorum the values are outdated: see pve_ha_quorate.", "id", "state")
	haRequestedState = NewGauge(metricname.PVEHARequestedState,
		"Requested state of the HA guest in the configuration: 1 for the requested state, 0 for the others.", "id", "state")
	haServiceNode = NewGauge(metricname.PVEHAServiceNodeInfo,
		"Node of the HA guest, as recorded by the HA manager.", "id", "node")
	haManagerInfo = NewGauge(metricname.PVEHAManagerInfo,
		"Node whose cluster resource manager (CRM) is the master, or was the last master.", "node")
	haManagerUpdate = NewGauge(metricname.PVEHAManagerLastUpdateTimestamp,
		"Time of the last status update by the master. There is one every 10 s while HA is in use and the cluster has quorum.")
	haLRMState = NewGauge("pve_ha_lrm_state",
		"Last reported state of the node's local resource manager (LRM). The value is always 1.", "node", "state")
	haLRMUpdate = NewGauge(metricname.PVEHALRMLastUpdateTimestamp,
		"Time of the last status update by the node's LRM. There is one every 5 s.", "node")
	haArmed = NewGauge(metricname.PVEHAArmed,
		"1 if HA is armed and a master is active. Only then a lost node is fenced and its HA guests are recovered.")
	haDisarmed = NewGauge(metricname.PVEHADisarmed,
		"1 if HA is disarmed or is being disarmed. A lost node is then not fenced, and its HA guests stay off until HA is armed again.")
	haQuorate = NewGauge(metricname.PVEHAQuorate,
		"1 if the node that answered has quorum. While the value is 0, all other HA states are outdated.")
	haFences = newCounter(metricname.PVEHAFenceTotal,
		"Number of times that the node was fenced since the exporter started.", "node")
	haFailovers = newCounter(metricname.PVEHAFailoverTotal,
		"HA guests that were recovered on another node after this node was lost, since the exporter started.", "node")
	haFailoversFailed = newCounter(metricname.PVEHAFailoverFailedTotal,
		"Failovers that failed or were late after this node was lost, since the exporter started. The guest got the HA state error before it ran again, "+
			"stayed in recovery for more than 60 s, or stayed on the lost node for more than 180 s. If the guest is recovered later, pve_ha_failover_total "+
			"counts it too. The state error without a lost node does not count.", "node")
	haFailoverDuration = newHistogram("pve_ha_failover_duration_seconds",
		"Time from the last status update by the LRM of the lost node to the first update by another node's LRM that reports the guest as started.")
	haInProgress = NewGauge("pve_ha_failover_in_progress_seconds",
		"Time since the lost node's last status update, for each guest that waits for its failover.", "id")
	haCondition = NewGauge("quorate_ha_condition_seconds",
		"Time for which this node has seen a [condition of HA](exporter.md#conditions-of-ha) that is a fault if it lasts. At least 1 while it holds, "+
			"else 0. A guest has the 0 only for 2 minutes. Absent without quorum.", "condition", "id", "node")
	haLate = NewGauge("quorate_ha_failover_late_timestamp_seconds",
		"End of a failover of the guest from this lost node that missed a limit of pve_ha_failover_failed_total, but was not stuck "+
			"and did not end in the state error. Present for 15 minutes.", "id", "node")
)

// The possible HA states. Each list is sorted, so its series are added in the order that the response needs.
var (
	haNodeStates      = pve.HANodeStates()
	haServiceStates   = pve.HAServiceStates()
	haRequestedStates = pve.HARequestedStates()
)

var haServiceNumbers = newFields([]string{"id"}, []field[pve.HAService]{
	{"pve_ha_service_max_restart", func(s pve.HAService) reading { return pveInt(s.MaxRestart) },
		"Maximum number of attempts to restart the guest on the same node after a failed start."},
	{"pve_ha_service_max_relocate", func(s pve.HAService) reading { return pveInt(s.MaxRelocate) },
		"Maximum number of relocations to another node after failed starts. After these the HA state of the guest is error."},
	{metricname.PVEHAServiceFailedStarts, func(s pve.HAService) reading { return optional(float64(s.FailedNodes), s.Known) },
		"Number of nodes on which all attempts to start the guest have failed since it last ran."},
})

// haStateNumbers are the metrics of an HA guest that readLossState reads. They are therefore built even if a Reduction later removes them
// from the response.
var haStateNumbers = haServiceNumbers.only(metricname.PVEHAServiceFailedStarts)

// HASpec returns the collector of Proxmox VE's high availability.
func HASpec() Spec {
	// The buckets are dense where failovers usually end: after about 140 s, or 200 s if the HA master was on the lost node.
	durations := newDurationHistogram(haFailoverDuration, 60, 90, 120, 150, 180, 210, 240, 300, 420, 600, 900, 1800, 3600)
	var failovers openFailovers
	return Spec{
		Name: "ha", Scope: Cluster,
		Help: "High availability in Proxmox VE: states of nodes and guests, activity of the HA manager, fencing and failovers.",
		Families: slices.Concat([]*Family{haState, haRequestedState, haServiceNode}, haServiceNumbers.families, []*Family{
			haManagerInfo, haManagerUpdate, haLRMState, haLRMUpdate, haArmed, haDisarmed, haQuorate,
			haFences, haFailovers, haFailoversFailed, haFailoverDuration, haInProgress, haCondition, haLate,
		}),
		Has:   func(s Sources) bool { return s.HA != nil },
		Lacks: "no Proxmox VE on this machine and no API token: run the exporter on a node, or set --pve.url and --pve.token-file",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			v, err := s.HA(ctx)
			m.addCounts(haFences, v.Counts.Fences)
			m.addCounts(haFailovers, v.Counts.Failovers)
			m.addCounts(haFailoversFailed, v.Counts.Failed)
			for _, l := range v.Counts.Late {
				m.Add(haLate, float64(l.End.Unix()), l.ID, l.Node)
			}
			durations.add(m, v.Counts.Durations)

			if err != nil {
				return fmt.Errorf("HA: %w", err)
			}
			for id, d := range v.Counts.InProgress {
				m.Add(haInProgress, d.Seconds(), id)
			}
			for _, c := range failovers.addTo(v.Counts.Conditions, s.Open, v.HA.At) {
				m.Add(haCondition, c.Lasted.Round(time.Second).Seconds(), string(c.Kind), c.ID, c.Node)
			}

			m.ha = &v.HA
			m.addOnDemand(func(m *Metrics, d demand) { addHAStates(m, v.HA, d) })
			addHAManagers(m, v.HA)
			return nil
		},
	}
}

// addHAStates adds a series for each possible state, so that a state that has ended gets the value 0.
func addHAStates(m *Metrics, h pve.HA, d demand) {
	for _, n := range h.Nodes {
		addHAState(m, haState, "node/"+n.Name, n.State, haNodeStates)
	}

	numbers := haServiceNumbers
	if d.noCopies {
		numbers = haStateNumbers
	}
	for _, s := range h.Services {
		id := s.ID()
		state := string(s.State)
		addHAState(m, haState, id, state, d.statesOf(haState, id, state, haServiceStates))
		if requested := string(s.Requested); requested != "" {
			addHAState(m, haRequestedState, id, requested, d.statesOf(haRequestedState, id, requested, haRequestedStates))
		}
		numbers.add(m, s, id)
		if s.Known && s.Node != "" {
			m.Add(haServiceNode, 1, id, s.Node)
		}
	}
}

// addHAState adds a series for each of states, with the value 1 for current. If states lacks current, for example because a newer Proxmox
// VE has introduced it, current gets a series too.
func addHAState(m *Metrics, f *Family, id, current string, states []string) {
	if current != "" && !slices.Contains(states, current) {
		states = append(slices.Clip(states), current)
	}
	m.addStates(f, id, current, states)
}

func addHAManagers(m *Metrics, h pve.HA) {
	m.Add(haArmed, boolean(h.Arming == pve.HAArmed))
	m.Add(haDisarmed, boolean(h.Arming == pve.HADisarming || h.Arming == pve.HADisarmed))
	m.Add(haQuorate, boolean(h.Quorate))
	if h.Master != "" {
		m.Add(haManagerInfo, 1, h.Master)
	}
	if !h.Updated.IsZero() {
		m.Add(haManagerUpdate, float64(h.Updated.Unix()))
	}
	for _, l := range h.LRMs {
		if l.State != "" {
			m.Add(haLRMState, 1, l.Node, string(l.State))
		}
		if !l.Updated.IsZero() {
			m.Add(haLRMUpdate, float64(l.Updated.Unix()), l.Node)
		}
	}
}

// A durationHistogram turns a list of durations into a histogram. The source only appends to the list and returns all of it in each scrape,
// so the histogram observes only the new entries.
type durationHistogram struct {
	family    *Family
	histogram prometheus.Histogram

	mu       sync.Mutex
	observed map[string]int // the number of entries that were observed, by the name of the list
}

func newDurationHistogram(f *Family, buckets ...float64) *durationHistogram {
	return &durationHistogram{family: f, histogram: prometheus.NewHistogram(f.histogramOpts(buckets...)), observed: map[string]int{}}
}

func (d *durationHistogram) add(m *Metrics, list []time.Duration) {
	d.observe("", list)
	m.addMetrics(d.family, d.histogram)
}

// observe takes the new entries of one of several lists.
func (d *durationHistogram) observe(name string, list []time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for ; d.observed[name] < len(list); d.observed[name]++ {
		d.histogram.Observe(list[d.observed[name]].Seconds())
	}
}
