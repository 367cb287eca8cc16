package statuspage

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// minAlike is the number of similar problems from which the header shows only the first, and folds the others.
const minAlike = 4

// A headerLine is a problem or a risk in the header.
type headerLine struct {
	cluster.Problem
	Fold    string // the ID of the fold that hides the line, or ""
	Summary string // of the fold; only its first line has it
}

// IsOnEachTab reports whether the line is shown on all tabs although it is an effect. It then needs an action of its own.
func (l headerLine) IsOnEachTab() bool {
	hasOwnAlert := slices.ContainsFunc(l.Alerts, func(alert cluster.Code) bool { return alert != l.Cause.Code })
	return l.IsEffect() && l.Severity == cluster.Critical && (hasOwnAlert || l.Code == cluster.HAFailoverFailed)
}

// RunbookPath returns the link of the line.
func (l headerLine) RunbookPath() string { return runbookOf(l.Problem) }

// IsWarning reports whether the line of a risk has the color of a warning.
func (l headerLine) IsWarning() bool { return isWarning(l.Problem) }

// DiskNote returns the diskNote of the disk that a risk is about, or "".
func (v view) DiskNote(l headerLine) string {
	i := slices.IndexFunc(v.disks, func(d cluster.Disk) bool { return d.Node == l.Subject && d.Object() == l.Object })
	if i < 0 {
		return ""
	}
	return diskNote(v.disks[i], v.At)
}

// ProblemLines returns the lines of the problems.
func (v view) ProblemLines() []headerLine {
	return foldAlike("problem", slices.DeleteFunc(slices.Clone(v.Problems), v.isBelowLastAnswer))
}

// ErrorLines returns the lines that follow the last known state: the errors of the requests, which are long and say least.
func (v view) ErrorLines() (lines []headerLine) {
	for _, p := range v.Problems {
		if v.isBelowLastAnswer(p) {
			lines = append(lines, headerLine{Problem: p})
		}
	}
	return lines
}

func (v view) isBelowLastAnswer(p cluster.Problem) bool {
	return v.LastAnswer != nil && !v.lacksAccess && p.Severity == cluster.Unknown && p.Guests == nil
}

// RiskLines returns the lines of the risks.
func (v view) RiskLines() []headerLine { return foldAlike("risk", v.Risks) }

// foldAlike folds the problems that differ from an earlier one only in their subject, together with their effects. In a large cluster,
// they would push everything else off the screen.
//
// The ID of each fold begins with prefix. It names no subject, so that an open fold stays open when another problem becomes its first.
func foldAlike(prefix string, problems []cluster.Problem) []headerLine {
	lines := make([]headerLine, len(problems))
	for i, p := range problems {
		lines[i].Problem = p
	}

	folds := map[string]int{} // by kind
	for i, first := range problems {
		others := laterAlike(lines, i)
		if lines[i].Fold != "" || len(others) < minAlike-1 {
			continue
		}

		kind := fmt.Sprint(prefix, " ", first.Code, " ", first.Severity, " ", first.Cause.Subject)
		folds[kind]++
		id := fmt.Sprint(kind, " ", folds[kind])

		var folded []cluster.Problem
		for _, j := range others {
			folded = append(folded, problems[j])
			lines[j].Fold = id
			for _, effect := range effectsOf(lines, j) {
				lines[effect].Fold = id
			}
		}
		lines[others[0]].Summary = summaryOf(folded)
	}
	return lines
}

// laterAlike returns the indexes of the lines after lines[first] that have its kind, and each another subject. It leaves out a line with an
// effect that needs an action of its own.
func laterAlike(lines []headerLine, first int) (others []int) {
	subjects := []string{lines[first].Subject}
	for i := first + 1; i < len(lines); i++ {
		l := lines[i]
		if l.Fold != "" || !isAlike(lines[first].Problem, l.Problem) || slices.Contains(subjects, l.Subject) {
			continue
		}
		if !slices.ContainsFunc(effectsOf(lines, i), func(effect int) bool { return lines[effect].IsOnEachTab() }) {
			subjects = append(subjects, l.Subject)
			others = append(others, i)
		}
	}
	return others
}

func isAlike(a, b cluster.Problem) bool {
	isSameKind := a.Code == b.Code && a.Severity == b.Severity && a.Cause == b.Cause
	return isSameKind && groupWords(a) == groupWords(b) && a.Code != cluster.NotRead
}

func groupWords(p cluster.Problem) string {
	if p.Group == nil {
		return ""
	}
	return p.Group.Nodes + p.Group.Guests(1)
}

// effectsOf returns the indexes of the effects of a line, which follow it directly.
func effectsOf(lines []headerLine, cause int) (effects []int) {
	for i := cause + 1; i < len(lines) && !lines[cause].IsEffect() && lines[i].IsEffect(); i++ {
		effects = append(effects, i)
	}
	return effects
}

// summaryOf returns the line that stands for some folded problems.
func summaryOf(folded []cluster.Problem) string {
	var subjects []string
	guests := 0
	for _, p := range folded {
		subjects = append(subjects, subjectOf(p))
		guests += len(p.Guests)
	}

	group := folded[0].Group
	if group == nil {
		return fmt.Sprintf("%d more of this kind: %s", len(folded), human.ShortList(subjects))
	}
	text := fmt.Sprintf("%d more %s: %s", len(folded), group.Nodes, human.ShortList(subjects))
	if guests > 0 {
		text += "; " + group.Guests(guests)
	}
	return text
}

// subjectOf returns the subject of a problem, with its name if it is a guest.
func subjectOf(p cluster.Problem) string {
	if len(p.Guests) == 1 && p.Guests[0].ID == p.Subject {
		return p.Guests[0].String()
	}
	return p.Subject
}

// maxOtherPages is the number of nodes to which an outdated page links.
const maxOtherPages = 4

// OtherPages returns some nodes whose status pages can still work if this one does not answer.
func (v view) OtherPages() (nodes []string) {
	for _, b := range v.Diagram.Boxes {
		if b.HasPage {
			nodes = append(nodes, b.Name)
		}
	}
	slices.SortFunc(nodes, human.CompareNames)
	return nodes[:min(len(nodes), maxOtherPages)]
}
