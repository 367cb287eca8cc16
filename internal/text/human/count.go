package human

import (
	"fmt"
	"strings"
)

// Count returns a number with its noun: "1 change", "2 changes".
func Count(n int, thing string) string {
	return fmt.Sprintf("%d %s", n, Plural(n, thing, thing+"s"))
}

// Plural returns the singular form (one) if n is 1, and otherwise the plural form (many).
func Plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// ShortList joins names with commas. Of a list with more than five names, it shows four and counts the rest: "a, b, c, d and 2 more".
func ShortList(names []string) string {
	const few = 4
	if len(names) <= few+1 {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
}

// Size formats a number of bytes: 60.0 GiB.
func Size[N int64 | float64](bytes N) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	value := float64(bytes)
	unit := 0
	for value >= 1024 && unit < len(units)-1 {
		value /= 1024
		unit++
	}

	if unit == 0 {
		return fmt.Sprintf("%.0f B", value)
	}
	return fmt.Sprintf("%.1f %s", value, units[unit])
}

// Either joins alternatives: "a, b or c".
func Either(names []string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " or " + names[last]
}
