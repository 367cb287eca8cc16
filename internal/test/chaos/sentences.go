package chaos

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
)

// A sentence is a part of a text, with what it names. Names that it lacks are those of the sentences before it.
type sentence struct {
	reporter
	text string
	// in is the time about which it speaks. For the present, that is the time that the reporter needs to notice a change.
	in span

	nodes     []*node // of its first list
	more      []*node // of its other lists
	guests    []*guest
	daemons   []*daemon
	durations []string
	clocks    []string
	numbers   []string
	troubles  []*trouble     // that its alert is about
	event     *history.Event // that it describes
	isAlarm   bool           // it is the title of a critical alert in a message
}

const (
	guestWord  = `(?:vm|ct):\d+(?: \([\w-]+\))?`
	daemonWord = `(?:osd\.\d+|(?:mon|mgr)\.pve\d)`
	nodeWord   = `pve\d`
	unitWord   = `\d+(?:\.\d+)? ?(?:ms|s|min|m|h|d|seconds?|minutes?|hours?|days?)\b`
)

func listOf(word string) string { return word + `(?:(?:, | and )` + word + `)*(?: and \d+ more)?` }

var (
	slot = regexp.MustCompile("(`[^`]*`)|(" + listOf(guestWord) + ")|(" + listOf(daemonWord) + ")|(" + listOf(nodeWord) + ")|" +
		`(\b\d\d:\d\d(?::\d\d)?\b)|\b(` + unitWord + `(?: ` + unitWord + `)?)|\b(\d+(?:\.\d+)?)\b`)
	slotNames   = []string{"{C}", "{G}", "{D}", "{N}", "{T}", "{P}", "{X}"}
	listItem    = regexp.MustCompile(`(?:vm|ct):\d+|` + daemonWord + `|` + nodeWord)
	sentenceEnd = regexp.MustCompile(`\. +|\.$|; |\n`)
	// reason matches the reason that a view adds to a sentence about a guest.
	reason = regexp.MustCompile(` \(((?:its start on|the kernel of) .*)\)(;|$|\n)`)
	// heading matches the subject that a view puts before the text of an alert.
	heading = regexp.MustCompile(`^(?:\{[GND]\}|\{D\} on \{N\}|link \{X\} of \{N\}): `)
)

func splitSentences(text string) (all []string) {
	for _, one := range sentenceEnd.Split(reason.ReplaceAllString(text, "\n$1\n"), -1) {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all
}

// shapeOf returns a text with slots in place of its names and values. It calls found for each slot, unless that is nil.
func shapeOf(text string, found func(slot, text string)) string {
	return slot.ReplaceAllStringFunc(text, func(part string) string {
		name := slotNames[slices.IndexFunc(slot.FindStringSubmatch(part)[1:], func(group string) bool { return group != "" })]
		if found != nil {
			found(name, part)
		}
		return name
	})
}

// read takes the names and values from a text, and returns its shape.
func (s *sentence) read(text string) (shape string) {
	s.text = text
	s.more, s.durations, s.clocks, s.numbers = nil, nil, nil, nil
	var nodeLists [][]*node
	shape = shapeOf(text, func(slot, part string) {
		items := listItem.FindAllString(part, -1)
		switch w := s.world; slot {
		case "{G}":
			s.guests = where(w.guests, func(g *guest) bool { return slices.Contains(items, g.haID) })
		case "{D}":
			s.daemons = where(w.ceph.daemons(), func(d *daemon) bool { return slices.Contains(items, d.name) })
		case "{N}":
			nodeLists = append(nodeLists, where(w.nodes, func(n *node) bool { return slices.Contains(items, n.name) }))
		case "{T}":
			s.clocks = append(s.clocks, part)
		case "{X}":
			s.numbers = append(s.numbers, part)
		case "{P}":
			s.durations = append(s.durations, part)
		}
	})
	if nodeLists != nil {
		s.nodes = nodeLists[0]
		s.more = slices.Concat(nodeLists[1:]...)
	}
	return shape
}

// check compares each sentence of a text with the truth.
func (s *sentence) check(text string) { s.each(text, true) }

// checkForms checks only that each sentence has a known form. It is for a text that quotes an alert that is over.
func (s *sentence) checkForms(text string) { s.each(text, false) }

func (s *sentence) each(text string, asserts bool) {
	for _, one := range splitSentences(text) {
		shape := s.read(one)
		g := s.bundle.present
		if s.event != nil {
			g = s.bundle.past
		}
		f, known := g.find(shape)
		if !known {
			s.add(violation{effect: unknownForm, code: shape, onView: s.view != messageView, at: s.world.now, text: s.view + ": " + one})
		}
		for _, assert := range f.assertions {
			if asserts {
				assert(s)
			}
		}
	}
}

// isFalse reports a sentence. what is the same for all sentences that are false in the same way.
func (s *sentence) isFalse(what, because string) {
	e := s.ofFalseText()
	if s.isAlarm {
		e = falseCritical
	}
	s.reportFalse(e, what, because)
}

// isFalseComfort is isFalse for a sentence which says that something works. checkVerdict gives a view the time to notice a trouble.
func (s *sentence) isFalseComfort(what, because string) {
	if s.view != messageView {
		s.isFalse(what, because)
		return
	}
	s.reportFalse(falseAllClear, what, because)
}

// isFalseDeath is isFalse for "down" or "off". A view only lags if that was true before.
func (s *sentence) isFalseDeath(wasTrue bool, what, because string) {
	if s.view != messageView && wasTrue {
		s.isFalse(what, because)
		return
	}
	s.reportFalse(unwitnessed, what, because)
}

func (s *sentence) reportFalse(e effect, what, because string) {
	s.report(e, s.view+": "+what, "%q, but %s", s.text, because)
}

// period returns the first period of a sentence, and its precision.
func (s *sentence) period() (d, precision time.Duration) {
	text := strings.NewReplacer("seconds", "s", "second", "s", "minutes", "m", "minute", "m", "min", "m", "hours", "h", "hour", "h", " ", "").
		Replace(s.durations[0])
	d, err := human.ParseDuration(text)
	if err != nil {
		s.reportFalse(unknownForm, "a period cannot be read", err.Error())
	}
	precisions := map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}
	return d, precisions[text[len(text)-1]]
}

// clock returns a time of day of a sentence as a time of the world, and its precision.
func (s *sentence) clock(i int) (at, precision time.Duration) {
	t, err := human.ParseTime(s.clocks[i], time.Now().Add(time.Minute))
	if err != nil {
		s.reportFalse(unknownForm, "a time cannot be read", err.Error())
	}
	if strings.Count(s.clocks[i], ":") == 1 {
		return t.Sub(s.start) + 30*time.Second, 30 * time.Second
	}
	return t.Sub(s.start), time.Second
}
