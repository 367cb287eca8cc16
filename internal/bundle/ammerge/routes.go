package ammerge

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
)

// minGroupWait is the shortest group_wait with which the inhibitions work. It equals the evaluation interval of the rules, because the
// alert for a cause can fire one interval later than the alerts that it inhibits.
const minGroupWait = 15 * time.Second

// ourRoutes returns the route that drops our info alerts, and those to the receivers that the user has chosen.
func ourRoutes(all []alert, choice Choice) []*yaml.Node {
	info := withSeverity(all, "info")
	routes := []*yaml.Node{newRoute(discardReceiver, "severity = info", oneOf("subject", info), oneOf("alertname", info))}
	routes = append(routes, routesTo(choice.Critical, "critical", all)...)
	return append(routes, routesTo(choice.Warning, "warning", all)...)
}

// routesTo returns one route for each receiver, so that all of them get Quorate's alerts of a severity.
func routesTo(receivers []string, severity string, all []alert) (routes []*yaml.Node) {
	for i, receiver := range receivers {
		route := severityRoute(receiver, severity, all)
		if i < len(receivers)-1 {
			yamledit.Set(route, "continue", &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: "true"})
		}
		routes = append(routes, route)
	}
	return routes
}

// severityRoute returns a route for Quorate's alerts of a severity. It lists all alerts, not only those that are shipped with this severity,
// because the user can change an alert's severity. It also lists the test alert of `quorate check`, which must take the same route,
// and the alert that an exporter posts itself.
func severityRoute(receiver, severity string, all []alert) *yaml.Node {
	names := oneOf("alertname", slices.Concat(all, []alert{{"alertname": pager.TestAlert}, {"alertname": pager.MonitoringAlert}}))
	return newRoute(receiver, "severity = "+severity, oneOf("subject", all), names)
}

// ownRulesRoute returns a route for the alerts of a severity that the user has added in an alerts file.
func ownRulesRoute(receiver, severity string) *yaml.Node {
	return newRoute(receiver, "severity = "+severity, userrules.OwnLabel+" = "+userrules.OwnValue)
}

func newRoute(receiver string, matchers ...string) *yaml.Node {
	route := &yaml.Node{Kind: yaml.MappingNode}
	yamledit.Set(route, "receiver", yamledit.String(receiver))
	yamledit.Set(route, "matchers", flowList(matchers...))
	return route
}

// possibleRoutes returns the routes that one of the alerts can take.
func (c config) possibleRoutes(all []alert) (routes []*amroute.Route) {
	for _, a := range all {
		for _, r := range c.route.MayFind(a) {
			if !slices.Contains(routes, r) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// describeRoutes adds a note that says which receivers get the alerts of one severity in the merged file, and a warning if they may reach
// nobody.
func (r *Result) describeRoutes(merged config, all []alert, severity string, choice Choice) {
	all = withSeverity(all, severity)

	// usual are the receivers for the labels that are known in advance. others get an alert only if it has certain further labels.
	var usual, others []string
	for _, a := range all {
		usual = append(usual, merged.route.Receivers(a)...)
	}
	usual = distinctNames(usual)
	for _, route := range merged.possibleRoutes(all) {
		if !slices.Contains(usual, route.Receiver()) {
			others = append(others, route.Receiver())
		}
	}

	whose := "your"
	advice := fmt.Sprintf("add a route for them, or choose a receiver with --%s-receiver", severity)
	if choice.Delivery != nil {
		whose = "the"
		advice = "add a route for them, or give an address with --notify"
	}

	note := fmt.Sprintf("Quorate's %s alerts go to %s receiver %s", severity, whose, quoted(usual))
	if others != nil {
		note += ", or with other labels to " + quoted(distinctNames(others))
	}
	r.Notes = append(r.Notes, note+".")

	lost := filter(all, func(a alert) bool { return !slices.ContainsFunc(merged.route.Receivers(a), merged.hasAddress) })
	switch {
	case lost != nil:
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s alerts are not sent (%s), because their receiver has no address: %s", severity, shortNameList(lost), advice))
	case slices.ContainsFunc(usual, merged.hasPlaceholder):
		r.Warnings = append(r.Warnings, fmt.Sprintf("receiver %s for %s alerts has an example address: enter yours", quoted(usual), severity))
	case severity == "critical" && merged.selectsOnlyOtherSeverities():
		r.Warnings = append(r.Warnings, "your routes select by severity, but none selects Quorate's critical alerts: "+advice)
	}
}

// selectsOnlyOtherSeverities reports whether the routes select a severity that Quorate does not use, such as "page", while no route selects
// "critical". In that case, Quorate's critical alerts probably miss the user's route for urgent alerts.
func (c config) selectsOnlyOtherSeverities() bool {
	other := false
	for _, r := range c.route.All() {
		for _, m := range r.Matchers {
			selects := func(severity string) bool { return amroute.Matchers{m}.Match(alert{"severity": severity}) }
			switch {
			case m.Label != "severity":
			case selects("critical"):
				return false
			case !selects("warning") && !selects("info") && !selects("none"):
				other = true
			}
		}
	}
	return other
}

// delayWarnings warns about each setting of a route that mutes or delays critical alerts.
func delayWarnings(merged config, all []alert) (warnings []string) {
	for _, delay := range merged.route.CriticalDelays(all) {
		if merged.hasAddress(delay.Route.Receiver()) {
			warnings = append(warnings, delay.Problem+": "+delay.Repair)
		}
	}
	return warnings
}

// groupWaitWarnings warns about routes whose group_wait is too short. Such a route can send an alert before the alert for its cause has
// fired and inhibits it. A route needs minGroupWait, or the group_wait that the example configuration has for that alert if it is shorter.
func groupWaitWarnings(merged, example config, all []alert) []string {
	var receivers []string
	shortest := minGroupWait
	for _, a := range withoutInfo(all) {
		needed := min(minGroupWait, example.route.Find(a)[0].Duration("group_wait"))
		for _, r := range merged.route.MayFind(a) {
			if wait := r.Duration("group_wait"); wait < needed && merged.hasAddress(r.Receiver()) {
				receivers = append(receivers, r.Receiver())
				shortest = min(shortest, wait)
			}
		}
	}
	if receivers == nil {
		return nil
	}
	return []string{fmt.Sprintf("your route to %s has a group_wait of %s, so one fault can cause several messages: set it to at least %s",
		quoted(distinctNames(receivers)), model.Duration(shortest), minGroupWait)}
}
