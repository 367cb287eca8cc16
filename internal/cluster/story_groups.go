package cluster

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/text/human"
)

// A nodeGroup has the words with which a message sums up the same problem of several nodes.
type nodeGroup struct {
	nodes  string                 // follows their number
	guests func(count int) string // the sentence about the guests of all these nodes
}

// equals reports whether both groups exist, and have the same words.
func (g *nodeGroup) equals(other *nodeGroup) bool {
	return g != nil && other != nil && g.nodes == other.nodes && g.guests(1) == other.guests(1)
}

// grouped sums up the problems of one kind, so that the number of lines does not grow with the size of the cluster.
func grouped(all []Problem) []Problem {
	return groupGuests(groupOfflineNodes(groupNodes(all)))
}

// groupNodes replaces the problems that have the same nodeGroup. One line names the nodes, and one their guests.
func groupNodes(all []Problem) (out []Problem) {
	for _, p := range all {
		alike := matching(all, func(q Problem) bool { return p.group.equals(q.group) })
		switch {
		case len(alike) < 2:
			out = append(out, p)
		case alike[0].Subject == p.Subject:
			out = append(out, p.group.sumUp(alike, guestsOfAll(alike))...)
		}
	}
	return out
}

// sumUp returns a problem that names the nodes of some problems, and another one for their guests if there are any.
func (g *nodeGroup) sumUp(alike []Problem, guests []Guest) []Problem {
	var names []string
	for _, p := range alike {
		names = append(names, p.Subject)
	}

	nodes := Problem{Code: alike[0].Code, Severity: Critical, Cause: alike[0].Cause}
	nodes.Text = strconv.Itoa(len(names)) + " " + g.nodes
	if next := alike[0].Next; next != "" {
		nodes.Text += "; " + next
	}
	nodes.Text += ": " + human.FirstNames(names)
	if guests == nil {
		return []Problem{nodes}
	}

	effect := Problem{Severity: Critical, Cause: cmp.Or(nodes.Cause, nodes.asCause()), Text: g.guests(len(guests)), Guests: guests}
	return []Problem{nodes, effect}
}

// minGroup is the number of problems of one kind from which a message describes only the first, and counts the others.
const minGroup = 3

// groupOfflineNodes keeps the first offline node with its effects, which say what happens next, and sums up the other nodes.
func groupOfflineNodes(all []Problem) (out []Problem) {
	offline := matching(all, func(p Problem) bool { return p.isOfflineNode })
	if len(offline) < minGroup {
		return all
	}

	others := offline[1:]
	isOther := func(c Cause) bool {
		return slices.ContainsFunc(others, func(p Problem) bool { return p.asCause() == c })
	}
	isTheirEffect := func(p Problem) bool { return isOther(p.Cause) }
	group := nodeGroup{"more nodes are offline", func(n int) string { return "their loss affects " + human.Count(n, "guest") }}

	for _, p := range all {
		switch {
		case isTheirEffect(p):
		case !p.isOfflineNode, p.Subject == offline[0].Subject:
			out = append(out, p)
		case p.Subject == others[0].Subject:
			out = append(out, group.sumUp(others, guestsOfAll(matching(all, isTheirEffect)))...)
		}
	}
	return out
}

// groupGuests keeps the first of the problems that each stop one guest in the same way, and sums up the other guests below it.
func groupGuests(all []Problem) (out []Problem) {
	stopsOneGuest := func(p Problem) bool { return p.stopsGuests() && len(p.Guests) == 1 && p.Guests[0].ID == p.Subject }
	byCode := map[Code][]Problem{}
	for _, p := range matching(all, stopsOneGuest) {
		byCode[p.Code] = append(byCode[p.Code], p)
	}

	for _, p := range all {
		switch alike := byCode[p.Code]; {
		case !stopsOneGuest(p), len(alike) < minGroup:
			out = append(out, p)
		case alike[0].Subject == p.Subject:
			others := Problem{Severity: p.Severity, Cause: p.asCause(), Guests: guestsOfAll(alike[1:])}
			others.Text = strconv.Itoa(len(others.Guests)) + " more guests have a problem of this kind"
			out = append(out, p, others)
		}
	}
	return out
}

// guestsOfAll returns each guest of some problems once.
func guestsOfAll(all []Problem) (guests []Guest) {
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

func matching(all []Problem, matches func(Problem) bool) (found []Problem) {
	for _, p := range all {
		if matches(p) {
			found = append(found, p)
		}
	}
	return found
}
