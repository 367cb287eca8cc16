package bootwatch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/source/boot/journal"
)

// readReason returns why the node has booted: from the state file if that is about this boot, otherwise from the journal. If it returns
// an error, the Summary says that the reason is unknown.
func (w *Watch) readReason(ctx context.Context, b boot) (bootreason.Summary, error) {
	known := w.loadState()
	if known.Boot == b.id {
		return known.Why, nil
	}

	why, err := w.explain(ctx, b, known)
	switch {
	case errors.Is(err, errNoJournal):
		why = bootreason.Summary{Reason: bootreason.Unknown, Journal: bootreason.JournalMissing}
	case err != nil:
		why = bootreason.Summary{Reason: bootreason.Unknown, Journal: bootreason.JournalUnreadable}
		return why, fmt.Errorf("read the journal of the previous boot: %w", err)
	}

	if err := w.saveState(state{Boot: b.id, At: w.config.Now(), Why: why}); err != nil {
		w.config.Log.Warn("cannot save the reason for this boot; the next start reads it again", "err", err)
	}
	return why, nil
}

var errNoJournal = errors.New("there is no journal of the previous boot")

// explain finds out from the journal why the boot before b has ended. known is the content of the state file.
//
// It reads only the persistent journal. If b itself is not in that journal, it returns errNoJournal: journald then does not write to the
// disk, so the last boot on the disk can be from long ago.
func (w *Watch) explain(ctx context.Context, b boot, known state) (why bootreason.Summary, err error) {
	dir, err := w.journalDir()
	if err != nil {
		return why, err
	}
	previous, err := w.previousBoot(ctx, dir, b, known)
	if err != nil {
		return why, err
	}

	end, err := w.readEntries(ctx, journal.In(dir, journal.EndOfBoot(previous, bootreason.EndEntries)), bootreason.Matters)
	if err != nil {
		return why, err
	}
	if end.cursor == "" {
		return why, errors.New("journalctl lists the boot, but no entry of it: check `journalctl --verify`")
	}
	// journal.EndOfBoot lists the newest entry first.
	slices.Reverse(end.entries)

	// Read the entries of watchdog-mux separately, because a flood of other entries can push them out of the last entries read above.
	older, err := w.readEntries(ctx, journal.In(dir, journal.WatchdogOfBoot(previous)), func(e journal.Entry) bool {
		return e.Uptime <= end.latest && !slices.ContainsFunc(end.entries, func(o journal.Entry) bool { return o.Cursor == e.Cursor })
	})
	if err != nil {
		return why, err
	}

	start, err := w.readEntries(ctx, journal.In(dir, journal.StartOfBoot(b.id)), bootreason.Matters)
	if err != nil {
		return why, err
	}

	// bootreason.Explain takes the time of the last entry as the end of the boot. The filter may have dropped the real last entry, so
	// append an empty one with its time.
	endMarker := []journal.Entry{{Uptime: end.latest}}
	entries := slices.Concat(older.entries, end.entries, endMarker)
	why = bootreason.Explain(entries, start.entries).Summary()
	if why.Reason == bootreason.Unknown {
		err = w.checkInfoIsStored(ctx, dir, previous, b.id)
	}
	return why, err
}

// checkInfoIsStored returns errNoJournal if one of the boots has no entry with the priority info. That happens if journald is set to
// MaxLevelStore=warning. An orderly shutdown leaves no line in such a journal, so it would look like a power loss.
func (w *Watch) checkInfoIsStored(ctx context.Context, dir string, boots ...string) error {
	for _, id := range boots {
		out, err := w.readEntries(ctx, journal.In(dir, journal.InfoOfBoot(id)), func(journal.Entry) bool { return false })
		if err != nil {
			return err
		}
		if out.cursor == "" {
			return errNoJournal
		}
	}
	return nil
}

// journalDir returns the directory with the persistent journal of this machine.
func (w *Watch) journalDir() (string, error) {
	machine, err := readID(w.config.Root, "etc/machine-id")
	if err != nil {
		return "", errNoJournal // journald does not run without this ID
	}
	dir := "var/log/journal/" + machine
	files, err := fs.ReadDir(w.config.Root, dir)
	isEmpty := err == nil && len(files) == 0 // journalctl 257 fails for an empty directory
	if errors.Is(err, fs.ErrNotExist) || isEmpty {
		return "", errNoJournal
	}
	return "/" + dir, err
}

// previousBoot returns the ID of the boot before b. known is the last boot in which the exporter has run.
func (w *Watch) previousBoot(ctx context.Context, dir string, b boot, known state) (string, error) {
	text, err := w.readText(ctx, journal.In(dir, journal.ListBoots()))
	if err != nil {
		return "", err
	}
	if text == "" || text == "[]" {
		return "", errNoJournal
	}
	all, err := journal.ParseBoots(text)
	if err != nil {
		return "", err
	}

	index := func(id string) int { return slices.IndexFunc(all, func(o journal.Boot) bool { return o.ID == id }) }
	current := index(b.id)
	if current < 0 || len(all) == 1 {
		return "", errNoJournal
	}

	// After a crash, journalctl can order the boots by their wall-clock times. If the clock was wrong, the current boot is then not the
	// last in the list. So take the last of the other boots, wherever the current one is.
	all = slices.Delete(all, current, current+1)
	previous := all[len(all)-1]

	// known.At is a moment in the last boot in which the exporter has run. If that moment is later than the boot chosen above, the boot in
	// known is the real previous one.
	knownIndex := index(known.Boot)
	switch {
	case knownIndex >= 0 && known.At.After(previous.Last):
		previous = all[knownIndex]
	case knownIndex < 0 && known.At.After(previous.First):
		return "", errNoJournal // the later boot has left no journal
	}

	if !hexID.MatchString(previous.ID) {
		return "", errors.New("`journalctl --list-boots` lists a boot without a valid ID")
	}
	return previous.ID, nil
}
