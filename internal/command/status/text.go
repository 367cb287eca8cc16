package status

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
)

// How many tasks and risks the text lists, so that it fits on a screen. The JSON output has all.
const (
	shownTasks = 5
	shownRisks = 6
)

// Highlights returns the part of Text that a terminal shows in color: the headline with the verdict.
func (r *Report) Highlights() []ui.Highlight { return []ui.Highlight{r.headline()} }

func (r *Report) headline() ui.Highlight {
	name := strings.TrimSpace("Cluster " + plaintext.Line(r.Cluster)) // the name is unknown without pve-cluster
	line := r.health()
	line.Text = name + ": " + line.Text
	if r.Monitoring != "" {
		return ui.Highlight{Text: "MONITORING BROKEN; " + line.Text, Color: ui.Red}
	}
	return line
}

func (r *Report) health() ui.Highlight {
	switch {
	case r.answer != nil && r.answer.LacksAccess:
		return ui.Highlight{Text: "NOT MONITORED", Color: ui.Red}
	case len(r.Details) > 0:
		return ui.Highlight{Text: "NOT HEALTHY", Color: ui.Red}
	case len(r.gaps()) > 0:
		return ui.Highlight{Text: "no problem found, but not all is read", Color: ui.Yellow}
	}

	var but []string
	if r.isLossARisk() {
		but = append(but, "the loss of a node is a risk")
	} else if r.isLossUnknown() {
		but = append(but, "it is unknown whether it survives the loss of a node")
	}
	if r.answer != nil && r.answer.UnreadDisks != nil {
		but = append(but, "some disks are not read yet")
	}
	if r.Pager == nil && r.answer == nil && slices.ContainsFunc(r.Failed, func(t Task) bool { return pve.TaskType(t.Type) == pve.TaskBackup }) {
		// A failed backup task is not a problem by itself, because a later backup may have saved the guests. With a pager, the alert
		// BackupFailed checks that instead.
		but = append(but, "a backup failed in the last 24 hours")
	}
	if but != nil {
		return ui.Highlight{Text: "healthy, but " + strings.Join(but, ", and "), Color: ui.Yellow}
	}
	return ui.Highlight{Text: "healthy", Color: ui.Green}
}

// Text returns the report for people. The problems are first.
func (r *Report) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s)\n", r.headline().Text, r.At.Format("2006-01-02 15:04:05 MST"))
	r.writeOperations(&b)
	r.writeProblems(&b)

	b.WriteString("\n")
	for _, s := range r.sections() {
		if s.Text != "" {
			writeSection(&b, s)
		}
	}
	return b.String()
}

// writeProblems writes a line for each problem, with effects indented. If an alert fires for it, a second line has its runbook.
func (r *Report) writeProblems(b *strings.Builder) {
	if r.Monitoring != "" {
		fmt.Fprintf(b, "  ! %s\n", plaintext.Line(r.Monitoring))
	}
	for i, p := range r.Details {
		mark := "!"
		if p.IsEffect() {
			mark = "  !"
		}
		if p.Severity == cluster.Unknown {
			mark = "? unknown:"
		}
		fmt.Fprintf(b, "  %s %s\n", mark, plaintext.Line(p.Sentence()+operation.Brackets(r.note(i))))
		if len(p.Alerts) > 0 && p.Runbook != "" {
			fmt.Fprintf(b, "  %*s %s\n", len(mark), "", plaintext.Line(runbookText(p)))
		}
	}
	for _, gap := range r.gaps() {
		fmt.Fprintf(b, "  ? unknown: %s\n", plaintext.Line(gap))
	}
}

// writeSection writes the title and the text of a section, and below the text its lines in two columns.
func writeSection(b *strings.Builder, s verdict.Section) {
	fmt.Fprintf(b, "%-10s %s\n", s.Title, plaintext.Line(s.Text))

	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, l := range s.Lines {
		row := fmt.Sprintf("%-10s %s\t%s", "", plaintext.Line(l.Name), plaintext.Line(l.Text))
		fmt.Fprintln(table, strings.TrimRight(row, "\t"))
	}
	_ = table.Flush() // a strings.Builder does not fail
}

// note returns the note for r.Details[i]: since when the problem exists, and which of its alerts fire.
func (r *Report) note(i int) string {
	if r.answer != nil {
		return r.answer.Problems[i].NoteText
	}
	return r.Details[i].Note(r.At)
}

// sections returns all that follows the problems.
func (r *Report) sections() []verdict.Section {
	own := []verdict.Section{r.withoutHASection(), r.drillSection(), r.migrationSection(), r.taskSection(), r.riskSection(), r.sourceSection()}
	if r.answer != nil {
		return slices.Concat(r.answer.Sections, own)
	}
	return slices.Concat(verdict.Sections(r.state), own)
}

// taskSection lists tasks, locked guests and what could not be read.
func (r *Report) taskSection() (s verdict.Section) {
	if r.SourceNode == "" {
		return s
	}

	s = verdict.Section{
		Title: "Tasks",
		Text:  fmt.Sprintf("%d running, %d %s in the last 24 hours", len(r.Running), len(r.Failed), failedWord(r.Failed...)),
	}
	add := func(name, text string) { s.Lines = append(s.Lines, verdict.Line{Name: name, Text: text}) }
	age := func(t Task) string { return human.Duration(max(r.At.Sub(nodestatus.LastChange(t)), 0)) }
	for _, t := range r.Running[:min(len(r.Running), shownTasks)] {
		add("running for "+age(t), r.state.NamedTask(t.Type, t.ID)+" on "+t.Node)
	}
	for _, t := range r.Failed[:min(len(r.Failed), shownTasks)] {
		add(failedWord(t)+" "+age(t)+" ago", r.state.NamedTask(t.Type, t.ID)+" on "+t.Node+": "+pve.Outcome(t.Status))
	}

	var locked []string
	for _, g := range r.state.Guests {
		if g.Lock.IsSet() {
			locked = append(locked, g.String()+": "+string(g.Lock))
		}
	}
	if locked != nil {
		add("locked guests", strings.Join(locked, ", "))
	}

	if r.answer == nil { // in a report from an exporter, sourceSection has these lines
		s.Lines = append(s.Lines, r.notReadLines()...)
	}
	return s
}

func (r *Report) notReadLines() (lines []verdict.Line) {
	for _, what := range r.NotRead {
		lines = append(lines, verdict.Line{Name: "not read", Text: what})
	}
	return lines
}

// withoutHASection names the running guests without HA. Most clusters have some on purpose, so they are not listed as warnings.
func (r *Report) withoutHASection() verdict.Section {
	var guests []string
	for _, p := range r.Risks {
		if p.Code == cluster.GuestsWithoutHA {
			for _, g := range p.Guests {
				guests = append(guests, g.String())
			}
		}
	}
	return verdict.Section{Title: "Without HA", Text: human.ShortList(guests)}
}

// riskSection lists the first risks, except the guests without HA, which have their own section.
func (r *Report) riskSection() (s verdict.Section) {
	warnings := slices.Clone(r.Next)
	for _, p := range r.Risks {
		if p.Code == cluster.GuestsWithoutHA {
			warnings = slices.DeleteFunc(warnings, func(text string) bool { return text == p.Sentence() })
		}
	}
	if len(warnings) == 0 {
		return s
	}
	s = verdict.Section{Title: "Warnings", Text: warnings[0]}
	for _, text := range warnings[1:min(len(warnings), shownRisks)] {
		s.Lines = append(s.Lines, verdict.Line{Name: text})
	}
	if more := len(warnings) - shownRisks; more > 0 {
		s.Lines = append(s.Lines, verdict.Line{Name: fmt.Sprintf("and %d more (-o json shows all)", more)})
	}
	return s
}

// failedWord describes tasks that have ended with an error. In the task list, a cancelled migration has the status of a failed one.
func failedWord(tasks ...Task) string {
	if slices.ContainsFunc(tasks, func(t Task) bool { return pve.TaskType(t.Type).MigratesGuest() }) {
		return "failed or cancelled"
	}
	return "failed"
}
