package bootwatch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// Every is the time between two reads of the current boot's journal.
	Every = 30 * time.Second
	// maxRetryPause limits the pause between two attempts to read the previous boot's journal. The pause doubles after each failure.
	maxRetryPause = 15 * time.Minute
	// initialEntries is how many past entries of the current boot are read when there is no cursor to continue from.
	initialEntries = 3000
	// killRetention is how long a guest that the OOM killer has killed stays in View.Killed.
	killRetention = 24 * time.Hour
)

// A View is what the journal shows about the current boot.
type View struct {
	Node   string
	Number uint32    // the first 32 bits of the kernel's boot ID
	Booted time.Time // zero before the first read
	Why    bootreason.Summary

	NearMiss time.Time            // when the HA watchdog last came close to expiring; zero if it never did
	Killed   map[string]time.Time // when the OOM killer last killed each guest, by a label such as qemu/100
	Daemons  []Daemon             // in no order
}

// A Config says what a Watch reads.
type Config struct {
	Node       string
	Root       fs.FS // the file system, from "/"
	Journalctl Runner
	StateFile  string // saves the reason for the boot across restarts of the exporter; "" for none
	Now        func() time.Time
	Log        *slog.Logger
}

// A Watch reads the journal of this node. Its method View is safe for concurrent use, but Update is not.
type Watch struct {
	config Config
	flight *source.Flight[output]
	last   atomic.Pointer[result]

	// The reason for this boot. After an error, it is read again at retryAt.
	why     bootreason.Summary
	whyErr  error
	pause   time.Duration
	retryAt time.Time

	// The incidents of this boot, up to cursor. Their times are uptimes, which stay correct when the clock is set.
	cursor     string
	nearMiss   time.Duration
	killed     map[pve.GuestID]time.Duration
	daemons    map[daemonName]daemonEvents
	diskErrors map[string][]time.Duration
}

type result struct {
	view       View
	diskErrors DiskErrors
	err        error
}

// New returns a Watch that has read nothing yet.
func New(c Config) *Watch {
	w := &Watch{config: c, killed: map[pve.GuestID]time.Duration{}, daemons: map[daemonName]daemonEvents{}}
	w.diskErrors = map[string][]time.Duration{}
	w.flight = source.NewFlight[output](source.NewStats("journalctl", nil), commandTimeout+commandTimeout/2)
	w.last.Store(&result{view: View{Node: c.Node}})
	return w
}

// View returns the result of the last Update. If it returns an error, the View still has the parts that could be read.
func (w *Watch) View(context.Context) (View, error) {
	last := w.last.Load()
	return last.view, last.err
}

// Run calls Update until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, Every) {
		w.Update(ctx)
	}
}

// Update reads what is new in the journal, and the reason for the boot if that is not known yet.
func (w *Watch) Update(ctx context.Context) {
	b, err := readCurrentBoot(w.config.Root)
	if err != nil {
		w.last.Store(&result{view: View{Node: w.config.Node}, err: err})
		return
	}

	now := w.config.Now()
	isFirstRead := w.why.Journal == ""
	isRetryDue := w.whyErr != nil && !now.Before(w.retryAt)
	if isFirstRead || isRetryDue {
		w.why, w.whyErr = w.readReason(ctx, b)
		w.pause = min(max(2*w.pause, Every), maxRetryPause)
		w.retryAt = now.Add(w.pause)
	}

	err = w.readIncidents(ctx, b)
	w.last.Store(&result{
		view:       w.view(b),
		diskErrors: DiskErrors{Current: err == nil, Boot: b.id, Booted: b.at, Uptimes: maps.Clone(w.diskErrors)},
		err:        errors.Join(w.whyErr, err),
	})
}

// view builds a View from what has been read. It also forgets the kills that are older than killRetention.
func (w *Watch) view(b boot) View {
	v := View{Node: w.config.Node, Number: b.number, Booted: b.at, Why: w.why, Killed: map[string]time.Time{}, Daemons: w.viewDaemons(b)}
	if w.nearMiss > 0 {
		v.NearMiss = b.at.Add(w.nearMiss)
	}
	maps.DeleteFunc(w.killed, func(_ pve.GuestID, at time.Duration) bool { return w.config.Now().Sub(b.at.Add(at)) > killRetention })
	for id, at := range w.killed {
		v.Killed[id.Label()] = b.at.Add(at)
	}
	return v
}

// readIncidents reads the new kills of guests, events of daemons, errors of disks and near misses of the watchdog. It continues after
// the last entry that the previous call has read, so nothing is skipped if that call stopped at a size limit.
func (w *Watch) readIncidents(ctx context.Context, b boot) error {
	isIncident := func(e journal.Entry) bool {
		_, killed := bootreason.KilledGuest(e)
		_, ofDaemon := daemonOf(e)
		_, ofDisk := bootreason.FailedDisk(e)
		return killed || ofDisk || ofDaemon || bootreason.IsNearMiss(e)
	}
	out, err := w.readEntries(ctx, journal.Incidents(b.id, w.cursor, initialEntries), isIncident)
	if err != nil {
		w.cursor = "" // an invalid cursor may have caused the error, so the next call starts without one
		return fmt.Errorf("read the journal of this boot: %w", err)
	}

	for _, e := range out.entries {
		if id, killed := bootreason.KilledGuest(e); killed {
			w.killed[id] = max(w.killed[id], e.Uptime)
		} else if name, ofDaemon := daemonOf(e); ofDaemon {
			w.daemons[name] = w.daemons[name].withEntry(e)
		} else if device, ofDisk := bootreason.FailedDisk(e); ofDisk {
			w.addDiskError(device, e.Uptime)
		} else {
			w.nearMiss = max(w.nearMiss, e.Uptime)
		}
	}

	if out.cursor != "" {
		w.cursor = out.cursor
	}
	return nil
}

// A boot is the current boot, as read from /proc.
type boot struct {
	id     string
	number uint32    // the first 32 bits of id
	at     time.Time // when the node booted; the kernel shifts this time when the clock is set
}

var (
	hexID    = lazyregexp.New(`^[0-9a-f]{32}$`)
	bootTime = lazyregexp.New(`(?m)^btime (\d+)$`)
)

func readCurrentBoot(root fs.FS) (boot, error) {
	id, err := readID(root, "proc/sys/kernel/random/boot_id")
	if err != nil {
		return boot{}, err
	}
	number, _ := strconv.ParseUint(id[:8], 16, 32) // cannot fail: readID returns 32 hexadecimal digits
	stat, err := fs.ReadFile(root, "proc/stat")
	if err != nil {
		return boot{}, err
	}
	found := bootTime.FindSubmatch(stat)
	if found == nil {
		return boot{}, errors.New("/proc/stat has no time of the boot")
	}
	seconds, err := strconv.ParseInt(string(found[1]), 10, 64)
	return boot{id: id, number: uint32(number), at: time.Unix(seconds, 0)}, err
}

// readID reads the ID of a boot or a machine from a file. It returns 32 hexadecimal digits without dashes, as the journal writes IDs.
func readID(root fs.FS, name string) (string, error) {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return "", err
	}
	id := strings.ReplaceAll(strings.TrimSpace(string(text)), "-", "")
	if !hexID.MatchString(id) {
		return "", fmt.Errorf("/%s has no valid ID", name)
	}
	return id, nil
}
