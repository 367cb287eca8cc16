package runner

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
)

// askToStop asks an operation to stop, by writing its ID to stopRequestFile. The publisher of the operation watches that file.
func askToStop(ctx context.Context, cluster nodes.Shell, k progress.Kind, id string) error {
	_, err := run(ctx, cluster, nodes.ReplaceClusterFile(stopRequestFile(k), []byte(id+"\n"))...)
	return err
}

// Choose returns the record that a person most likely means. It prefers a running operation, then one whose node reboots, then one that has
// stopped reporting. If all have ended, it returns the newest.
func Choose(records []progress.Record, now time.Time) (_ progress.Record, found bool) {
	for _, state := range []progress.State{progress.Running, progress.Rebooting, progress.Silent} {
		if i := slices.IndexFunc(records, func(r progress.Record) bool { return r.State(now) == state }); i >= 0 {
			return records[i], true
		}
	}
	if len(records) == 0 {
		return progress.Record{}, false
	}
	return slices.MaxFunc(records, func(a, b progress.Record) int { return a.Alive.Compare(b.Alive) }), true
}

// Stop asks an operation to stop. If the operation has not updated its record for too long, Stop also marks it as ended, so that it
// does not continue if its node comes back.
func Stop(ctx context.Context, set nodes.Set, cluster nodes.Shell, r progress.Record, now time.Time) error {
	if err := askToStop(ctx, cluster, r.Kind, r.ID); err != nil {
		// Without quorum, /etc/pve is read-only. The stop file in the local directory of a unit can still be written.
		if r.Unit != "" {
			dir := directory{set.Shell(r.Host), r.ID}
			if dir.create(ctx, stopFile) == nil {
				return nil
			}
		}
		return fmt.Errorf("cannot ask `quorate %s` to stop: %w", r.Command, err)
	}

	if r.State(now) != progress.Silent {
		return nil
	}
	r.Ended = true
	r.Exit = operation.ExitInterrupted
	return MarkSeen(ctx, cluster, r)
}

// MarkSeen marks a result as seen, so that `quorate status` no longer shows it. It does nothing if a newer operation has replaced the
// record.
func MarkSeen(ctx context.Context, cluster nodes.Shell, r progress.Record) error {
	records, _, err := ReadRecords(ctx, cluster)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(records, func(current progress.Record) bool { return current.ID == r.ID })
	if i < 0 || records[i].Seen {
		return nil
	}
	if records[i].Ended {
		r = records[i]
	}
	r.Seen = true
	return writeRecord(ctx, cluster, r)
}
