package human

import (
	"fmt"
	"strings"
)

// MaxNames is the highest number of names that a list in a message has.
const MaxNames = 5

// FirstNames joins the first five names with commas, and counts the rest: "a, b, c, d, e and 7 more".
func FirstNames(names []string) string {
	if len(names) <= MaxNames {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:MaxNames], ", "), len(names)-MaxNames)
}

// CountedList returns a list for the end of a line of a message: "12 guests: a, b, c, d, e and 7 more".
func CountedList(thing string, names []string) string {
	if len(names) == 0 {
		return Count(0, thing)
	}
	return Count(len(names), thing) + ": " + FirstNames(names)
}
