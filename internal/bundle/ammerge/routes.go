package ammerge

import (
	"cmp"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// A route is a node of Alertmanager's routing tree.
type route struct {
	node      *yaml.Node
	parent    *route
	matchers  matchers
	continues bool
	children  []*route
}

func readRoute(n *yaml.Node, parent *route) (*route, error) {
	conditions, err := readMatchers(n, "")
	if err != nil {
		return nil, err
	}
	r := &route{node: n, parent: parent, matchers: conditions}
	if value := yamledit.Get(n, "continue"); value != nil {
		if err := value.Decode(&r.continues); err != nil {
			return nil, yamledit.Redact(err)
		}
	}
	for _, item := range yamledit.Items(n, "routes") {
		child, err := readRoute(item, r)
		if err != nil {
			return nil, err
		}
		r.children = append(r.children, child)
	}
	return r, nil
}

// setting returns the route's own value, or the inherited one.
func (r *route) setting(key string) *yaml.Node {
	if r == nil {
		return nil
	}
	if value := yamledit.Get(r.node, key); value != nil && (textAt(value) != "" || value.Kind == yaml.SequenceNode) {
		return value
	}
	return r.parent.setting(key)
}

func (r *route) receiver() string { return textAt(r.setting("receiver")) }

// find returns the routes that send an alert which has reached r.
func (r *route) find(a alert) (found []*route) {
	for _, child := range r.children {
		if child.matchers.match(a) {
			found = append(found, child.find(a)...)
			if !child.continues {
				break
			}
		}
	}
	if found == nil {
		return []*route{r}
	}
	return found
}

// receivers returns the sorted names of the receivers of an alert.
func (r *route) receivers(a alert) (names []string) {
	for _, found := range r.find(a) {
		names = append(names, found.receiver())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// usualReceivers returns where most of the alerts go, and warnings about the routes that no longer apply to them.
func (r *route) usualReceivers(all []alert) (names, warnings []string) {
	groups := groupBy(all, func(a alert) string { return quoted(r.receivers(a)) })
	slices.SortStableFunc(groups, func(a, b []alert) int { return cmp.Compare(len(b), len(a)) })
	usual := groups[0][0]
	names = r.receivers(usual)
	for _, g := range groups[1:] {
		warnings = append(warnings, fmt.Sprintf("your routes select %s for %s, but the routes of Quorate come first and use %s",
			quoted(r.receivers(g[0])), someNames(g), quoted(names)))
	}
	for _, found := range r.find(usual) {
		if len(yamledit.Items(found.node, "mute_time_intervals"))+len(yamledit.Items(found.node, "active_time_intervals")) > 0 {
			warnings = append(warnings, fmt.Sprintf("the time intervals of your route to %q do not apply to the %s alerts of Quorate",
				found.receiver(), usual["severity"]))
		}
	}
	if label := r.targetLabel(usual); label != "" {
		warnings = append(warnings, fmt.Sprintf("your routes also select by the label %s, which this command ignores: "+
			"if %s is the wrong receiver, use --%s-receiver", label, quoted(names), usual["severity"]))
	}
	return names, warnings
}

// targetLabel returns a label of the scrape target on which the route of an alert can depend, or "".
func (r *route) targetLabel(a alert) string {
	for _, child := range r.children {
		if !child.matchers.mayMatch(a) {
			continue
		}
		for _, m := range child.matchers {
			if slices.Contains([]string{"cluster", "job", "instance", "node"}, m.label) {
				return m.label
			}
		}
		if label := child.targetLabel(a); label != "" {
			return label
		}
	}
	return ""
}

// ourRoutes flattens the example's tree. Each route names its alerts, so all others reach the user's routes. Each has all settings, so
// it inherits none of the user's.
func ourRoutes(example *route, all []alert) (routes []*yaml.Node) {
	for _, group := range groupBy(all, func(a alert) string {
		return fmt.Sprint(a["subject"], example.find(a)[0].node.Line, a["severity"])
	}) {
		found := example.find(group[0])[0]
		n := &yaml.Node{Kind: yaml.MappingNode}
		yamledit.Set(n, "matchers", selector(group))
		yamledit.Set(n, "receiver", yamledit.String(receiverPrefix+found.receiver()))
		for _, key := range []string{"group_by", "group_wait", "group_interval", "repeat_interval"} {
			yamledit.Set(n, key, found.setting(key))
		}
		routes = append(routes, n)
	}
	return routes
}
