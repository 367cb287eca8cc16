package chaos

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
)

// A DemoFault is a fault that a person can choose. Names and arguments are those of the lab.
type DemoFault struct {
	Name, Args, Help string
	// begin makes the fault. Each job that it gives to the world with the delay never is a part of the repair.
	begin func(d *Demo, args []string) error
}

// Usage returns the name and the arguments.
func (f DemoFault) Usage() string { return strings.TrimSpace(f.Name + " " + f.Args) }

// DemoFaults returns all faults of a Demo.
func DemoFaults() []DemoFault {
	return []DemoFault{
		incidentFault(incidents.QuorumLost, (*Demo).loseQuorum),
		incidentFault(incidents.PGsDegraded, (*Demo).degradePGs),
		incidentFault(incidents.FailoverFailed, (*Demo).failFailover),
		incidentFault(incidents.MigrationStuck, (*Demo).startStuckMigration),
		{"node-down", "NODE", "Cut the power of a node.", onNode(func(w *world, n *node) { w.cutPower(n, never) })},
		{"link-down", "NODE LINK", "Cut a corosync link of a node. Only link 1 is simulated.", (*Demo).cutLink},
		{"corosync-kill", "NODE", "Kill corosync on a node. The watchdog resets a node with HA guests.", onNode(killCorosync)},
		{"osd-down", "OSD", "Kill an OSD.", (*Demo).killOSD},
		{"host-down", "NODE", "Kill all OSDs of a node.", (*Demo).killOSDs},
		{"mon-quorum-lost", "", "Kill two of the three Ceph monitors.", func(d *Demo, _ []string) error { return d.kill(d.week.ceph.mons[1:]) }},
		{"mgr-down", "", "Kill all Ceph managers.", func(d *Demo, _ []string) error { return d.kill(d.week.ceph.mgrs) }},
		{"full", "", "Fill an OSD, so that Ceph blocks writes.", inWorld(func(w *world) { w.holdCondition(subject{kind: osdFull}, never) })},
		{"qemu-killed", "VMID", "Kill the process of a guest.", (*Demo).killGuest},
	}
}

func inWorld(do func(*world)) func(*Demo, []string) error {
	return func(d *Demo, _ []string) error {
		do(d.week.world)
		return nil
	}
}

func onNode(do func(*world, *node)) func(*Demo, []string) error {
	return func(d *Demo, args []string) error {
		n, err := d.findNode(args[0])
		if err != nil {
			return err
		}
		do(d.week.world, n)
		return nil
	}
}

func killCorosync(w *world, n *node) {
	w.hold(event{lasts: never}, &n.corosyncOff, "corosync has crashed on "+n.name)
}

// kill refuses a daemon of another fault, because the repair of one fault would also end the other.
func (d *Demo) kill(all []*daemon) error {
	if dead := where(all, func(o *daemon) bool { return o.failed }); dead != nil {
		return fmt.Errorf("another fault has already killed %s: run `bin/quorate-lab heal` first", dead[0].name)
	}
	for _, o := range all {
		d.week.hold(event{lasts: never}, &o.failed, o.name+" has failed")
	}
	return nil
}

func (d *Demo) killOSDs(args []string) error {
	n, err := d.findNode(args[0])
	if err != nil {
		return err
	}
	return d.kill(where(d.week.ceph.osds, func(o *daemon) bool { return o.node == n }))
}

func (d *Demo) killOSD(args []string) error {
	all := d.week.ceph.osds
	found := where(all, func(o *daemon) bool { return o.name == args[0] || o.name == "osd."+args[0] })
	if found == nil {
		return fmt.Errorf("the demo has no OSD %q: use 0 to %d", args[0], len(all)-1)
	}
	return d.kill(found)
}

func (d *Demo) cutLink(args []string) error {
	n, err := d.findNode(args[0])
	if err != nil {
		return err
	}
	if args[1] != "1" {
		return errors.New("the simulated demo can cut only link 1")
	}
	d.week.countLinkDown(n, 1)
	d.week.hold(event{lasts: never}, &n.linkOff, "link 1 of "+n.name+" is down")
	return nil
}

func (d *Demo) killGuest(args []string) error {
	g, err := d.findGuest(args[0])
	if err != nil {
		return err
	}
	g.running = false
	g.diedAt = d.week.now
	d.week.after(never, func() { d.week.startByHand(g) })
	return nil
}

// A StartedFault is a fault that was not repaired yet.
type StartedFault struct {
	Text  string // its name and its arguments
	Since time.Time
}

type activeFault struct {
	StartedFault
	name    string
	repairs []job
}

// ErrFaultIsActive means that a fault was made before, and is not repaired.
var ErrFaultIsActive = errors.New("this fault is already active")

// Inject makes a fault, which lasts until Heal.
func (d *Demo) Inject(name string, args ...string) error {
	found := where(DemoFaults(), func(f DemoFault) bool { return f.Name == name })
	text := strings.Join(append([]string{name}, args...), " ")
	switch {
	case found == nil:
		return fmt.Errorf("the simulated demo has no fault %q: `bin/quorate-lab faults` lists its faults", name)
	case len(args) != len(strings.Fields(found[0].Args)):
		return fmt.Errorf("wrong number of arguments: write `fault %s`", found[0].Usage())
	case slices.ContainsFunc(d.faults, func(f activeFault) bool { return f.Text == text }):
		return ErrFaultIsActive
	}
	w := d.week.world
	if err := found[0].begin(d, args); err != nil {
		return err
	}

	isRepair := func(j job) bool { return j.at == w.now+never }
	d.faults = append(d.faults, activeFault{StartedFault{text, d.clock.now}, name, where(w.jobs, isRepair)})
	w.jobs = slices.DeleteFunc(w.jobs, isRepair)
	return nil
}

// Faults returns the active faults, the oldest first.
func (d *Demo) Faults() (all []StartedFault) {
	for _, f := range d.faults {
		all = append(all, f.StartedFault)
	}
	return all
}

// Heal repairs the faults with these names or texts. Without names, it repairs all.
func (d *Demo) Heal(names ...string) error {
	if text := strings.Join(names, " "); slices.ContainsFunc(d.faults, func(f activeFault) bool { return f.Text == text }) {
		names = []string{text} // it was typed without quotes
	}
	for _, name := range names {
		if !slices.ContainsFunc(d.faults, func(f activeFault) bool { return name == f.name || name == f.Text }) {
			return fmt.Errorf("the fault %q is not active: `bin/quorate-lab status` lists the active faults", name)
		}
	}
	var left []activeFault
	for _, f := range d.faults {
		if len(names) > 0 && !slices.Contains(names, f.name) && !slices.Contains(names, f.Text) {
			left = append(left, f)
			continue
		}
		for _, repair := range f.repairs {
			repair.do()
		}
	}
	d.faults = left
	return nil
}
