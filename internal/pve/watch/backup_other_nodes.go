package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// otherNodes reads the backup tasks of the other nodes. It needs the API, because the log of a task is only on the node that ran it.
type otherNodes struct {
	api      pve.API               // nil without an API token
	upToDate map[string]bool       // nodes that need no further read: all their tasks are read, and they have no guest with an open failure
	runs     map[string]BackupRun  // by UPID
	parts    map[string]partialLog // the logs that are not read to their end, by UPID
}

// reset makes the next call of read query all other nodes again. Any of them may have saved a guest, because the guest can have moved there
// and back while this node was off.
func (o *otherNodes) reset() {
	o.upToDate = map[string]bool{}
	o.runs = map[string]BackupRun{}
	o.parts = map[string]partialLog{}
}

// read returns the backup tasks of other nodes that may have saved the guests of the failures. If some nodes cannot be read, it returns the
// tasks of the others together with the error.
func (o *otherNodes) read(ctx context.Context, failures []backupFailure, s BackupSetup) ([]BackupRun, error) {
	if len(failures) == 0 {
		return nil, nil
	}

	since := firstStart(failures)
	var errs []error
	for _, n := range s.Members.Nodes {
		hasGuest := slices.ContainsFunc(failures, func(f backupFailure) bool { return s.Guests[f.VMID].Node == n.Name })
		// This node has a guest whose backup has failed, and can save that guest at any time. So read its tasks in each call.
		if hasGuest {
			delete(o.upToDate, n.Name)
		}
		if n.Name == s.Members.Node || !n.Online.V || o.upToDate[n.Name] {
			continue
		}

		complete, err := o.readNode(ctx, n.Name, since)
		if err != nil {
			errs = append(errs, fmt.Errorf("read the backup tasks of node %s: %w", n.Name, err))
		}
		o.upToDate[n.Name] = complete && !hasGuest
	}
	return slices.Collect(maps.Values(o.runs)), errors.Join(errs...)
}

// firstStart returns the start of the oldest of some failures.
func firstStart(failures []backupFailure) time.Time {
	oldest := slices.MinFunc(failures, func(a, b backupFailure) int { return a.withTimesInPast().Start.Compare(b.withTimesInPast().Start) })
	return oldest.withTimesInPast().Start
}

// readNode adds the backup tasks of a node to o.runs, and reads the log of each task only once. complete is false if a task still runs, or
// if something could not be read.
func (o *otherNodes) readNode(ctx context.Context, node string, since time.Time) (complete bool, errs error) {
	ctx, cancel := context.WithTimeout(ctx, backupReadTimeout)
	defer cancel()

	query := fmt.Sprintf("tasks?typefilter=vzdump&source=all&limit=1000&since=%d", since.Unix())
	tasks, err := pve.Read[[]pve.Task](ctx, o.api, pve.NodePath(node, query))
	if err != nil {
		return false, err
	}

	for _, t := range tasks {
		if _, known := o.runs[t.UPID]; known || t.Runs() {
			continue
		}
		log, err := o.parts[t.UPID].continued(ctx, o.api, node, t.UPID)
		if err != nil {
			o.parts[t.UPID] = log
			errs = err
			continue
		}

		delete(o.parts, t.UPID)
		task := NodeTask{Start: pve.UnixTime(t.StartTime), End: pve.UnixTime(t.EndTime), Status: string(t.Status)}
		o.runs[t.UPID] = newBackupRun(task, log.kept)
	}
	return errs == nil && !slices.ContainsFunc(tasks, pve.Task.Runs), errs
}
