package forecast

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// An Answer says what happens if some nodes and OSDs fail at the same time. `quorate what-if` and the status page show it.
type Answer struct {
	Nodes     []string          `json:"nodes,omitempty"`
	OSDs      []int             `json:"osds,omitempty"` // single OSDs that fail, in addition to those on Nodes
	Tolerated bool              `json:"tolerated"`      // false if the cluster does not survive, or if that is unknown
	Unknown   string            `json:"unknown,omitempty"`
	Reasons   []cluster.Problem `json:"reasons,omitempty"` // why the cluster does not survive
	Guests    []Guest           `json:"guests"`
	Ceph      *CephAnswer       `json:"ceph,omitempty"` // missing if no OSD is lost
}

// A CephAnswer is what a failure does to the data in Ceph.
type CephAnswer struct {
	Available *bool             `json:"available,omitempty"` // whether all data stays available; nil if unknown
	Rebuilds  []cluster.Rebuild `json:"rebuilds"`            // how Ceph would restore the lost copies; nil if unknown
}

// AnswerOf returns the Answer for a failure and its Loss.
func AnswerOf(s cluster.State, failure Failure, l Loss) Answer {
	a := Answer{
		Nodes:     failure.Nodes,
		OSDs:      failure.OSDs,
		Tolerated: len(l.Reasons) == 0 && l.Unknown == "",
		Unknown:   cmp.Or(l.Unknown, l.AlsoUnknown),
		Reasons:   l.Reasons,
		Guests:    l.Guests,
	}
	if len(LostOSDs(s.Ceph, failure)) == 0 {
		return a
	}
	a.Ceph = &CephAnswer{}
	if s.Ceph.Layout != nil {
		// Start from an empty slice, because nil means "unknown".
		a.Ceph.Rebuilds = append([]cluster.Rebuild{}, RebuildsAfter(s.Ceph, failure)...)
	}

	// One reason is enough to say that data is unavailable. To say that all data stays available, there must be no reason and no
	// unknown part. Otherwise Available stays nil.
	if reasons, unknown := CephLoss(s, failure); len(reasons) > 0 || unknown == "" {
		a.Ceph.Available = new(len(reasons) == 0)
	}
	return a
}

// Verdict says whether the cluster survives. The severity is Info if it does so except for accepted risks.
func (a Answer) Verdict() (string, cluster.Severity) {
	switch {
	case a.Unknown != "" && len(a.Reasons) > 0:
		return "the cluster does NOT survive; also not known: " + a.Unknown, cluster.Warning
	case a.Unknown != "":
		return "unknown: " + a.Unknown, cluster.Unknown
	case !a.Tolerated:
		return "the cluster does NOT survive", cluster.Warning
	}
	for _, g := range a.Guests {
		if g.HA && g.Outcome != Starts {
			return "the cluster survives, except for accepted risks", cluster.Info
		}
	}
	return "the cluster survives", cluster.OK
}

// ClusterLines returns a sentence for each reason that is about the whole cluster.
func (a Answer) ClusterLines() (lines []string) {
	for _, p := range a.Reasons {
		if p.Code != cluster.HAFailoverImpossible {
			lines = append(lines, p.Sentence())
		}
		if p.Code == cluster.QuorumWouldBeLost {
			lines = append(lines, "the other nodes reset themselves after 60 s if they run HA guests")
		}
	}
	return lines
}

// ResultOf returns the Result of one of the guests, without the reasons that ClusterLines has. What is unknown about the
// cluster is no reason why a guest stays off.
func (a Answer) ResultOf(g Guest) string {
	ofCluster := map[string]bool{}
	for _, p := range a.Reasons {
		if p.Code != cluster.HAFailoverImpossible {
			ofCluster[p.Text] = true
		}
	}

	all := g.Reasons
	g.Reasons = nil
	for _, r := range all {
		isOnlyUnknown := r.Code == cluster.NotRead && !r.IsOwn() && g.Outcome == StaysOff
		if !ofCluster[r.Text] && !isOnlyUnknown {
			g.Reasons = append(g.Reasons, r)
		}
	}
	return g.Result()
}

// Availability says whether the data stays available.
func (c CephAnswer) Availability() string {
	switch {
	case c.Available == nil:
		return "it is unknown whether all data stays available"
	case *c.Available:
		return "all data stays available"
	}
	return "data is NOT available until the cause above is corrected"
}

// RebuildLines says whether Ceph can restore the lost copies. It is empty if data is not available.
func (c CephAnswer) RebuildLines() (lines []string) {
	switch {
	case c.Available != nil && !*c.Available:
		return nil
	case c.Rebuilds == nil:
		return []string{"it is unknown whether a rebuild fits"}
	}

	for _, r := range c.Rebuilds {
		class := "class " + r.Subject() + ": "
		switch {
		case !r.Fits():
			lines = append(lines, fmt.Sprintf("%sNO room to rebuild: an OSD would be %.0f %% full, and Ceph stops at %.0f %%", class, 100*r.Fill, 100*r.Limit))
		case r.Fill > 0:
			lines = append(lines, fmt.Sprintf("%sthe rebuild fits: the fullest OSD is then %.0f %% full", class, 100*r.Fill))
		}
		if r.Degraded != nil {
			lines = append(lines, class+"no other place for the copies of "+human.ShortList(r.Degraded)+"; they are missing until the repair")
		}
	}
	return lines
}

// GuestsWith returns the guests of the loss that have an outcome.
func (l Loss) GuestsWith(o Outcome) (all []cluster.Guest) {
	for _, g := range l.Guests {
		if g.Outcome == o {
			all = append(all, g.Guest)
		}
	}
	return all
}
