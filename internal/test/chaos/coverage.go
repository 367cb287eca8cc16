package chaos

import (
	"slices"
	"time"
)

// A coverage has the alerts that have fired on any Prometheus. The value is true if one has ended too.
type coverage map[string]bool

func (c coverage) note(a sentAlert, now time.Time) {
	name := a.labels.Get("alertname")
	c[name] = c[name] || !a.endsAt.After(now)
}

func (c coverage) add(other coverage) {
	for name, ended := range other {
		c[name] = c[name] || ended
	}
}

// isRequired returns whether a fault of the model must fire an alert: if it has a claim, and is critical or about quorum, HA, placement
// groups, OSDs or migrations. An alert without a claim must send no message. NodeAway needs no claim, because it only inhibits.
func isRequired(file string, r *shippedRule) bool {
	_, isClaimed := claims[r.Alert]
	isInModel := isClaimed || r.Alert == "NodeAway"
	if !isInModel || file == "pager.yaml" { // the pager's own alerts are about its commands
		return false
	}

	files := []string{"quorum.yaml", "links.yaml", "ha.yaml", "ha-forecast.yaml", "ceph-pg.yaml", "ceph-osd.yaml", "migration.yaml"}
	return r.Labels["severity"] == "critical" || slices.Contains(files, file)
}

// missing returns the alerts that did not both fire and end.
func (c coverage) missing(b *bundle) (required, others []string) {
	for _, g := range b.groups {
		for _, r := range g.rules {
			switch {
			case r.Alert == "" || c[r.Alert]:
			case isRequired(g.file, r):
				required = append(required, r.Alert)
			default:
				others = append(others, r.Alert)
			}
		}
	}
	slices.Sort(required)
	slices.Sort(others)
	return slices.Compact(required), slices.Compact(others)
}
