package pve

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
)

// AcceptedFile is the file below /etc/pve that lists the risks that users have accepted with `quorate accept`.
const AcceptedFile = "quorate-accepted-risks.cfg"

// An Acceptance says that a user knows a risk and tolerates it. In AcceptedFile it is a line: RISK [SUBJECT] [# COMMENT]. The subject is
// what the risk is about, such as a guest or a pool.
type Acceptance struct {
	Risk    string `json:"risk"`
	Subject string `json:"subject,omitempty"` // "" for all subjects
	Comment string `json:"comment,omitempty"`
	Line    int    `json:"-"` // in AcceptedFile
}

// Covers reports whether the acceptance applies to a risk of a subject. An acceptance without a subject applies to all subjects.
func (a Acceptance) Covers(risk, subject string) bool {
	return a.Is(risk, "") || a.Is(risk, subject)
}

// Is reports whether the acceptance has exactly this risk and subject. A bare VMID in the acceptance, such as 100, matches vm:100 and
// ct:100.
func (a Acceptance) Is(risk, subject string) bool {
	if !strings.EqualFold(a.Risk, risk) {
		return false
	}
	return a.Subject == subject || subject == "vm:"+a.Subject || subject == "ct:"+a.Subject
}

// Accepted are all acceptances of a cluster.
type Accepted []Acceptance

// Covers reports whether a risk of a subject is accepted.
func (all Accepted) Covers(risk, subject string) bool {
	return slices.ContainsFunc(all, func(a Acceptance) bool { return a.Covers(risk, subject) })
}

// Without returns a copy that lacks the acceptance of exactly this risk and subject.
func (all Accepted) Without(risk, subject string) Accepted {
	return slices.DeleteFunc(slices.Clone(all), func(a Acceptance) bool { return a.Is(risk, subject) })
}

// subjectPattern matches one subject in a list. Some subjects have two words: pool NAME, VM 100, vm:100 (mail).
var subjectPattern = regexp.MustCompile(`(?:(?i:vm|ct|guest):? \d+|(?:(?:pool|storage|node|class) )?[^ ,;]+)(?: \([^)]*\)+)?`)

// SplitSubjects returns the subjects in a text, with the IDs of guests in the form vm:100. For an empty text it returns the one subject "",
// which stands for all subjects.
func SplitSubjects(text string) []string {
	text = strings.Join(strings.Fields(text), " ")
	all := subjectPattern.FindAllString(textfile.Unquote(text), -1)
	if len(all) == 0 {
		return []string{text}
	}
	for i, subject := range all {
		guest, err := ParseGuestSelector(strings.ToLower(strings.Replace(subject, ": ", ":", 1)))
		if err == nil && guest.Name == "" {
			all[i] = guest.String()
		}
	}
	return all
}

// ParseAccepted reads the text of AcceptedFile. Of several lines for one risk and subject, the first counts. A line with an unknown risk or
// subject is returned too, so that `quorate audit` can report it.
func ParseAccepted(text string) (all Accepted) {
	seen := map[Acceptance]bool{}
	for i, line := range strings.Split(textfile.Clean([]byte(text)), "\n") {
		line, comment, _ := strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}

		risk := cmp.Or(strings.TrimRight(words[0], ":,;"), words[0]) // a word of only punctuation stays as it is
		comment = strings.Join(strings.Fields(comment), " ")
		for _, subject := range SplitSubjects(strings.Join(words[1:], " ")) {
			key := Acceptance{Risk: strings.ToLower(risk), Subject: subject}
			if !seen[key] {
				seen[key] = true
				all = append(all, Acceptance{Risk: risk, Subject: subject, Comment: comment, Line: i + 1})
			}
		}
	}
	return all
}

// String returns the text of AcceptedFile.
func (all Accepted) String() string {
	var b strings.Builder
	b.WriteString("# Risks that `quorate accept` has accepted: RISK [SUBJECT] [# COMMENT]\n")
	for _, a := range all {
		line := a.Risk + " " + a.Subject
		if a.Comment != "" {
			line += " # " + a.Comment
		}
		b.WriteString(strings.Join(strings.Fields(line), " ") + "\n")
	}
	return b.String()
}
