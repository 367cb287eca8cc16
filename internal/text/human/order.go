package human

import (
	"cmp"
	"strings"
)

// CompareNames orders names by their trailing number, so that pve2 comes before pve10, and osd.2 before osd.10.
func CompareNames(a, b string) int {
	const digits = "0123456789"
	byPrefix := cmp.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits))
	byLength := len(a) - len(b) // with equal prefixes, the longer name has the larger number
	return cmp.Or(byPrefix, byLength, cmp.Compare(a, b))
}
