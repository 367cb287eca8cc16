package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/command/report/scrub"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
)

// maxLine is the maximum length of a message or an error in the report, in characters. A text is cut only after it was scrubbed, because a
// part of a secret would not be recognized.
const maxLine = 2000

// clockTolerance is the largest offset of a node's clock that the report does not mention.
const clockTolerance = time.Second

// cleanLine returns a text as one line of the report: without secrets and control characters, and cut to maxLine.
func (r *Report) cleanLine(text string) string {
	return plaintext.Cut(plaintext.Line(r.secrets.Text(text)), maxLine)
}

// Gaps returns one line for each node that did not answer, and for each part that was not read.
func (r *Report) Gaps() []string {
	var gaps []string
	for _, n := range r.nodes {
		if n.answerErr != nil {
			gaps = append(gaps, n.name+" did not answer: "+strings.TrimPrefix(n.answerErr.Error(), n.name+": "))
		}
	}
	if r.statusErr != nil {
		gaps = append(gaps, "`quorate status`: "+r.statusErr.Error())
	}
	for _, n := range r.nodes {
		for _, gap := range n.gaps {
			gaps = append(gaps, n.name+": "+gap)
		}
	}
	for i, gap := range gaps {
		gaps[i] = r.cleanLine(ui.PlainError(gap))
	}
	return slices.Compact(gaps)
}

// Text returns the report, without secrets and without control characters.
func (r *Report) Text() string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "Report of cluster %s\n", r.cleanLine(r.cluster))
	fmt.Fprintf(b, "Period:  %s to %s\n", human.UTC(r.request.Period.From), human.UTC(r.request.Period.To))
	fmt.Fprintf(b, "Written: %s by quorate %s. State, versions and configuration are of this time.\n", human.UTC(r.createdAt), r.request.Version)
	fmt.Fprintf(b, "%s stands for removed text. Names and addresses of nodes, guests and users are not removed.\n", scrub.Mark)

	b.WriteString("\n== Not read ==\n")
	gaps := r.Gaps()
	if len(gaps) == 0 {
		b.WriteString("Nothing: all nodes answered, and all parts were read.\n")
	}
	for _, gap := range gaps {
		b.WriteString(gap + "\n")
	}

	b.WriteString("\n== Boots ==\n")
	for _, n := range r.nodes {
		r.writeBoots(b, n)
	}

	b.WriteString("\n== State ==\n")
	if r.statusErr == nil {
		writeBlock(b, "quorate status", r.secrets.Text(r.status))
	}
	r.writeOutputs(b, stateSection)

	b.WriteString("\n== Timeline (UTC) ==\n")
	r.writeClocks(b)
	r.writeTimeline(b)

	b.WriteString("\n== Versions ==\n")
	r.writeOutputs(b, versionSection)

	b.WriteString("\n== Configuration ==\n")
	r.writeFiles(b)
	return b.String()
}

// writeBlock writes a title and a text. The text is indented, so that none of its lines looks like a heading of the report.
func writeBlock(b *strings.Builder, title, text string) {
	fmt.Fprintf(b, "-- %s --\n", plaintext.Line(title))
	if strings.TrimSpace(text) == "" {
		text = "(empty)"
	}
	for line := range strings.Lines(plaintext.Lines(strings.TrimRight(text, "\n"))) {
		b.WriteString(strings.TrimRight("  "+line, " \n") + "\n")
	}
}

func (r *Report) writeBoots(b *strings.Builder, n *node) {
	name := plaintext.Line(n.name)
	for _, boot := range n.boots {
		fmt.Fprintf(b, "%s booted at %s: %s\n", name, human.UTC(boot.at), boot.sentence())
		fmt.Fprintf(b, "  last entry before: %s\n", human.UTC(boot.previousEnd))
		if boot.reason.Code != bootreason.Unknown {
			e := boot.reason.Evidence
			fmt.Fprintf(b, "  evidence: %s %s\n", human.UTC(e.Time), r.cleanLine(e.Program+": "+e.Message))
		}
		for _, s := range boot.reason.Before {
			fmt.Fprintf(b, "  before: %s %s (%s)\n", human.UTC(s.Entry.Time), s.What, r.cleanLine(s.Entry.Message))
		}
	}

	switch {
	case !n.hasAllBoots && len(n.boots) > 0:
		fmt.Fprintf(b, "%s: earlier boots are unknown, see \"Not read\"\n", name)
	case !n.hasAllBoots:
		fmt.Fprintf(b, "%s: unknown, see \"Not read\"\n", name)
	case len(n.boots) == 0:
		fmt.Fprintf(b, "%s: no boot in the period\n", name)
	}
}

func (b boot) sentence() string {
	if b.unread && b.reason.Code == bootreason.Unknown {
		return "unknown: the journal was not read completely"
	}
	return b.reason.Code.Sentence()
}

func (r *Report) writeClocks(b *strings.Builder) {
	for _, n := range r.nodes {
		if n.clockOffset.Abs() <= clockTolerance {
			continue
		}
		direction := "ahead of"
		if n.clockOffset < 0 {
			direction = "behind"
		}
		fmt.Fprintf(b, "The clock of %s is %s %s that of the machine that wrote this report. Its times are not corrected.\n",
			plaintext.Line(n.name), n.clockOffset.Abs().Round(time.Second), direction)
	}
}

// A block is the output of a command or the content of a file, with its title.
type block struct{ title, text string }

// blocks collects the blocks of all nodes. A block that is the same on several nodes is written only once, so that differences stand out.
type blocks struct {
	order []block
	nodes map[block][]string
}

func (all *blocks) add(node string, b block) {
	if all.nodes == nil {
		all.nodes = map[block][]string{}
	}
	if all.nodes[b] == nil {
		all.order = append(all.order, b)
	}
	all.nodes[b] = append(all.nodes[b], node)
}

func (all *blocks) write(b *strings.Builder) {
	slices.SortStableFunc(all.order, func(a, b block) int { return strings.Compare(a.title, b.title) })
	for _, one := range all.order {
		writeBlock(b, one.title+" on "+strings.Join(all.nodes[one], ", "), one.text)
	}
}

func (r *Report) writeOutputs(b *strings.Builder, s section) {
	var all blocks
	for _, n := range r.nodes {
		for _, o := range n.outputs {
			if o.section != s {
				continue
			}
			text := r.secrets.Text(o.text)
			if o.err != nil {
				text += "(failed, see \"Not read\")\n"
			}
			all.add(n.name, block{o.line, text})
		}
	}
	all.write(b)
}

func (r *Report) writeFiles(b *strings.Builder) {
	var all blocks
	for _, n := range r.nodes {
		for _, f := range n.files {
			if syntax, shown := syntaxOf(f.name); shown {
				all.add(n.name, block{r.secrets.Text(f.name), r.secrets.Config(f.text, syntax)})
			}
		}
	}
	all.write(b)
}
