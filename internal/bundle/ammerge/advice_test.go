package ammerge

import (
	"regexp"
	"strings"
	"testing"
)

func TestTheAdviceOfConnectForAChosenReceiverThatIsGoneWorks(t *testing.T) {
	text := string(must(Merge([]byte(minimal), Choice{Warning: []string{"b"}}, "")).Text)
	text = strings.Replace(text, "{name: b}", "{name: renamed}", 1)
	byConnect := Choice{Core: true, Delivery: &Delivery{}}

	_, err := Merge([]byte(text), byConnect, "")
	if err == nil || !strings.Contains(err.Error(), `in the line with "# quorate flags:", or remove that line`) {
		t.Fatalf("got %v", err)
	}
	for _, repaired := range []string{strings.Replace(text, `["b"]`, `["renamed"]`, 1), regexp.MustCompile(`.*# quorate flags:.*\n`).ReplaceAllString(text, "")} {
		if _, err := Merge([]byte(repaired), byConnect, ""); err != nil {
			t.Errorf("%v\n%s", err, repaired)
		}
	}
}
