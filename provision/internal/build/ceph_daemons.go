package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// A DaemonSet describes the Ceph daemons of one kind: there is one on each of Nodes.
type DaemonSet struct {
	Kind   string // mon, mgr or mds
	Title  string
	Nodes  []string
	Active int // minimum number of active daemons
}

// daemonStep adds to the step s the functions that create a set of daemons and wait for them.
func daemonStep(e *op.Env, want DaemonSet, s engine.Step) engine.Step {
	s.Unused = len(want.Nodes) == 0
	s.Resume = e.Resume("cephcreate" + want.Kind)
	s.Plan = e.Plan(func(o *op.Op) ([]engine.Change, error) { return planDaemons(o, want) })
	s.Wait = e.Do(func(o *op.Op) error { return WaitForDaemons(o, want) })
	s.WaitInUse = e.DoAfter(func(o *op.Op, made []engine.Change) error {
		created := want
		created.Nodes = changedNodes(made)
		return WaitForDaemons(o, created)
	})
	return s
}

// changedNodes returns the node of each change, once.
func changedNodes(changes []engine.Change) (names []string) {
	for _, c := range changes {
		if !slices.Contains(names, c.Node) {
			names = append(names, c.Node)
		}
	}
	return names
}

func planDaemons(o *op.Op, want DaemonSet) ([]engine.Change, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil {
		return nil, err
	}
	existing := monitors
	if len(monitors) > 0 && want.Kind != "mon" {
		if existing, err = cephop.Daemons(o, node, want.Kind); err != nil {
			return nil, err
		}
	}

	var changes []engine.Change
	for _, n := range want.Nodes {
		if _, ok := existing[n]; ok {
			continue
		}
		c := engine.Change{
			Node: n, Path: want.Kind + "/" + n, To: "running", Action: engine.Create, Risk: engine.Low, Text: "create a Ceph " + want.Title,
			Do: o.Do(func(o *op.Op) error { return CreateDaemon(o, want, n) }),
		}
		getsFirstMonitor := len(monitors) == 0 && slices.Index(o.Want().Ceph.Monitors, n) == 0
		if want.Kind == "mgr" && getsFirstMonitor {
			c.Action = engine.Noop
			c.Risk = engine.Safe
			c.Text = "Proxmox VE creates this Ceph manager together with the first monitor"
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// CreateDaemon creates the daemon of a set on one node. After it has created a monitor, it waits for that monitor.
func CreateDaemon(o *op.Op, want DaemonSet, node string) error {
	path := "/nodes/" + node + "/ceph/" + want.Kind + "/" + node
	if want.Kind != "mon" {
		return o.Start(node, "POST", path, nil)
	}
	p, err := monitorParams(o, node)
	if err != nil {
		return err
	}
	if err := o.Start(node, "POST", path, p); err != nil {
		return err
	}
	want.Nodes = []string{node}
	return WaitForDaemons(o, want)
}

// WaitForDaemons waits until all daemons of the set are active or in standby, and at least want.Active daemons are active. A monitor counts
// as active if it is in quorum.
func WaitForDaemons(o *op.Op, want DaemonSet) error {
	first := want.Nodes[0]
	suspect := first // the node that the advice names
	err := o.Wait("the Ceph "+want.Title+" on "+strings.Join(want.Nodes, ", "), op.CephLimit, func(o *op.Op) (bool, string, error) {
		all, err := cephop.Daemons(o, first, want.Kind)
		if err != nil {
			return false, "", err
		}

		// The active manager can be one that the set lacks, such as that of the first monitor.
		active := 0
		for name, d := range all {
			counts := want.Kind != "mon" || slices.Contains(want.Nodes, name)
			if counts && isActive(d) {
				active++
			}
		}

		var missing []string
		for _, n := range want.Nodes {
			if d := all[n]; !isActive(d) && d.State != "standby" && !strings.HasPrefix(d.State, "up:") {
				missing = append(missing, n)
			}
		}

		if len(missing) > 0 {
			suspect = missing[0]
		}
		state := fmt.Sprintf("not running: %s; active: %d", strings.Join(missing, ", "), active)
		return len(missing) == 0 && active >= want.Active, state, nil
	})
	return op.Advise(err, suspect, "check `journalctl -u ceph-%s@%s` on this node", want.Kind, suspect)
}

func isActive(d pve.CephDaemon) bool {
	return d.Quorum.V || d.State == "active" || strings.HasPrefix(d.State, "up:active")
}
