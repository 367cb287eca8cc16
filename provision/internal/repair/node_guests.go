package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file moves the guests of a node that leaves: by migration if the node is online, and by moving their configuration files if it is
// dead.

// failoverTimeout is how long to wait for HA to move or release a guest. It is longer than HA needs to fence a node, even one that was the
// HA master.
const failoverTimeout = 10 * time.Minute

func (r *NodeRemoval) planGuests(o *op.Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	for _, g := range v.guests(r.Node) {
		plan := r.planRescue
		if v.online {
			plan = r.planMigration
		}
		c, err := plan(o, v, g)
		if err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func guestChange(g pve.Guest) engine.Change {
	return engine.Change{Path: "guest/" + g.SID(), From: g.Node, To: "another node", Action: engine.Update, Risk: engine.Medium}
}

// isMoving returns whether a guest is being migrated already, by an interrupted run or by the HA manager.
func isMoving(s cluster.State, g pve.Guest) bool {
	service, _ := s.HA.Service(g.SID())
	return g.Lock.IsOfMigration() || service.Target != ""
}

// keepsMigrationLock reports whether a guest has the lock of a migration although no migration task runs. For example, after a migration to
// another cluster, the old copy of the guest keeps this lock permanently.
func keepsMigrationLock(o *op.Op, s cluster.State, g pve.Guest) (bool, error) {
	if !g.Lock.IsOfMigration() {
		return false, nil
	}

	tasks, err := pve.RunningTasks(o.Ctx, o.Nodes.API(s.SourceNode), g.Node)
	migrates := func(t pve.Task) bool { return operation.IsMigration(t) && string(t.ID) == strconv.Itoa(g.VMID) }
	if err != nil || slices.ContainsFunc(tasks, migrates) {
		return false, err
	}

	// The migration may have ended between the reads of the guest and of the tasks. So read the guest again, to see whether the lock is
	// still there.
	current, err := o.Operation().FindGuest(o.Ctx, g.VMID)
	return current.Node == g.Node && current.Lock.IsOfMigration(), err
}

func (r *NodeRemoval) planMigration(o *op.Op, v nodeView, g pve.Guest) (engine.Change, error) {
	c := guestChange(g)
	c.Text = "migrate " + g.String() + " to another node"
	c.Do = o.Do(func(o *op.Op) error { return r.migrate(o, g) })
	if g.Kind == "lxc" && g.IsOn() {
		c.Note = "the container restarts"
	}

	// A guest in the HA state "error" may still run. The only way out of that state stops the guest, so the user has to decide.
	if service, _ := v.state.HA.Service(g.SID()); service.State == pve.HAServiceError {
		return op.Forbidden(c, "its HA state is \"error\"; run `ha-manager set "+g.SID()+" --state disabled`, which also stops it"), nil
	}
	staysLocked, err := keepsMigrationLock(o, v.state, g)
	if err != nil || staysLocked {
		return op.Forbidden(c, operation.LockedText(g)), err
	}

	rules, err := migrate.ReadHARules(o.Ctx, o.Operation(), v.state.SourceNode)
	if err != nil {
		return c, err
	}
	ruleNamesNode := slices.ContainsFunc(rules, func(rule pve.HARule) bool {
		_, names := rule.Nodes[r.Node]
		return names && slices.Contains(rule.Resources, g.SID())
	})
	// Skip the check for a target node in two cases. If an HA rule still names the leaving node, no target can be chosen yet: the step
	// "ha-rules" changes the rule first, and this step is then planned again. A guest that is moving already needs no target.
	if ruleNamesNode || isMoving(v.state, g) {
		return c, nil
	}

	_, why, err := migrate.FindTarget(o.Ctx, o.Operation(), v.state, g, r.Accept)
	if why != "" {
		c = op.Forbidden(c, why)
	}
	return c, err
}

// migrate migrates a guest to another node, and returns when it has left. If the guest is being migrated already, it only waits. It starts
// at most two migrations itself, and fails if the guest is still on the node after them.
func (r *NodeRemoval) migrate(o *op.Op, g pve.Guest) error {
	c := o.Operation()
	p := wait.Poll{Clock: o.Clock, What: g.String() + " to leave " + r.Node, Limit: op.DataLimit, Again: operation.Passing, Show: o.ReportWait}
	tries := 0
	return o.Until(p, func(ctx context.Context) (bool, string, error) {
		s, err := c.ReadState(ctx, r.Node)
		if err != nil {
			return false, "", err
		}

		now, exists := s.Guest(g.VMID)
		switch {
		case !exists || now.Node != r.Node:
			return true, "", nil
		case isMoving(s, now):
			return false, "it migrates", o.Interrupted()
		case tries == 2:
			return false, "", fmt.Errorf("%s is still on %s after two migrations; see its tasks", g, r.Node)
		}

		target, why, err := migrate.FindTarget(ctx, c, s, now, r.Accept)
		if err != nil || why != "" {
			return false, "", cmp.Or(err, errors.New(why))
		}
		tries++
		_, err = migrate.Run(ctx, c, migrate.Move{VMID: g.VMID, Target: target, Accept: r.Accept})
		return false, "it has migrated", err
	})
}

func guestFile(node string, g pve.Guest) string {
	return fmt.Sprintf("%s/%s/%d.conf", pve.DefaultFilesRoot, pve.GuestDir(node, g.Kind), g.VMID)
}

// A strandedGuest describes a guest on a dead node: what it needs, according to its configuration, to start on another node.
type strandedGuest struct {
	onBoot    bool
	mayBeCopy bool              // it has a migration lock, so it may be the old copy of a guest that runs in another cluster
	storages  []pve.Storage     // the shared storages with its disks
	local     []string          // the names of the local storages with its disks
	volumes   []localVolume     // its disks on local storages
	devices   []string          // host paths and devices that it uses; on another node, these names can mean something else
	obstacles map[string]string // by node: why the guest does not start there
	movedTo   string            // its new node, if it has moved since the guests were listed; no other field is set then
}

// newNodeOf returns the node that has a guest now, or "" if that is still g.Node or the guest is gone.
func newNodeOf(o *op.Op, member string, g pve.Guest) (string, error) {
	rows, err := op.From(o, member, pve.ReadResources)
	if err != nil {
		return "", err
	}
	for _, now := range pve.Guests(rows) {
		if now.VMID == g.VMID && now.Node != g.Node {
			return now.Node, nil
		}
	}
	return "", nil
}

// readStranded reads the configuration of a guest from /etc/pve on a member, and finds out which storages and devices it needs.
func readStranded(o *op.Op, member string, g pve.Guest) (s strandedGuest, err error) {
	text, err := nodes.Read(o.Ctx, o.Nodes.Shell(member), guestFile(g.Node, g))
	if errors.Is(err, fs.ErrNotExist) {
		node, listErr := newNodeOf(o, member, g)
		if node != "" {
			return strandedGuest{movedTo: node}, nil
		}
		err = errors.Join(err, listErr)
	}
	if err != nil {
		return s, err
	}
	storages, err := op.From(o, member, pve.Storages().ByName)
	if err != nil {
		return s, err
	}

	config := pve.ParseGuestFile(text)
	s.mayBeCopy = pve.GuestLock(config["lock"]).IsOfMigration()
	s.onBoot = pve.On(config["onboot"]) && !g.Template && !s.mayBeCopy
	for _, need := range pve.NeedsOf(g.Kind, g.Node, config).Needs {
		if need.IsOfNode() {
			s.devices = append(s.devices, need.Name)
		}
		if need.Kind != pve.NeedVolume {
			continue
		}
		storage := storages[need.Storage()]
		if storage.IsShared() {
			s.storages = append(s.storages, storage)
			continue
		}
		s.volumes = append(s.volumes, localVolumeOf(need, storage))
		if !slices.Contains(s.local, need.Storage()) {
			s.local = append(s.local, need.Storage())
		}
	}
	return s, nil
}

// adviseAboutMove asks the user to check a guest that HA or a person has moved while the command ran. The command does not start such a
// guest.
func (d *departure) adviseAboutMove(g pve.Guest, node string) {
	d.addAdvice("check that " + g.String() + " runs on " + node + ": it has moved there during this command")
}

// adviseAboutCopy warns the user if a guest may be the old copy of one that was migrated to another cluster.
func (d *departure) adviseAboutCopy(g pve.Guest, s strandedGuest) {
	if s.mayBeCopy {
		d.addAdvice("find out whether " + g.String() + " has moved to another cluster before you unlock, start or restore it: " +
			"it has the lock of a migration, and must not run twice")
	}
}

// planRescue plans to give a guest of a dead node to another node, by moving its configuration file in /etc/pve. No disks move. The guest
// is started on the new node only if that node has the storages and devices that it needs. It must also be a guest that starts at boot, or
// one that HA is to run.
func (r *NodeRemoval) planRescue(o *op.Op, v nodeView, g pve.Guest) (engine.Change, error) {
	haState := v.Suspended[g.SID()]                // the state to request after the move; set already if an interrupted run has suspended HA
	stuckState := stateWithoutFailover(v.state, g) // "" unless the guest is in an HA state in which HA does not move it
	// HA fails this guest over by itself. If this command also moved the configuration, the guest could run twice.
	if v.state.UnderHA(g) && haState == "" && stuckState == "" {
		return infoLine("", "guest/"+g.SID(), "HA moves "+g.String()+" to another node; the command waits for that"), nil
	}

	c := guestChange(g)
	s, err := readStranded(o, v.state.SourceNode, g)
	if err != nil {
		return c, err
	}
	if s.movedTo != "" {
		r.adviseAboutMove(g, s.movedTo)
		return infoLine("", c.Path, g.String()+" has moved to "+s.movedTo), nil
	}
	replicas, err := r.readReplicas(o, v, g, s)
	if err != nil {
		return c, err
	}
	if s.obstacles, err = startObstacles(o, v, g); err != nil {
		return c, err
	}

	target := chooseTarget(v, s, replicas)
	// If the guest has no replica, the plan names no target node. The target is chosen again at the time of the move, because only then is
	// it known how much memory the guests before this one have taken.
	place := "another node"
	if len(replicas.found) > 0 {
		place = target
	}
	c.Text = "move the configuration of " + g.String() + " to " + place
	canStart := len(s.local) == 0 && len(s.devices) == 0 && s.obstacles[target] == "" && !s.mayBeCopy
	if haState == "" && stuckState != "" {
		service, _ := v.state.HA.Service(g.SID())
		haState = haStateAfterMove(service, canStart)
		c = op.WithDetails(c, fmt.Sprintf("HA does not move it in the state %q", stuckState))
	}
	start := s.onBoot && canStart && haState == ""

	// Refuse the move, or say whether the guest runs afterwards and what the user has to do.
	r.adviseAboutCopy(g, s)
	switch {
	case len(replicas.unread) > 0:
		return op.Forbidden(c, "its newest replica is not known: "+replicas.String()+replicas.unreadAdvice(v, g)), nil
	case target == "":
		return op.Forbidden(c, "no online node has all its storages; enable them on another node"), nil
	case len(replicas.found) > 0:
		c.Note = "it stays off, because later writes are lost: " + replicas.String()
		r.addAdvice(replicas.startAdvice(g))
	case len(s.local) > 0:
		c.Note = "it stays off: its disks on " + strings.Join(s.local, ", ") + " are on the dead node"
		r.addAdvice(s.restoreAdvice(g))
	case len(s.devices) > 0:
		c.Note = "it stays off: it uses " + strings.Join(s.devices, ", ") + " of the dead node"
		r.addAdvice("correct the paths and devices of " + g.String() + ", then start it")
	case s.obstacles[target] != "":
		c.Note = "it stays off: " + s.obstacles[target]
		r.addAdvice("start " + g.String() + " when a node has what it needs: " + s.obstacles[target])
	case s.mayBeCopy:
		c.Note = "it stays off: it has the lock of a migration"
	case haState == pve.HARequestStarted:
		c.Note = "HA starts it there"
	case haState != "":
		c.Note = "it stays off, in the HA state " + strconv.Quote(string(haState))
		r.addAdvice("run `ha-manager set " + g.SID() + " --state started` if " + g.String() + " should run")
	case start:
		c.Text += ", and start it"
	default:
		c.Note = "it stays off, because it does not start at boot"
		r.addAdvice("start " + g.String() + " if it ran before")
	}

	c.Do = o.Do(func(o *op.Op) error {
		if haState != "" {
			if _, err := r.checkGone(o); err != nil {
				return err
			}
			if err := r.suspendHA(o, g, haState); err != nil {
				return err
			}
		}
		return r.rescue(o, g, s, replicas, start)
	})
	return c, nil
}

// startObstacles returns, for each other online node on which a guest could not start, the first reason why not.
func startObstacles(o *op.Op, v nodeView, g pve.Guest) (map[string]string, error) {
	s := v.state
	if err := o.Operation().ReadStarts(o.Ctx, &s, []pve.Guest{g}, v.others); err != nil {
		return nil, err
	}

	obstacles := map[string]string{}
	for _, node := range v.others {
		start, err := operation.StartOn(s, g, node)
		if err != nil {
			return nil, err
		}
		if len(start.Obstacles) > 0 {
			obstacles[node] = start.Obstacles[0].Text
		}
	}
	return obstacles, nil
}

// chooseTarget returns the node that gets a guest of a dead node, or "" if there is none. That is the node with the best replica of the
// guest. Without a replica, it is the node with the most free memory among those that have the guest's shared storages. A node on which the
// guest cannot start is the last choice.
func chooseTarget(v nodeView, s strandedGuest, replicas guestReplicas) (target string) {
	if len(replicas.found) > 0 {
		return replicas.found[0].node
	}

	room := map[string]int64{} // free memory, by candidate node
	for _, n := range v.state.Nodes {
		lacksStorage := slices.ContainsFunc(s.storages, func(storage pve.Storage) bool { return !storage.EnabledOn(n.Name) })
		if slices.Contains(v.others, n.Name) && !lacksStorage {
			room[n.Name] = forecast.FreeMemory(v.state, n)
		}
	}

	// If the guest can start on some of these nodes, choose only among those.
	startable := maps.Clone(room)
	maps.DeleteFunc(startable, func(node string, _ int64) bool { return s.obstacles[node] != "" })
	if len(startable) > 0 {
		room = startable
	}

	// Guests that this command has moved but not started yet use no memory so far. Reserve their memory on their new nodes.
	for _, other := range v.state.Guests {
		if _, fits := room[other.Node]; fits && slices.Contains(v.Start, other.VMID) {
			room[other.Node] -= other.Memory
		}
	}

	for _, name := range slices.Sorted(maps.Keys(room)) {
		if target == "" || room[name] > room[target] {
			target = name
		}
	}
	return target
}

// rescue moves the configuration file of a guest from the dead node to another node. If start is true, it first notes in the record that
// the guest is to be started.
func (r *NodeRemoval) rescue(o *op.Op, g pve.Guest, s strandedGuest, replicas guestReplicas, start bool) error {
	v, err := r.checkGone(o)
	if err != nil {
		return err
	}
	if now, exists := v.state.Guest(g.VMID); now.Node != r.Node { // HA or a person has moved or removed the guest in the meantime
		if exists {
			r.adviseAboutMove(g, now.Node)
		}
		return nil
	}

	target := chooseTarget(v, s, replicas)
	if target == "" {
		return errors.New("no online node has the storages of " + g.String())
	}
	if err := checkNoJobs(o, v, g); err != nil {
		return err
	}

	if start && !slices.Contains(v.Start, g.VMID) {
		if err := r.editRecord(o, func(record *nodeRecord) { record.Start = append(record.Start, g.VMID) }); err != nil {
			return err
		}
	}
	return o.Run(v.state.SourceNode, nodes.MoveClusterFile(guestFile(r.Node, g), guestFile(target, g)))
}

// waitForFailover waits until the node has no guests any more. On a dead node, the guests that are left are those that HA moves by itself.
func (r *NodeRemoval) waitForFailover(o *op.Op) error {
	err := o.Wait("HA to move its guests", failoverTimeout, func(o *op.Op) (bool, string, error) {
		s, err := o.Operation().ReadState(o.Ctx, r.Node)
		var left []string
		for _, g := range s.Guests {
			if service, _ := s.HA.Service(g.SID()); g.Node == r.Node {
				left = append(left, fmt.Sprintf("%s is on %s in the HA state %q", g, r.Node, service.State))
			}
		}
		return len(left) == 0, strings.Join(left, ", "), cmp.Or(err, o.Interrupted())
	})
	if errors.Is(err, wait.ErrTimeout) {
		return op.Advise(err, "", "see `ha-manager status`; after `ha-manager remove SID`, this command moves the guest")
	}
	return err
}

// planStarts plans to start the guests that the record lists. Each is then removed from the record, so that a second run does not start it
// again.
func (d *departure) planStarts(o *op.Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	for _, vmid := range v.Start {
		g, exists := v.state.Guest(vmid)
		text := "start " + g.String()
		if !exists { // the guest was removed, so it is not known whether it was a VM or a container
			text = "start guest " + strconv.Itoa(vmid)
		}

		changes = append(changes, engine.Change{
			Text: text, Path: "guest/" + strconv.Itoa(vmid), To: "running", Action: engine.Update, Risk: engine.Low,
			Do: o.Do(func(o *op.Op) error {
				if exists {
					if err := d.startGuest(o, g); err != nil {
						return err
					}
				}
				return d.editRecord(o, func(record *nodeRecord) {
					record.Start = slices.DeleteFunc(record.Start, func(id int) bool { return id == vmid })
				})
			}),
		})
	}
	return changes, nil
}

// startGuest starts a guest. If the guest does not run afterwards, that is recorded as a fault and is no error, so that the repair of the
// cluster continues.
func (d *departure) startGuest(o *op.Op, g pve.Guest) error {
	if err := o.Start(g.Node, "POST", "/nodes/"+g.Node+"/startall", pve.Params{"vms": strconv.Itoa(g.VMID)}); err != nil {
		return err
	}
	status, err := o.Operation().GuestStatus(o.Ctx, g)
	if err == nil && !status.IsOn() {
		d.addFault(fmt.Sprintf("%s did not start on %s; see its tasks", g, g.Node))
	}
	return err
}
