package notify

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestAShortenedListStaysApartFromTheFirstStep(t *testing.T) {
	text := "title\nWhat is wrong:\n" + strings.Repeat("a problem\n", 50) + "\nFirst step: look"
	if got := fit(text, 200, func(s string) int { return len(s) }); !strings.HasSuffix(got, "a problem\n…\n\nFirst step: look") {
		t.Errorf("got %q", got)
	}
}

func TestAShortenedMessageKeepsItsWholeAdvice(t *testing.T) {
	advice := "\nFirst step: " + strings.Repeat("Look. ", 25) + "Do not reset it.\nRunbook: http://192.0.2.11:9921/runbooks/NodeDown"
	for problems := range 17 {
		text := "Since 03:15.\n\nWhat is wrong:\n" + strings.Repeat(strings.Repeat("x", 150)+"\n", problems) + advice
		if got := fit(text, 1024, utf16Length); utf16Length(got) > 1024 || !strings.HasSuffix(got, advice) {
			t.Fatalf("with %d problems:\n%s", problems, got)
		}
	}
}

func TestAnyTextFits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"\n", "\n\n", "\nFirst step: ", "vm:100 (a), ", "ct:7", " and 3 more", "😀", omission, strings.Repeat("x", 90)}
	for range 500 {
		text := ""
		for range random.IntN(150) {
			text += parts[random.IntN(len(parts))]
		}
		limit := 10 + random.IntN(1400)

		got := fit(text, limit, byteLength)
		changedNeedlessly := len(text) <= limit && got != text
		if len(got) > limit || !utf8.ValidString(got) || changedNeedlessly {
			t.Fatalf("limit %d: %q becomes %q", limit, text, got)
		}
	}
}
