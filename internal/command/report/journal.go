package report

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/human"
)

const (
	journalLimit = time.Minute
	bootBytes    = 4 << 20
	// maxBoots is how many boots of a node are explained. It limits the work for a node that resets again and again.
	maxBoots = 10
)

// readEntries runs a journalctl command, and parses its output. It returns the entries read so far even with an error.
func (n *node) readEntries(ctx context.Context, limit time.Duration, bytes int, argv []string) ([]journal.Entry, error) {
	out, err := n.run(ctx, limit, bytes, argv...)
	entries, damaged := journal.Parse(wholeLines(out.Stdout, err))
	if damaged > 0 {
		n.addGap("journal: %d lines of journalctl are not valid", damaged)
	}
	if warning := strings.TrimSpace(out.Stderr); err == nil && warning != "" { // journalctl only warns if it skips a damaged file
		n.addGap("journal: %s", warning)
	}
	return entries, err
}

// readJournal reads the journal of the period, beginning with the newest entries. If that reaches the limit of time or size, it reads only
// the warnings and errors of the remaining, older part.
func (n *node) readJournal(ctx context.Context, p Period, bytes int) {
	entries, err := n.readEntries(ctx, journalLimit, bytes, journal.Period(p.From, p.To, journal.Debug))
	switch {
	case errors.Is(err, errCut):
		rest := Period{p.From, oldest(entries, p.To)}
		n.addGap("journal: %v. Before %s, the timeline has only warnings and errors: use --until for that time", err, human.UTC(rest.To))
		warnings, err := n.readEntries(ctx, journalLimit, bytes/2, journal.Period(rest.From, rest.To, journal.Warning))
		warnings = slices.DeleteFunc(warnings, func(e journal.Entry) bool { return !e.Time.Before(rest.To) })
		if err != nil {
			n.addGap("journal: %v. Before %s, the timeline has nothing", err, human.UTC(oldest(warnings, rest.To)))
		}
		entries = append(entries, warnings...)
	case err != nil:
		n.addGap("journal: %v", err)
	}
	slices.Reverse(entries)
	n.entries = entries
}

// oldest returns the time of the oldest entry in a list that is sorted newest first, or ifNone if the list is empty.
func oldest(entries []journal.Entry, ifNone time.Time) time.Time {
	if len(entries) == 0 {
		return ifNone
	}
	return entries[len(entries)-1].Time
}

// A boot is a start of a node in the period.
type boot struct {
	at          time.Time
	previousEnd time.Time // the time of the last journal entry of the boot before
	reason      bootreason.Reason
	unread      bool // a part of the journal that could show the reason was not read
}

// readBoots finds the boots of the period, and their reasons.
func (n *node) readBoots(ctx context.Context, p Period) {
	out, err := n.run(ctx, journalLimit, bootBytes, journal.ListBoots()...)
	var all []journal.Boot
	if err == nil {
		all, err = journal.ParseBoots(out.Stdout)
	}
	if err != nil {
		n.addGap("boots: %v", err)
		return
	}

	n.hasAllBoots = !all[0].First.After(p.From)
	if !n.hasAllBoots {
		n.addGap("journal: it begins at %s. Older entries were removed, or the journal is not persistent: check that /var/log/journal exists", human.UTC(all[0].First))
	}

	for i := len(all) - 1; i > 0; i-- {
		// A boot counts if it began in the period. A later boot counts too if the previous boot ended in the period, because the node
		// then went down in the period.
		if !p.contains(all[i].First) && !p.contains(all[i-1].Last) {
			continue
		}
		if len(n.boots) == maxBoots {
			n.addGap("boots: only the last %d are explained: use --until for earlier ones", maxBoots)
			n.hasAllBoots = false
			break
		}
		n.boots = append(n.boots, n.explain(ctx, all[i-1], all[i]))
	}
	slices.Reverse(n.boots)
}

// explain finds out why a node has booted, from the last journal entries of the previous boot and the first kernel messages of the next.
func (n *node) explain(ctx context.Context, previous, next journal.Boot) boot {
	end, err := n.readEntries(ctx, commandLimit, bootBytes, journal.EndOfBoot(previous.ID, bootreason.EndEntries))
	if err != nil {
		n.addGap("end of the journal before the boot at %s: %v", human.UTC(next.First), err)
	}
	slices.Reverse(end)
	start, startErr := n.readEntries(ctx, commandLimit, bootBytes, journal.StartOfBoot(next.ID))
	if startErr != nil {
		n.addGap("messages of the kernel in the boot at %s: %v", human.UTC(next.First), startErr)
	}
	return boot{at: next.First, previousEnd: previous.Last, reason: bootreason.Explain(end, start), unread: err != nil || startErr != nil}
}
