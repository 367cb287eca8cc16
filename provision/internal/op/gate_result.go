package op

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// needsTimeout limits the reads of the configurations of all guests, and of what the nodes provide for them.
const needsTimeout = time.Minute

// A comparison has the live cluster and the cluster after the plan. Its methods ask both the same questions, and give each answer that gets
// worse to the change that causes it.
type comparison struct {
	*gate
	changes  []engine.Change   // those of the question, and then the confirmed ones that follow
	verdicts []engine.Decision // for the changes of the question
	causes   map[cause]int     // indexes of changes
	named    map[string]bool   // the texts of the impacts

	live, planned configuration
	before, after *forecast.Prospects
}

// A configuration is what the changes of a plan edit.
type configuration struct {
	cluster.State // with Failover
	ha            haConfig
	jobs          map[string]pve.BackupJob
}

// A cause is something that a change edits: a kind, and the name of a storage, a job or a pool, or the ID of a guest.
type cause struct {
	kind causeKind
	name string
}

type causeKind int

const (
	anyChange causeKind = iota // has no name
	anyHAChange
	guestSettings
	guestResource
	guestPlacement
	storageSettings
	jobSettings
	poolSettings
)

// changesGuests returns whether a change can alter where guests run, whether they can start, or what the loss of a node does to them.
func (g *gate) changesGuests(c engine.Change) bool {
	return changesHA(c) || changesStorage(c) || g.changesCopies(c) || c.Effect.Guest != nil && changesNeeds(*c.Effect.Guest)
}

// changesCopies returns whether a change can alter where Ceph has copies. New OSDs count only in a plan: in a run, some exist already.
func (g *gate) changesCopies(c engine.Change) bool {
	return c.Effect.Pool != nil || c.Effect.OSD != nil && g.Planned != nil
}

func changesBackups(c engine.Change) bool {
	return c.Effect.Job != nil || changesStorage(c) || changesHA(c)
}

func changesStorage(c engine.Change) bool {
	return c.Effect.Storage != nil && c.Effect.Storage.Now.ID != ""
}

func changesHA(c engine.Change) bool {
	return c.Effect.HAResource != nil || c.Effect.HAGroup != nil || c.Effect.HARule != nil
}

// changesNeeds returns whether a VM is new, or needs something else from its node.
func changesNeeds(c engine.GuestChange) bool {
	now, to := c.Now.Needs(""), c.To.Needs("")
	isSame := now.CPUs == to.CPUs && now.CPUType == to.CPUType && slices.Equal(now.Needs, to.Needs) && c.Now.MemoryBytes() == c.To.MemoryBytes()
	return c.Now.Rest == nil || !isSame
}

// judgeResult compares the cluster after all changes with the live one. Backups are data, so they are also compared if the cluster is not
// in use.
func (g *gate) judgeResult(verdicts []engine.Decision) error {
	asksGuests := g.inUse && slices.ContainsFunc(g.Changes, g.changesGuests)
	asksBackups := len(g.state.Guests) > 0 && slices.ContainsFunc(g.Changes, changesBackups)
	if !asksGuests && !asksBackups {
		g.debug("no change alters what guests need, or their backups", "inUse", g.inUse)
		return nil
	}

	c := &comparison{gate: g, changes: slices.Concat(g.Changes, g.laterChanges()), verdicts: verdicts, causes: map[cause]int{}, named: map[string]bool{}}
	if err := c.readLive(); err != nil {
		return g.unlessUnreadAccepted(err)
	}
	c.makeChanges()
	c.before = forecast.ProspectsOf(c.live.State, c.live.State)
	c.after = forecast.ProspectsOf(c.live.State, c.planned.State)

	if asksGuests {
		if err := g.unlessUnreadAccepted(c.compareGuests()); err != nil {
			return err
		}
	}
	if asksBackups {
		return g.unlessUnreadAccepted(c.compareBackups())
	}
	return nil
}

// laterChanges returns the confirmed changes of this step and the later ones that the question lacks. They belong to the result: a job
// can follow a guest that an earlier step moves. Some may be made already, which does no harm, because an effect is the object afterwards.
func (g *gate) laterChanges() (later []engine.Change) {
	first := slices.IndexFunc(g.Confirmed, func(c engine.Change) bool { return c.Step == g.Changes[0].Step })
	if first < 0 {
		return nil
	}
	for _, c := range g.Confirmed[first:] {
		isAsked := c.Step == g.Changes[0].Step && c.Node == g.Changes[0].Node
		if c.Effect != nil && !isAsked {
			later = append(later, c)
		}
	}
	return later
}

// readLive reads the configuration of the live cluster.
func (c *comparison) readLive() (err error) {
	if err := c.state.Unread[cluster.PartHA]; err != nil {
		return err
	}
	live := configuration{State: c.state}
	live.Guests = c.allGuests
	if live.HA == nil {
		live.HA = &pve.HA{}
	}

	if err := cmp.Or(c.readNeedsOfAll(&live.State), c.readCopies()); err != nil {
		return err
	}
	c.checks.LocateQDevice(c.Ctx, &live.State)
	if live.ha, err = c.readHA(); err != nil {
		return err
	}
	if live.jobs, err = From(c.Op, "", pve.BackupJobs().ByName); err != nil {
		return err
	}

	// A rule can prefer a node that the plan joins. Quorum is compared when the gate is asked again, with the new votes.
	live.Nodes = slices.Clone(live.Nodes)
	for _, change := range c.Planned {
		if _, isMember := live.Node(change.Node); change.AddsNode && !isMember {
			live.Nodes = append(live.Nodes, cluster.Node{Name: change.Node, Online: true})
		}
		if change.AddsNode || change.Step == "qdevice" {
			live.Votes = nil
		}
	}
	live.ha.writeTo(live.Failover)
	c.live = live
	return nil
}

// readCopies reads the pools of Ceph, and their rules if the changes can move copies.
func (c *comparison) readCopies() (err error) {
	if !c.state.Ceph.Runs() || !c.inUse {
		return nil
	}
	if slices.ContainsFunc(c.changes, c.changesCopies) && !c.readLayout(&engine.Decision{}) {
		c.debug("each node counts with one copy, because the rules of Ceph cannot be read") // the way of a new rule is refused then
	}
	c.state.Ceph.Pools, err = c.readPools()
	return err
}

func (c *comparison) readNeedsOfAll(s *cluster.State) error {
	planned := map[int]pve.GuestNeeds{}
	for _, change := range c.changes {
		if vm := change.Effect.Guest; vm != nil {
			planned[vm.VMID] = vm.To.Needs(change.Node)
		}
	}
	ctx, cancel := context.WithTimeout(c.Ctx, needsTimeout)
	defer cancel()
	if err := c.checks.StateReader().ReadNeedsOfAll(ctx, s, planned); err != nil {
		return err
	}

	// If no node lists a bridge, the offers leave open whether the API hides it. It hides nothing from the user of apply.
	for _, needs := range planned {
		has := s.Failover.Nodes[needs.Node].Has
		for _, n := range needs.Needs {
			if _, isKnown := has[n.Name]; n.Kind != pve.NeedBridge || has == nil || isKnown {
				continue
			}
			active, err := OfNode(c.Op, needs.Node, pve.ReadBridges)
			if err != nil {
				return err
			}
			has[n.Name] = active[n.Name]
		}
	}
	return nil
}

// makeChanges builds the configuration after the plan, and notes which change edits what.
func (c *comparison) makeChanges() {
	c.planned = c.live.clone()
	p := &c.planned
	vms := map[int]engine.Change{}
	for i, change := range c.changes {
		switch e := change.Effect; {
		case e.Bridges != nil:
			p.addBridges(change.Node, e.Bridges)
		case e.Storage != nil:
			p.setStorage(e.Storage.To)
			c.noteCause(i, storageSettings, e.Storage.To.ID)
		case e.Guest != nil:
			vms[e.Guest.VMID] = change
			c.noteCause(i, guestSettings, pve.IDOfVM(e.Guest.VMID).String())
		case e.Job != nil:
			p.jobs[e.Job.ID] = *e.Job
			c.noteCause(i, jobSettings, e.Job.ID)
		case changesHA(change):
			c.changeHA(i)
		case c.changesCopies(change) && p.Ceph.Runs():
			c.changeCeph(i)
		}
	}
	c.noteCause(slices.IndexFunc(c.changes, func(e engine.Change) bool { return c.changesGuests(e) || changesBackups(e) }), anyChange, "")

	p.setVMs(vms)
	p.ha.writeTo(p.Failover)
}

// changeCeph makes a change of a pool, or adds an OSD, in the planned configuration.
func (c *comparison) changeCeph(i int) {
	ceph := *c.planned.Ceph
	c.planned.Ceph = &ceph
	if ceph.Layout != nil {
		ceph.Layout = new(layoutAfter(*ceph.Layout, c.changes[i]))
	}

	ceph.Pools = slices.Clone(ceph.Pools)
	for k, pool := range ceph.Pools {
		if to := c.changes[i].Effect.Pool; to != nil && to.Now.Name == pool.Name {
			ceph.Pools[k].Size, ceph.Pools[k].MinSize = cmp.Or(to.Size, pool.Size), cmp.Or(to.MinSize, pool.MinSize)
			c.noteCause(i, poolSettings, pool.Name)
		}
	}
}

// noteCause records that a change edits something. The last change of the question counts, or else a later one.
func (c *comparison) noteCause(change int, kind causeKind, name string) {
	if _, isNoted := c.causes[cause{kind, name}]; change < len(c.verdicts) || !isNoted {
		c.causes[cause{kind, name}] = change
	}
}

// verdictFor returns the verdict of the first of the causes that a change of the question edits. If only later changes edit them, it
// returns a verdict that is not used, because the gate is asked again before these.
func (c *comparison) verdictFor(causes ...cause) *engine.Decision {
	isLater := false
	for _, candidate := range causes {
		i, isEdited := c.causes[candidate]
		if isEdited && i < len(c.verdicts) {
			return &c.verdicts[i]
		}
		isLater = isLater || isEdited
	}
	if isLater {
		return &engine.Decision{}
	}
	return &c.verdicts[c.causes[cause{kind: anyChange}]]
}

// name adds an impact to a verdict, unless it has that already: the nodes that HA can choose for a guest often give the same answer. Nothing
// can harm a guest that the run creates, so such a guest is not named.
func (c *comparison) name(v *engine.Decision, kind engine.ImpactKind, guest pve.Guest, format string, args ...any) {
	if i := impact(kind, guest, format, args...); !c.isNew[i.Guest] && !c.named[i.Text] {
		c.named[i.Text] = true
		v.Impacts = append(v.Impacts, i)
	}
}

// clone returns a copy that can be edited.
func (c configuration) clone() configuration {
	failover := *c.Failover
	failover.Storages = maps.Clone(failover.Storages)
	failover.Guests = maps.Collect(maps.All(failover.Guests))
	failover.Nodes = maps.Clone(failover.Nodes)
	c.Failover = &failover

	c.Guests = slices.Clone(c.Guests)
	c.Storages = slices.Clone(c.Storages)
	c.ha = haConfig{resources: maps.Clone(c.ha.resources), groups: maps.Clone(c.ha.groups), rules: maps.Clone(c.ha.rules)}
	c.jobs = maps.Clone(c.jobs)
	return c
}

func (c *configuration) addBridges(node string, bridges []string) {
	offer := c.Failover.Nodes[node]
	if offer.Has == nil {
		return
	}
	offer.Has = maps.Clone(offer.Has)
	for _, bridge := range bridges {
		offer.Has[bridge] = true
	}
	c.Failover.Nodes[node] = offer
}

// setStorage adds or replaces a storage. It counts as active on the nodes that get it, because its step waits for that.
func (c *configuration) setStorage(s pve.Storage) {
	old, exists := c.Failover.Storages[s.ID]
	c.Failover.Storages[s.ID] = s
	for _, node := range c.NodeNames() {
		if s.EnabledOn(node) && (!exists || !old.EnabledOn(node)) {
			c.Storages = append(c.Storages, cluster.Storage{Name: s.ID, Node: node, Available: true})
		}
	}
}

// activateUnusedStorages lets the storages count as active on which no guest has anything yet. An interrupted run may just have added one,
// which pvestatd reports some seconds later. If it does not work, the creation of its first disk fails.
func (c *configuration) activateUnusedStorages() {
	isUsed := map[string]bool{}
	for _, guest := range c.Failover.Guests {
		for _, n := range guest.Needs {
			isUsed[n.Storage()] = true
		}
	}
	for i, s := range c.Storages {
		c.Storages[i].Available = s.Available || !isUsed[s.Name]
	}
}

// setVMs adds or edits the VMs of some changes, which are given by VMID.
func (c *configuration) setVMs(changes map[int]engine.Change) {
	for i, guest := range c.Guests {
		if change, isEdited := changes[guest.VMID]; isEdited {
			vm := change.Effect.Guest
			c.Failover.Guests[guest.VMID] = vm.To.Needs(guest.Node)
			if vm.To.MemoryBytes() != vm.Now.MemoryBytes() {
				c.Guests[i].Memory = vm.To.MemoryBytes()
			}
			delete(changes, guest.VMID)
		}
	}

	if len(changes) > 0 {
		c.activateUnusedStorages()
	}
	for vmid, change := range changes {
		vm := change.Effect.Guest.To
		c.Failover.Guests[vmid] = vm.Needs(change.Node)
		c.Guests = append(c.Guests, pve.Guest{
			VMID: vmid, Kind: pve.KindVM, Name: vm.Name, Node: change.Node, Status: pve.StatusStopped, Memory: vm.MemoryBytes(),
		})
	}
	slices.SortFunc(c.Guests, func(a, b pve.Guest) int { return a.VMID - b.VMID })
}
