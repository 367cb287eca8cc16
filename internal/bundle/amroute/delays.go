package amroute

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/human"
)

// The longest waits that do not count as a delay of a critical alert. Alertmanager's defaults are within them.
const (
	maxGroupWait     = model.Duration(time.Minute)
	maxGroupInterval = model.Duration(5 * time.Minute)
)

// A Delay is a setting of a route that mutes or delays critical alerts.
type Delay struct {
	Route           *Route
	Problem, Repair string
}

// CriticalDelays returns the settings that mute or delay those of the alerts that are critical. r is the root of the tree.
func (r *Route) CriticalDelays(alerts []Labels) (all []Delay) {
	alertNames := map[*Route][]string{}
	for _, a := range alerts {
		if a["severity"] != "critical" {
			continue
		}
		for _, route := range r.MayFind(a) {
			if route.canGet(a) && !slices.Contains(alertNames[route], a["alertname"]) {
				alertNames[route] = append(alertNames[route], a["alertname"])
			}
		}
	}

	for _, route := range r.All() {
		if names := alertNames[route]; names != nil {
			slices.Sort(names)
			all = append(all, route.delays(names)...)
		}
	}
	return all
}

// canGet reports whether an alert can match the route and its parents, once it has the labels of the affected object. A route for
// other labels, such as team="db", is for the user's own alerts.
func (r *Route) canGet(a Labels) bool {
	objectLabels := []string{"cluster", "node", "id", "vmid", "storage", "pool", "network"}
	for ; r != nil; r = r.parent {
		for _, m := range r.Matchers {
			isSetLater := a[m.Label] == "" && slices.Contains(objectLabels, m.Label)
			if !isSetLater && !(Matchers{m}).Match(a) {
				return false
			}
		}
	}
	return true
}

func (r *Route) delays(alertNames []string) (all []Delay) {
	add := func(effect, repair string) {
		all = append(all, Delay{
			Route:   r,
			Problem: fmt.Sprintf("your route to %q %s (%s)", r.Receiver(), effect, human.ShortList(alertNames)),
			Repair:  "unless you want that, " + repair,
		})
	}

	// A route inherits its waits, but not its time intervals.
	if names := quotedItems(r, "mute_time_intervals"); names != "" {
		add("mutes critical alerts during "+names, "give them a route without mute_time_intervals")
	}
	if names := quotedItems(r, "active_time_intervals"); names != "" {
		add("sends critical alerts only during "+names, "give them a route without active_time_intervals")
	}
	if wait := model.Duration(r.Duration("group_wait")); wait > maxGroupWait {
		add("delays critical alerts by "+wait.String(), "set `group_wait: 30s` in "+r.placeOf("group_wait"))
	}

	groupBy := yamledit.Items(r.Setting("group_by"))
	eachAlertIsAlone := len(groupBy) == 1 && groupBy[0].Value == "..."
	if wait := model.Duration(r.Duration("group_interval")); wait > maxGroupInterval && !eachAlertIsAlone {
		add("delays further critical alerts of a group by up to "+wait.String(), "set `group_interval: 5m` in "+r.placeOf("group_interval"))
	}
	return all
}

// placeOf says which route has the value that r uses for a setting.
func (r *Route) placeOf(key string) string {
	if yamledit.Text(r.Node, key) == "" {
		return "the parent route from which it inherits this value"
	}
	return "that route"
}

func quotedItems(r *Route, key string) string {
	var names []string
	for _, item := range yamledit.Items(r.Node, key) {
		names = append(names, fmt.Sprintf("%q", yamledit.Text(item)))
	}
	return strings.Join(names, ", ")
}
