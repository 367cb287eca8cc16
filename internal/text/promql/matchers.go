package promql

// nameLabel is the label that has the name of the metric.
const nameLabel = "__name__"

// A Matcher is a condition of a selector for one label.
type Matcher struct {
	Label, Operator, Value string

	Literal    string // Value as it is written, with its quotes
	Start, End int    // the offsets of the matcher in its list, in bytes
}

// IsName reports whether the value of the matcher is the name of the metric.
func (m Matcher) IsName() bool { return m.Label == nameLabel && m.Operator == "=" }

// Matchers reads the list between the braces of a selector. It skips an entry whose value is no string, such as node=%q.
func Matchers(list string) (all []Matcher) {
	tokens := withoutBlanks(list)
	for i, t := range tokens {
		isValue := t.Kind == String && tokens.at(i+1).Kind != Comparison
		if !isValue {
			continue
		}

		// A string without a label and an operator is the name of the metric.
		m := Matcher{Label: nameLabel, Operator: "=", Value: t.Value(), Literal: t.Text, Start: t.Start, End: t.end()}
		if label, operator := tokens.at(i-2), tokens.at(i-1); operator.Kind == Comparison {
			m.Label = label.Value()
			m.Operator = operator.Text
			m.Start = label.Start
		}
		all = append(all, m)
	}
	return all
}
