package ammerge

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// TeamLabel is the label by which a test alert goes to a team. Its value is the word of that team in the notify file.
const TeamLabel = "team_test"

// aboutGuest matches the alerts that can go to a team.
const aboutGuest = `id =~ ".+"`

// teamsAlert has the labels of the only alert in alerts.Teams.
func teamsAlert() alert {
	return alert{"alertname": alerts.TeamsAlert, "subject": "guests", "severity": "critical"}
}

// hasTeams reports whether an address is for a team. d can be nil.
func (d *Delivery) hasTeams() bool {
	return d != nil && slices.ContainsFunc(d.Addresses, notify.Address.IsForTeam)
}

// A teamReceiver has the addresses that are for the same teams.
type teamReceiver struct {
	name      string
	teams     []notify.Team
	addresses []notify.Address
}

// teamReceivers returns those of a severity. A name depends only on the teams, so that the edit of another line repeats no message.
func (d *Delivery) teamReceivers(severity string) (all []teamReceiver) {
	for _, a := range notify.TeamAddresses(d.Addresses, messagesOf(severity)) {
		name := receiverPrefix + strings.Join(wordsOf(a.Teams), "+") + "-" + severity
		i := slices.IndexFunc(all, func(r teamReceiver) bool { return r.name == name })
		if i < 0 {
			i = len(all)
			all = append(all, teamReceiver{name: name, teams: a.Teams})
		}
		all[i].addresses = append(all[i].addresses, notify.Address{URL: a.URL})
	}
	return all
}

func wordsOf(teams []notify.Team) (words []string) {
	for _, t := range teams {
		words = append(words, t.String())
	}
	return words
}

// addTeams adds the receivers of the teams, and the routes that must come before those of the administrator.
func (d *Delivery) addTeams(e *entries, theirs, example config, loaded []alert) error {
	var routes, tests []*yaml.Node
	for _, severity := range []string{"critical", "warning"} {
		for _, r := range d.teamReceivers(severity) {
			receiver, err := d.newReceiver(r.addresses, severity, theirs, example)
			if err != nil {
				return err
			}
			e.add(receiver, r.name)

			// An alert takes only the first of these routes, so a guest of two teams does not reach one address twice.
			route := withContinue(newRoute(discardReceiver, "severity = "+severity))
			copyTimes(route, example.route.Find(alert{"severity": severity})[0])
			ofTeams := r.routes()
			if severity == "critical" {
				for _, one := range ofTeams {
					yamledit.Set(one, "routes", yamledit.Sequence(lostGuestsRoute(r.name)))
				}
			}
			yamledit.Set(route, "routes", yamledit.Sequence(ofTeams...))
			routes = append(routes, route)

			if severity == "critical" {
				tests = append(tests, withContinue(newRoute(r.name, fmt.Sprintf("%s =~ %q", TeamLabel, anyOf(wordsOf(r.teams))))))
			}
		}
	}

	if routes != nil {
		ours := append(slices.Clone(loaded), teamsAlert())
		route := withContinue(newRoute(discardReceiver, aboutGuest, oneOf("subject", ours), oneOf("alertname", ours)))
		yamledit.Set(route, "routes", yamledit.Sequence(routes...))
		e.routes = append(e.routes, route)
	}
	if tests != nil {
		route := newRoute(discardReceiver, "alertname = "+pager.TestAlert, TeamLabel+` =~ ".+"`)
		yamledit.Set(route, "group_by", flowList("..."))
		setText(route, "group_wait", "0s")
		yamledit.Set(route, "routes", yamledit.Sequence(tests...))
		e.routes = append(e.routes, route)
	}

	// This route is there without teams too, because their alerts outlast the removal of the last line.
	e.routes = append(e.routes, newRoute(discardReceiver, "alertname = "+alerts.TeamsAlert, "subject = "+teamsAlert()["subject"]))
	return nil
}

// lostGuestsRoute collects the returns of the guests of a lost node, because each update is an urgent message. The loss of another node
// has a group of its own, and so does not wait.
func lostGuestsRoute(receiver string) *yaml.Node {
	route := newRoute(receiver, "alertname = "+alerts.TeamsAlert, "cause = NodeDown")
	yamledit.Set(route, "group_by", flowList("cluster", "alertname", "node"))
	setText(route, "group_interval", "5m")
	return route
}

func withContinue(route *yaml.Node) *yaml.Node {
	setBool(route, "continue", true)
	return route
}

// routes returns the routes for the guests of the teams. Each sends its own messages, so there are as few as the matchers allow.
func (r teamReceiver) routes() (routes []*yaml.Node) {
	rest := slices.Clone(r.teams)
	for len(rest) > 0 {
		first := rest[0]
		var alike []notify.Team
		rest = slices.DeleteFunc(rest, func(t notify.Team) bool {
			isAlike := t.Cluster == first.Cluster && (t.Tag == "") == (first.Tag == "")
			if isAlike {
				alike = append(alike, t)
			}
			return isAlike
		})
		routes = append(routes, newRoute(r.name, TeamMatchers(alike...)...))
	}
	return routes
}

// TeamMatchers returns the matchers for the guests of some teams, for Alertmanager or PromQL. The teams must have the same cluster, and
// be either all tags or all pools.
func TeamMatchers(teams ...notify.Team) []string {
	var names []string
	for _, t := range teams {
		names = append(names, t.Tag+t.Pool)
	}

	// The web interface of Proxmox VE also accepts commas and spaces between the tags in the configuration of a guest.
	matchers := []string{fmt.Sprintf(`tags =~ "(?i)(.*[;, ])?(%s)([;, ].*)?"`, anyOf(names))}
	if teams[0].Pool != "" {
		matchers = []string{fmt.Sprintf(`resource_pool =~ %q`, anyOf(names))}
	}
	if cluster := teams[0].Cluster; cluster != "" {
		matchers = append(matchers, fmt.Sprintf("cluster = %q", cluster))
	}
	return matchers
}

// anyOf returns a regular expression for some words of a notify file. It has no backslash, which the versions of Alertmanager unquote
// in different ways.
func anyOf(words []string) string {
	return strings.NewReplacer(".", "[.]", "+", "[+]").Replace(strings.Join(words, "|"))
}

// withoutTeamRoutes removes the routes to the teams from a tree, because they do not make up for a missing address of the administrator.
func withoutTeamRoutes(tree *amroute.Route) {
	tree.Children = slices.DeleteFunc(tree.Children, func(r *amroute.Route) bool {
		return r.Receiver() == discardReceiver && r.Children != nil
	})
}

// LastRouteAdvice says how the user's default receiver keeps the alerts about guests, if a Delivery has teams and no other addresses.
const LastRouteAdvice = "add `- {}` as the last of your routes, because your default receiver gets only the alerts that no route has taken"

// losesDefaultReceiver reports whether the routes to the teams keep an alert from the user's default receiver. merged lacks these routes.
func (d *Delivery) losesDefaultReceiver(merged config, loaded []alert) bool {
	return d.hasTeams() && merged.isReal(merged.route) && slices.Contains(merged.possibleRoutes(loaded), merged.route)
}

// teamWarnings warns about a route of the user that would send one message for each guest of a lost node. merged lacks the routes to the teams.
func (d *Delivery) teamWarnings(merged config) []string {
	if !d.hasTeams() {
		return nil
	}
	names := slices.DeleteFunc(merged.route.Receivers(teamsAlert()), func(name string) bool { return !merged.hasAddress(name) })
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("your route to %s comes before those of Quorate, so it also gets %s, which is for the teams: "+
		"give it the matcher alertname != %[2]s", quoted(names), alerts.TeamsAlert)}
}
