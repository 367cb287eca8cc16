package chaos

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/test/sites"
)

// planBackups plans each run of the jobs, and writes their last run before the week into the task lists.
func (k *week) planBackups() error {
	for _, job := range k.site.Jobs {
		schedule, err := calendar.Parse(job.Schedule)
		if err != nil {
			return fmt.Errorf("job %s: %w", job.ID, err)
		}
		for _, n := range k.nodes {
			last, _ := schedule.Last(k.origin)
			k.addEarlierBackup(n, job, last.Sub(k.origin))
			for at, _ := schedule.Next(k.origin); at.Sub(k.origin) < wholeWeek; at, _ = schedule.Next(at) {
				k.after(at.Sub(k.origin), func() { k.runJob(n, job) })
			}
		}
	}
	return nil
}

func selects(job sites.BackupJob, g *guest) bool {
	return job.VMIDs == nil && g.vmid != newVMID || slices.Contains(job.VMIDs, g.vmid)
}

func (k *week) guestsOf(n *node, job sites.BackupJob) []*guest {
	return where(k.guestsOn(n), func(g *guest) bool { return selects(job, g) })
}

func jobTask(job sites.BackupJob, start time.Duration) task {
	guests := " --all 1"
	if job.VMIDs != nil {
		guests = " " + joinNumbers(job.VMIDs, " ")
	}
	return task{kind: "vzdump", start: start, log: fmt.Sprintf("INFO: starting new backup job: vzdump%s --storage %s --mode %s\n", guests, job.Storage, job.Mode)}
}

func startingLines(g *guest, job sites.BackupJob) string {
	status, mode := "running", job.Mode
	if !g.running {
		status, mode = "stopped", "stop"
	}
	return fmt.Sprintf("INFO: Starting Backup of VM %d (%s)\nINFO: status = %s\nINFO: backup mode: %s\n", g.vmid, g.kind, status, mode)
}

func finishedLine(g *guest, job sites.BackupJob) string {
	return fmt.Sprintf("INFO: Finished Backup of VM %d (%s)\n", g.vmid, time.Time{}.Add(job.Each).Format(time.TimeOnly))
}

func (k *week) addEarlierBackup(n *node, job sites.BackupJob, start time.Duration) {
	t := jobTask(job, start)
	t.status = "OK"
	t.end = start
	for _, g := range k.guestsOf(n, job) {
		t.log += startingLines(g, job) + finishedLine(g, job)
		t.end += job.Each
	}
	n.tasks = append(n.tasks, t)
}

// runJob saves the guests of a node one after the other, in one task.
func (k *week) runJob(n *node, job sites.BackupJob) {
	guests := k.guestsOf(n, job)
	if !k.schedules || !n.on || !n.serves(unitScheduler) || guests == nil {
		return
	}
	k.note("the job %s runs on %s", job.ID, n.name)
	k.backsUp[n] = true
	status := "OK"
	own := len(n.tasks)
	n.tasks = append(n.tasks, jobTask(job, k.now))
	inTurn(guests, func(g *guest, next func()) {
		n.tasks[own].log += startingLines(g, job)
		if g == k.unsavable {
			n.tasks[own].log += fmt.Sprintf("ERROR: Backup of VM %d failed - job failed with err -5 - Input/output error\n", g.vmid)
			status = "job errors"
			next()
			return
		}
		k.save(g, job, func() {
			n.tasks[own].log += finishedLine(g, job)
			next()
		})
	}, func() {
		k.backsUp[n] = false
		n.tasks[own].status = status
		n.tasks[own].end = k.now
		n.taskChanges++
		if job.VMIDs == nil {
			k.extra[job.Storage] += k.storageNamed(job.Storage).Garbage / float64(len(k.nodes))
		}
	})
}

// save follows the plugins of PVE::VZDump. In mode stop, a VM runs again at once, and a container only at the end. Only the shutdown
// of the VM is a task. A VM that is off gets a QEMU process for the time of its backup.
func (k *week) save(g *guest, job sites.BackupJob, done func()) {
	g.lock = "backup"
	switch stops := g.running && job.Mode == "stop"; {
	case stops && g.kind == pve.KindVM:
		k.after(4*tick, func() { k.shutDown(g) })
		k.after(6*tick, func() { k.run(g) })
	case stops:
		g.running = false
	case !g.running && g.kind == pve.KindVM:
		k.run(g)
	}
	k.after(job.Each, func() {
		if g.wanted && !g.running {
			k.run(g)
		}
		g.running = g.wanted
		g.lock = ""
		done()
	})
}

func (k *week) collectGarbage() {
	for _, s := range k.site.Storages {
		if s.Garbage > 0 {
			k.extra[s.ID] = s.Garbage // the chunks of the last day stay
		}
	}
}

// A replica is the state of a replication job.
type replica struct {
	synced, tried, due time.Duration
	fails              int
	broken             bool
}

// replicate follows PVE::ReplicationState: a job waits 5, 10 and 15 minutes after its first failures, and then 30. It is not tried again
// while its target is offline.
func (k *week) replicate() {
	const interval = 15 * time.Minute
	for g, r := range k.replicas {
		if k.now < r.due || !k.writes(g.node) || !g.node.serves(unitScheduler) || k.waitsForTarget(g) {
			continue
		}
		k.changes++
		r.tried = k.now
		if k.otherNode(g.node).on && !r.broken {
			r.synced = k.now
			r.fails = 0
			r.due = k.now.Truncate(interval) + interval
		} else {
			r.fails++
			r.due = k.now + 30*time.Minute
			if r.fails <= 3 {
				r.due = k.now + time.Duration(r.fails)*5*time.Minute
			}
		}
	}
}

func (k *week) waitsForTarget(g *guest) bool {
	return k.replicas[g].fails > 0 && !k.otherNode(g.node).inRing
}

func (k *week) otherNode(n *node) *node { return k.nodes[n.id%len(k.nodes)] }
