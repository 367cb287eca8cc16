package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// String returns the title, the state and the outlook in one line, without a progress bar.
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
		return "first pass done, resending changes" + p.rateText()
	case Aborting:
		if p.Cancelled {
			return "cancelled, cleaning up"
		}
		return "cleaning up after an error"
	case Done:
		if p.Downtime == nil {
			return "migrated"
		}
		return "migrated, downtime " + human.MeasuredDuration(duration(*p.Downtime)) + " (a part of the pause)"
	case Failed:
		if p.Cancelled {
			return "cancelled"
		}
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

// Outlook describes whether the migration converges, the time left and the allowed downtime. The most important part is first, because a
// narrow terminal cuts off the end. The result is empty unless p.Sending() is true.
func (p Progress) Outlook() string {
	if !p.Sending() {
		return ""
	}
	parts := []string{p.convergenceText(), p.leftText(), p.pauseText()}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}

// convergenceText compares the dirty rate with the transfer rate. It never predicts a failure: at any dirty rate, QEMU finishes as soon as
// it can send the remaining memory within the allowed downtime.
func (p Progress) convergenceText() string {
	switch {
	case p.diverges() && p.Rate <= 0:
		return "transfer recently stalled"
	case p.diverges():
		return "dirty rate near or above the transfer rate"
	case p.Phase != Changes: // QEMU has no dirty rate before the second pass
		return ""
	case p.Converges != nil:
		return "converging"
	case p.DirtyRate > 0:
		return "recent dirty rate " + human.Size(p.DirtyRate) + "/s"
	case p.PauseRaised: // a raised pause is a warning, so the text below would be wrong; pauseText reports it
		return ""
	}
	return "no recent warning in the task log"
}

func (p Progress) leftText() string {
	left := human.RoundedDuration(duration(max(p.Left, 1)))
	known := p.Left > 0
	switch {
	case p.Phase == Disk && known:
		return "about " + left + " left for this disk"
	case p.Phase == Disk:
		return "time left unknown"
	case p.Phase == Memory && known:
		return "up to " + left + " left in the first pass"
	case p.Phase == Memory:
		return "first pass"
	case known:
		return "about " + left + " left"
	}
	return ""
}

func (p Progress) pauseText() string {
	pause := human.MeasuredDuration(duration(p.AllowedPause))
	switch {
	case p.AllowedPause <= 0:
		return ""
	case p.PauseRaised:
		return "allowed downtime raised to " + pause
	}
	return "allowed downtime " + pause
}

// barWidth lets the bar and the state fit into 80 columns.
const barWidth = 16

// Lines returns the lines that show the migration in a terminal. They have a progress bar while a disk or memory is being sent.
func (p Progress) Lines() []string {
	if !p.Sending() {
		return []string{p.String()}
	}
	full := int(p.Fraction() * barWidth)
	bar := strings.Repeat("#", full) + strings.Repeat("-", barWidth-full)
	return []string{p.Title(), "  [" + bar + "] " + p.State(), "  " + p.Outlook()}
}

func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
}
