package statuspage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// busiestCard lists the guests that use the most CPU time now. It is nil if the usage of no guest is known.
func busiestCard(guests []verdict.GuestCondition, load loads) *card {
	type usage struct {
		verdict.GuestCondition
		cpus float64
	}
	var all []usage
	sum := 0.0
	for _, g := range guests {
		if id := g.ID().Label(); g.IsOn() && load.areCurrent(id, g.Condition) {
			all = append(all, usage{g, load.cpu[id] * load.cpus[id]})
			sum += load.cpu[id] * load.cpus[id]
		}
	}
	if all == nil {
		return nil
	}
	slices.SortStableFunc(all, func(a, b usage) int { return cmp.Compare(b.cpus, a.cpus) })

	c := &card{Title: "Busiest guests", Tab: "guests", Severity: cluster.Info, Answer: fmt.Sprintf("all guests use %.1f CPUs", sum)}
	for _, u := range all[:min(len(all), maxCardLines)] {
		cpu := load.cpuCell(u.ID().Label())
		c.add(cluster.Info, u.Guest.String(), cpu.Text+" "+cpu.Note)
	}
	return c
}
