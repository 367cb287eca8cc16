package repair

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// A NodeAddition is the job of `quorate node add`. In the Env for its steps, Spec lists the members and, as its last node, the new machine.
//
// If the cluster has an offline member with the name of the machine, the machine is a new installation of that member. The old installation
// is then removed first. Its OSDs, its guests and the settings that name it are kept for the new one.
type NodeAddition struct {
	departure
}

// NewNodeAddition prepares the join of a node. staysOff and asks are as in NewNodeRemoval.
func NewNodeAddition(n spec.Node, staysOff string, asks bool) *NodeAddition {
	a := &NodeAddition{departure{node: n.Name, recordName: "add-" + n.Name, staysOff: staysOff, canAsk: asks}}
	a.reusedAddresses = append(a.reusedAddresses, n.Management)
	for _, nic := range n.NICs {
		a.reusedAddresses = append(a.reusedAddresses, nic.Address)
	}
	return a
}

// ConfirmDead lets the user type the name of the node, to confirm that its old installation never starts again. It asks only if the plan
// replaces an old installation and --stays-off has not confirmed that.
func (a *NodeAddition) ConfirmDead(ask func(question string) (string, error)) error {
	if v := a.firstView(); !a.replacesOldSystem(v) || !a.isDead(v) || a.staysOff == a.node {
		return nil
	}
	return a.confirm(ask)
}

// replacesOldSystem returns whether the cluster has an old installation under the node's name, which is still to be removed.
func (a *NodeAddition) replacesOldSystem(v nodeView) bool {
	if v.saved {
		return v.OldSystem
	}
	return a.isDead(v)
}

// needsJoin returns whether the node is still to be added, or an interrupted addition is to be finished. It is false if the node is an
// online member and no record exists. The job then only brings the node up to date.
func (a *NodeAddition) needsJoin(v nodeView) bool { return v.saved || !v.online }

// Steps implements steps.Job. The machine gets its network before the membership of the cluster is changed.
func (a *NodeAddition) Steps(e *op.Env) []engine.Step {
	view := &sharedView[nodeView]{read: a.read}
	step := func(name, title string, plan func(*op.Op, nodeView) ([]engine.Change, error)) engine.Step {
		return view.step(e, engine.Step{Name: name, Title: title}, plan)
	}
	oldSystemStep := func(name, title string, plan func(*op.Op, nodeView) ([]engine.Change, error)) engine.Step {
		return step(name, title, func(o *op.Op, v nodeView) ([]engine.Change, error) {
			if !a.replacesOldSystem(v) {
				return nil, nil
			}
			return plan(o, v)
		})
	}

	repos := build.Repositories(e)
	repos.Plan = e.PlanEach([]string{a.node}, build.PlanRepositories)
	activate := engine.Step{Name: "ceph-osds", Title: "OSDs on the disks of " + a.node, Wait: e.WaitUntilNone("the OSDs", op.CephLimit, "", a.osdsDown)}
	daemons := engine.Step{Name: "ceph-daemons", Title: "daemons of Ceph", Resume: e.Resume("cephcreatemon", "cephcreatemgr", "cephcreatemds")}

	work := inOrder(slices.Concat([]engine.Step{
		step("check", "state of "+a.node, a.planBegin),
		repos, build.Hosts(e), build.Network(e),
		oldSystemStep("old-daemons", "daemons of Ceph of the old installation", a.planDaemonRemoval),
		oldSystemStep("old-member", "membership of the old installation", a.planMembership),
		oldSystemStep("old-keys", "keys of the old installation", a.planOldKeys),
		step("qdevice-remove", "quorum device (QDevice)", a.planQDevicePause),
		view.step(e, build.Join(e), a.planJoin),
		view.withInvalidation(e, build.InstallCeph(e, []string{a.node})),
		view.step(e, activate, a.planOSDs),
		step("ceph-noout", "flag noout", a.planNoout),
		view.step(e, daemons, a.planDaemons),
		step("ha-resume", "guests that HA ignores since an interrupted removal", a.planHAResume),
		step("guests-start", "guests of "+a.node, a.planStarts),
	}, monitoringSteps(e))...)

	// The step for the quorum device is outside the chain of the other steps: it needs only the join, and only the last step needs it. The
	// device is a machine outside the cluster, and its failure must not prevent the start of OSDs and guests. Likewise, a failure of OSDs
	// or guests must not leave the cluster without its device.
	device := step("qdevice", "quorum device (QDevice)", a.planQDevice)
	device.Needs = []string{"join"}
	device.Wait = e.WaitUntilNone("the quorum device", op.QuorumLimit, "", a.nodesWithoutQDevice)
	end := step("finish", "end of the addition", a.planEnd)
	end.Needs = []string{work[len(work)-1].Name, device.Name}
	return verifyByState(e, append(work, device, end))
}

// planBegin plans the first step. It refuses if an old installation of the node cannot be removed. Otherwise it plans to save the record,
// and for an old installation a copy of the configuration.
func (a *NodeAddition) planBegin(o *op.Op, v nodeView) ([]engine.Change, error) {
	c := engine.Change{Path: "node/" + a.node, From: "new", To: "noted", Action: engine.Create, Text: "add " + a.node}
	if !a.needsJoin(v) {
		return []engine.Change{infoLine("", c.Path, a.node+" is in the cluster already")}, nil
	}
	if a.replacesOldSystem(v) {
		why, err := a.whyNotGone(o, v, true)
		if err != nil {
			return nil, err
		}
		if len(why) == 0 {
			why = v.ceph.whyMonitorsStay(0)
		}
		if len(why) > 0 {
			return []engine.Change{op.Refused(c, why)}, nil
		}
	}
	if v.saved {
		return nil, a.adviseAboutLocalDisksAgain(o, v)
	}

	c.Text = "note what " + a.node + " gets, for a run after an interruption"
	v.OldSystem = a.replacesOldSystem(v)
	if v.OldSystem {
		c.From = "dead"
		c.Text = "save the configuration below " + backupDir + ", because " + a.node + " was installed again"
	}

	// If a removal of this node was interrupted, take over the guests that it has not finished.
	removal, err := readRecord[nodeRecord](o, v.state.SourceNode, "remove-"+a.node)
	if err != nil {
		return nil, err
	}
	if removal != nil {
		v.Suspended = removal.Suspended
		v.Start = removal.Start
		v.Replicated = removal.Replicated
	}

	if v.Start, err = a.guestsToStart(o, v); err != nil {
		return nil, err
	}
	if len(v.Start) > 0 {
		c.Note = "its guests that start at boot are started at the end"
	}

	c.Do = o.Do(func(o *op.Op) (err error) {
		if v.OldSystem {
			if v.Backup, err = saveConfiguration(o, a.node, v); err != nil {
				return err
			}
		}
		if err := removeRecord(o, "remove-"+a.node); err != nil {
			return err
		}
		return writeRecord(o, a.recordName, v.nodeRecord)
	})
	return []engine.Change{c}, nil
}

// guestsToStart returns the guests that the job starts at its end: those in v.Start, and the guests of the node that start at boot. HA
// guests are not added, because HA starts them. A guest that needs local disks or devices of the old installation is not added either: the
// user gets advice about it instead.
func (a *NodeAddition) guestsToStart(o *op.Op, v nodeView) ([]int, error) {
	start := v.Start
	for _, g := range v.guests(a.node) {
		s, err := readStranded(o, v.state.SourceNode, g)
		a.adviseAboutCopy(g, s)
		isHAGuest := v.state.UnderHA(g) || v.Suspended[g.SID()] != ""
		switch {
		case err != nil:
			return nil, err
		case s.movedTo != "":
			a.adviseAboutMove(g, s.movedTo)
		case len(s.local) > 0:
			if err := a.adviseAboutLocalDisks(o, v, g, s); err != nil {
				return nil, err
			}
		case len(s.devices) > 0:
			a.addAdvice("check that " + strings.Join(s.devices, ", ") + " is still what " + g.String() + " needs, then start it")
		case s.onBoot && !isHAGuest && !slices.Contains(start, g.VMID):
			start = append(start, g.VMID)
		}
	}
	return start, nil
}

// planOldKeys plans to remove the SSH keys and the API certificate of the old installation; the join creates new ones. A custom certificate
// from another CA is kept. This is the last step for the old installation, so it clears OldSystem in the record.
func (a *NodeAddition) planOldKeys(o *op.Op, v nodeView) ([]engine.Change, error) {
	changes, err := a.planKeys(o, v)
	dir := nodeDir(a.node)
	removal := o.Remove("", dir, "its old certificate and host key from "+dir, func(o *op.Op) error {
		if v.listed {
			return errors.New("the old installation is still a member")
		}
		if err := o.Run(v.state.SourceNode, nodes.RemoveFile(dir+"/pve-ssl.key", dir+"/pve-ssl.pem", dir+"/ssh_known_hosts")); err != nil {
			return err
		}
		return a.editRecord(o, func(r *nodeRecord) { r.OldSystem = false })
	})
	return append(changes, removal), err
}

func (a *NodeAddition) planJoin(o *op.Op, v nodeView) ([]engine.Change, error) {
	changes, err := a.planNewMember(o, v)
	if err != nil {
		return nil, err
	}
	reinstalled := a.replacesOldSystem(v) || v.Backup != "" // the record keeps the backup after the old installation is removed
	return build.WithJoinEffects(o, changes, reinstalled)
}

func (a *NodeAddition) planNewMember(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !a.replacesOldSystem(v) {
		return build.PlanMembers(o)
	}
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}
	n, _ := o.Spec.Node(a.node)
	return build.PlanJoin(o, m, n, false) // not in corosync.conf: the earlier steps remove the old member with this name
}

// ownOSDs returns the OSDs that are on the disks of the new machine.
func (a *NodeAddition) ownOSDs(o *op.Op) (nodedisk.FoundOSDs, error) {
	disks, err := op.Read[[]pve.Disk](o, a.node, "/nodes/"+a.node+"/disks/list?skipsmart=1")
	if err != nil {
		return nodedisk.FoundOSDs{}, err
	}
	return nodedisk.FindOSDs(o, a.node, disks)
}

// planOSDs plans to start the OSDs that are on the disks of the machine. It adds advice about the node's OSDs whose disks are missing.
func (a *NodeAddition) planOSDs(o *op.Op, v nodeView) ([]engine.Change, error) {
	if v.ceph.commandNode == "" {
		return nil, nil
	}
	found, err := a.ownOSDs(o)
	if err != nil {
		return nil, err
	}

	changes, err := nodedisk.PlanActivation(o, found)
	for _, id := range v.ceph.osds {
		if osd, _ := v.ceph.data.OSD(id); !slices.Contains(found.Present(), id) && !bool(osd.Up) {
			changes = append(changes, infoLine(a.node, cephop.OSDName(id), "no disk has the data of "+cephop.OSDName(id)))
			a.addAdvice(cephop.OSDName(id) + " stays down: connect its disk and run this command again, or run `quorate osd replace`")
		}
	}
	if len(v.ceph.osds)+len(found.Present()) == 0 {
		if err := found.ProbeEmpty(o); err != nil {
			return nil, err
		}
		a.addAdvice(a.node + " has no OSDs, and " + found.EmptyDisks() + ". To create one, run `pveceph osd create DEVICE` there, or add it to the cluster file")
	}
	return changes, err
}

// osdsDown returns a message for each OSD on the disks of the machine that is not up.
func (a *NodeAddition) osdsDown(o *op.Op) ([]string, error) {
	if len(o.Spec.CephNodes()) == 0 || !a.needsJoin(a.firstView()) {
		return nil, nil
	}
	found, err := a.ownOSDs(o)
	var down []string
	for _, id := range found.Present() {
		if osd, _ := found.OSDs.OSD(id); !osd.Up {
			down = append(down, cephop.OSDName(id)+" is down")
		}
	}
	return down, err
}

// planNoout plans to remove the flag noout from the node's host in Ceph. The user sets that flag before installing a node again, so that
// Ceph does not move the data of its OSDs.
func (a *NodeAddition) planNoout(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !a.needsJoin(v) || !slices.Contains(v.ceph.data.HostFlags[a.node], cephhealth.NoOut) {
		return nil, nil
	}
	return []engine.Change{o.Remove("", "crush/"+a.node+"/noout", "the flag noout of the host "+a.node, func(o *op.Op) error {
		return cephop.Shell{Op: o, Node: v.ceph.commandNode}.Change("osd", "unset-group", cephhealth.NoOut, a.node)
	})}, nil
}

// planDaemons plans the Ceph daemons of the node. The node gets the kinds of daemons that its old installation had. If the other nodes have
// fewer than three monitors, it also gets a monitor, and a manager unless they have three managers.
func (a *NodeAddition) planDaemons(o *op.Op, v nodeView) ([]engine.Change, error) {
	if v.ceph.commandNode == "" || !a.needsJoin(v) {
		return nil, nil
	}
	var changes []engine.Change
	for _, k := range daemonKinds() {
		clusterHasFew := k.Kind != "mds" && max(len(v.ceph.elsewhere[k.Kind]), len(v.ceph.elsewhere["mon"])) < wantedDaemons
		nodeHadOne := len(v.Daemons[k.Kind]) > 0
		isWanted := clusterHasFew || nodeHadOne
		exists := len(v.ceph.own[k.Kind]) > 0 && !a.replacesOldSystem(v) // an earlier step removes the daemons of an old installation
		if isWanted && !exists {
			changes = append(changes, planDaemon(o.Env, k, a.node))
		}
	}
	return changes, nil
}

func (a *NodeAddition) planEnd(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !a.needsJoin(v) {
		return nil, nil
	}
	return []engine.Change{o.Remove("", "node/"+a.node+"/record", "the record of this command", func(o *op.Op) error {
		if err := a.adviseAboutStoppedHA(o, v); err != nil {
			return err
		}
		if err := a.adviseAboutFailovers(o); err != nil {
			return err
		}
		if err := a.adviseAboutMaintenance(o, v); err != nil {
			return err
		}
		return removeRecord(o, a.recordName)
	})}, nil
}

// adviseAboutFailovers tells the user about guests that HA is still failing over. The addition can end before HA has recovered the guests
// of the old installation.
func (a *NodeAddition) adviseAboutFailovers(o *op.Op) error {
	s, err := o.Operation().ReadState(o.Ctx)
	if err != nil {
		return err
	}
	for _, g := range s.Guests {
		if service, _ := s.HA.Service(g.SID()); service.State.Phase() == pve.HAFailingOver {
			a.addAdvice(fmt.Sprintf("check that HA starts %s: it is in the state %q; see `ha-manager status`", g, service.State))
		}
	}
	return nil
}

// adviseAboutStoppedHA reminds the user to start HA again if the cluster had only one node. The user may have stopped HA on that node, so
// that a second one could join.
func (a *NodeAddition) adviseAboutStoppedHA(o *op.Op, v nodeView) error {
	if len(v.others) != 1 {
		return nil
	}
	daemons, err := build.HADaemons(o, v.others)
	for _, name := range daemons.Stopped {
		a.addAdvice("run " + build.StartHACommand + " on " + name + ": HA is stopped there")
	}
	return err
}
