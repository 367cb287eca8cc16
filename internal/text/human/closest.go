package human

import (
	"strings"

	"github.com/agnivade/levenshtein"
)

// Closest returns the known word that differs least from a mistyped one, or "" if no word is similar.
func Closest(word string, known []string) string {
	const maxDistance = 2 // characters that are added, removed or replaced
	best := ""
	bestDistance := maxDistance + 1
	for _, candidate := range known {
		if len(word) > 4*len(candidate) { // such a word is not similar, and its distance is slow to compute
			continue
		}
		distance := levenshtein.ComputeDistance(strings.ToLower(word), strings.ToLower(candidate))
		if distance < bestDistance && distance < len(candidate) {
			best = candidate
			bestDistance = distance
		}
	}
	return best
}
