package forecast

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

// A target is a node on which HA can start guests, with the resources that it has left during a simulated failover.
type target struct {
	cluster.Node
	offer      pve.NodeOffer
	load       int            // guests that the scheduler counts
	freeMemory int64          // bytes
	devices    map[string]int // how many devices guests use, by mapping or PCI address
	agent      []Issue        // why its HA agent may not work
}

// A service is an HA resource with its guest.
type service struct {
	pve.HAService
	guest pve.Guest
}

// isActive reports whether the scheduler counts the service on its node (PVE::HA::Usage).
func (v *service) isActive() bool {
	switch v.State.Phase() {
	case pve.HAOff, pve.HAStarting:
		return false
	case pve.HAUnmanaged:
		return v.Requested == pve.HARequestStarted
	}
	return true
}

// usesNode reports whether the service is active on a node, or is on its way to that node.
func (v *service) usesNode(node string) bool {
	isThere := v.Node == node || v.Target == node
	return v.isActive() && isThere
}

// isRecovered reports whether the HA manager moves the service away from a lost node. It moves stopped services too, but not those that are
// disabled, frozen or in the state error.
func (v *service) isRecovered() bool {
	isOff := v.State == pve.HAServiceStopped || v.State == ""
	isDisabled := v.Requested == pve.HARequestDisabled && isOff
	return !isDisabled && v.State.Phase() != pve.HAHalted
}

type storageKey struct{ name, node string }

// A forecaster has the data that the forecasts of all failures of one State share, so that it is computed only once.
type forecaster struct {
	cluster.State
	rules           haRules
	services        map[string]*service   // by SID
	onNode          map[string][]*service // by node; ordered by SID, the order in which the HA manager recovers them
	withoutHA       map[string][]pve.Guest
	targets         []target // ordered by name
	available       map[storageKey]bool
	isChoiceGuessed bool // the choice of the scheduler cannot be predicted exactly
	triesAllNodes   bool // judge the start on each node that the scheduler may choose with another load
	byMemory        bool // the scheduler is "static" or "dynamic", which consider memory
}

func newForecaster(s cluster.State) *forecaster {
	f := &forecaster{State: s, services: map[string]*service{}, onNode: map[string][]*service{}, withoutHA: map[string][]pve.Guest{}}
	if s.HA == nil || s.Guests == nil {
		return f
	}
	f.Guests = withBalloons(s)
	f.indexGuests()
	if s.Failover != nil {
		f.rules = compileRules(s.Failover.Rules, s.NodeNames())
		f.byMemory = cmp.Or(s.Failover.Scheduler, "basic") != "basic"
	}
	f.available = make(map[storageKey]bool, len(s.Storages))
	for _, v := range s.Storages {
		f.available[storageKey{v.Name, v.Node}] = v.Available
	}
	f.findTargets()
	return f
}

// withBalloons returns the guests with the minimum memory of ballooning VMs. The list of guests lacks that value; only their configuration
// has it. With a Failover, the result is a copy.
func withBalloons(s cluster.State) []pve.Guest {
	if s.Failover == nil {
		return s.Guests
	}
	guests := slices.Clone(s.Guests)
	for i, g := range guests {
		guests[i].Balloon = s.Failover.Guests[g.VMID].Balloon
	}
	return guests
}

// indexGuests fills services, onNode and withoutHA.
func (f *forecaster) indexGuests() {
	all := make([]service, len(f.HA.Services))
	for i, v := range f.HA.Services {
		if v.Requested.IsManaged() {
			all[i].HAService = v
			f.services[v.SID] = &all[i]
		}
	}

	for _, g := range f.Guests {
		if v := f.services[g.SID()]; v != nil {
			v.guest = g
			v.Node = cmp.Or(v.Node, g.Node)
			f.onNode[v.Node] = append(f.onNode[v.Node], v)
		} else if g.IsOn() {
			f.withoutHA[g.Node] = append(f.withoutHA[g.Node], g)
		}
	}

	for _, v := range f.services {
		if v.guest.VMID == 0 && v.Node != "" { // the API user lacks the privilege to see this guest, so its needs are unknown
			f.onNode[v.Node] = append(f.onNode[v.Node], v)
		}
	}

	for _, services := range f.onNode {
		slices.SortFunc(services, bySID)
	}
}

func bySID(a, b *service) int { return strings.Compare(a.SID, b.SID) }

// findTargets finds the nodes that can take guests, with their load.
func (f *forecaster) findTargets() {
	rooms := freeMemoryByNode(f.State)
	countsAll := f.countsGuestsWithoutHA()
	isLoadUnknown := !countsAll.Known && len(f.withoutHA) > 0
	f.isChoiceGuessed = f.byMemory || f.rules.ambiguous || isLoadUnknown

	arriving := map[string]int{}
	for _, v := range f.services {
		arriving[v.Target]++
	}

	for _, n := range f.Nodes {
		if !n.Usable() {
			continue
		}
		t := target{Node: n, freeMemory: rooms[n.Name], load: arriving[n.Name], agent: f.agentIssues(n.Name)}
		for _, v := range f.onNode[n.Name] {
			if v.isActive() {
				t.load++
			}
		}
		if countsAll.V {
			t.load += len(f.withoutHA[n.Name])
		}
		if f.Failover != nil {
			t.offer = f.Failover.Nodes[n.Name]
		}
		f.targets = append(f.targets, t)
	}

	slices.SortFunc(f.targets, func(a, b target) int { return strings.Compare(a.Name, b.Name) })
	f.countDevices()
}

// countsGuestsWithoutHA says whether the scheduler includes running guests without HA in the load of a node. It does since pve-ha-manager
// 5.1.2, which was released during Proxmox VE 9.1. So for 9.1, and for an unknown version, the result is a guess: Known is false.
func (f *forecaster) countsGuestsWithoutHA() pve.Bool {
	if f.Failover == nil {
		return pve.Bool{V: true}
	}
	switch major, minor := f.Failover.Version.Numbers(); {
	case major == 0, major == 9 && minor == 1:
		return pve.Bool{V: true}
	case major < 9, major == 9 && minor == 0:
		return pve.Bool{Known: true}
	}
	return pve.Bool{V: true, Known: true}
}

// agentIssues says why the HA agent of a node may not work.
func (f *forecaster) agentIssues(node string) []Issue {
	switch lrm, known := lookup.First(f.HA.LRMs, func(l pve.HALRM) bool { return l.Node == node }); {
	case len(f.HA.LRMs) == 0: // no agent reports at all, which Loss.Reasons reports for the whole cluster
	case !known:
		return []Issue{unknownIssue("the state of the HA agent of " + node + " is not known")}
	case f.HA.Updated.Sub(lrm.Updated) > pve.HAMasterTimeout:
		return []Issue{{Code: cluster.HAAgentDown, outcome: MayNotStart, Text: "the HA agent of " + node + " does not report",
			Fix: "start pve-ha-lrm on " + node + ", and check its clock"}}
	}
	return nil
}

// countDevices counts the PCI devices that running guests use.
func (f *forecaster) countDevices() {
	if f.Failover == nil {
		return
	}
	for _, g := range f.Guests {
		i := slices.IndexFunc(f.targets, func(t target) bool { return t.Name == g.Node })
		if g.IsOn() && i >= 0 {
			f.targets[i].useDevices(f.Failover.Guests[g.VMID])
		}
	}
}

// useDevices marks the devices that a guest needs exclusively as used.
func (t *target) useDevices(g pve.GuestNeeds) {
	for _, n := range g.Needs {
		if !n.Exclusive {
			continue
		}
		if t.devices == nil {
			t.devices = map[string]int{}
		}
		t.devices[n.Name]++
	}
}
