package collector

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/pve"
)

// A Reduction leaves series out of a scrape, to save space in a Prometheus that scrapes all nodes of the cluster. The zero value leaves out
// nothing.
//
// The exporter does this instead of Prometheus for two reasons. First, Prometheus would still parse and cache each series that it drops.
// Second, the exporters know the members of the cluster. So if a node that exports the cluster-wide metrics is lost, another one takes over
// without a change in the configuration of Prometheus.
type Reduction struct {
	// Copies is the number of nodes that export the cluster-wide metrics, which are the same on each node. 0 means all nodes.
	Copies int
	// SeenStates leaves out the series of each state that an HA guest or a Ceph daemon has not had since the exporter started. These series
	// would always be 0.
	SeenStates bool
	// NoUsage leaves out numbers that only dashboards show: CPU, memory, disk, network, pressure, file systems and HA settings of
	// guests, weight and PGs of OSDs.
	NoUsage bool
}

// ParseReduction reads the URL parameters copies, states and usage.
func ParseReduction(parameter func(name string) string) (r Reduction, err error) {
	if text := parameter("copies"); text != "" && text != "all" {
		r.Copies, err = strconv.Atoi(text)
		if err != nil || r.Copies < 1 {
			return r, fmt.Errorf("parameter copies: expected a number of nodes or all, got %.20q", text)
		}
	}

	// choice reads a parameter that has two possible values, given as the arguments all and fewer. It returns true for fewer, the value
	// that leaves series out.
	choice := func(name, all, fewer string) (bool, error) {
		text := parameter(name)
		if text != "" && text != all && text != fewer {
			return false, fmt.Errorf("parameter %s: expected %s or %s, got %.20q", name, all, fewer, text)
		}
		return text == fewer, nil
	}
	if r.SeenStates, err = choice("states", "all", "seen"); err != nil {
		return r, err
	}
	r.NoUsage, err = choice("usage", "yes", "no")
	return r, err
}

var copiesOmitted = NewGauge("quorate_scrape_copies_omitted",
	"1 if other nodes export the metrics of the whole cluster, 0 if this one does. Only in a scrape with the parameter copies.")

// A demand says which series a scrape can skip building. It skips those that the Reduction would remove anyway, unless a derived metric
// needs them. This only saves work: with the zero value all series are built, and the response is the same.
type demand struct {
	noUsage  bool
	noCopies bool        // other nodes export the metrics of the collectors pve, ha and forecast
	states   *seenStates // if set, a series is built only for the states that a guest has had
}

// statesOf returns the states for which the guest id needs a series of the metric f. It chooses them from the list all. The result may lack
// the current state, because addHAState adds that one in any case.
func (d demand) statesOf(f *Family, id, current string, all []string) (needed []string) {
	if d.noCopies {
		return nil
	}
	if d.states == nil {
		return all
	}
	seen := d.states.seen[f]
	for _, state := range all {
		if state == current || seen[[2]string{id, state}] {
			needed = append(needed, state)
		}
	}
	return needed
}

// Reduced returns the metrics of the scrape without those that r leaves out.
func (s *Scrape) Reduced(ctx context.Context, r Reduction) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		var nodes *ring
		d := demand{noUsage: r.NoUsage}
		if r.Copies > 0 {
			nodes = s.readRing(ctx)
			d.noCopies = s.omitsPVE(nodes, r.Copies)
		}
		if r.SeenStates {
			d.states = &s.exporter.states
		}
		return s.reduce(r, nodes, d), nil
	})
}

// reduce gathers the scrape and removes what r leaves out. nodes is the corosync membership, or nil if it is unknown.
func (s *Scrape) reduce(r Reduction, nodes *ring, d demand) []*dto.MetricFamily {
	if r.SeenStates {
		s.exporter.states.mu.Lock()
		defer s.exporter.states.mu.Unlock()
	}
	families := s.gather(d)
	facts := NewMetricSet(families)
	facts.omitOldStatuses()
	e := s.exporter
	forCore := NewAlertScrape(e.opts.Now(), facts, e.settings(facts), e.sources.Owners, &e.pastFaults)
	forCore.teams.addFullPool(s.onFullPool)

	if r.Copies > 0 {
		var mark Metrics
		mark.Add(copiesOmitted, boolean(s.omitCopies(nodes, facts, r.Copies)))
		more, _ := mark.Gather() // cannot fail for one sample without labels
		families = append(families, more...)
	}

	var values Metrics
	forCore.AddTo(&values, facts)
	more, _ := values.Gather() // its labels are from series that were checked
	families = append(families, more...)

	if r.SeenStates {
		s.exporter.states.omitUnseen(facts)
	}

	if r.NoUsage {
		for _, f := range slices.Concat(pveNumbers.families, haServiceNumbers.families) {
			facts.omit(f, Series.isOfGuest)
		}
		for _, f := range []*Family{cephOSDWeight, cephOSDNumPG, guestFileSystemUsed, guestFileSystemSize, guestPressure} {
			facts.omitAll(f)
		}
	}
	return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return len(f.Metric) == 0 })
}

func (s Series) isOfGuest() bool {
	id, ok := pve.ParseGuestID(s.Label("id"))
	return ok && id.Kind != ""
}

// omit removes the series of a family for which unwanted is true.
func (f MetricSet) omit(family *Family, unwanted func(Series) bool) {
	if all := f[family.Name]; all != nil {
		all.Metric = slices.DeleteFunc(all.Metric, func(m *dto.Metric) bool { return unwanted(Series{m}) })
	}
}

func (f MetricSet) omitAll(family *Family) {
	if all := f[family.Name]; all != nil {
		all.Metric = nil
	}
}

// seenStates remembers the states that each guest and each Ceph daemon has had in a scrape. Such a state is still exported after it has
// ended, with the value 0. Dropping its series would not be safe: if a series vanishes while Prometheus restarts, Prometheus does not mark
// it stale, and shows the old state for 5 more minutes.
type seenStates struct {
	// mu is held from building the series until omitUnseen returns. Otherwise a concurrent scrape could add a state that this scrape has no
	// series for, and omitUnseen would forget it.
	mu   sync.Mutex
	seen map[*Family]map[[2]string]bool // by the values of the two labels
}

// omitUnseen removes the series with the value 0 whose state was never seen, and records the states of the remaining series.
func (h *seenStates) omitUnseen(facts MetricSet) {
	if h.seen == nil {
		h.seen = map[*Family]map[[2]string]bool{}
	}

	for _, f := range []*Family{haState, haRequestedState, cephDaemonHealth} {
		if len(facts[f.Name].GetMetric()) == 0 {
			// The metric was not read, or this node omits the cluster-wide metrics. Keep the seen states for later scrapes.
			continue
		}

		before := h.seen[f]
		now := map[[2]string]bool{}
		facts.omit(f, func(s Series) bool {
			key := [2]string{s.Label(f.Labels[0]), s.Label(f.Labels[1])}
			// Keep all states of a node, even those never seen. A reboot of the node restarts its exporter and its Prometheus together. The
			// exporter then forgets the seen states, so their series would vanish without being marked stale.
			isNode := strings.HasPrefix(key[0], "node/")
			if value(s.metric) == 0 && !before[key] && !isNode {
				return true
			}
			now[key] = true
			return false
		})
		h.seen[f] = now
	}
}
