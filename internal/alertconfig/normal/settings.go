package normal

import (
	"math"
	"slices"
)

// Source is the name of the alerts file among the sources of an exporter.
const Source = "alerts_file"

// Settings are what the user has declared normal. The zero value has the default limits, and excuses nothing. Its users must not change
// its maps and lists.
type Settings struct {
	Alerts      map[string]Alert // by name; an alert of a subject that is switched off has an entry too
	SubjectsOff []Subject
	SpareNodes  []Selector
	RuleKeys    []RuleKey
	Layout      Layout

	Path    string  // of the file, also if it does not exist; "" if the exporter has none
	Mistake Mistake // of the current file; the other fields are then from the last good one
	Hidden  string  // what to do first, if the exporter cannot look for the file
	Cluster string  // the name of the cluster to which the settings are applied
}

// An Alert has the settings of one alert.
type Alert struct {
	Line      int // 0 if only its subject is in the file
	Off       bool
	Threshold *float64
	Overrides []Override
	Except    []Selector
}

// An Override is the threshold of some objects.
type Override struct {
	Objects   []Selector
	Threshold float64
	Line      int
}

// A Subject is a group of alerts that is switched off.
type Subject struct {
	Name string
	Line int
}

// A Mistake says why the file has no effect. The zero value is none.
type Mistake struct {
	Text string // with the path and the line
	Line int    // 0 if it is in no line
}

// Causes returns the alerts that cannot be excused. For the faults that they report, other rules do not fire. So if one of these alerts
// were off, its fault would cause no message at all.
func Causes() []string { return []string{"ClusterQuorumLost", "ClusterUnreachable", "NodeDown"} }

// AppliesHere reports whether a selector is for this cluster.
func (s Settings) AppliesHere(one Selector) bool {
	return one.Cluster == "" || one.Cluster == s.Cluster
}

func (s Settings) selects(list []Selector, o Object) bool {
	return slices.ContainsFunc(list, func(one Selector) bool { return s.AppliesHere(one) && one.Matches(o) })
}

// Excuses reports whether an alert is switched off, or has an exception for an object.
func (s Settings) Excuses(alert string, o Object) bool {
	one := s.Alerts[alert]
	return one.Off || s.selects(one.Except, o)
}

// IsSpare reports whether a node may be shut down for any time.
func (s Settings) IsSpare(node string) bool { return s.selects(s.SpareNodes, Object{Node: node}) }

// Threshold returns the user's threshold of an alert for an object, in the unit of the file. The first override that matches counts.
func (s Settings) Threshold(alert string, o Object) (threshold float64, isSet bool) {
	one := s.Alerts[alert]
	for _, override := range one.Overrides {
		if s.selects(override.Objects, o) {
			return override.Threshold, true
		}
	}
	if one.Threshold != nil {
		return *one.Threshold, true
	}
	return 0, false
}

// Limit returns the limit of an object as a ratio or in seconds. For an excused object it is infinite, so that no value passes it.
// The alert must be among the Limits.
func (s Settings) Limit(alert string, o Object) float64 {
	l, _ := LimitOf(alert)
	threshold, isSet := s.Threshold(alert, o)
	switch isExcused := s.Excuses(alert, o); {
	case isExcused && l.Unit == DaysLeft:
		return math.Inf(-1)
	case isExcused:
		return math.Inf(1)
	case isSet:
		return l.Unit.inBaseUnit(threshold)
	}
	return l.Base()
}

// IsPassed reports whether the value of an object is beyond its Limit.
func (s Settings) IsPassed(alert string, o Object, value float64) bool {
	l, _ := LimitOf(alert)
	return l.IsPassed(value, s.Limit(alert, o))
}
