package chaos

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/incidents"
)

const (
	healFirst = "run `bin/quorate-lab heal`, wait a minute, and try again"
	stuckVM   = "111"
)

// incidentFault returns a fault that chooses its own nodes and guests.
func incidentFault(name string, begin func(*Demo) error) DemoFault {
	return DemoFault{Name: name, Help: incidents.Named(name).Help, begin: func(d *Demo, _ []string) error { return begin(d) }}
}

// loseQuorum leaves fewer than half of the nodes on.
func (d *Demo) loseQuorum() error {
	k := d.week
	powered := where(k.nodes, func(n *node) bool { return !n.unpowered })
	survivors := (len(k.nodes) - 1) / 2
	if len(powered) <= survivors {
		return errors.New("most nodes are already off: " + healFirst)
	}

	for _, n := range powered[survivors:] {
		k.cutPower(n, never)
	}
	return nil
}

// degradePGs kills the OSDs of pve3. That node is off when the demo begins, so the loss of other OSDs would make PGs inactive.
func (d *Demo) degradePGs() error {
	k := d.week
	n := k.nodeNamed("pve3")
	if down := where(k.ceph.osds, func(o *daemon) bool { return o.node != n && (o.failed || !o.node.on) }); down != nil {
		return fmt.Errorf("%s is already down: %s", down[0].name, healFirst)
	}
	if len(k.nodes) > poolSize && slices.ContainsFunc(k.ceph.osds, func(o *daemon) bool { return !o.in }) {
		return errors.New("the data of pve3 has already moved to other nodes: " + healFirst)
	}
	if err := d.kill(where(k.ceph.osds, func(o *daemon) bool { return o.node == n })); err != nil {
		return err
	}

	// With more than three nodes, Ceph would make new copies before the alert fires.
	k.hold(event{lasts: never}, &k.ceph.keepsOSDsIn, "the monitors mark no OSD out")
	return nil
}

// failFailover lets each start of an HA VM fail, and cuts the power of its node.
func (d *Demo) failFailover() error {
	k := d.week
	g, err := d.chooseHAVM()
	if err != nil {
		return err
	}

	if !g.node.unpowered {
		k.cutPower(g.node, never)
	}
	k.hold(event{lasts: never}, &g.broken, g.id()+" cannot start")
	k.after(never, func() {
		// Starts that have failed before the repair can still lead to the state "error".
		k.when(func() bool { return g.running || g.haState == "error" }, func() { k.startByHand(g) })
	})
	return nil
}

// chooseHAVM returns a VM that waits for its failover, as when the demo begins. Else it returns one of the last node that has one.
func (d *Demo) chooseHAVM() (*guest, error) {
	k := d.week
	vms := where(k.guests, func(g *guest) bool { return g.ha && g.kind == pve.KindVM })
	if waiting := where(vms, func(g *guest) bool { return g.node.unpowered }); waiting != nil && k.quorate {
		return waiting[0], nil
	}
	if away := where(k.nodes, func(n *node) bool { return !k.writes(n) }); away != nil {
		return nil, fmt.Errorf("this fault needs all nodes, but %s is offline or has no quorum: %s", away[0].name, healFirst)
	}

	for _, n := range slices.Backward(k.nodes) {
		for _, g := range vms {
			if g.node == n && g.works() && !g.busy {
				return g, nil
			}
		}
	}
	return nil, errors.New("no VM runs under HA: " + healFirst)
}

// startStuckMigration starts a migration that ends only after the repair.
func (d *Demo) startStuckMigration() error {
	k := d.week
	g, err := d.findGuest(stuckVM)
	if err != nil {
		return fmt.Errorf("VM %s does not run, or has a running task: %s", stuckVM, healFirst)
	}
	to := k.targetFor(g)
	if to == nil {
		return errors.New("no other node has quorum and access to Ceph: " + healFirst)
	}

	if _, err := d.Migrate(stuckVM, to.name); err != nil {
		return err
	}
	d.migrations[len(d.migrations)-1].stuck = true
	k.holdCondition(subject{kind: migrationStalls, guest: g}, never)
	return nil
}
