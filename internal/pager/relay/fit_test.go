package relay

import (
	"strings"
	"testing"
)

func TestAShortenedListStaysApartFromTheFirstStep(t *testing.T) {
	text := "title\nWhat is wrong:\n" + strings.Repeat("a problem\n", 50) + "\nFirst step: look"
	if got := fit(text, 200, func(s string) int { return len(s) }); !strings.HasSuffix(got, "a problem\n…\n\nFirst step: look") {
		t.Errorf("got %q", got)
	}
}
