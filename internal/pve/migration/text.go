package migration

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// String returns all in one line, without a bar.
func (p Progress) String() string {
	return strings.TrimSuffix(p.Title()+": "+p.State()+", "+p.Outlook(), ", ")
}

// Title names the guest and the nodes: vm:100 (mail) from pve1 to pve2.
func (p Progress) Title() string {
	title := p.Guest.Named(p.Name)
	if p.Source != "" {
		title += " from " + p.Source
	}
	if p.Target != "" {
		title += " to " + p.Target
	}
	return title
}

// State describes what the migration does, or how it has ended.
func (p Progress) State() string {
	switch p.Phase {
	case Preparing, Finishing:
		return string(p.Phase)
	case Volumes:
		return "copying local disks"
	case Disk:
		return fmt.Sprintf("%s of %s of disk %s sent%s", human.Size(p.Sent), human.Size(p.Total), p.Disk, p.rateText())
	case Memory:
		return fmt.Sprintf("%s of %s of memory sent%s", human.Size(p.Sent), human.Size(p.Total), p.rateText())
	case Changes:
		return fmt.Sprintf("resending changed memory, %s sent%s", human.Size(p.Sent), p.rateText())
	case Aborting:
		return "cleaning up after an error"
	case Done:
		if p.Downtime == nil {
			return "migrated"
		}
		return "migrated, paused for at least " + human.MeasuredDuration(duration(*p.Downtime))
	case Failed:
		return "the task failed: " + p.Reason
	}
	return "progress unknown: " + p.Reason
}

func (p Progress) rateText() string {
	if p.Rate <= 0 {
		return ""
	}
	return ", " + human.Size(p.Rate) + "/s"
}

// Outlook has the time left, and whether the migration converges. It is empty unless the migration is Sending.
func (p Progress) Outlook() string {
	if !p.Sending() {
		return ""
	}
	text := p.leftText()
	switch {
	case p.Phase == Disk:
	case p.Converges == nil:
		text += ", convergence unknown"
	case *p.Converges:
		text += ", converging"
	default:
		text += ", NOT CONVERGING so far"
	}
	if p.AllowedPause > 0 {
		text += ", allowed pause raised to " + human.MeasuredDuration(duration(p.AllowedPause))
	}
	return text
}

func (p Progress) leftText() string {
	left := human.RoundedDuration(duration(max(p.Left, 1)))
	switch {
	case p.Left <= 0:
		return "time left unknown"
	case p.Phase == Disk:
		return "about " + left + " left for this disk"
	case p.Phase == Memory:
		return "up to " + left + " left in the first pass"
	}
	return "about " + left + " left"
}

// barWidth lets the bar and the state fit into 80 columns.
const barWidth = 16

// Lines returns the migration for a terminal, with a bar while it is Sending. A bar without a known length has question marks.
func (p Progress) Lines() []string {
	if !p.Sending() {
		return []string{p.String()}
	}
	bar := strings.Repeat("?", barWidth)
	if fraction, known := p.Fraction(); known {
		full := int(fraction * barWidth)
		bar = strings.Repeat("#", full) + strings.Repeat("-", barWidth-full)
	}
	return []string{p.Title(), "  [" + bar + "] " + p.State(), "  " + p.Outlook()}
}

func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
}
