package human

import (
	"strings"

	"github.com/agnivade/levenshtein"
)

// Closest returns the known word that differs least from a mistyped one, or "" if no word is similar.
func Closest(word string, known []string) string {
	best := ""
	distance := 3
	for _, k := range known {
		if len(word) > 4*len(k) { // the distance to a very long text takes long
			continue
		}
		if n := levenshtein.ComputeDistance(strings.ToLower(word), strings.ToLower(k)); n < distance && n < len(k) {
			best = k
			distance = n
		}
	}
	return best
}
