package repair

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/internal/setup"
)

// A NodeRemoval is the job of `quorate node remove`. In the Env for its steps, Spec must not list the node, but Nodes must have a
// connection to it.
type NodeRemoval struct {
	Node   string
	Accept []string // the risks that the user accepts for the migration of the node's guests

	departure
}

// NewNodeRemoval prepares the removal of a node. staysOff is the value of --stays-off: the name of the node, if the user has confirmed that
// it is off permanently. asks is true if the caller will call ConfirmDead before the first change. The plan is then not refused for a
// missing confirmation.
func NewNodeRemoval(node, staysOff string, asks bool) *NodeRemoval {
	return &NodeRemoval{Node: node, departure: departure{node: node, recordName: "remove-" + node, staysOff: staysOff, canAsk: asks}}
}

// ConfirmDead lets the user type the name of the node, to confirm that it stays off. It asks only if the plan treats the node as dead and
// --stays-off has not confirmed that.
func (r *NodeRemoval) ConfirmDead(ask func(question string) (string, error)) error {
	if !r.isDead(r.firstView()) || r.staysOff == r.Node {
		return nil
	}
	return r.confirm(ask)
}

// Steps implements steps.Job. The guests and the daemons of Ceph move before the OSDs are drained, because they restore redundancy quickly,
// whereas a drain can take hours.
func (r *NodeRemoval) Steps(e *op.Env) []engine.Step {
	view := &sharedView[nodeView]{read: r.read}
	step := func(name, title string, plan func(*op.Op, nodeView) ([]engine.Change, error)) engine.Step {
		return view.step(e, engine.Step{Name: name, Title: title}, plan)
	}
	// successors returns the step that creates replacements for the node's Ceph daemons. The step is listed twice: online is true for the
	// one that serves an online node, and false for the one that serves a dead node. For an online node, the replacements are created
	// before the old daemons are removed, so that the old monitor still counts for the quorum. For a dead node, they are created
	// afterwards.
	successors := func(name string, online bool) engine.Step {
		s := engine.Step{Name: name, Title: "daemons of Ceph on other nodes", Resume: e.Resume("cephcreatemon", "cephcreatemgr", "cephcreatemds")}
		return view.step(e, s, func(o *op.Op, v nodeView) ([]engine.Change, error) {
			if v.online != online {
				return nil, nil
			}
			return r.planSuccessors(o, v)
		})
	}

	waitForDrain := e.Do(func(o *op.Op) error {
		v, err := view.get(o)
		if err != nil {
			return err
		}
		return r.waitForOSDDrain(o, v)
	})
	waitForGuests := e.Do(func(o *op.Op) error {
		if err := r.waitForFailover(o); err != nil {
			return err
		}
		return r.adviseAboutReplicas(o)
	})

	work := []engine.Step{
		// The replication jobs are removed first. A changed HA rule can make HA move a guest, and the jobs of that guest could then
		// overwrite its replicas.
		step("replication-before", "replication jobs of a dead node", r.planJobsOfDeadNode),
		step("ha-rules", "HA rules without "+r.Node, r.planRules),
		view.step(e, engine.Step{Name: "guests", Title: "guests of " + r.Node, Wait: waitForGuests}, r.planGuests),
		step("ha-resume", "guests that HA ignored during their move", r.planHAResume),
		step("guests-start", "guests that were moved", r.planStarts),
		view.step(e, engine.Step{Name: "replication", Title: "replication jobs", Wait: e.Do(r.waitForJobRemovals)}, r.planJobsToNode),
		successors("ceph-before", true),
		step("ceph-daemons", "daemons of Ceph on "+r.Node, r.planDaemonRemoval),
		successors("ceph-after", false),
		view.step(e, engine.Step{Name: "ceph-drain", Title: "new copies of the data", Wait: waitForDrain}, r.planOSDDrain),
		step("ceph-osds", "OSDs of "+r.Node, r.planOSDRemoval),
		view.step(e, engine.Step{Name: "power-off", Title: "end of " + r.Node, PartialPlan: true}, r.planPowerOff),
		step("member", "membership", r.planLastMembership),
		step("qdevice", "quorum device (QDevice)", r.planQDevice),
		step("keys", "SSH keys", r.planKeys),
		step("directories", "files of "+r.Node+" in /etc/pve", r.planDirectories),
		step("storages", "storages", r.planStorages),
		step("hosts", "name of "+r.Node+" in /etc/hosts", r.planHostNames),
	}

	begin := step("check", "state of "+r.Node+", and a copy of the configuration", r.planBegin)
	end := step("finish", "end of the removal", r.planEnd)
	return verifyByState(e, inOrder(slices.Concat([]engine.Step{begin}, work, monitoringSteps(e), []engine.Step{end})...))
}

// monitoringSteps returns the steps of `quorate setup`, which update the exporters and the pagers for the changed list of nodes. They do
// nothing if the cluster file has no monitoring.
func monitoringSteps(e *op.Env) []engine.Step {
	return []engine.Step{setup.Access(e), setup.Exporter(e), setup.InstallPager(e)}
}

// hasRemains returns whether there is anything of the node left to remove: a record, its membership, guests, parts of Ceph, or its
// directories in /etc/pve. A mere mention of its name, as in /etc/hosts, does not count.
func (r *NodeRemoval) hasRemains(o *op.Op, v nodeView) (bool, error) {
	if v.saved || v.listed || r.isDead(v) || v.ceph.hasBucket {
		return true, nil
	}
	directories, err := r.planDirectories(o, v)
	return len(directories) > 0, err
}

// planBegin plans the first step. It refuses the removal if there is a reason against it. Otherwise it plans to save a copy of the
// configuration, and the record.
func (r *NodeRemoval) planBegin(o *op.Op, v nodeView) ([]engine.Change, error) {
	if remains, err := r.hasRemains(o, v); err != nil || !remains {
		members := strings.Join(v.state.NodeNames(), ", ")
		return []engine.Change{infoLine("", "node/"+r.Node, r.Node+" is not in the cluster, whose members are "+members)}, err
	}

	c := engine.Change{Path: "node/" + r.Node, From: "dead", To: "saved", Action: engine.Create}
	if v.online {
		c.From = "online"
	}
	why, err := r.whyNotRemovable(o, v)
	if err != nil {
		return nil, err
	}
	if len(why) > 0 {
		c.Text = "remove " + r.Node
		return []engine.Change{op.Refused(c, why)}, nil
	}
	if v.saved {
		return []engine.Change{infoLine("", c.Path, "an earlier run has saved the configuration in "+v.Backup)}, nil
	}

	c.Text = "save /etc/pve and the maps of Ceph below " + backupDir + " on another node"
	c.Do = o.Do(func(o *op.Op) (err error) {
		if v.Backup, err = saveConfiguration(o, r.Node, v); err != nil {
			return err
		}
		r.addAdvice("the configuration from before the removal is in " + v.Backup + "; remove it when all works")
		if err := removeRecord(o, "add-"+r.Node); err != nil {
			return err
		}
		return writeRecord(o, r.recordName, v.nodeRecord)
	})
	return []engine.Change{c}, nil
}

// whyNotRemovable returns why the node cannot be removed.
func (r *NodeRemoval) whyNotRemovable(o *op.Op, v nodeView) (operation.Reasons, error) {
	if !v.online && !v.SwitchedOff {
		if why, err := r.whyNotGone(o, v, true); err != nil || len(why) > 0 {
			return why, err
		}
	}

	if why, err := r.whyMaintenanceMustEnd(o, v); err != nil || len(why) > 0 {
		return why, err
	}

	comingMonitors := 0 // monitors that are created before the one of the node is removed
	if v.online {
		this, err := o.Program()
		if err != nil {
			return nil, err
		}
		if this.RunsOn(r.Node) {
			return operation.Because(operation.OwnNode, "this command runs on it, and would switch it off; run the command on another node"), nil
		}

		nodes.LocateQDevice(o.Ctx, o.Nodes, &v.state)
		if why := r.whyVoteIsNeeded(v); len(why) > 0 {
			return why, nil
		}
		successors, _, err := successorNodes(o, v, "mon")
		if err != nil {
			return nil, err
		}
		comingMonitors = min(len(successors), 1)
	}

	if why, err := r.whyOSDsStay(o, v); err != nil || len(why) > 0 {
		return why, err
	}
	return v.ceph.whyMonitorsStay(comingMonitors), nil
}

// whyVoteIsNeeded returns why the cluster would lose its quorum when the node is switched off.
func (r *NodeRemoval) whyVoteIsNeeded(v nodeView) operation.Reasons {
	reasons, unknown := forecast.QuorumLoss(v.state, r.Node)
	if unknown != "" {
		return operation.Because(operation.LossUnknown, "%s", unknown)
	}
	return operation.Unaccepted(reasons, nil)
}

// powerOffTimeout is how long a server may need to shut down.
const powerOffTimeout = 15 * time.Minute

func (r *NodeRemoval) planPowerOff(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !v.online {
		return nil, nil
	}
	r.addAdvice("erase the disks of " + r.Node + " before you use the machine again: they have keys and data of the cluster. " +
		"First copy what you need from its local storages, such as backups")
	return []engine.Change{{
		Node: r.Node, Text: "remove its key of corosync, and switch it off", Path: "power", From: "on", To: "off",
		Action: engine.Update, Risk: engine.Medium, Note: "its local storages are not erased", Do: o.Do(r.powerOff),
	}}, nil
}

// powerOff switches the node off, after it has checked again that the node is empty and that the cluster keeps its quorum.
func (r *NodeRemoval) powerOff(o *op.Op) error {
	v, err := r.read(o)
	if err != nil {
		return err
	}
	if err := r.checkUnused(v); err != nil {
		return err
	}
	if why := r.whyVoteIsNeeded(v); len(why) > 0 && v.online {
		return op.ErrorOf(why)
	}

	if !v.SwitchedOff {
		if err := r.disableServices(o, v); err != nil {
			return err
		}
		if err := r.editRecord(o, func(record *nodeRecord) { record.SwitchedOff = true }); err != nil {
			return err
		}
	}

	// Two errors of the command are ignored. The shutdown can end the connection before the command answers, and the command can fail if an
	// earlier run has begun the shutdown. In both cases, waitUntilOff finds out whether the node is off.
	err = o.Run(r.Node, nodes.Change("systemctl", "poweroff"))
	disconnected := nodes.Unreachable(err) || nodes.ExitedWith(err, -1)
	if err != nil && !disconnected && !v.SwitchedOff {
		return err
	}
	return r.waitUntilOff(o)
}

// disableServices makes sure that the node does no harm if it is booted again: its monitor is disabled, its corosync cannot start
// without the authkey, and it has no pager that would send alerts about its former cluster.
func (r *NodeRemoval) disableServices(o *op.Op, v nodeView) error {
	for _, name := range v.Daemons["mon"] {
		if err := o.Run(r.Node, disableDaemon("mon", name)); err != nil {
			return err
		}
	}
	if err := o.Run(r.Node, nodes.RemoveFile("/etc/corosync/authkey")); err != nil {
		return err
	}

	pagerRemoval, err := setup.RemovePager(o, r.Node)
	for _, c := range pagerRemoval {
		err = cmp.Or(err, c.Do(o.Ctx, o.Report))
	}
	return err
}

func (r *NodeRemoval) waitUntilOff(o *op.Op) error {
	return o.Wait(r.Node+" to be off", powerOffTimeout, func(o *op.Op) (bool, string, error) {
		v, err := r.read(o)
		if err != nil {
			return false, "", err
		}
		signs, err := r.signsOfLife(o, v)
		return len(signs) == 0, strings.Join(signs, ", "), err
	})
}

// planLastMembership plans to remove the node from corosync, as planMembership does, but the change first makes two more checks. If this
// command has switched the node off, the change waits until the node has stopped answering, which happens some time after its corosync has
// ended. And the node must have no guests and no OSDs.
func (r *NodeRemoval) planLastMembership(o *op.Op, v nodeView) ([]engine.Change, error) {
	changes, err := r.planMembership(o, v)
	for i, c := range changes {
		changes[i].Do = o.Do(func(o *op.Op) error {
			if v.SwitchedOff {
				if err := r.waitUntilOff(o); err != nil {
					return err
				}
			}
			if err := r.checkUnused(v); err != nil {
				return err
			}
			return c.Do(o.Ctx, o.Report)
		})
	}
	return changes, err
}

// planQDevice plans to remove the quorum device if an odd number of nodes is left. Such a cluster tolerates fewer failures with the device
// than without it.
func (r *NodeRemoval) planQDevice(o *op.Op, v nodeView) ([]engine.Change, error) {
	left := len(v.others) + len(r.offlineMembers(v))
	switch {
	case !v.listed && !v.saved:
		return nil, nil
	case left == 2 && v.QDevice == "":
		r.addAdvice("the cluster has no quorum if one of its two nodes fails: add a node or a quorum device")
		return nil, nil
	case left%2 == 0:
		return nil, nil
	}
	return r.planQDeviceRemoval(o, v, human.Count(left, "node")+" need none")
}

func (r *NodeRemoval) planEnd(o *op.Op, v nodeView) ([]engine.Change, error) {
	if remains, err := r.hasRemains(o, v); err != nil || !remains {
		return nil, err
	}
	changes, err := r.planMaintenanceRemoval(o, v)
	if err != nil {
		return nil, err
	}
	remove := func(o *op.Op) error { return removeRecord(o, r.recordName) }
	return append(changes, o.Remove("", "node/"+r.Node+"/record", "the record of this command", remove)), nil
}
