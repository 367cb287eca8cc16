package normal

import (
	"cmp"
	"maps"
	"slices"
)

// An Entry is one statement of the file, for people.
type Entry struct {
	Line   int
	Text   string
	Alert  string   // "" if the entry has no Object, or is a spare
	Object Selector // zero if the entry is for all objects
}

// Entries returns the statements that apply to this cluster, in the order of the file.
func (s Settings) Entries() (all []Entry) {
	add := func(alert string, list []Selector, before, after string) {
		for _, one := range list {
			if s.AppliesHere(one) {
				all = append(all, Entry{Line: one.Line, Text: before + scopeOf(alert, one) + after, Alert: alert, Object: one})
			}
		}
	}

	for _, subject := range s.SubjectsOff {
		all = append(all, Entry{Line: subject.Line, Text: "the warnings about " + subject.Name + " are off"})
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
			add(name, override.Objects, name+" has the threshold "+limit.Unit.Format(override.Threshold)+" for ", "")
		}
		add(name, one.Except, name+" is off for ", "")
	}
	add("", s.SpareNodes, "", " is a spare, and may be shut down")

	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.Line, b.Line) })
	return all
}

// scopeOf returns the objects for which a selector changes an alert, for a sentence. It says so if that is more than one object.
func scopeOf(alert string, one Selector) string {
	hasNodes := Nodes.LabelIn(alert) != ""
	switch kinds := KindsOf(alert); {
	case one.Kind == Nodes && len(kinds) > 1:
		return "each " + kinds[0].Noun() + " on " + one.String()
	case one.Kind.CanBeOnNode() && one.Kind != Disks && one.Node == "" && hasNodes: // only one disk has a serial number
		return one.String() + " on all nodes"
	case one.Kind == MountPoints && one.Guest == "":
		return one.String() + " in all VMs"
	}
	return one.String()
}
