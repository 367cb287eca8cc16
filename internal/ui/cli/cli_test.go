package cli

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestEachCandidateAfterRandomWordsIsValid(t *testing.T) {
	p := Program{Root: &Command{Path: "q", Commands: []*Command{{
		Path:  "q run",
		Args:  []Arg{{Name: "what", Choices: []string{"this"}}},
		Flags: []Flag{{Name: "output", Short: "o", Value: "a", Choices: []string{"a", "b"}}, {Name: "live", Short: "l", On: true}},
	}}}}
	pieces := []string{"run", "-", "--", "", "=", "--=", "-o", "-lo", "-oä", "-\xff", "--output", "--output=", "--no-live", "a", "this"}
	random := rand.New(rand.NewPCG(1, 2))
	checked := 0
	for range 3000 {
		words := []string{"run"}
		for range random.IntN(5) {
			words = append(words, pieces[random.IntN(len(pieces))])
		}
		if text := p.Explain(words, errors.New("refused")); !strings.HasSuffix(text, "\nSee `q run --help`.") {
			t.Fatalf("%q: %s", words, text)
		}
		for line := range strings.Lines(p.Complete(append(words, ""))) {
			checked++
			if _, err := p.read(append(words, strings.Fields(line)[0])); err != nil {
				t.Fatalf("%q is offered after %q: %v", line, words, err)
			}
		}
	}
	if checked < 1000 {
		t.Errorf("only %d candidates", checked)
	}
}

func TestTextStaysTextInManPagesAndTables(t *testing.T) {
	if got, want := roff(".so `a --b`\n'ä' \\"), `\&.so \fBa \-\-b\fR \(aq\[u00E4]\(aq \e`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := tableCell("<a>* `<b|c>*`"), "\\<a>\\* `<b\\|c>*`"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
