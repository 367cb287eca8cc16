package statuspage

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// backups has the data of this node and its pager about backups and storage replication.
type backups struct {
	state       cluster.State
	guests      []verdict.GuestCondition
	loading     bool // see history.Latest
	jobsKnown   bool
	allTasks    bool     // the pager supplied the backup tasks of all nodes, not only those of this node
	allReplicas bool     // the pager or the API supplied the replication jobs of all nodes
	agesJudged  bool     // the pager supplied the backups of all nodes, and which of them are overdue
	failedOn    []string // the nodes on which this exporter has seen a backup task fail
	alerts      []cluster.Alert
	unsaved     map[int]bool // the guests of the warning GuestNotBackedUp in the verdict, by VMID

	newest                             map[int]cluster.Backup        // by VMID
	withoutJob, failed                 map[string]float64            // by guest ID, such as qemu/100
	overdue, recent, withoutEnabledJob map[string]float64            // by guest ID; see history.Latest
	replicas                           map[int][]history.Replication // by VMID
}

func newBackups(f collector.MetricSet, s cluster.State, guests []verdict.GuestCondition, latest history.Latest) backups {
	hasReplicasFromAPI := s.Remote && f.By(metricname.SourceUp, "source")["replication"] == 1
	b := backups{
		state:             s,
		guests:            guests,
		loading:           latest.Loading,
		allTasks:          latest.Backup != nil && latest.BackupFailed != nil,
		allReplicas:       latest.Replication != nil || hasReplicasFromAPI,
		withoutJob:        f.By(metricname.PVENotBackedUpInfo, "id"),
		failed:            f.By(metricname.GuestBackupFailed, "id"),
		newest:            make(map[int]cluster.Backup, len(guests)),
		overdue:           map[string]float64{},
		unsaved:           map[int]bool{},
		recent:            latest.BackupRecent,
		withoutEnabledJob: latest.NoBackupJob,
		replicas:          replicasByGuest(f, latest),
	}
	b.agesJudged = b.allTasks && latest.BackupOld != nil && latest.BackupRecent != nil && latest.NoBackupJob != nil
	_, b.jobsKnown = f.One(metricname.PVENotBackedUpTotal)
	maps.Copy(b.failed, latest.BackupFailed)
	maps.Copy(b.overdue, latest.BackupOld)
	for _, o := range s.OverdueBackups {
		b.overdue[o.Guest.Label()] = 1
	}
	unsaved, _ := s.UnexcusedGuestsNotBackedUp()
	for _, g := range unsaved {
		b.unsaved[g.VMID] = true
	}
	for _, g := range guests {
		var lastTask time.Time
		if at, isKnown := latest.Backup[g.ID().Label()]; isKnown {
			lastTask = time.Unix(int64(at), 0)
		}
		b.newest[g.VMID] = s.BackupOf(g.Guest, lastTask)
	}
	for m, failed := range f.Each(metricname.NodeBackupFailed) {
		if failed == 1 {
			b.failedOn = append(b.failedOn, m.Label("node"))
		}
	}

	if s.AlertState != nil {
		codes := []cluster.Code{cluster.BackupFailed, cluster.GuestBackupOld, cluster.GuestNotBackedUp, cluster.ReplicationFailed}
		for _, a := range s.AlertState.Alerts {
			if slices.Contains(codes, a.Code) {
				b.alerts = append(b.alerts, a)
			}
		}
	}
	return b
}

// replicasByGuest returns the replication jobs by VMID. If both this node and the pager have a job, this node's values are used, because
// those of the pager can be a minute old.
func replicasByGuest(f collector.MetricSet, latest history.Latest) map[int][]history.Replication {
	jobs := map[string]history.Replication{}
	maps.Copy(jobs, latest.Replication)
	synced := f.By(metricname.PVEReplicationLastSyncTimestamp, "id")
	failures := f.By(metricname.PVEReplicationFailedSyncs, "id")
	stopped := f.StoppedReplications()
	for job := range f.Each(metricname.PVEReplicationInfo) {
		id := job.Label("id")
		if stopped[id] { // it keeps the count of its last runs
			failures[id] = 0
		}
		jobs[id] = history.Replication{
			Target:   strings.TrimPrefix(job.Label("target"), "node/"),
			Synced:   synced[id],
			Failures: int(failures[id]),
		}
	}

	byGuest := map[int][]history.Replication{}
	for _, id := range slices.Sorted(maps.Keys(jobs)) {
		guest, _, _ := strings.Cut(id, "-") // the ID of a job is VMID-NUMBER
		if vmid, err := strconv.Atoi(guest); err == nil {
			byGuest[vmid] = append(byGuest[vmid], jobs[id])
		}
	}
	return byGuest
}

// replicationTile returns a tile with a line for each failed replication, unless the page header already shows an alert about it. A tile
// without lines has no Value, so the page hides it.
func (b backups) replicationTile() verdict.Tile {
	t := verdict.Tile{Section: verdict.Section{Title: "Replication", Severity: cluster.Warning}}
	for _, g := range b.guests {
		if c := b.replication(g); isFault(c.Severity) && !b.hasReplicationAlert(g) {
			t.Value = "failed"
			t.Lines = append(t.Lines, verdict.Line{Severity: cluster.Warning, Name: g.Guest.String(), Text: c.Text})
		}
	}
	return t
}

func (b backups) table() table {
	t := table{
		Title:   "Backups",
		Columns: []string{"Guest", "Node", "Backup job", "Last backup", "Replication"},
		Filters: []string{"Node", "Backup job"},
	}
	if len(b.guests) == 0 {
		return t
	}

	t.Note = b.state.BackupNote()
	switch {
	case b.loading:
		t.Note += " The backup tasks and replication jobs of other nodes are loading."
	case b.state.Remote: // it reads the tasks and jobs of all nodes itself
	case !b.allTasks && !b.allReplicas:
		t.Note += " Only the backup tasks and replication jobs of this node were read. Those of other nodes need a Prometheus: " + prometheusAdvice
	case !b.allTasks:
		t.Note += " A query to Prometheus failed, so backup tasks of other nodes can be missing."
	case !b.allReplicas:
		t.Note += " A query to Prometheus failed, so the replication jobs of other nodes are missing."
	}

	for _, g := range b.guests {
		t.Rows = append(t.Rows, []cell{guestCell(b.state, g, backupTab), plain(g.Node), b.job(g), b.lastTask(g), b.replication(g)})
	}
	return t
}

// alertSeverity returns the severity of an alert about a guest, or "".
func (b backups) alertSeverity(code cluster.Code, g verdict.GuestCondition) cluster.Severity {
	for _, a := range b.alerts {
		if a.Code == code && a.Guest.ID == g.SID() {
			return a.Severity
		}
	}
	return ""
}

// hasJob reports whether a backup job covers a guest. Proxmox VE's list of guests without a job misses a guest whose job has no next run,
// so the alert GuestNotBackedUp is checked as well.
func (b backups) hasJob(g verdict.GuestCondition) bool {
	id := g.ID().Label()
	return b.withoutJob[id] == 0 && b.withoutEnabledJob[id] == 0 && b.alertSeverity(cluster.GuestNotBackedUp, g) == ""
}

// isOld reports whether this exporter finds the backup of a guest overdue, or the alert GuestBackupOld is pending or firing for it.
func (b backups) isOld(g verdict.GuestCondition) bool {
	return b.overdue[g.ID().Label()] > 0 || b.alertSeverity(cluster.GuestBackupOld, g) != ""
}

// hasReplicationAlert reports whether the page header shows an alert about a replication job of a guest.
func (b backups) hasReplicationAlert(g verdict.GuestCondition) bool {
	return slices.ContainsFunc(b.alerts, func(a cluster.Alert) bool {
		return a.Code == cluster.ReplicationFailed && !a.Inhibited && strings.HasPrefix(a.Detail, strconv.Itoa(g.VMID)+"-")
	})
}

func (b backups) job(g verdict.GuestCondition) cell {
	switch {
	case !b.jobsKnown:
		return notKnown()
	case b.unsaved[g.VMID]:
		return cell{Text: "none", Severity: cluster.Warning}
	case !b.hasJob(g):
		return cell{Text: "none", Severity: b.alertSeverity(cluster.GuestNotBackedUp, g)}
	}
	return plain("yes")
}

// lastGood returns what is known about the newest backup of a guest, with its age. It is a warning if the guest should have a better one.
func (b backups) lastGood(g verdict.GuestCondition) cell {
	newest := b.newest[g.VMID]
	c := notKnown()
	if at := newest.At(); !at.IsZero() {
		c = ago(float64(at.Unix()), b.state.At)
		c.Text = newest.State.String() + ", " + c.Text
	} else if newest.State != cluster.BackupNotSeen {
		c = plain(newest.State.String())
	}

	if severity := b.state.BackupSeverity(g.Guest, newest); severity == cluster.Warning || severity == cluster.Unknown {
		c.Severity = severity
	}
	if b.failed[g.ID().Label()] > 0 || b.isOld(g) {
		c.Severity = cluster.Warning
	}
	return c
}

// lastTask is lastGood with the reason for a warning.
func (b backups) lastTask(g verdict.GuestCondition) cell {
	c := b.lastGood(g)
	switch newest := b.newest[g.VMID]; {
	case newest.Lost > 0:
		c.Note = human.Count(newest.Lost, "backup") + " removed at once"
	case b.failed[g.ID().Label()] > 0:
		c.Note = "before: " + c.Text
		c.Text = "failed"
	case b.isOld(g):
		c.Note = "too old"
	case newest.Count > 0:
		c.Note = strconv.Itoa(newest.Count) + " on " + newest.Storage
	}
	return c
}

// replication returns the cell with the state of a guest's replication jobs. The cell is empty if the guest has no job.
func (b backups) replication(g verdict.GuestCondition) (c cell) {
	hasAlert := b.hasReplicationAlert(g)
	if len(b.replicas) == 0 && !hasAlert {
		return c
	}

	var texts []string
	for _, job := range b.replicas[g.VMID] {
		text := "to " + job.Target + ": "
		if job.Failures > 0 {
			c.Severity = cluster.Warning
			text += human.Count(job.Failures, "failed run") + ", "
		}
		if job.Synced > 0 {
			text += "synced " + ago(job.Synced, b.state.At).Text
		} else {
			text += "no known sync"
		}
		texts = append(texts, text)
	}

	isOfGuest := func(r cluster.FailedReplication) bool { return r.VMID == g.VMID }
	switch {
	case c.Severity != "":
	case hasAlert: // no failed run explains the alert: the job is late, or was not read
		c.Severity = cluster.Warning
		texts = append(texts, "alert "+string(cluster.ReplicationFailed))
	case slices.ContainsFunc(b.state.FailedReplications, isOfGuest):
		c.Severity = cluster.Warning
		texts = append(texts, "behind its schedule")
	}

	node, _ := b.state.Node(g.Node)
	isReadRemotely := b.allReplicas && node.Online
	if texts == nil && g.Node != b.state.SourceNode && !isReadRemotely {
		return notKnown()
	}
	c.Text = strings.Join(texts, "; ")
	return c
}

// notKnown returns the cell for a missing value that does not count as a fault.
func notKnown() cell { return cell{Text: "unknown", Severity: cluster.Info} }

func ago(timestamp float64, now time.Time) cell {
	c := durationCell(max(float64(now.Unix())-timestamp, 1))
	c.Text += " ago"
	return c
}
