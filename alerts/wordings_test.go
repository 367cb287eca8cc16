package alerts

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// omission stands for fixed words in an expected text.
const omission = "…"

// fixedTexts are the parts of a template between its actions.
type fixedTexts []string

var (
	templateAction = regexp.MustCompile(`(?s)(\s*\{\{- |\{\{).*?( -\}\}\s*|\}\})`)
	sentenceBreak  = regexp.MustCompile(`\.\s+`)
)

// fixedTextsOf returns the fixed texts of the summary and the description, from all rules of an alert.
func fixedTextsOf(graph []*ruleNode, alert string) map[string]fixedTexts {
	all := map[string]fixedTexts{}
	for _, r := range graph {
		if r.Alert != alert {
			continue
		}
		for _, name := range []string{"summary", "description"} {
			all[name] = append(all[name], templateAction.Split(r.Annotations[name], -1)...)
		}
	}
	return all
}

// matches compares a text with a pattern. Each omission in the pattern stands for a part of one fixed text. So it hides neither a value
// nor a further branch of the template.
func (f fixedTexts) matches(pattern, text string) bool {
	start, rest, hasOmission := strings.Cut(pattern, omission)
	if !hasOmission {
		return pattern == text
	}
	text, hasStart := strings.CutPrefix(text, start)
	if !hasStart {
		return false
	}

	for end := 1; end <= len(text) && f.contains(text[:end]); end++ {
		if f.matches(rest, text[end:]) {
			return true
		}
	}
	return false
}

func (f fixedTexts) contains(part string) bool {
	return slices.ContainsFunc(f, func(text string) bool { return strings.Contains(text, part) })
}

// wordings returns the sentences and parts of sentences that have at least four words, the longest first. Shorter ones, such as
// "HA restarts", are what a case needs to name a branch.
func (f fixedTexts) wordings() (all []string) {
	const leastWords = 4
	for _, text := range f {
		for _, part := range sentenceBreak.Split(text, -1) {
			if part = strings.Trim(part, " \n.,:;()"); len(strings.Fields(part)) >= leastWords {
				all = append(all, part)
			}
		}
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return slices.Compact(all)
}

// An expectedText is a text of an alert in a case.
type expectedText struct{ place, text string }

// expectedTexts returns what the cases expect of one annotation, by alert.
func expectedTexts(files []unitTest, annotation string) map[string][]expectedText {
	all := map[string][]expectedText{}
	for _, u := range files {
		for _, c := range u.Tests {
			for _, check := range c.Alerts {
				for _, a := range check.Expected {
					if text, has := a.Texts[annotation]; has {
						all[check.Name] = append(all[check.Name], expectedText{u.file + ": " + c.Name, text})
					}
				}
			}
		}
	}
	return all
}

// A change of a wording must not fail the cases that are about something else.
func TestRuleTestsPinEachWordingOnce(t *testing.T) {
	graph := ruleGraph(t)
	files := slices.DeleteFunc(unitTests(t), func(u unitTest) bool { return u.file == "tests/copied_test.yaml" })
	alerts := map[string]bool{}
	for _, a := range alertRules(t) {
		alerts[a.Alert] = true
	}

	for _, annotation := range []string{"summary", "description"} {
		texts := expectedTexts(files, annotation)
		for alert := range alerts {
			if !slices.ContainsFunc(texts[alert], func(e expectedText) bool { return !strings.Contains(e.text, omission) }) {
				t.Errorf("%s: no case has its whole %s: add it to exp_annotations in one case", alert, annotation)
			}

			for _, wording := range fixedTextsOf(graph, alert)[annotation].wordings() {
				if places := takeWording(texts[alert], wording); len(places) > 1 {
					t.Errorf("%s: several cases have %q. Keep it in one. In the others, leave out the %s, or write %s for these words:\n%s",
						alert, wording, annotation, omission, strings.Join(places, "\n"))
				}
			}
		}
	}
}

// takeWording returns the cases that have a wording. It removes the wording from their texts, because it may contain a shorter one.
func takeWording(texts []expectedText, wording string) (places []string) {
	for i, expected := range texts {
		if strings.Contains(expected.text, wording) {
			places = append(places, expected.place)
			texts[i].text = strings.ReplaceAll(expected.text, wording, omission)
		}
	}
	return slices.Compact(places)
}

func TestAnOmissionHidesOnlyFixedWords(t *testing.T) {
	const (
		template = `The disk has {{ $value }} errors. {{- if .A }} Replace it now.{{ else }} Watch it.{{ end }}`
		text     = "The disk has 5 errors. Replace it now."
	)
	fixed := fixedTexts(templateAction.Split(template, -1))
	for pattern, want := range map[string]bool{
		text:                   true,
		"… 5 …. Replace ….":    true,
		"… 6 …. Replace ….":    false,
		"… 5 …. Watch ….":      false,
		"… 5 ….":               false,
		"… errors. Replace ….": false,
		text + "…":             false,
		"The disk":             false,
	} {
		if got := fixed.matches(pattern, text); got != want {
			t.Errorf("%q matches: %t, want %t", pattern, got, want)
		}
	}
}
