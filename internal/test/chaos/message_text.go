package chaos

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pager/relay"
)

// hangTitle precedes the summary of an alert in the title if guests hang.
const hangTitle = "Guests hang: "

var (
	// namesLast matches a problem, what happens next, and the list that belongs to the problem.
	namesLast = regexp.MustCompile(`^(.*?)(; .*)(: (?:` + listOf(guestWord) + `|` + listOf(nodeWord) + `))$`)
	// frame matches what the relay puts around the summary of an alert.
	frame     = regexp.MustCompile(`^(CRITICAL |- )?(Earlier alert: |Solved: |Ended: |Partly solved: )?(` + hangTitle + `)?(` + clusterName + `: )?`)
	afterward = regexp.MustCompile(`( \(` + clusterName + `\))?( \(and \d+ more\))?$`)
	// beforeQuote matches the words before the summary in an end that is no repair.
	beforeQuote = regexp.MustCompile(`^.*(may not be solved|no repair was seen): `)
)

// checkText compares the sentences of a message with the truth.
func (r *reader) checkText(m message) {
	s := &sentence{reporter: r.reporter, in: r.truth.last(noticeLag + r.slack())}
	inEnds, inStory := false, false
	for i, line := range strings.Split(m.text, "\n") {
		if isHead := slices.Contains([]string{"What is wrong:", "Effects:", "Still wrong:"}, line); isHead || line == "" {
			inStory = isHead
			continue
		}
		if inStory { // each line is one problem of the verdict
			teller := s.reporter
			teller.node = r.monitor.storyTeller
			(&sentence{reporter: teller, in: s.in}).checkProblem(namesLast.ReplaceAllString(strings.TrimPrefix(line, "- "), "$1$3$2"))
			continue
		}

		if plain, isEnd := strings.CutPrefix(line, resolvedMark); isEnd {
			line = "Solved: " + plain
		}
		head := frame.FindStringSubmatch(line)
		if head[3] != "" {
			guestsHang(&sentence{reporter: s.reporter, in: s.in, text: line, isAlarm: true})
		}
		text := afterward.ReplaceAllString(strings.TrimPrefix(line[len(head[0]):], firingMark), "")
		if i == 0 || head[0] != "" || strings.HasPrefix(line, firingMark) {
			r.beginAlert(s, m.hook, text)
		} else {
			s.isAlarm = false
		}
		earlier, isEarlier := strings.CutPrefix(text, "The alert at that time: ")
		switch {
		case strings.HasPrefix(line, "First step: "), strings.HasPrefix(line, "Runbook: "): // these are the same for each incident
		case strings.HasPrefix(line, "Status page: "), strings.HasPrefix(line, "History: "):
		case line == "Solved:", line == "Also solved:", line == "Ended:", line == "Also ended:", line == "Other earlier alerts:":
			inEnds = true
		case line == "Other alerts:" || line == "Not solved:":
			inEnds = false
		case isEarlier:
			s.checkForms(earlier)
		case (head[2] != "" || inEnds) && quotesAlert(m, text):
			s.checkForms(beforeQuote.ReplaceAllString(text, ""))
		case (head[2] != "" || inEnds) && isEndOfAlert(m, text):
			s.checkEnd(text)
		default:
			s.check(text)
		}
	}
}

func summaryOf(a relay.Alert) string { return afterward.ReplaceAllString(a.Annotations["summary"], "") }

// quotesAlert returns whether a line about an end has the words of the start. Other ends have sentences of their own.
func quotesAlert(m message, text string) bool {
	isQuoted := func(a relay.Alert) bool { return strings.HasSuffix(text, summaryOf(a)) }
	return isLate(m.text) || slices.ContainsFunc(m.hook.Alerts, isQuoted)
}

func isEndOfAlert(m message, text string) bool {
	return slices.ContainsFunc(m.hook.Alerts, func(a relay.Alert) bool { return afterward.ReplaceAllString(solvedLine(a), "") == text })
}

// checkEnd checks the text of an end if it has a form. All others say only that their alert is over, which the reader checks.
func (s *sentence) checkEnd(text string) {
	if _, hasForm := s.bundle.present.find(shapeOf(text, nil)); hasForm {
		s.check(text)
	}
}

// beginAlert gives the next sentences the subject of the alert that a line is about.
func (r *reader) beginAlert(s *sentence, hook relay.Message, line string) {
	*s = sentence{reporter: s.reporter, in: s.in}
	for _, a := range hook.Alerts {
		ends := a.Status != "firing" && strings.Contains(solvedLine(a), line)
		if !ends && !strings.Contains(line, summaryOf(a)) {
			continue
		}
		s.isAlarm = a.Status == "firing" && isCritical(a.Labels)
		s.nodes = where(r.world.nodes, func(n *node) bool { return n.name == a.Labels["node"] })
		s.guests = where(r.world.guests, func(g *guest) bool {
			return g.id() == a.Labels["id"] || (subject{guest: g}).label("vmid") == a.Labels["vmid"]
		})
		s.troubles = where(r.truth.all, func(t *trouble) bool { return about(a.Labels, t) })
		if a.Labels["alertname"] == "ClusterQuorumLost" && (ends || strings.HasPrefix(summaryOf(a), cutOffTitle)) {
			s.troubles = append(s.troubles, r.ownOutages()...)
		}
		return
	}
}
