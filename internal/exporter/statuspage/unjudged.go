package statuspage

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// unjudgedGuests are guests of other nodes that do not run. Only the tasks of their own node tell a fault from an intended stop. A remote
// exporter reads these, so it has such guests only for a short time.
type unjudgedGuests struct {
	names []string
	Nodes []string
}

// newUnjudgedGuests returns nil if there are no such guests, or if the page has alerts, which report their faults.
func newUnjudgedGuests(s cluster.State, problems []cluster.Problem) *unjudgedGuests {
	if s.HasAlertState() || !s.HasQuorum() {
		return nil
	}

	var u unjudgedGuests
	named := verdict.GuestsNamedBy(problems)
	ended := s.EndedGuests()
	for _, g := range s.Guests {
		_, hasTasks := s.Locking[g.Node]
		_, isRisk := ended[g.VMID]
		isDecided := isRisk || !slices.Contains(s.Undecided, g.VMID)
		if s.Remote && hasTasks && isDecided {
			continue
		}

		isPausedElsewhere := g.Node != s.SourceNode && g.Activity() == pve.Paused && !s.IsOffline(g.Node) && !cluster.HasNoAlertTag(g)
		isUnjudged := s.IsOffElsewhere(g) || isPausedElsewhere
		if isUnjudged && !named[g.SID()] {
			u.names = append(u.names, g.String())
			u.Nodes = append(u.Nodes, g.Node)
		}
	}
	if u.names == nil {
		return nil
	}

	slices.SortFunc(u.Nodes, human.CompareNames)
	u.Nodes = slices.Compact(u.Nodes)
	return &u
}

// Summary counts the guests, for the headline.
func (u unjudgedGuests) Summary() string {
	return human.Count(len(u.names), "guest") + human.Plural(len(u.names), " does", " do") + " not run"
}

// Names names the first guests.
func (u unjudgedGuests) Names() string { return human.ShortList(u.names) }
