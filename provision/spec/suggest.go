package spec

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// suggest returns "did you mean X?" for the most similar known word, or "" if no word is similar.
func suggest(word string, known []string) string {
	if best := human.Closest(word, known); best != "" {
		return "did you mean " + best + "?"
	}
	return ""
}

// suggestValue is suggest for the values of an enum. It also recognizes the other names of a bond's mode.
func suggestValue(word string, enum []string) string {
	if mode := bondModeNamed(word); slices.Contains(enum, mode) {
		return "write " + mode
	}
	return suggest(word, enum)
}

// bondModeNamed returns the mode of a bond for its number in Linux, or for its name on switches and in the web interface. For another
// word, it returns "".
func bondModeNamed(word string) string {
	if lower := strings.ToLower(word); strings.Contains(lower, "lacp") || strings.Contains(lower, "802.3ad") {
		return "802.3ad"
	}
	return map[string]string{
		"0": "balance-rr", "1": "active-backup", "2": "balance-xor", "3": "broadcast", "4": "802.3ad", "5": "balance-tlb", "6": "balance-alb",
	}[word]
}
