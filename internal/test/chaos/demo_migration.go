package chaos

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/qemu"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	demoCopyTime   = time.Minute
	demoDowntime   = 48 * time.Millisecond
	demoResumeWait = 310 * time.Millisecond
	// dirtyShare is the part of the throughput that the guest writes again.
	dirtyShare = 0.4
)

// A demoMigration is a live migration with the numbers that QEMU and the task log have.
type demoMigration struct {
	guest    *guest
	from, to *node
	memory   float64 // in bytes
	task     int     // index in the tasks of from
	stuck    bool    // the guest writes its memory again as fast as it is sent
	ended    bool
	logged   time.Duration // since the start
}

// Migrate starts the live migration of a VM, and returns a sentence about it.
func (d *Demo) Migrate(guest, target string) (string, error) {
	k := d.week
	g, err := d.findGuest(guest)
	if err != nil {
		return "", err
	}
	to, err := d.findNode(target)
	switch {
	case err != nil:
		return "", err
	case g.kind != pve.KindVM:
		return "", fmt.Errorf("%s (%s) is a container, which cannot migrate live: choose a VM", g.haID, g.name)
	case g.node == to:
		return "", fmt.Errorf("%s (%s) is already on %s: choose another node", g.haID, g.name, to.name)
	case !k.canMigrate(g.node, to) || !k.canStart(to):
		return "", fmt.Errorf("%s and %s need quorum and access to Ceph: run `bin/quorate-lab heal`, and wait a minute", g.node.name, to.name)
	}
	memory := memoryOf(k.described[g])
	m := &demoMigration{guest: g, from: g.node, to: to, memory: float64(memory), task: len(g.node.tasks)}
	d.migrations = append(d.migrations, m)
	g.node.tasks = append(g.node.tasks, task{kind: g.migrateTask(), vmid: g.vmid, start: k.now})
	d.log(m, "starting migration of VM %d to node '%s' (%s)", g.vmid, to.name, addressOf(to))
	d.log(m, "starting online/live migration on unix:/run/qemu-server/%d.migrate", g.vmid)
	d.log(m, "migration downtime limit: 100 ms")
	d.log(m, "start migrate command to unix:/run/qemu-server/%d.migrate", g.vmid)
	d.clock.now = k.origin.Add(k.now + rulesTime + time.Second) // collectors repeat their last result while the clock stands still
	g.copyTime = demoCopyTime
	if g.ha {
		g.moveTo(to)
	}
	k.migrate(g, to, func(ok bool) { d.finishMigration(m, ok) })
	return fmt.Sprintf("%s (%s) migrates from %s to %s", g.haID, g.name, m.from.name, to.name), nil
}

func (m *demoMigration) ownTask() *task { return &m.from.tasks[m.task] }

func (m *demoMigration) runs() bool { return m.ownTask().status == "" }

// throughput is in bytes per second.
func (m *demoMigration) throughput() float64 {
	return m.memory / (1 - dirtyShare) / demoCopyTime.Seconds()
}

// log adds a line to the task log.
func (d *Demo) log(m *demoMigration, format string, args ...any) {
	t := m.ownTask()
	t.log += d.week.clock(t.start+m.logged).Format(time.DateTime) + " " + fmt.Sprintf(format, args...) + "\n"
}

// stepMigrations writes a line for each second of the running migrations, as PVE::QemuMigrate does.
func (d *Demo) stepMigrations() {
	for _, m := range where(d.migrations, (*demoMigration).runs) {
		d.week.changes++
		for m.ownTask().start+m.logged < d.week.now {
			m.logged += time.Second
			d.log(m, "migration active, transferred %s of %s VM-state, %s/s",
				pvesim.RenderBytes(m.throughput()*m.logged.Seconds()), pvesim.RenderBytes(m.memory), pvesim.RenderBytes(m.throughput()))
		}
	}
}

func (d *Demo) finishMigration(m *demoMigration, ok bool) {
	m.ended = true
	if m.guest.haState == "migrate" {
		m.guest.haState = "started"
	}
	m.guest.haTarget = nil
	duration := time.Time{}.Add(m.logged).Format(time.TimeOnly)
	if !ok {
		d.log(m, "ERROR: online migrate failure - aborting")
		d.log(m, "ERROR: migration aborted (duration %s)", duration)
		return
	}
	d.log(m, "average migration speed: %s/s - downtime %d ms", pvesim.RenderBytes(m.memory/m.logged.Seconds()), demoDowntime.Milliseconds())
	d.log(m, "migration status: completed")
	d.log(m, "migration finished successfully (duration %s)", duration)
}

func knownFloat(v float64) pve.Float { return pve.Float{V: v, Known: true} }

// qemuView adds the numbers of the migrations to what the model has.
func (d *Demo) qemuView(v viewpoint) qemu.View {
	view := v.qemuView()
	view.Results = map[qemu.Outcome]uint64{}
	for _, outcome := range qemu.Outcomes() {
		view.Results[outcome] = 0
	}
	for vmid, pause := range view.LongestPause {
		view.LongestPause[vmid] = demoDowntime
		view.SourceStopped[vmid] = view.SourceStopped[vmid].Add(pause - demoDowntime)
	}
	view.ResumeWait = map[int]time.Duration{}
	for vmid := range view.DestinationRunning {
		view.ResumeWait[vmid] = demoResumeWait
	}
	for _, m := range d.migrations {
		switch {
		case m.runs() && m.to == v.self:
			view.Arriving = append(view.Arriving, m.guest.vmid)
		case m.runs():
			if i := slices.IndexFunc(view.Running, func(r qemu.Running) bool { return r.VMID == m.guest.vmid }); i >= 0 {
				m.measure(&view.Running[i])
			}
		case m.ended && m.ownTask().end >= v.self.exporterStartedAt:
			m.count(v.self, &view.Counts)
		}
	}
	return view
}

func (m *demoMigration) measure(r *qemu.Running) {
	sent := m.throughput() * m.logged.Seconds()
	r.RAMTotal = knownFloat(m.memory)
	r.RAMTransferred = knownFloat(sent)
	r.RAMRemaining = knownFloat(m.memory - sent*(1-dirtyShare))
	r.Throughput = knownFloat(m.throughput())
	r.DirtyRate = knownFloat(m.throughput() * dirtyShare)
	r.Elapsed = knownFloat(m.logged.Seconds())
	r.ExpectedDowntime = knownFloat(0.1)
	r.Iterations = knownFloat(2)
	r.CPUThrottle = knownFloat(0)
	if m.stuck {
		r.RAMRemaining = knownFloat(m.memory - math.Mod(sent, m.memory))
		r.DirtyRate = r.Throughput
		r.Iterations = knownFloat(1 + math.Floor(sent/m.memory))
		r.ExpectedDowntime = knownFloat(m.memory / m.throughput())
	}
	if sent <= m.memory { // QEMU has no dirty rate in the first pass
		r.Iterations = knownFloat(1)
		r.RAMRemaining = knownFloat(m.memory - sent)
		r.DirtyRate = knownFloat(0)
		r.Converging = pve.Bool{}
	}
}

// count adds a migration that has ended to the totals of a node.
func (m *demoMigration) count(n *node, c *qemu.Counts) {
	result := qemu.Failed
	if m.ownTask().status == "OK" {
		result = qemu.Completed
	}
	if n == m.to {
		c.Results[qemu.Outcome{Direction: qemu.Incoming, Result: result}]++
	}
	if n != m.from {
		return
	}
	c.Results[qemu.Outcome{Direction: qemu.Outgoing, Result: result}]++
	c.TransferredBytes += m.throughput() * m.logged.Seconds()
	if result == qemu.Completed {
		c.Durations = append(c.Durations, m.logged)
		c.Downtimes = append(c.Downtimes, demoDowntime)
	}
}
