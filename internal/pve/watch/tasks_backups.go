package watch

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Backups says when the backup tasks of this node have saved a guest. The backups themselves may have been deleted since.
type Backups struct {
	Last     time.Time
	Interval time.Duration // between the last two backups; 0 if only one is known
}

// A StoredGuest is a guest, such as qemu/100, and a storage with its backups.
type StoredGuest struct{ ID, Storage string }

var (
	backupLine    = regexp.MustCompile(`(?m)^INFO: (Starting|Finished) Backup of VM (\d+) \((\w+)`)
	backupCommand = regexp.MustCompile(`(?m)^INFO: starting new backup job: vzdump(.*)`)
)

// addBackups reads the logs of the backup tasks that have ended since the last call. It updates c.Backups, c.Stored, c.Replaced and the
// result of BackupRuns. If a log cannot be read, it returns an error and tries that log again at the next call.
func (w *TaskWatch) addBackups(c *TaskCounts, tasks []NodeTask) error {
	var failed error
	var runs []BackupRun
	read := map[string]BackupRun{}
	c.Replaced = map[string]time.Time{}

	tasks = slices.SortedFunc(slices.Values(tasks), func(a, b NodeTask) int { return a.End.Compare(b.End) })
	for _, t := range tasks {
		if _, repeated := read[t.UPID]; repeated || t.End.IsZero() {
			continue
		}
		switch {
		case t.Type.Effect() == pve.BacksUp:
			run, known := w.backups[t.UPID]
			if !known {
				log, err := w.reader.backupLog(t)
				if err != nil {
					failed = fmt.Errorf("read the log of a backup: %w", err)
					runs = append(runs, unreadBackupRun(t))
					continue
				}
				c.addBackup(t, log)
				run = newBackupRun(t, log)
			}
			read[t.UPID] = run
			runs = append(runs, run)
		case t.replacesGuest():
			c.Replaced[guestOfTask(t).Label()] = t.End
		}
	}

	w.backups = read
	w.runs.Store(&BackupRuns{Runs: runs, Replaced: c.Replaced})
	w.runsVersion.Add(1)

	// If a guest was destroyed or created, the earlier backups with its VMID belong to another guest.
	maps.DeleteFunc(c.Backups, func(id string, b Backups) bool { return b.Last.Before(c.Replaced[id]) })
	isOfEarlierGuest := func(g StoredGuest, at time.Time) bool { return at.Before(c.Replaced[g.ID]) }
	maps.DeleteFunc(c.Stored, isOfEarlierGuest)
	maps.DeleteFunc(c.WithoutDisks, isOfEarlierGuest)
	return failed
}

// BackupRunsVersion returns a number that increases whenever the result of BackupRuns may have changed.
func (w *TaskWatch) BackupRunsVersion() uint64 { return w.runsVersion.Load() }

// BackupRuns returns the backup tasks that the last read has found. It reads the task lists itself only if they were never read.
func (w *TaskWatch) BackupRuns(ctx context.Context) (BackupRuns, error) {
	var err error
	if w.runs.Load() == nil {
		_, err = w.Tasks(ctx)
	}
	if runs := w.runs.Load(); runs != nil {
		return *runs, nil
	}
	return BackupRuns{}, err
}

// backupLog reads the log of a backup task, and returns only the line with the vzdump command and the lines about guests. It does not keep
// the whole log, which can be very large because it can list each saved file. The result is empty if Proxmox VE has removed the log.
func (f TaskFiles) backupLog(t NodeTask) (string, error) {
	file, err := f.Root.Open(t.logFile())
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()

	var kept strings.Builder
	lines := bufio.NewReaderSize(file, longestBackupLine)
	for {
		line, err := lines.ReadSlice('\n') // a line that exceeds the buffer comes in several parts
		if isBackupLine(line) {
			kept.Write(bytes.TrimSpace(line))
			kept.WriteByte('\n')
		}
		if errors.Is(err, io.EOF) {
			return kept.String(), nil
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return "", err
		}
	}
}

// longestBackupLine is the size of the line buffer. It is large enough for a command line with thousands of VMIDs.
const longestBackupLine = 128 << 10

// savedAt returns the time at which the backups of a task count as made: usually its end. For a killed task it is the start, because
// Proxmox VE sets the end only when it notices the kill, which can be weeks later.
func savedAt(t NodeTask) time.Time {
	if pve.ResultOf(t.Status) == pve.TaskKilled {
		return t.Start
	}
	return t.End
}

// guestOfTask returns the ID of the task's guest. The task must have a type that acts on one guest (see pve.TaskType.GuestKind).
func guestOfTask(t NodeTask) pve.GuestID { return pve.GuestIDOfKind(t.Type.GuestKind(), t.ID) }

// savedGuests returns the labels of the guests that the log of a backup shows as saved. storage is "" if the log names none.
func savedGuests(log string) (guests []string, storage string) {
	guests, _, storage = finishedGuests(log)
	return guests, storage
}

// addBackup adds the guests that a backup task has saved.
func (c *TaskCounts) addBackup(t NodeTask, log string) {
	at := savedAt(t)
	guests, withoutDisks, storage := finishedGuests(log)
	for _, guest := range withoutDisks {
		key := StoredGuest{ID: guest, Storage: storage}
		c.WithoutDisks[key] = later(c.WithoutDisks[key], at)
	}

	for _, guest := range guests {
		if storage != "" {
			key := StoredGuest{ID: guest, Storage: storage}
			c.Stored[key] = later(c.Stored[key], at)
		}

		before, known := c.Backups[guest]
		if known && !at.After(before.Last) { // this backup or a newer one is known already
			continue
		}
		b := Backups{Last: at}
		isSameGuest := !before.Last.Before(c.Replaced[guest])
		if known && isSameGuest {
			b.Interval = at.Sub(before.Last)
		}
		c.Backups[guest] = b
	}
}
