package cluster

import (
	"strconv"

	"github.com/quorate/quorate/internal/text/human"
)

// A Story is the Verdict in the form of lines for the body of an alert message.
type Story struct {
	// Lines has each cause before its effects, which begin with "- ". The affected guests are last.
	Lines []string `json:"lines"`
	// Explains is true if Lines describe the fault of the alert itself. The message can then omit the alert's own description.
	Explains bool `json:"explains,omitempty"`
}

// maxStoryLines is the highest number of problems in a message. The status page and `quorate status` show all.
const maxStoryLines = 16

// Story returns the body of the message for an alert. For a critical alert, it lists all that is wrong. For a warning, it lists only the
// effects of that fault. For the message about the end of a critical alert, pass the zero Alert.
func (s State) Story(about Alert) Story {
	problems := s.Verdict().Problems
	if about.Severity == Warning {
		return Story{Lines: problemLines(effectsOf(about, problems))}
	}

	var story Story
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
		if isOwn && p.Code == about.Code {
			story.Explains = true
		}
	}
	if about.Code == ClusterQuorumLost {
		// The message must keep the alert's own description. It shows the ports of the nodes that Reader does not reach, and the story
		// cannot show those.
		story.Explains = false
	}

	story.Lines = problemLines(listed)
	for _, l := range AffectedGuests(append(known, listed...), s.GuestConditions(problems)) {
		story.Lines = append(story.Lines, "Affected ("+l.Name+"): "+l.Text)
	}
	return story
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

// problemLines returns a line for each problem, up to maxStoryLines. If there are more, the problems that affect guests are preferred.
func problemLines(all []Problem) (lines []string) {
	linesForOthers := maxStoryLines // what is left for the problems without guests
	for _, p := range all {
		if p.Guests != nil {
			linesForOthers--
		}
	}

	causes := map[Cause]bool{} // the problems that have a line; only their effects are indented
	for _, p := range all {
		if p.Guests == nil {
			linesForOthers--
		}
		yieldsToGuests := p.Guests == nil && linesForOthers < 0
		if len(lines) == maxStoryLines || yieldsToGuests {
			continue
		}
		if p.IsEffect() && causes[p.Cause] {
			lines = append(lines, "- "+p.Sentence())
		} else {
			lines = append(lines, p.Sentence())
		}
		causes[p.asCause()] = true
	}

	if more := len(all) - len(lines); more > 0 {
		lines = append(lines, "`quorate status` shows "+strconv.Itoa(more)+" more "+human.Plural(more, "problem", "problems"))
	}
	return lines
}
