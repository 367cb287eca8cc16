package cluster

import (
	"cmp"
	"slices"
)

// A Story is the Verdict in the form of lines for the body of an alert message. Relays and exporters of different releases exchange it,
// so Lines must make sense without the other fields.
type Story struct {
	// Lines begins with the worst. Each cause is followed by its effects, which begin with "- ".
	Lines []string `json:"lines"`
	// Explains is true if Lines describe the fault of the alert itself. The message can then omit the alert's own description.
	Explains bool `json:"explains,omitempty"`
	// GuestsHang is true if guests hang, and the title of the alert does not say so.
	GuestsHang bool `json:"guestsHang,omitempty"`
	// Whole has each problem with all its guests. It is empty if Lines has them too.
	Whole []string `json:"whole,omitempty"`
}

// Story returns the body of the message for an alert. For a critical alert, it lists all that is wrong. For a warning, it lists only the
// effects of that fault. For the message about the end of a critical alert, pass the zero Alert.
func (s State) Story(about Alert) Story {
	problems := s.Verdict().Problems
	if about.Severity == Warning {
		return newStory(effectsOf(about, problems))
	}

	guests := s.GuestConditions(problems)
	if about.Code == "" {
		problems, guests = s.onlyLasting(problems, guests)
	}

	var own []Problem // the listed problems that describe the fault of the alert
	var listed []Problem
	// known has the problems that the message omits because its title names them or because they are silenced. Their guests are also
	// omitted from the lines "Affected".
	var known []Problem
	for _, p := range problems {
		isOwn := about.Code != "" && p.isReportedBy(about)
		isTitle := isOwn && p.onlyAlert
		isSilencedOutage := p.Silenced && p.stopsGuests()
		if isTitle || isSilencedOutage {
			known = append(known, p)
		}
		if isTitle || !p.belongsInMessage() {
			continue
		}
		listed = append(listed, p)
		describesSameFault := p.Code == about.Code || p.Runbook == about.Code.Runbook()
		if isOwn && describesSameFault {
			own = append(own, p)
		}
	}

	// Only the largest group of affected guests precedes the causes, so that many storages do not displace them.
	affected := affectedGuests(append(known, listed...), guests)
	worst := min(len(affected), 1)
	story := newStory(slices.Concat(affected[:worst], ownFirst(listed, own), affected[worst:]))

	story.Explains = own != nil && !s.lacksGuestsOf(about)

	titleHasHang := slices.Contains([]Code{CephPGsInactive, CephNodeCutOff, GuestStorageLost}, about.Code)
	story.GuestsHang = affected != nil && slices.ContainsFunc(listed, Problem.blocksDisks) && !titleHasHang
	return story
}

// lacksGuestsOf reports whether only the description of an alert names its guests. Without quorum or pve-cluster, the API may not answer.
// And a node whose pve-cluster hangs stays online, so its guests show no problem.
func (s State) lacksGuestsOf(a Alert) bool {
	switch a.Code {
	case ClusterQuorumLost:
		return s.Guests == nil
	case NodeClusterServiceDown:
		return s.Guests == nil || !s.isOnlyInCorosync(a.Node)
	}
	return false
}

// blocksDisks reports whether the state itself shows that guests with disks in Ceph hang.
func (p Problem) blocksDisks() bool {
	blocks := p.Code == CephPGsInactive || p.Code == CephIOPaused || p.Code == CephNetworkOutage
	cutsOffNode := p.Code == CephNetworkDown && p.network == CephPublicNetwork
	return !p.onlyAlert && (blocks || cutsOffNode)
}

// ownFirst orders the causes for a message, each with its effects: blocked data, the fault of the alert itself, and then the rest.
func ownFirst(all, own []Problem) []Problem {
	root := func(p Problem) Cause { return cmp.Or(p.Cause, p.asCause()) }
	place := func(p Problem) int {
		switch {
		case root(p).Code == CephPGsInactive:
			return 0
		case own != nil && root(p) == root(own[0]):
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b Problem) int { return place(a) - place(b) })
}

// effectsOf returns the problems that follow from the fault of an alert.
func effectsOf(a Alert, problems []Problem) (effects []Problem) {
	cause, found := find(problems, func(p Problem) bool { return p.isReportedBy(a) && !p.IsEffect() })
	if !found {
		return nil
	}

	for _, p := range problems {
		if p.Cause == cause.asCause() && p.belongsInMessage() {
			effects = append(effects, p)
		}
	}
	return effects
}

// belongsInMessage reports whether the message about another alert should list a problem. Unknown and silenced problems are never listed.
// All other problems that the state itself shows are. A problem that comes only from an alert is listed if it stops guests, or if it is
// critical and current. The rest, such as an old backup, appear only in their own message.
func (p Problem) belongsInMessage() bool {
	switch {
	case p.Severity == Unknown, p.Silenced:
		return false
	case !p.onlyAlert, p.Guests != nil && p.stopsGuests():
		return true
	}
	return p.Severity == Critical && p.Alerts != nil && !p.isPast
}

// stopsGuests reports whether the guests of a problem do not work.
func (p Problem) stopsGuests() bool {
	return p.Severity == Critical || p.Code == GuestDown || p.Code == GuestStillDown
}
