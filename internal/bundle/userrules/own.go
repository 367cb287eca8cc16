package userrules

// The marks of the rules that `quorate connect` has copied from an alerts file into the core. Its routes know their alerts by the label.
const (
	OwnGroupPrefix = "quorate-own-"
	OwnLabel       = "quorate_rules"
	OwnValue       = "own"
)
