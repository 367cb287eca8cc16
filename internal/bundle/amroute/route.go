// Package amroute reads the routes and matchers of Alertmanager, and finds the routes that an alert takes.
package amroute

import (
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// A Route is a node of Alertmanager's routing tree.
type Route struct {
	Node      *yaml.Node
	parent    *Route
	Matchers  Matchers
	continues bool
	Children  []*Route
}

// Read reads the tree below the key `route`.
func Read(n *yaml.Node) (*Route, error) { return readRoute(n, nil) }

func readRoute(n *yaml.Node, parent *Route) (*Route, error) {
	conditions, err := ReadMatchers(n, "")
	if err != nil {
		return nil, err
	}
	r := &Route{Node: n, parent: parent, Matchers: conditions}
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
		r.Children = append(r.Children, child)
	}
	return r, nil
}

// Setting returns the route's value for a key such as group_wait, or else the value that it inherits. It is nil if there is none.
func (r *Route) Setting(key string) *yaml.Node {
	if r == nil {
		return nil
	}
	value := yamledit.Get(r.Node, key)
	isList := value != nil && value.Kind == yaml.SequenceNode
	if isList || yamledit.Text(value) != "" {
		return value
	}
	return r.parent.Setting(key)
}

// Receiver returns the name of the route's receiver.
func (r *Route) Receiver() string { return yamledit.Text(r.Setting("receiver")) }

// Find returns the routes that send an alert, starting the search at r. It assumes that the alert has exactly the labels a.
func (r *Route) Find(a Labels) (found []*Route) {
	for _, child := range r.Children {
		if child.Matchers.Match(a) {
			found = append(found, child.Find(a)...)
			if !child.continues {
				break
			}
		}
	}
	if found == nil {
		return []*Route{r}
	}
	return found
}

// Receivers returns the sorted names of the receivers of an alert.
func (r *Route) Receivers(a Labels) (names []string) {
	for _, found := range r.Find(a) {
		names = append(names, found.Receiver())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// MayFind is like Find, but the alert can have further, unknown labels besides a. It returns each route that could send the alert,
// depending on the values of those labels.
func (r *Route) MayFind(a Labels) (found []*Route) {
	someChildMatches := false // a child matches whatever the unknown labels are; if none does, r itself can send the alert
	for _, child := range r.Children {
		if !child.Matchers.MayMatch(a) {
			continue
		}
		found = append(found, child.MayFind(a)...)

		dependsOnUnknownLabel := slices.ContainsFunc(child.Matchers, func(m Matcher) bool { return a[m.Label] == "" })
		if dependsOnUnknownLabel {
			continue // the alert can also pass this child, and reach the next one
		}
		someChildMatches = true
		if !child.continues {
			break
		}
	}
	if !someChildMatches {
		found = append(found, r)
	}
	return found
}

// All returns r and all routes below it.
func (r *Route) All() []*Route {
	all := []*Route{r}
	for _, child := range r.Children {
		all = append(all, child.All()...)
	}
	return all
}

// Duration returns group_wait or group_interval. If no route has a valid value, it is the default of Alertmanager.
func (r *Route) Duration(key string) time.Duration {
	if d, err := model.ParseDuration(yamledit.Text(r.Setting(key))); err == nil {
		return time.Duration(d)
	}
	if key == "group_wait" {
		return 30 * time.Second
	}
	return 5 * time.Minute
}
