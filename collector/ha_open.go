package collector

import (
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// openFailovers follows the failovers whose start only an earlier exporter has seen. Its zero value works, and is safe for concurrent use.
type openFailovers struct {
	mu      sync.Mutex
	endedAt map[hawatch.Subject]time.Time
	hadLost map[string]bool // the guests that had the condition "lost" from this exporter in the last call
}

// addTo returns the conditions of HA, and the condition "lost" of each guest for which only an earlier exporter has seen it.
// Once HA has given up on a guest, its status no longer shows the lost node. open may be nil.
func (o *openFailovers) addTo(all []hawatch.Condition, open *faults.Open, now time.Time) []hawatch.Condition {
	if open == nil || all == nil {
		return all
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.endedAt == nil {
		o.endedAt = map[hawatch.Subject]time.Time{}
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
		// If this exporter has the condition, it also knows whether that is over. It drops an ended one after some minutes, in which
		// there may have been no scrape.
		if hasLost[f.Object] || o.hadLost[f.Object] {
			return pve.Bool{Known: true}
		}
		if !hasAny[f.Object] {
			o.endedAt[lostSubject(*f)] = now
		}
		return pve.Bool{V: hasAny[f.Object], Known: true}
	})

	o.hadLost = hasLost

	for _, f := range counted {
		if c, isGivenUp := givenUp[f.Object]; isGivenUp && !hasLost[f.Object] {
			all = append(all, hawatch.Condition{Subject: lostSubject(f), Lasted: c.Lasted})
		}
	}
	return o.addEnds(all, now)
}

// addEnds adds the value 0 for each failover that has just ended. Without it, the rules keep the last value for 90 s, and the alert would
// end during the next start of the guest. The 0 stays for some time, because not each read is a scrape.
func (o *openFailovers) addEnds(all []hawatch.Condition, now time.Time) []hawatch.Condition {
	for subject, at := range o.endedAt {
		isListed := slices.ContainsFunc(all, func(c hawatch.Condition) bool { return c.Subject == subject })
		if isListed || now.Sub(at).Abs() > hawatch.EndedRetention {
			delete(o.endedAt, subject)
		} else {
			all = append(all, hawatch.Condition{Subject: subject})
		}
	}
	return all
}

func lostSubject(f faults.Fault) hawatch.Subject {
	return hawatch.Subject{Kind: hawatch.KindLost, ID: f.Object, Node: f.Node}
}
