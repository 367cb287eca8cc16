// Package advice tests the advice in a refusal by following it.
//
// A case is a call of Follow in the tests of the package that refuses. The test of this package reads the source of the product. It fails
// for each reason to refuse that names a flag or a command, and has no case.
package advice

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Follow calls try, which must be refused with a reason that contains says. It then calls do with that reason, and try again, which must
// now succeed. says is a string literal: some words that only this reason has in the source. If the reason gets its text from elsewhere,
// says is its "--accept NAME".
func Follow(t *testing.T, says string, try func() error, do func(Reason)) {
	t.Helper()
	refusal := try()
	if refusal == nil {
		t.Fatalf("no refusal, want one with %q", says)
	}

	for line := range strings.Lines(refusal.Error()) {
		if strings.Contains(line, says) {
			do(Reason{t, strings.TrimSpace(line)})
			if err := try(); err != nil {
				t.Fatalf("the advice does not work: %s\nafter it was followed: %v", line, err)
			}
			return
		}
	}
	t.Fatalf("the refusal lacks %q: %v", says, refusal)
}

// A Reason is a line of a refusal. Its methods end the test if the line lacks what they return.
type Reason struct {
	t    *testing.T
	Text string
}

// Names returns true if the reason names a flag, so that a case can assign the result to the option of that flag.
func (r Reason) Names(flag string) bool {
	r.t.Helper()
	r.find(`(` + regexp.QuoteMeta(flag) + `)\b`)
	return true
}

// Value returns the word after a flag.
func (r Reason) Value(flag string) string {
	r.t.Helper()
	return r.find(regexp.QuoteMeta(flag) + "[ =]([^ ;)`]*[^ ;)`,.])")
}

// Numbers returns the list of numbers after a flag.
func (r Reason) Numbers(flag string) (all []int) {
	r.t.Helper()
	for word := range strings.SplitSeq(r.Value(flag), ",") {
		n, err := strconv.Atoi(word)
		if err != nil {
			r.t.Fatalf("%v: %s", err, r.Text)
		}
		all = append(all, n)
	}
	return all
}

// Accept returns the names after --accept.
func (r Reason) Accept() []string {
	r.t.Helper()
	return strings.Split(r.Value("--accept"), ",")
}

// Command returns the first command that begins with these words.
func (r Reason) Command(begins string) string {
	r.t.Helper()
	return r.find("`(" + regexp.QuoteMeta(begins) + "[^`]*)`")
}

func (r Reason) find(pattern string) string {
	r.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(r.Text)
	if found == nil {
		r.t.Fatalf("the reason has nothing like %s: %s", pattern, r.Text)
	}
	return found[1]
}
