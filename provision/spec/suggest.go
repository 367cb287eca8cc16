package spec

import "github.com/quorate/quorate/internal/text/human"

// suggest returns "did you mean X?" for the most similar known word, or "" if no word is similar.
func suggest(word string, known []string) string {
	if best := human.Closest(word, known); best != "" {
		return "did you mean " + best + "?"
	}
	return ""
}
