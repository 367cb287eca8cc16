package chaos

import (
	"slices"
	"time"
)

const (
	migrationTime = 4 * tick
	// stampLasts is the time for which an exporter reports when a VM has left its node, or has arrived.
	stampLasts = 10 * time.Minute
	// longPause is the time for which a VM does not answer in a bad migration.
	longPause = 8 * time.Second

	pausedByMigration = "paused after its migration"
)

const (
	migrationStalls kind = "migration does not end"
	migrationFailed kind = "migration failed"
	migrationPaused kind = "long pause in a migration"
)

func (g *guest) migrateTask() string {
	if g.kind == "lxc" {
		return "vzmigrate"
	}
	return "qmigrate"
}

// A stamp is a VM that has stopped on a node because of its migration, or has begun to run there.
type stamp struct {
	guest   *guest
	arrived bool
	at      time.Duration
	pause   time.Duration // that the node has measured
}

func (w *world) stamp(n *node, s stamp) {
	n.stamps = append(n.stamps, s)
	w.changes++
	w.after(stampLasts, func() {
		n.stamps = slices.DeleteFunc(n.stamps, func(old stamp) bool { return old == s })
		w.changes++
	})
}

// migrate moves a guest: a VM while it runs, a container with a restart. It fails if the target is lost.
func (w *world) migrate(g *guest, to *node, done func(ok bool)) {
	from := g.node
	g.busy = true
	restarts := g.kind == "lxc" && g.running
	if restarts {
		from.tasks = append(from.tasks, task{kind: g.migrateTask(), vmid: g.vmid, start: w.now})
		w.stopAndLock(g, "migrate")
	} else {
		g.lock = "migrate"
	}

	copied := w.now + g.copyTime
	var finish func()
	finish = func() {
		copies := w.now < copied || w.hasFor(g, migrationStalls)
		if (g.running || restarts) && copies && w.canMigrate(from, to) {
			w.afterOn(from, tick, finish)
			return
		}
		g.busy = false
		g.lock = ""
		if g.node != from {
			return
		}

		hasMoved := w.handOver(g, to)
		if restarts { // after a failure, on its old node
			w.start(g)
		}
		done(hasMoved)
	}
	w.afterOn(from, migrationTime, finish)
}

// stopAndLock begins the migration of a container, or a rollback. Proxmox VE stops the guest without a task for that, and locks it only
// afterwards.
func (w *world) stopAndLock(g *guest, lock string) {
	g.running = false
	g.excused = true
	w.afterOn(g.node, tick, func() { g.lock = lock })
}

func (w *world) canMigrate(from, to *node) bool {
	return w.writes(from) && to.reachable() && reaches(from, to) && !to.leaving && to.lrmMode != "restart"
}

// handOver ends a migration, and returns whether it has worked.
func (w *world) handOver(g *guest, to *node) bool {
	from := g.node
	w.after(time.Hour+tick, func() { w.changes++ }) // the exporter stops reporting its task
	if !w.canMigrate(from, to) || g.cannotMove {
		w.endMigration(g, "migration aborted")
		w.holdCondition(subject{kind: migrationFailed, node: from}, 9*time.Minute)
		return false
	}
	w.endMigration(g, "OK")
	g.node = to
	g.halted = "" // Proxmox VE resumes it
	g.failedHere = 0
	if g.running {
		w.endTask(to, "qmstart", g, "OK")
		w.stampPause(g, from)
	}
	return true
}

// runningMigration returns the task that moves a guest now, or nil. For a VM, only the demo lists such a task before its end.
func (g *guest) runningMigration() *task {
	for i, t := range g.node.tasks {
		if t.kind == g.migrateTask() && t.vmid == g.vmid && t.status == "" {
			return &g.node.tasks[i]
		}
	}
	return nil
}

func (w *world) endMigration(g *guest, status string) {
	t := g.runningMigration()
	if t == nil {
		w.endTask(g.node, g.migrateTask(), g, status)
		return
	}
	t.status = status
	t.end = w.now
	g.node.taskChanges++
}

func (w *world) stampPause(g *guest, from *node) {
	pause := time.Second
	if g.pausesLong {
		pause = longPause
		w.holdCondition(subject{kind: migrationPaused, guest: g}, 9*time.Minute)
	}
	w.stamp(from, stamp{guest: g, at: w.now - pause, pause: pause})
	if !g.staysPaused {
		w.stamp(g.node, stamp{guest: g, arrived: true, at: w.now})
	}
}

// movableVM returns a VM that can be migrated, or nil.
func (w *world) movableVM(e event) *guest {
	return w.pickGuest(e, func(g *guest) bool { return w.isPlainVM(g) && w.targetFor(g) != nil })
}

// migrateWith migrates a VM while one of its flags is set.
func (w *world) migrateWith(g *guest, flag *bool, done func(ok bool)) {
	w.note("%s %s is moved from %s to %s", g.id(), g.name, g.node.name, w.targetFor(g).name)
	*flag = true
	w.after(migrationTime+tick, func() { *flag = false })
	w.migrate(g, w.targetFor(g), done)
}

func (w *world) pausedAfterMigration(e event) {
	g := w.movableVM(e)
	if g == nil {
		return
	}
	w.migrateWith(g, &g.staysPaused, func(ok bool) {
		if ok && g.running {
			w.halt(e, g, pausedByMigration)
		}
	})
}

func (w *world) pauseInMigration(e event) {
	if g := w.movableVM(e); g != nil {
		w.migrateWith(g, &g.pausesLong, func(bool) {})
	}
}

// failMigrations lets up to four attempts of a migration fail.
func (w *world) failMigrations(e event) {
	g := w.movableVM(e)
	if g == nil {
		return
	}
	for i := range 1 + e.pick%4 {
		w.afterOn(g.node, time.Duration(i)*2*time.Minute, func() {
			if w.isPlainVM(g) && !g.busy && g.lock == "" && w.targetFor(g) != nil {
				w.migrateWith(g, &g.cannotMove, func(bool) {})
			}
		})
	}
}

func (w *world) stallMigration(e event) {
	if g := w.movableVM(e); g != nil {
		w.holdCondition(subject{kind: migrationStalls, guest: g}, e.lasts)
		w.move(g)
	}
}

// moveAndBack moves a VM to another node, and soon back. In half of the cases, the exporter of that node is being updated.
func (w *world) moveAndBack(e event) {
	g := w.movableVM(e)
	if g == nil {
		return
	}
	home, away := g.node, w.targetFor(g)
	if e.pick%2 == 0 && away.exporterRuns {
		w.hold(event{lasts: 4 * time.Minute}, &away.exporterOff, "the exporter on "+away.name+" is down")
	}
	w.note("%s %s is moved from %s to %s", g.id(), g.name, home.name, away.name)
	w.move(g)
	w.afterOn(away, 2*time.Minute, func() {
		if g.node == away && w.isPlainVM(g) && !g.busy && g.lock == "" && w.writes(home) && !home.planned {
			w.note("%s is moved back", g.id())
			w.migrate(g, home, func(bool) {})
		}
	})
}
