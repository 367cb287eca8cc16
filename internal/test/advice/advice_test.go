package advice

import (
	"cmp"
	"slices"
	"strings"
	"testing"
)

// isMeantBy reports whether the words of a case select this reason.
func (s *source) isMeantBy(r sourceReason, says string) bool {
	if r.text == "" {
		return says == "--accept "+s.accepts[r.accept]
	}
	return strings.Contains(r.text, says)
}

func TestEachAdviceInARefusalIsFollowedByATest(t *testing.T) {
	s := readSource(t)
	known := slices.Clone(s.cases)
	withoutCase := slices.Concat(unplayable, noRefusals)
	for _, u := range withoutCase {
		known = append(known, u.says)
	}

	for _, r := range s.reasons {
		if !slices.ContainsFunc(known, func(says string) bool { return s.isMeantBy(r, says) }) {
			t.Errorf("%s: no test follows this advice; add a call of advice.Follow: %s", r.at, cmp.Or(r.text, "--accept "+s.accepts[r.accept]))
		}
	}

	for _, says := range known {
		texts := map[string]bool{}
		for _, r := range s.reasons {
			if s.isMeantBy(r, says) {
				texts[r.text] = true
			}
		}
		if len(texts) > 1 {
			t.Errorf("%d different reasons contain %q: choose words that only one has", len(texts), says)
		}
	}

	for _, u := range withoutCase {
		if !slices.ContainsFunc(s.reasons, func(r sourceReason) bool { return s.isMeantBy(r, u.says) }) {
			t.Errorf("no reason contains %q: remove it from unplayable_test.go", u.says)
		}
	}
}
