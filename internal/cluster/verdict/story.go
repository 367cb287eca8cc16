package verdict

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
)

// A Story is the Health in the form of lines for the body of an alert message. Relays and exporters of different releases exchange it,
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

// StoryOf returns the body of the message for an alert. For a critical alert, it lists all that is wrong. For a warning, it lists only the
// effects of that fault. For the message about the end of a critical alert, pass the zero Alert.
func StoryOf(s cluster.State, about cluster.Alert) Story {
	problems := Of(s).Problems
	if about.Severity == cluster.Warning {
		return newStory(effectsOf(about, problems))
	}

	guests := GuestConditions(s, problems)
	if about.Code == "" {
		problems, guests = onlyLasting(s, problems, guests)
	}

	var own []cluster.Problem // the listed problems that describe the fault of the alert
	var listed []cluster.Problem
	// known has the problems that the message omits because its title names them or because they are silenced. Their guests are also
	// omitted from the lines "Affected".
	var known []cluster.Problem
	for _, p := range problems {
		isOwn := about.Code != "" && isReportedBy(p, about)
		isTitle := isOwn && p.OnlyAlert
		isSilencedOutage := p.Silenced && stopsGuests(p)
		if isTitle || isSilencedOutage {
			known = append(known, p)
		}
		if isTitle || !belongsInMessage(p) {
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

	story.Explains = own != nil && !lacksGuestsOf(s, about)

	titleHasHang := slices.Contains([]cluster.Code{
		cluster.CephPGsInactive, cluster.CephNodeCutOff, cluster.GuestStorageLost,
	}, about.Code)
	story.GuestsHang = affected != nil && slices.ContainsFunc(listed, blocksDisks) && !titleHasHang
	return story
}

// lacksGuestsOf reports whether only the description of an alert names its guests. Without quorum or pve-cluster, the API may not answer.
// And a node whose pve-cluster hangs stays online, so its guests show no problem.
func lacksGuestsOf(s cluster.State, a cluster.Alert) bool {
	switch a.Code {
	case cluster.ClusterQuorumLost:
		return s.Guests == nil
	case cluster.NodeClusterServiceDown:
		return s.Guests == nil || !s.IsOnlyInCorosync(a.Node)
	}
	return false
}

// blocksDisks reports whether the state itself shows that guests with disks in Ceph hang.
func blocksDisks(p cluster.Problem) bool {
	blocks := p.Code == cluster.CephPGsInactive || p.Code == cluster.CephIOPaused || p.Code == cluster.CephNetworkOutage
	cutsOffNode := p.Code == cluster.CephNetworkDown && p.Network == cluster.CephPublicNetwork
	return !p.OnlyAlert && (blocks || cutsOffNode)
}

// ownFirst orders the causes for a message, each with its effects: blocked data, the fault of the alert itself, and then the rest.
func ownFirst(all, own []cluster.Problem) []cluster.Problem {
	root := func(p cluster.Problem) cluster.Cause { return cmp.Or(p.Cause, p.AsCause()) }
	place := func(p cluster.Problem) int {
		switch {
		case root(p).Code == cluster.CephPGsInactive:
			return 0
		case own != nil && root(p) == root(own[0]):
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b cluster.Problem) int { return place(a) - place(b) })
}

// effectsOf returns the problems that follow from the fault of an alert.
func effectsOf(a cluster.Alert, problems []cluster.Problem) (effects []cluster.Problem) {
	cause, found := lookup.First(problems, func(p cluster.Problem) bool { return isReportedBy(p, a) && !p.IsEffect() })
	if !found {
		return nil
	}

	for _, p := range problems {
		if p.Cause == cause.AsCause() && belongsInMessage(p) {
			effects = append(effects, p)
		}
	}
	return effects
}

// belongsInMessage reports whether the message about another alert should list a problem. Unknown and silenced problems are never listed.
// All other problems that the state itself shows are. A problem that comes only from an alert is listed if it stops guests, or if it is
// critical and current. The rest, such as an old backup, appear only in their own message.
func belongsInMessage(p cluster.Problem) bool {
	switch {
	case p.Severity == cluster.Unknown, p.Silenced:
		return false
	case !p.OnlyAlert, p.Guests != nil && stopsGuests(p):
		return true
	}
	return p.Severity == cluster.Critical && p.Alerts != nil && !p.IsPast
}

// stopsGuests reports whether the guests of a problem do not work.
func stopsGuests(p cluster.Problem) bool {
	return p.Severity == cluster.Critical || p.Code == cluster.GuestDown || p.Code == cluster.GuestStillDown
}
