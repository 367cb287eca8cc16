package verdict

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// isSameGroup reports whether both groups exist, and have the same words.
func isSameGroup(g *cluster.NodeGroup, other *cluster.NodeGroup) bool {
	return g != nil && other != nil && g.Nodes == other.Nodes && g.Guests(1) == other.Guests(1)
}

// grouped sums up the problems of one kind, so that the number of lines does not grow with the size of the cluster.
func grouped(all []cluster.Problem) []cluster.Problem {
	return groupGuests(groupOfflineNodes(groupNodes(all)))
}

// groupNodes replaces the problems that have the same NodeGroup. One line names the nodes, and one their guests.
func groupNodes(all []cluster.Problem) (out []cluster.Problem) {
	for _, p := range all {
		alike := matching(all, func(q cluster.Problem) bool { return isSameGroup(p.Group, q.Group) })
		switch {
		case len(alike) < 2:
			out = append(out, p)
		case alike[0].Subject == p.Subject:
			out = append(out, sumUp(p.Group, alike, guestsOfAll(alike))...)
		}
	}
	return out
}

// sumUp returns a problem that names the nodes of some problems, and another one for their guests if there are any.
func sumUp(g *cluster.NodeGroup, alike []cluster.Problem, guests []cluster.Guest) []cluster.Problem {
	var names []string
	for _, p := range alike {
		names = append(names, p.Subject)
	}

	nodes := cluster.Problem{Code: alike[0].Code, Severity: cluster.Critical, Cause: alike[0].Cause}
	nodes.Text = strconv.Itoa(len(names)) + " " + g.Nodes
	if next := alike[0].Next; next != "" {
		nodes.Text += "; " + next
	}
	nodes.Text += ": " + human.FirstNames(names)
	if guests == nil {
		return []cluster.Problem{nodes}
	}

	effect := cluster.Problem{
		Severity: cluster.Critical,
		Cause:    cmp.Or(nodes.Cause, nodes.AsCause()),
		Text:     g.Guests(len(guests)),
		Guests:   guests,
	}
	return []cluster.Problem{nodes, effect}
}

// minGroup is the number of problems of one kind from which a message describes only the first, and counts the others.
const minGroup = 3

// groupOfflineNodes keeps the first offline node with its effects, which say what happens next, and sums up the other nodes.
func groupOfflineNodes(all []cluster.Problem) (out []cluster.Problem) {
	offline := matching(all, func(p cluster.Problem) bool { return p.IsOfflineNode })
	if len(offline) < minGroup {
		return all
	}

	others := offline[1:]
	isOther := func(c cluster.Cause) bool {
		return slices.ContainsFunc(others, func(p cluster.Problem) bool { return p.AsCause() == c })
	}
	isTheirEffect := func(p cluster.Problem) bool { return isOther(p.Cause) }
	group := cluster.NodeGroup{Nodes: "more nodes are offline", Guests: func(n int) string {
		return "their loss affects " + human.Count(n, "guest")
	}}

	for _, p := range all {
		switch {
		case isTheirEffect(p):
		case !p.IsOfflineNode, p.Subject == offline[0].Subject:
			out = append(out, p)
		case p.Subject == others[0].Subject:
			out = append(out, sumUp(&group, others, guestsOfAll(matching(all, isTheirEffect)))...)
		}
	}
	return out
}

// groupGuests keeps the first of the problems that each stop one guest in the same way, and sums up the other guests below it.
func groupGuests(all []cluster.Problem) (out []cluster.Problem) {
	stopsOneGuest := func(p cluster.Problem) bool {
		return stopsGuests(p) && len(p.Guests) == 1 && p.Guests[0].ID == p.Subject
	}
	byCode := map[cluster.Code][]cluster.Problem{}
	for _, p := range matching(all, stopsOneGuest) {
		byCode[p.Code] = append(byCode[p.Code], p)
	}

	for _, p := range all {
		switch alike := byCode[p.Code]; {
		case !stopsOneGuest(p), len(alike) < minGroup:
			out = append(out, p)
		case alike[0].Subject == p.Subject:
			others := cluster.Problem{Severity: p.Severity, Cause: p.AsCause(), Guests: guestsOfAll(alike[1:])}
			others.Text = moreGuestsText(len(others.Guests), alike[1:])
			out = append(out, p, others)
		}
	}
	return out
}

// moreGuestsText sums up the problems of n guests, which have one code. GuestDown has many reasons, some of them only for HA guests. So
// its text must not refer to the problem above it.
func moreGuestsText(n int, all []cluster.Problem) string {
	switch {
	case all[0].Code != cluster.GuestDown:
		return strconv.Itoa(n) + " more guests have a problem of this kind"
	case slices.ContainsFunc(all, func(p cluster.Problem) bool { return p.OnlyAlert }): // an alert can outlast its fault
		return strconv.Itoa(n) + " more guests were not seen running"
	}
	return strconv.Itoa(n) + " more guests do not run"
}

// guestsOfAll returns each guest of some problems once.
func guestsOfAll(all []cluster.Problem) (guests []cluster.Guest) {
	seen := map[string]bool{}
	for _, p := range all {
		for _, g := range p.Guests {
			if !seen[g.ID] {
				seen[g.ID] = true
				guests = append(guests, g)
			}
		}
	}
	return guests
}

func matching(all []cluster.Problem, matches func(cluster.Problem) bool) (found []cluster.Problem) {
	for _, p := range all {
		if matches(p) {
			found = append(found, p)
		}
	}
	return found
}
