package repair

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// A departure removes an installation of Proxmox VE from the cluster. `node remove` uses it for the node that leaves, and `node add` for
// the old installation of a node that was installed again.
type departure struct {
	node            string
	recordName      string       // the name of the job's record in /etc/pve
	staysOff        string       // equals node once the user has confirmed that the old system never starts again
	canAsk          bool         // ConfirmDead asks for that confirmation before the first change
	reusedAddresses []netip.Addr // the addresses of the new installation; an answer there is no sign of life of the old one

	mu       sync.Mutex
	first    *nodeView // the view of the first read, from which the plan for the user was made
	faults   []string
	advice   []string // what the user has to do afterwards; Next returns it
	decision *osdDecision
}

// A nodeRecord is saved in /etc/pve while a node is added or removed. It has the facts about the node that the job still needs after it has
// removed them from the cluster. It also has the work that is left, so that a run can continue after an interruption.
type nodeRecord struct {
	Addresses []netip.Addr             `json:"addresses,omitempty"`
	Daemons   map[string][]string      `json:"daemons,omitempty"` // the names of the node's Ceph daemons, by kind: mon, mgr, mds
	Counts    map[string]int           `json:"counts,omitempty"`  // the number of Ceph daemons in the cluster at the start, by kind
	QDevice   string                   `json:"qdevice,omitempty"`
	Backup    string                   `json:"backup,omitempty"`    // where the configuration was saved, as NODE:DIRECTORY
	Start     []int                    `json:"start,omitempty"`     // guests that are still to be started
	Suspended map[string]pve.HARequest `json:"suspended,omitempty"` // by SID: the HA state to request after the move of a guest

	// Replicated has, by VMID, the nodes with a replica of the guest. It is saved before the replication jobs are removed.
	Replicated map[int][]string `json:"replicated,omitempty"`

	SwitchedOff bool `json:"switchedOff,omitempty"` // this job has removed the node's corosync key, and switches it off
	OldSystem   bool `json:"oldSystem,omitempty"`   // the node's name still belongs to its old installation
}

// A nodeView is the state of the cluster and the record, as the steps of `node add` and `node remove` need them.
type nodeView struct {
	nodeRecord
	saved  bool // the record was read from /etc/pve, so the job has begun
	state  cluster.State
	listed bool // the node is a member of the cluster
	online bool
	others []string // the other members that are online
	ceph   nodeCeph
}

// guests returns the guests whose configuration belongs to a node.
func (v nodeView) guests(node string) []pve.Guest {
	return slices.DeleteFunc(slices.Clone(v.state.Guests), func(g pve.Guest) bool { return g.Node != node })
}

// read reads the state of the cluster and the record. If /etc/pve has no record yet, it makes one from the state, but does not save it.
func (d *departure) read(o *op.Op) (v nodeView, err error) {
	if v.state, err = o.Operation().ReadState(o.Ctx, d.node); err != nil {
		return v, err
	}
	if unsure := v.state.Votes.Unsure; unsure != "" {
		return v, fmt.Errorf("%s; check `systemctl status corosync` on that node", unsure)
	}

	for _, n := range v.state.Nodes {
		if n.Name == d.node {
			v.listed = true
			v.online = n.Online
			continue
		}
		if _, known := o.Spec.Node(n.Name); !known {
			return v, fmt.Errorf("%s is in the cluster, but not in the cluster file: add it, or run the command without the file", n.Name)
		}
		if n.Online {
			v.others = append(v.others, n.Name)
		}
	}

	record, err := readRecord[nodeRecord](o, v.state.SourceNode, d.recordName)
	if err != nil {
		return v, err
	}
	v.saved = record != nil
	if v.saved {
		v.nodeRecord = *record
	}

	if v.ceph, err = readNodeCeph(o, d.node, v); err != nil {
		return v, err
	}
	if !v.saved {
		if v.nodeRecord, err = d.makeRecord(o, v); err != nil {
			return v, err
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == nil {
		d.first = new(v)
	}
	return v, nil
}

// makeRecord collects the addresses and the Ceph daemons of the node, and the quorum device of the cluster.
func (d *departure) makeRecord(o *op.Op, v nodeView) (r nodeRecord, err error) {
	r.Daemons = v.ceph.own
	r.Counts = v.ceph.counts()
	m, err := o.ClusterAt(v.state.SourceNode)
	if err != nil {
		return r, err
	}
	ring, err := op.From(o, m.Node, pve.ReadRing)
	if err != nil {
		return r, err
	}

	texts := slices.Collect(maps.Values(ring[d.node].Rings))
	for _, n := range m.Nodes {
		if n.Name == d.node {
			texts = append(texts, n.IP)
		}
	}
	r.Addresses = slices.Clone(v.ceph.addresses)
	for _, text := range texts {
		// Skip a corosync link that is given as a host name. The list of members has the address of that name.
		if a, err := netip.ParseAddr(text); err == nil {
			r.Addresses = append(r.Addresses, a)
		}
	}
	slices.SortFunc(r.Addresses, netip.Addr.Compare)
	r.Addresses = slices.Compact(r.Addresses)

	r.QDevice, err = build.QDeviceHost(o, m.Node)
	return r, err
}

// editRecord changes the saved record.
func (d *departure) editRecord(o *op.Op, edit func(*nodeRecord)) error {
	m, err := quorateMember(o)
	if err != nil {
		return err
	}
	record, err := readRecord[nodeRecord](o, m.Node, d.recordName)
	if err != nil || record == nil {
		return cmp.Or(err, fmt.Errorf("%s was removed while this command ran", op.RecordPath(d.recordName)))
	}
	edit(record)
	return writeRecord(o, d.recordName, record)
}

// signsOfLife lists the evidence that the node still runs. It does not rely on corosync alone, because corosync can be dead while the
// node's guests and OSDs run.
func (d *departure) signsOfLife(o *op.Op, v nodeView) ([]string, error) {
	var signs []string
	if v.online {
		signs = append(signs, "corosync reports it online")
	}
	for _, id := range v.ceph.osds {
		if osd, _ := v.ceph.data.OSD(id); osd.Up {
			signs = append(signs, cephop.OSDName(id)+" is up")
		}
	}
	for _, name := range v.ceph.own["mon"] {
		if slices.Contains(v.ceph.quorum, name) {
			signs = append(signs, "its Ceph monitor is in quorum")
		}
	}

	var addresses []string
	for _, a := range v.Addresses {
		// Once the node is no longer a member, another machine may have got its addresses, so they are not tried any more.
		if v.listed && !slices.Contains(d.reusedAddresses, a) {
			addresses = append(addresses, a.String())
		}
	}
	answers, err := op.OnNodes(o, addresses, func(o *op.Op, address string) ([]string, error) {
		for _, witness := range v.probingNodes() {
			answer, err := AnswerAt(o, witness, netip.MustParseAddr(address))
			if err != nil {
				return nil, err
			}
			if answer != "" {
				return []string{address + " answers " + answer}, nil
			}
		}
		return nil, nil
	})
	return append(signs, answers...), err
}

// probingNodes returns the nodes from which the addresses of a dead node are tried. The first is the node that the state was read from. If
// it has no OSDs, a node with OSDs is added, because only such a node is sure to be in both networks of Ceph.
func (v nodeView) probingNodes() []string {
	if !slices.Contains(v.ceph.osdHosts, v.state.SourceNode) {
		for _, node := range v.others {
			if slices.Contains(v.ceph.osdHosts, node) {
				return []string{v.state.SourceNode, node}
			}
		}
	}
	return []string{v.state.SourceNode}
}

// AnswerAt tries an address from a node, and returns how it answers: "a ping", "on port 22" or "on port 8006". It returns "" if there is no
// answer. The ports of SSH and the API are tried because a firewall can drop pings.
func AnswerAt(o *op.Op, node string, address netip.Addr) (string, error) {
	if pings, err := o.Pings(node, address); err != nil || pings {
		return "a ping", err
	}
	open, err := nodes.OpenPorts(o.Ctx, o.Nodes.Shell(node), address, 22, 8006)
	if err != nil || len(open) == 0 {
		return "", err
	}
	return fmt.Sprintf("on port %d", open[0]), nil
}

// isDead returns whether the cluster still knows the node, although it is offline and this job has not switched it off. The user then has
// to confirm that it stays off.
func (d *departure) isDead(v nodeView) bool {
	isKnownToCluster := v.listed || len(v.ceph.osds) > 0 || len(v.ceph.own) > 0 || len(v.guests(d.node)) > 0
	return isKnownToCluster && !v.online && !v.SwitchedOff
}

// whyNotGone returns why the node cannot be treated as off permanently: it still answers, or the user has not confirmed that it stays off.
// planning is true while the plan is made. A missing confirmation is then accepted if ConfirmDead will ask for it.
func (d *departure) whyNotGone(o *op.Op, v nodeView, planning bool) (operation.Reasons, error) {
	signs, err := d.signsOfLife(o, v)
	if err != nil {
		return nil, err
	}
	if len(signs) > 0 {
		return operation.Because(nodeStillAnswers, "%s still answers: %s; switch it off, or repair its connection to the cluster",
			d.node, strings.Join(signs, ", ")), nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	asksLater := planning && d.canAsk
	if d.isDead(v) && d.staysOff != d.node && !asksLater {
		return operation.Because(staysOffNotConfirmed,
			"%s is not online; if its old system is off and never starts again, confirm this with --stays-off %[1]s", d.node), nil
	}
	return nil, nil
}

// checkGone reads the cluster again, and returns an error unless the old system is off for good.
func (d *departure) checkGone(o *op.Op) (nodeView, error) {
	v, err := d.read(o)
	if err != nil {
		return v, err
	}
	why, err := d.whyNotGone(o, v, false)
	if err != nil {
		return v, err
	}
	return v, op.ErrorOf(why)
}

// readBeforeRemoval reads the cluster before a daemon or an OSD of the node is removed. The node must either be online both in the first
// plan and now, or be off for good. So it is an error if a node has come back after the plan has treated it as dead.
func (d *departure) readBeforeRemoval(o *op.Op) (nodeView, error) {
	v, err := d.read(o)
	if err != nil {
		return v, err
	}
	if v.online && d.firstView().online {
		return v, nil
	}
	return d.checkGone(o)
}

// confirm lets the user type the name of the dead node, to confirm that it never starts again.
func (d *departure) confirm(ask func(question string) (string, error)) error {
	answer, err := ask("The old system of " + d.node + " must never start again, because it would damage the cluster. " +
		"If it is off and stays off, type its name")
	if err != nil {
		return err
	}
	if answer != d.node {
		return errors.New("not confirmed: nothing was changed")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.staysOff = answer
	return nil
}

// planMembership plans to remove the node from corosync.
func (d *departure) planMembership(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !v.listed {
		return nil, nil
	}
	return []engine.Change{{
		Text: "remove " + d.node + " from the members of the cluster", Path: "member/" + d.node, From: "listed", To: "removed",
		Action: engine.Update, Risk: engine.Medium,
		Do: o.Do(func(o *op.Op) error {
			v, err := d.checkGone(o)
			if err != nil {
				return err
			}

			ring, err := op.From(o, v.state.SourceNode, pve.ReadRing)
			if err != nil {
				return err
			}
			// If corosync.conf no longer has the node, an interrupted run has deleted it, and a second request would fail.
			if ring[d.node].Name != "" {
				if err := o.Send(v.state.SourceNode, "DELETE", "/cluster/config/nodes/"+d.node, nil); err != nil {
					return err
				}
			}

			return d.waitUntilUnlisted(o, v.others)
		}),
	}}, nil
}

// waitUntilUnlisted waits until none of members lists the node any more. The API request that removes a node only writes corosync.conf, and
// each member reloads that file some time later.
func (d *departure) waitUntilUnlisted(o *op.Op, members []string) error {
	return o.Wait("corosync to drop "+d.node, op.QuorumLimit, func(o *op.Op) (bool, string, error) {
		behind, err := op.OnNodes(o, members, func(o *op.Op, member string) ([]string, error) {
			m, err := o.ClusterAt(member)
			if listed, _ := m.Has(d.node); listed {
				return []string{member}, err
			}
			return nil, err
		})
		return len(behind) == 0, "it is still listed on " + strings.Join(behind, ", "), err
	})
}

// planQDeviceRemoval plans to remove the quorum device; why is the note for the plan. Proxmox VE refuses the removal while a member is
// offline, so this step must come after the dead node has been removed from the members.
func (d *departure) planQDeviceRemoval(o *op.Op, v nodeView, why string) ([]engine.Change, error) {
	host, err := build.QDeviceHost(o, v.state.SourceNode)
	if err != nil || host == "" {
		return nil, err
	}
	if offline := d.offlineMembers(v); len(offline) > 0 {
		d.addAdvice("run `pvecm qdevice remove` when all members are online")
		return []engine.Change{infoLine("", "qdevice", "the quorum device stays, because "+strings.Join(offline, ", ")+" is offline")}, nil
	}
	return []engine.Change{{
		Text: "remove the quorum device " + host, Path: "qdevice", From: host, To: "none", Action: engine.Update, Risk: engine.Low, Note: why,
		Do: o.Do(func(o *op.Op) error {
			err := o.Run(v.state.SourceNode, nodes.Change("pvecm", "qdevice", "remove"))
			return op.Advise(err, v.state.SourceNode, "if /etc/pve/corosync.conf no longer has the device, run "+
				"`systemctl disable --now corosync-qdevice` and `rm -rf /etc/corosync/qdevice` on each member, then `corosync-cfgtool -R`")
		}),
	}}, nil
}

// offlineMembers returns the other members that are offline.
func (d *departure) offlineMembers(v nodeView) []string {
	return slices.DeleteFunc(v.state.NodeNames(), func(n string) bool { return n == d.node || slices.Contains(v.others, n) })
}

// addAdvice adds something that the user has to do after the command.
func (d *departure) addAdvice(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.advice, text) {
		d.advice = append(d.advice, text)
	}
}

// addFault records something that does not work after the command, but is no reason to stop it.
func (d *departure) addFault(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults = append(d.faults, text)
}

// Next implements steps.Job.
func (d *departure) Next() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(slices.Values(d.advice)) // steps are planned concurrently, so the order of addition varies
}

// Faults implements steps.Job.
func (d *departure) Faults() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.faults)
}

// firstView returns the view of the first read, from which the plan for the user was made. It is empty before that read.
func (d *departure) firstView() nodeView {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == nil {
		return nodeView{}
	}
	return *d.first
}
