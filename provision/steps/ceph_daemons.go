package steps

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/provision/engine"
)

// A daemonSet is one daemon of Ceph on each of some nodes.
type daemonSet struct {
	kind   string // mon, mgr or mds
	title  string
	nodes  []string
	active int // minimum number of active daemons
}

// daemonStep completes a step that creates a set of daemons, and waits for them.
func daemonStep(e *Env, want daemonSet, s engine.Step) engine.Step {
	s.Unused = len(want.nodes) == 0
	s.Resume = e.resume("cephcreate" + want.kind)
	s.Plan = e.plan(func(o *Op) ([]engine.Change, error) { return planDaemons(o, want) })
	s.Wait = e.do(func(o *Op) error { return waitForDaemons(o, want) })
	return s
}

func planDaemons(o *Op, want daemonSet) ([]engine.Change, error) {
	node, monitors, err := cephNode(o)
	if err != nil {
		return nil, err
	}
	existing := monitors
	if len(monitors) > 0 && want.kind != "mon" {
		if existing, err = daemons(o, node, want.kind); err != nil {
			return nil, err
		}
	}

	var changes []engine.Change
	for _, n := range want.nodes {
		if _, ok := existing[n]; ok {
			continue
		}
		c := engine.Change{
			Node: n, Path: want.kind + "/" + n, To: "running", Action: engine.Create, Risk: engine.Low, Text: "create a Ceph " + want.title,
			Do: o.do(func(o *Op) error { return createDaemon(o, want, n) }),
		}
		if want.kind == "mgr" && len(monitors) == 0 && slices.Index(o.want().Ceph.Monitors, n) == 0 {
			c.Action = engine.Noop
			c.Risk = engine.Safe
			c.Text = "Proxmox VE creates this Ceph manager together with the first monitor"
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func createDaemon(o *Op, want daemonSet, node string) error {
	path := "/nodes/" + node + "/ceph/" + want.kind + "/" + node
	if want.kind != "mon" {
		return o.start(node, "POST", path, nil)
	}
	p, err := monitorParams(o, node)
	if err != nil {
		return err
	}
	if err := o.start(node, "POST", path, p); err != nil {
		return err
	}
	want.nodes = []string{node}
	return waitForDaemons(o, want)
}

// waitForDaemons waits until all daemons are active or in standby, and at least some are active. A monitor is active if it is in
// quorum.
func waitForDaemons(o *Op, want daemonSet) error {
	first := want.nodes[0]
	err := o.wait("the Ceph "+want.title+" on "+strings.Join(want.nodes, ", "), cephLimit, func(o *Op) (bool, string, error) {
		all, err := daemons(o, first, want.kind)
		if err != nil {
			return false, "", err
		}

		active := 0
		var missing []string
		for _, n := range want.nodes {
			switch d := all[n]; {
			case d.Quorum.V, d.State == "active", strings.HasPrefix(d.State, "up:active"):
				active++
			case d.State == "standby", strings.HasPrefix(d.State, "up:"):
			default:
				missing = append(missing, n)
			}
		}

		state := fmt.Sprintf("not running: %s; active: %d", strings.Join(missing, ", "), active)
		return len(missing) == 0 && active >= want.active, state, nil
	})
	return advise(err, first, "check `journalctl -u ceph-%s@%s` on this node", want.kind, first)
}
