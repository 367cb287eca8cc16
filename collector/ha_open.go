package collector

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// withOpenFailovers returns the conditions of HA, and the condition "lost" of each guest for which only an earlier exporter has seen it.
// Once HA has given up on a guest, its status no longer shows the lost node. open may be nil.
func withOpenFailovers(open *faults.Open, all []hawatch.Condition) []hawatch.Condition {
	if open == nil || all == nil {
		return all
	}

	var begun []faults.Fault
	hasLost, hasAny := map[string]bool{}, map[string]bool{}
	givenUp := map[string]hawatch.Condition{}
	for _, c := range all {
		hasLost[c.ID] = hasLost[c.ID] || c.Kind == hawatch.KindLost
		hasAny[c.ID] = hasAny[c.ID] || c.Lasted > 0
		switch {
		case c.Lasted == 0:
		case c.Kind == hawatch.KindLost:
			begun = append(begun, faults.Fault{Object: c.ID, Node: c.Node})
		case c.Kind == hawatch.KindError:
			givenUp[c.ID] = c
		}
	}

	all = slices.Clip(all)
	counted := open.Follow(faults.LostHAGuest, begun, func(f *faults.Fault) pve.Bool {
		// If this exporter has the condition, it also knows whether that is over.
		if hasLost[f.Object] {
			return pve.Bool{Known: true}
		}
		// Without a 0, the rules keep the last value for 90 s. The alert would then end during the next start of the guest.
		if !hasAny[f.Object] {
			all = append(all, lostCondition(*f, 0))
		}
		return pve.Bool{V: hasAny[f.Object], Known: true}
	})

	for _, f := range counted {
		if c, isGivenUp := givenUp[f.Object]; isGivenUp && !hasLost[f.Object] {
			all = append(all, lostCondition(f, c.Lasted))
		}
	}
	return all
}

func lostCondition(f faults.Fault, lasted time.Duration) hawatch.Condition {
	return hawatch.Condition{Subject: hawatch.Subject{Kind: hawatch.KindLost, ID: f.Object, Node: f.Node}, Lasted: lasted}
}
