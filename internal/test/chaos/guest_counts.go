package chaos

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// shortenedGuests matches a list that names some guests and counts the others.
var shortenedGuests = regexp.MustCompile(`(` + guestWord + `(?:, ` + guestWord + `)*) and (\d+) more`)

// A guestCount is a shortened list of a message whose number was not too high when it was sent.
type guestCount struct {
	text    string
	first   *guest   // lists with the same first guest are versions of one list
	unnamed int      // the number after "and"
	among   []*guest // that it does not name, and that were in the same state as those that it names
}

// unnamedGuests returns the number at the end of the shortened list in a text, or 0.
func unnamedGuests(text string) int {
	list := shortenedGuests.FindStringSubmatch(text)
	if list == nil {
		return 0
	}
	n, _ := strconv.Atoi(list[2]) // the pattern allows only digits
	return n
}

// noteCounts keeps the shortened lists of a message. It skips a list that counts more guests than are in the state of the named ones.
func (r *reader) noteCounts(text string) {
	for _, list := range shortenedGuests.FindAllString(text, -1) {
		named := where(r.world.guests, func(g *guest) bool { return namesGuest(list, g) })
		for _, isInState := range []func(*guest) bool{r.mayBeLost, r.mayHang} {
			others := where(r.world.guests, func(g *guest) bool { return isInState(g) && !namesGuest(list, g) })
			isAboutState := named != nil && len(where(named, isInState)) == len(named)
			if n := unnamedGuests(list); isAboutState && n <= len(others) {
				r.counts = append(r.counts, guestCount{text: list, first: named[0], unnamed: n, among: others})
			}
		}
	}
}

// mayBeLost returns whether a guest has lately not run, or its node was not in the cluster.
func (r *reader) mayBeLost(g *guest) bool {
	in := r.truth.last(noticeLag + r.slack())
	return r.truth.lacked(subject{kind: guestRuns, guest: g}, in) || r.truth.lacked(subject{kind: nodeInCluster, node: g.node}, in)
}

// mayHang returns whether the disks on the node of a guest have lately hung.
func (r *reader) mayHang(g *guest) bool {
	return r.truth.held(subject{kind: disksHang, node: g.node}, r.truth.last(noticeLag+r.slack()))
}

// uncounted returns those of some unnamed guests for which no shortened list in a text stands. If the numbers of the lists are too low,
// that is all of them.
func (r *reader) uncounted(text string, guests []*guest) []*guest {
	rest := guests
	byList := map[*guest]int{}
	for _, c := range r.counts {
		isAmong := func(g *guest) bool { return slices.Contains(c.among, g) }
		if strings.Contains(text, c.text) && slices.ContainsFunc(guests, isAmong) {
			byList[c.first] = max(byList[c.first], c.unnamed)
			rest = where(rest, func(g *guest) bool { return !isAmong(g) })
		}
	}

	counted := 0
	for _, n := range byList {
		counted += n
	}
	if counted < len(guests)-len(rest) {
		return guests
	}
	return rest
}

// tellsOf returns whether a text names or counts a guest.
func (r *reader) tellsOf(text string, g *guest) bool {
	return strings.Contains(text, g.name) || r.uncounted(text, []*guest{g}) == nil
}
