package ammerge

import (
	"cmp"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// usualReceivers returns where most of the alerts go, and warnings about the routes that no longer apply to them.
func usualReceivers(r *amroute.Route, all []alert) (names, warnings []string) {
	groups := groupBy(all, func(a alert) string { return quoted(r.Receivers(a)) })
	slices.SortStableFunc(groups, func(a, b []alert) int { return cmp.Compare(len(b), len(a)) })
	usual := groups[0][0]
	names = r.Receivers(usual)
	for _, g := range groups[1:] {
		warnings = append(warnings, fmt.Sprintf("your routes select %s for %s, but the routes of Quorate come first and use %s",
			quoted(r.Receivers(g[0])), someNames(g), quoted(names)))
	}
	for _, found := range r.Find(usual) {
		if len(yamledit.Items(found.Node, "mute_time_intervals"))+len(yamledit.Items(found.Node, "active_time_intervals")) > 0 {
			warnings = append(warnings, fmt.Sprintf("the time intervals of your route to %q do not apply to the %s alerts of Quorate",
				found.Receiver(), usual["severity"]))
		}
	}
	if label := targetLabel(r, usual); label != "" {
		warnings = append(warnings, fmt.Sprintf("your routes also select by the label %s, which this command ignores: "+
			"if %s is the wrong receiver, use --%s-receiver", label, quoted(names), usual["severity"]))
	}
	return names, warnings
}

// targetLabel returns a label of the scrape target on which the route of an alert can depend, or "".
func targetLabel(r *amroute.Route, a alert) string {
	for _, child := range r.Children {
		if !child.Matchers.MayMatch(a) {
			continue
		}
		for _, m := range child.Matchers {
			if slices.Contains([]string{"cluster", "job", "instance", "node"}, m.Label) {
				return m.Label
			}
		}
		if label := targetLabel(child, a); label != "" {
			return label
		}
	}
	return ""
}

// ourRoutes flattens the example's tree. Each route names its alerts, so all others reach the user's routes. Each has all settings, so
// it inherits none of the user's.
func ourRoutes(example *amroute.Route, all []alert) (routes []*yaml.Node) {
	for _, group := range groupBy(all, func(a alert) string {
		return fmt.Sprint(a["subject"], example.Find(a)[0].Node.Line, a["severity"])
	}) {
		found := example.Find(group[0])[0]
		n := &yaml.Node{Kind: yaml.MappingNode}
		yamledit.Set(n, "matchers", selector(group))
		yamledit.Set(n, "receiver", yamledit.String(receiverPrefix+found.Receiver()))
		for _, key := range []string{"group_by", "group_wait", "group_interval", "repeat_interval"} {
			yamledit.Set(n, key, found.Setting(key))
		}
		routes = append(routes, n)
	}
	return routes
}
