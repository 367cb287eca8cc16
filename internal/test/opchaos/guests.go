package opchaos

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// A guest is a VM or a container.
type guest struct {
	guestShape
	vmid    int
	node    *node  // that has its configuration
	only    *node  // its HA rule allows no other node; may be nil
	lock    string // in its configuration
	haState string // in resources.cfg; "" without HA

	maxRestart, maxRelocate int // in resources.cfg

	running   bool
	wasOff    bool          // since the beginning
	dueAtBoot bool          // its node has booted as usual with onboot set, and Quorate had not switched it off
	prelaunch bool          // vzdump has started QEMU for a VM that is off
	askedAt   time.Duration // first request to shut down since its start; 0 without one
	shutsDown *activity     // inside of the guest
	flock     *task         // holds the lock file of its configuration
	reported  string        // status that pvestatd has sent

	// Faults.
	cannotStart, cannotMigrate bool

	guestHistory
}

// Times of Proxmox VE.
const (
	flockTimeout   = 10 * time.Second
	apiStopTimeout = 60 * time.Second // of a shutdown without a timeout, and of HA
	stopallTimeout = 180 * time.Second
	storageTimeout = 20 * time.Second
	guestBootTime  = 15 * time.Second
)

func (w *world) guest(vmid int) *guest {
	return find(w.guests, func(g *guest) bool { return g.vmid == vmid })
}

func (g *guest) kind() string {
	if g.container {
		return "lxc"
	}
	return "qemu"
}

func (g *guest) sidType() string {
	if g.container {
		return "ct"
	}
	return "vm"
}

func (g *guest) sid() string { return fmt.Sprintf("%s:%d", g.sidType(), g.vmid) }

func (g *guest) status() string {
	if g.running || g.prelaunch {
		return "running"
	}
	return "stopped"
}

func (g *guest) configFile() string {
	dir := "qemu-server"
	if g.container {
		dir = "lxc"
	}
	return fmt.Sprintf("%s/nodes/%s/%s/%d.conf", etcPVE, g.node.name, dir, g.vmid)
}

// timeout is the time that the guest has for its shutdown.
func (g *guest) timeout() time.Duration {
	if g.down > 0 {
		return g.down
	}
	return stopallTimeout
}

func (g *guest) checkLock() error {
	if g.lock != "" {
		return fmt.Errorf("VM is locked (%s)", g.lock)
	}
	return nil
}

// storageWorks reports whether the guest can read and write.
func (w *world) storageWorks(g *guest) bool { return g.storage != cephStorage || w.ceph.serves() }

// guestTask starts a task with the lock file of a guest.
func (w *world) guestTask(g *guest, verb string, work func(*activity, *task) error) *task {
	kind := "qm" + verb
	if g.container {
		kind = "vz" + verb
	} else if verb == "migrate" {
		kind = "qmigrate"
	}
	n := g.node
	return w.startTask(n, kind, fmt.Sprint(g.vmid), func(a *activity, t *task) error {
		if !a.within(flockTimeout, func() bool { return g.flock == nil || !g.flock.worker.runs() }) {
			return fmt.Errorf("can't lock file '/var/lock/qemu-server/lock-%d.conf' - got timeout", g.vmid)
		}
		if g.node != n {
			return errors.New("the configuration file does not exist")
		}
		g.flock = t
		return work(a, t)
	})
}

// startGuest starts a task that starts a guest.
func (w *world) startGuest(g *guest, by actor) *task {
	return w.guestTask(g, "start", func(a *activity, _ *task) error {
		if err := g.checkLock(); err != nil {
			return err
		}
		switch {
		case g.status() == "running":
			return fmt.Errorf("VM %d already running", g.vmid)
		case !a.within(storageTimeout, func() bool { return w.storageWorks(g) }):
			return errors.New("start failed: rbd: got timeout")
		case g.cannotStart, g.passthrough && g.node.id != g.home:
			return errors.New("start failed: QEMU exited with code 1")
		}
		a.sleep(time.Second)
		w.guestStarted(g, by)
		return nil
	})
}

// A stopRequest are the parameters of a shutdown.
type stopRequest struct {
	timeout         time.Duration
	force, skipLock bool
	by              actor
}

// shutDownGuest starts a task that asks a guest to shut down.
func (w *world) shutDownGuest(g *guest, r stopRequest) *task {
	return w.guestTask(g, "shutdown", func(a *activity, _ *task) error {
		if g.status() != "running" {
			return nil
		}
		if err := g.checkLock(); err != nil && !r.skipLock {
			return err
		}
		return w.awaitShutdown(a, g, r)
	})
}

// awaitShutdown presses the power button of a guest, and waits for it.
func (w *world) awaitShutdown(a *activity, g *guest, r stopRequest) error {
	if g.prelaunch {
		if !r.force {
			return errors.New("VM is paused - cannot shutdown")
		}
		g.prelaunch = false
		return nil
	}
	w.pressPowerButton(g, r.by)
	switch {
	case a.within(r.timeout, func() bool { return !g.running }):
	case r.force:
		w.guestKilled(g, killedAtTimeout, r.by)
	default:
		return errors.New("VM quit/powerdown failed - got timeout")
	}
	return nil
}

// pressPowerButton begins the shutdown inside of a guest. It goes on without its task, but only while its storage works.
// A VM that is still booting does not notice the button.
func (w *world) pressPowerButton(g *guest, by actor) {
	if !g.running || g.shutsDown.runs() {
		return
	}
	w.guestAsked(g, by)
	if !g.container && w.now-g.startedAt < guestBootTime {
		return
	}
	g.shutsDown = w.spawn(nil, func(a *activity) {
		for spent := time.Duration(0); spent < g.stopTime; spent += time.Second { // a fault can change stopTime at any time
			a.sleep(time.Second)
			a.until(func() bool { return w.storageWorks(g) })
		}
		w.guestStopped(g)
	})
}

// stopGuest starts a task that ends the process of a guest. With overrule, it first cancels the shutdown tasks of the guest.
func (w *world) stopGuest(g *guest, skipLock, overrule bool, by actor) *task {
	for _, t := range w.tasks {
		if overrule && t.id == fmt.Sprint(g.vmid) && (t.kind == "qmshutdown" || t.kind == "vzshutdown") {
			w.cancelTask(t)
		}
	}
	return w.guestTask(g, "stop", func(*activity, *task) error {
		if err := g.checkLock(); err != nil && !skipLock && g.status() == "running" {
			return err
		}
		g.prelaunch = false
		w.guestKilled(g, killedByStop, by)
		return nil
	})
}

func (w *world) killGuests(n *node, cause killCause) {
	for _, g := range w.guests {
		if g.node == n {
			g.prelaunch = false
			w.guestKilled(g, cause, byNode)
		}
	}
}

// migrateGuest starts a migration. A container restarts.
func (w *world) migrateGuest(g *guest, to *node, timeout time.Duration, by actor) *task {
	return w.guestTask(g, "migrate", func(a *activity, t *task) error {
		from := g.node
		reachable := func() bool { return to.ssh && to.pmxcfs && w.quorate(from) }
		if err := g.checkLock(); err != nil {
			return err
		}
		switch {
		case !reachable():
			return errors.New("migration aborted: can't connect to destination address using public key")
		case g.passthrough && g.running:
			a.sleep(3 * time.Second)
			return errors.New("migration aborted: can't migrate VM which uses local devices: hostpci0")
		}
		restart := g.container && g.running
		if restart {
			if err := w.awaitShutdown(a, g, stopRequest{timeout: timeout, force: true, by: byMigration}); err != nil {
				return err
			}
		}
		g.lock = "migrate"
		g.flock = nil
		t.cleanUp = func() {
			if w.quorate(from) {
				g.lock = ""
			}
			if restart && g.lock == "" && g.node == from { // PVE::LXC::Migrate, final_cleanup
				w.startGuest(g, byMigration)
			}
		}
		live := g.running
		aborted := func() bool { return !reachable() || g.node != from || g.running != live }
		if a.within(g.migrationTime, aborted) || g.cannotMigrate && live {
			return errors.New("migration problems")
		}
		w.note("%s moves from %s to %s (%s)", g.sid(), from.name, to.name, by)
		w.checkRoom(g, to, by)
		g.node = to
		t.cleanUp = nil
		if restart { // the source runs `pct unlock` on the target (PVE::LXC::Migrate, final_cleanup)
			a.sleep(time.Second)
			if !to.ssh || !w.quorate(to) {
				return errors.New("migration problems")
			}
		}
		g.lock = ""
		if restart {
			start := w.startGuest(g, byMigration)
			a.until(func() bool { return !start.worker.runs() })
			if !g.running {
				return errors.New("migration problems")
			}
		}
		return nil
	})
}

// backUp starts vzdump for a guest. It starts QEMU for a VM that is off.
func (w *world) backUp(g *guest, lasts time.Duration) {
	w.startTask(g.node, "vzdump", fmt.Sprint(g.vmid), func(a *activity, t *task) error {
		if err := g.checkLock(); err != nil {
			return err
		}
		if !w.quorate(t.node) || g.node != t.node || g.flock != nil && g.flock.worker.runs() {
			return errors.New("job errors")
		}
		g.lock = "backup"
		g.prelaunch = !g.running && !g.container
		t.cleanUp = func() {
			g.prelaunch = false
			g.lockRemains = t.node.remounts
			if w.quorate(t.node) {
				g.lock = ""
			}
		}
		if a.within(lasts, func() bool { return !g.container && g.status() != "running" }) {
			return errors.New("job errors")
		}
		return nil
	})
}

// startupGroups returns guests of a node by their startup order. Without a list of VMIDs, HA guests are left out.
func (w *world) startupGroups(n *node, vmids []int, is func(*guest) bool) (groups [][]*guest) {
	var all []*guest
	for _, g := range w.guests {
		if g.node == n && is(g) && (vmids == nil && !w.haManages(g) || slices.Contains(vmids, g.vmid)) {
			all = append(all, g)
		}
	}
	slices.SortStableFunc(all, func(a, b *guest) int { return a.place() - b.place() })
	for i, g := range all {
		if i == 0 || g.place() != all[i-1].place() {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], g)
	}
	return groups
}

// place is the position in the startup order. Guests without an order are the last ones.
func (g *guest) place() int {
	if g.order == 0 {
		return 1 << 30
	}
	return g.order
}

func allEnded(tasks []*task) func() bool {
	return func() bool { return !slices.ContainsFunc(tasks, func(t *task) bool { return !t.ended() }) }
}

// startAll is the task startall. It succeeds also if guests do not start.
func (w *world) startAll(n *node, vmids []int, force bool, by actor) *task {
	return w.startTask(n, "startall", "", func(a *activity, _ *task) error {
		a.until(func() bool { return w.quorate(n) })
		backs := find(w.tasks, func(t *task) bool { return t.node == n && t.kind == "vzdump" && t.worker.runs() })
		for _, g := range w.guests {
			if g.node == n && g.lock == "backup" && backs == nil {
				g.lock = ""
			}
		}
		for _, group := range w.startupGroups(n, vmids, func(g *guest) bool { return force || g.onBoot }) {
			var workers []*task
			for _, g := range group {
				if !w.quorate(n) {
					return errNoQuorum
				}
				if g.status() == "running" || g.node != n {
					continue
				}
				workers = append(workers, w.requestStart(g, by))
				a.sleep(g.startDelay())
			}
			a.until(allEnded(workers))
		}
		return nil
	})
}

func (g *guest) startDelay() time.Duration {
	if g.up == 0 && !g.container {
		return 3 * time.Second
	}
	return g.up
}

// stopAll is the task stopall. It succeeds also if guests do not stop.
func (w *world) stopAll(n *node, vmids []int, r stopRequest) *task {
	return w.startTask(n, "stopall", "", func(a *activity, _ *task) error {
		for _, group := range slices.Backward(w.startupGroups(n, vmids, func(*guest) bool { return true })) {
			var workers []*task
			for _, g := range group {
				own := r
				if g.down > 0 {
					own.timeout = g.down
				}
				if g.status() == "running" && g.node == n {
					workers = append(workers, w.requestShutdown(g, own))
				}
			}
			a.until(allEnded(workers))
		}
		return nil
	})
}

// requestStart is the call of the API. For an HA guest, it only changes the requested state.
func (w *world) requestStart(g *guest, by actor) *task {
	if !w.haManages(g) {
		return w.startGuest(g, by)
	}
	return w.startTask(g.node, "hastart", fmt.Sprint(g.vmid), func(_ *activity, t *task) error {
		return w.setHAState(t.node, g, "started")
	})
}

// requestShutdown is the call of the API. For an HA guest, it only sends a command to the HA manager.
func (w *world) requestShutdown(g *guest, r stopRequest) *task {
	if !w.haManages(g) {
		return w.shutDownGuest(g, r)
	}
	return w.startTask(g.node, "hastop", fmt.Sprint(g.vmid), func(_ *activity, t *task) error {
		return w.queueCommand(t.node, crmCommand{verb: "stop", guest: g, timeout: r.timeout})
	})
}
