package normal

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// An Entry is one statement of the file, for people.
type Entry struct {
	Line   int
	Text   string
	Object Selector // zero if the entry is for all objects
}

// Entries returns the statements that apply to this cluster, in the order of the file.
func (s Settings) Entries() (all []Entry) {
	add := func(list []Selector, before, after string) {
		for _, one := range list {
			if s.AppliesHere(one) {
				all = append(all, Entry{Line: one.Line, Text: before + one.String() + after, Object: one})
			}
		}
	}

	for _, subject := range s.SubjectsOff {
		all = append(all, Entry{Line: subject.Line, Text: "the alerts about " + subject.Name + " are off"})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Alerts)) {
		one := s.Alerts[name]
		limit, _ := LimitOf(name)
		switch {
		case one.Off && one.Line > 0:
			all = append(all, Entry{Line: one.Line, Text: name + " is off"})
		case one.Threshold != nil:
			all = append(all, Entry{Line: one.Line, Text: name + " has the threshold " + limit.Unit.Format(*one.Threshold)})
		}
		for _, override := range one.Overrides {
			add(override.Objects, name+" has the threshold "+limit.Unit.Format(override.Threshold)+" for ", "")
		}
		add(one.Except, name+" is off for ", "")
	}
	add(s.SpareNodes, "", " is a spare, and may be shut down")

	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.Line, b.Line) })
	return all
}

var plainWord = lazyregexp.New(`^[A-Za-z0-9][\w./-]*$`)

// Lines returns the lines of the file that make a warning normal for one object. value is its measured ratio, or 0. otherGuests are
// the VMIDs of further guests in the same warning.
//
// A used share gets a limit just above its value, so that the warning comes again if it grows.
func Lines(alert string, o Object, value float64, otherGuests ...int) string {
	if alert == "NodeNotBack" {
		return "spareNodes: [" + o.Node + "]\n"
	}

	head := "alerts:\n  " + alert + ":\n"
	for _, kind := range KindsOf(alert) {
		name := o.NameAs(kind)
		if name == "" {
			continue
		}
		if !plainWord.MatchString(name) {
			name = strconv.Quote(name)
		}
		if kind == Guests {
			for _, vmid := range otherGuests {
				name += ", " + strconv.Itoa(vmid)
			}
		}

		if threshold, fits := nextThreshold(alert, value); fits {
			return fmt.Sprintf("%s    overrides:\n      - {%s: [%s], threshold: %g}\n", head, kind, name, threshold)
		}
		return fmt.Sprintf("%s    except: {%s: [%s]}\n", head, kind, name)
	}
	return head + "    enabled: false    # for the whole cluster, also if it gets worse\n"
}

// nextThreshold returns a threshold a little above a used share. The second result is false if the alert cannot have that one.
func nextThreshold(alert string, value float64) (float64, bool) {
	const margin = 3
	highest := 99.0
	if alert == "ThinPoolMetadataNearFull" {
		highest = 95
	}

	limit, _ := LimitOf(alert)
	threshold := min(math.Round(100*value)+margin, highest)
	return threshold, limit.Unit == Percent && value > 0 && threshold > 100*value
}
