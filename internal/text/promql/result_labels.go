package promql

import "slices"

// ResultHas reports whether all series of the result of an expression have a label. inSeries says that for the series of a selector.
// A label in the list of `by` counts as present.
func ResultHas(expr, label string, inSeries func(Selector) bool) bool {
	return labelSearch{expr: expr, label: label, inSeries: inSeries}.inExpression(withoutBlanks(expr)) == present
}

// ResultCanHave reports whether any series of the result of an expression can have a label, whatever the selected series are.
func ResultCanHave(expr, label string) bool {
	search := labelSearch{expr: expr, label: label, inSeries: func(Selector) bool { return true }, isOneEnough: true}
	return search.inExpression(withoutBlanks(expr)) == present
}

// A presence says whether the value of an expression has a label.
type presence int

const (
	scalar presence = iota // the value is no vector
	missing
	present
)

func presentIf(has bool) presence {
	if has {
		return present
	}
	return missing
}

type labelSearch struct {
	expr, label string
	inSeries    func(Selector) bool
	isOneEnough bool // the label is present if one side of `or` has it
}

func (s labelSearch) inExpression(l tokenList) presence {
	if parts := l.split(func(t Token) bool { return t.isOneOf("or") }); len(parts) > 1 {
		var found []presence
		for _, part := range parts {
			found = append(found, s.inExpression(part.afterMatching()))
		}
		if s.isOneEnough {
			return presentIf(slices.Contains(found, present))
		}
		return presentIf(!slices.Contains(found, missing))
	}
	l = l.split(func(t Token) bool { return t.isOneOf("and", "unless") })[0] // the right side only filters

	result := scalar
	for _, operand := range l.split(Token.isOperator) {
		result = s.afterOperation(result, operand)
	}
	return result
}

// afterOperation returns the result of an arithmetic operation or a comparison. right begins with the modifiers of the operator.
func (s labelSearch) afterOperation(left presence, right tokenList) presence {
	if right.at(0).isOneOf("bool") {
		right = right[1:]
	}
	matching, matchesLabel := right.at(0), s.isListed(right)
	right = right.afterMatching()
	group, isCopied := right.at(0), s.isListed(right)
	if group.isOneOf("group_left", "group_right") {
		right = right.afterList()
	}

	switch {
	case left == scalar, group.isOneOf("group_right") && !isCopied, group.isOneOf("group_left") && isCopied:
		return s.inOperand(right)
	case group.isOneOf("group_left", "group_right"):
		return left
	case matching.isOneOf("on") && !matchesLabel, matching.isOneOf("ignoring") && matchesLabel:
		return missing
	}
	return left
}

func (s labelSearch) inOperand(l tokenList) presence {
	if len(l) == 0 { // before a sign
		return scalar
	}
	if length, isSelector := l.firstPhrase(); isSelector {
		return presentIf(s.inSeries(newSelector(s.expr, l[:length])))
	}
	if l[0].Text == "(" {
		return s.inExpression(l.inParentheses())
	}
	if l[0].Kind != Word {
		return scalar
	}

	// The clause of an aggregation stands before or after its arguments.
	name, call := l[0], l[1:]
	clause := call[min(len(call), len(call.inParentheses())+2):]
	if call.at(0).isOneOf("by", "without") {
		clause, call = call, call.afterList()
	}
	return s.inCall(name, call.inParentheses().split(func(t Token) bool { return t.Text == "," }), clause)
}

func (s labelSearch) inCall(name Token, arguments []tokenList, clause tokenList) presence {
	isAggregation := name.isOneOf("sum", "min", "max", "avg", "group", "stddev", "stdvar", "count", "count_values", "quantile")
	switch {
	case isAggregation && clause.at(0).isOneOf("by"):
		return presentIf(s.isListed(clause))
	case isAggregation && (!clause.at(0).isOneOf("without") || s.isListed(clause)), name.isOneOf("vector"):
		return missing
	case name.isOneOf("scalar", "time", "pi", "inf", "nan"):
		return scalar
	case name.isOneOf("absent", "absent_over_time"): // the result has the labels of the matchers with =
		i := slices.IndexFunc(arguments[0], func(t Token) bool { return t.Text == s.label })
		return presentIf(i >= 0 && arguments[0].at(i+1).Text == "=")
	case name.isOneOf("label_replace", "label_join") && len(arguments) > 1 && arguments[1].at(0).Value() == s.label:
		return present
	}

	for _, argument := range arguments {
		if found := s.inExpression(argument); found != scalar {
			return found
		}
	}
	return missing // as hour()
}

// isListed reports whether the label is in the list that follows the keyword at the start of l.
func (s labelSearch) isListed(l tokenList) bool {
	return len(l) > 0 && slices.ContainsFunc(l[1:].inParentheses(), func(t Token) bool { return t.Value() == s.label })
}

func (t Token) isOperator() bool {
	return t.Kind == Comparison || t.isOneOf("+", "-", "*", "/", "%", "^", "atan2")
}

// depthChange returns 1 for an opening parenthesis or brace, and -1 for a closing one.
func (t Token) depthChange() int {
	switch t.Text {
	case "(", "{":
		return 1
	case ")", "}":
		return -1
	}
	return 0
}

// split returns the parts between the separators that are outside of all parentheses and braces. There is at least one.
func (l tokenList) split(isSeparator func(Token) bool) (parts []tokenList) {
	depth, start := 0, 0
	for i, t := range l {
		depth += t.depthChange()
		if depth == 0 && isSeparator(t) {
			parts = append(parts, l[start:i])
			start = i + 1
		}
	}
	return append(parts, l[start:])
}

// inParentheses returns the tokens between the parenthesis at the start and its partner.
func (l tokenList) inParentheses() tokenList {
	if l.at(0).Text != "(" {
		return nil
	}
	depth := 0
	for i, t := range l {
		if depth += t.depthChange(); depth == 0 {
			return l[1:i]
		}
	}
	return nil
}

// afterList returns the tokens after the keyword at the start, and after its list of labels if it has one.
func (l tokenList) afterList() tokenList { return l[1+l[1:].enclosed("(", ")"):] }

// afterMatching returns the tokens without the `on (…)` or `ignoring (…)` at their start.
func (l tokenList) afterMatching() tokenList {
	if l.at(0).isOneOf("on", "ignoring") {
		return l.afterList()
	}
	return l
}
