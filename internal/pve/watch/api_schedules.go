package watch

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// apiScheduleInterval is the time between two reads of the backup jobs through the API. A backup is overdue only after a day.
const apiScheduleInterval = 5 * time.Minute

// apiSchedules is the ScheduleWatch of an exporter with only a token. It is safe for concurrent use.
type apiSchedules struct {
	byNode slowFact[map[string][]GuestSchedule]
	log    *source.ChangeLog

	mu     sync.Mutex
	memory scheduleMemory
}

func newAPISchedules(log *slog.Logger) *apiSchedules {
	a := &apiSchedules{log: source.NewChangeLog(log, "cannot check for overdue backups", "overdue backups are checked again")}
	a.byNode.interval = apiScheduleInterval
	a.memory.guests = map[string]*scheduledGuest{}
	return a
}

// follow takes the guests and the jobs of a read, and returns the schedules of the guests by node.
func (a *apiSchedules) follow(guests []pve.Guest, jobs []backupJob, now time.Time) (map[string][]GuestSchedule, error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	found := make(map[string]bool, len(guests))
	for _, g := range guests {
		vmid := strconv.Itoa(g.VMID)
		found[vmid] = true
		if known := a.memory.guests[vmid]; known == nil || known.kind != g.Kind {
			a.memory.guests[vmid] = &scheduledGuest{kind: g.Kind, created: a.memory.readAt}
		}
		a.memory.guests[vmid].seeOn(g.Node, now)
	}
	a.memory.forgetAbsent(found)

	planned, invalid := planJobs(jobs, now)
	return a.memory.schedules(planned, now), invalid
}

// readSchedules reads the backup jobs of the cluster, if that is due.
func (c *ClusterWatch) readSchedules(ctx context.Context) {
	if !c.hasQuorum.Load() {
		return
	}

	c.schedules.byNode.refresh(ctx, c.now(), func(ctx context.Context) (map[string][]GuestSchedule, error) {
		c.mu.Lock()
		resources := c.resources
		c.mu.Unlock()

		jobs, err := readAPIBackupJobs(ctx, c.api, poolLines(resources))
		if err != nil {
			c.schedules.log.Report(err)
			return nil, err
		}

		// A job with an invalid schedule must not hide the backups of the others.
		byNode, invalid := c.schedules.follow(pve.Guests(resources), jobs, c.now())
		c.schedules.log.Report(invalid)
		return byNode, nil
	})
}

// Schedules returns the schedules of the guests by node, or nil if the backup jobs were not read recently. A guest can have moved since
// that read. The times in GuestSchedule.Due are not from the zone of the node. The caller must not change the result.
func (c *ClusterWatch) Schedules() map[string][]GuestSchedule {
	byNode, _, _ := c.schedules.byNode.get(c.now()) // BackupJobStatus has the error
	return byNode
}

// BackupJobStatus returns the state of the source backup_jobs. It exists only with quorum, and after the first read.
func (c *ClusterWatch) BackupJobStatus() source.Status {
	_, isRecent, err := c.schedules.byNode.get(c.now())
	return source.Status{Name: "backup_jobs", Configured: isRecent && c.hasQuorum.Load(), Up: err == nil}
}

// BackupEvidence returns what the view shows about the backups of the guests of a node. The second result is false if the node is offline,
// or if its tasks or its zone are unknown.
func (v ClusterView) BackupEvidence(node string, now time.Time) (BackupEvidence, bool) {
	own := v.Nodes[node]
	if !own.HasAllTasks || own.Zone == nil {
		return BackupEvidence{}, false
	}

	e := BackupEvidence{Now: now.In(own.Zone), Tasks: own.Tasks, Failed: own.FailedBackups, Replaced: v.ReplacedGuests(), SeesAllNodes: true}
	for _, n := range v.Nodes {
		isRead := n.backupsReadAfter != nil && n.backupsReadAfter.IsZero()
		switch {
		case n.isOnline && !isRead:
			e.HasUnreadLogs = true
		case n.isOnline && !n.HasAllTasks, !isRead:
			e.SeesAllNodes = false
		}
	}

	e.LastBackup = func(g StoredGuest) time.Time {
		times := v.LastBackups(g.ID, node)
		withoutDisks := v.withoutDisks[g.ID][g.Storage] // such a job runs, so its guest has another fault
		return later(later(times[g.Storage], times[""]), withoutDisks)
	}
	return e, true
}
