package cluster

import (
	"strconv"

	"github.com/quorate/quorate/internal/text/human"
)

// A Story is the verdict as the lines of a message.
type Story struct {
	// Lines has each cause before its effects, which begin with "- ". The affected guests are last.
	Lines []string `json:"lines"`
	// Explains is true if the lines have the fault of the alert itself. Its description is not needed then.
	Explains bool `json:"explains,omitempty"`
}

// maxStoryLines is the number of problems in a message. The page and `quorate status` have all.
const maxStoryLines = 16

// Story returns what a message about an alert says. A critical alert gets all that is wrong. A warning gets only the effects of its
// fault. The zero Alert stands for the end of a critical one.
func (s State) Story(about Alert) Story {
	problems := s.Verdict().Problems
	if about.Severity == Warning {
		return Story{Lines: problemLines(effectsOf(about, problems))}
	}

	var story Story
	var listed []Problem
	var known []Problem // the reader has them in the title, or has silenced them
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
	if about.Code == ClusterQuorumLost { // only its description has the ports of the nodes that this one does not reach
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

// belongsInMessage reports whether a problem is known to exist now, and matters beside another fault. A warning that only an alert
// reports, such as an old backup, has its own message.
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

// problemLines returns a line for each problem. If there are too many, those with guests are kept first.
func problemLines(all []Problem) (lines []string) {
	linesForOthers := maxStoryLines // what is left for the problems without guests
	for _, p := range all {
		if p.Guests != nil {
			linesForOthers--
		}
	}

	causes := map[Cause]bool{} // that have a line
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
