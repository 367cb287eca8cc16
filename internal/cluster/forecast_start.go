package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// An attempt is the start of a guest on a node.
type attempt struct {
	on         *target
	issues     []FailoverIssue
	notes      []string
	replica    time.Time
	failsOn    string
	candidates []string
	immovable  bool           // a migration refuses the guest
	devices    map[string]int // that the guest takes, by mapping
}

func (a attempt) outcome() Outcome {
	o := Starts
	for _, i := range a.issues {
		o = worse(o, i.outcome)
	}
	return o
}

// uncertain returns the issues as reasons why a guest may not start.
func uncertain(issues []FailoverIssue) []FailoverIssue {
	issues = slices.Clone(issues)
	for i := range issues {
		if issues[i].outcome == StaysOff {
			issues[i].outcome = MayNotStart
		}
	}
	return issues
}

// start plays the start on a node. If it fails there, HA relocates the guest to the next node, max_relocate times. That is an offline
// migration, which needs the volumes of the guest on the node where the start has failed.
func (r *failover) start(v *service, needs pve.GuestNeeds, on *target) attempt {
	first := r.try(v, needs, on)
	relocations := 1
	if limit := r.Failover.Resources[v.SID].MaxRelocate; limit.Known {
		relocations = int(limit.V)
	}
	stuck := first.immovable || slices.ContainsFunc(first.issues, func(i FailoverIssue) bool { return i.stuck })
	if first.outcome() != StaysOff || relocations == 0 || stuck {
		return first
	}
	// Other relocations change the load of the nodes, so each of the next nodes counts.
	var good []*target
	var bad []attempt
	for _, t := range r.candidates(v, on) {
		if next := r.try(v, needs, t); next.outcome() == Starts {
			good = append(good, t)
		} else {
			bad = append(bad, next)
		}
	}
	if good == nil && !slices.ContainsFunc(bad, func(a attempt) bool { return a.outcome() != StaysOff }) {
		return first
	}
	// A migration copies unused local disks too, and these can be on the lost node.
	lacksUnused := slices.ContainsFunc(needs.UnusedOn, func(storage string) bool { return !r.Failover.Storages[storage].IsShared() })
	// A guest that is kept together with others can be moved back to them.
	if good == nil || len(bad) >= relocations || lacksUnused || r.rules.together[v.SID] != nil || anyMayBeStuck(append(bad, first)) {
		first.issues = uncertain(first.issues)
		return first
	}
	next := r.try(v, needs, r.choose(good))
	next.failsOn = on.Name
	next.candidates = namesOf(good)
	next.notes = append(next.notes, "it starts late, because HA tries "+on.Name+" first and "+first.issues[0].Text)
	return next
}

func anyMayBeStuck(all []attempt) bool {
	return slices.ContainsFunc(all, func(a attempt) bool {
		return slices.ContainsFunc(a.issues, func(i FailoverIssue) bool { return i.stuck || i.maybeStuck })
	})
}

// namesOf returns the names of several nodes, and nil for one.
func namesOf(targets []*target) (names []string) {
	if len(targets) < 2 {
		return nil
	}
	for _, t := range targets {
		names = append(names, t.Name)
	}
	return names
}

// startAnywhere adds to the likely attempt what happens on the other nodes that the scheduler can choose.
func (r *failover) startAnywhere(v *service, needs pve.GuestNeeds, likely attempt) attempt {
	// Where the partners of the lost nodes go is as open as this choice.
	open := *r
	open.moved = nil
	candidates := open.candidates(v, nil)
	alwaysOff := likely.outcome() == StaysOff
	for _, t := range candidates {
		other := open.start(v, needs, t)
		alwaysOff = alwaysOff && other.outcome() == StaysOff
		likely.addOtherKinds(other.issues)
	}
	rivals := 0
	for _, sid := range r.rules.apart[v.SID] {
		if partner := r.services[sid]; partner != nil && slices.Contains(r.lost, partner.Node) {
			rivals++
		}
	}
	if rivals >= len(candidates) {
		likely.issues = append(likely.issues, FailoverIssue{Code: NoAllowedNode, outcome: MayNotStart,
			Text: "HA rules keep it apart from guests that can take the last node first", Fix: "keep fewer guests apart, or add a node"})
	}
	if !alwaysOff {
		likely.issues = uncertain(likely.issues)
	}
	likely.candidates = namesOf(candidates)
	return likely
}

// addOtherKinds adds the issues that have a new code, or a worse outcome. Users accept each code by itself.
func (a *attempt) addOtherKinds(issues []FailoverIssue) {
	for _, i := range issues {
		covers := func(have FailoverIssue) bool {
			return have.Code == i.Code && worse(have.outcome, i.outcome) == have.outcome
		}
		if !slices.ContainsFunc(a.issues, covers) {
			a.add(i)
		}
	}
}

// try checks all that a guest needs on a node, beside memory. The HA manager checks none of it.
func (r *failover) try(v *service, needs pve.GuestNeeds, t *target) attempt {
	a := attempt{on: t, issues: slices.Clone(t.agent)}
	if t.offer.NoWatchdog {
		a.add(FailoverIssue{Code: HAAgentDown, outcome: StaysOff, stuck: true,
			Text: "watchdog-mux does not run on " + t.Name + ", so its HA agent starts no guest",
			Fix:  "read `journalctl -u watchdog-mux` on " + t.Name + ", and start it"})
	}
	for _, n := range needs.Needs {
		switch n.Kind {
		case pve.NeedVolume, pve.NeedStorage, pve.NeedFile:
			r.tryStorage(&a, v, n)
		case pve.NeedBridge:
			a.tryBridge(n)
		case pve.NeedMapping:
			r.tryMapping(&a, n)
		case pve.NeedPCI:
			a.tryPCI(n)
		case pve.NeedPath:
			r.tryMount(&a, v, n)
		case pve.NeedUSB:
			a.notes = append(a.notes, fmt.Sprintf("the USB device %s (%s) stays on %s", n.Name, n.Key, v.Node))
		}
	}
	r.tryCPU(&a, v, needs)
	return a
}

func (a *attempt) add(i FailoverIssue) { a.issues = append(a.issues, i) }

func (r *failover) tryStorage(a *attempt, v *service, n pve.Need) {
	name := n.Storage()
	node := a.on.Name
	storage, configured := r.Failover.Storages[name]
	available, reported := r.available[storageKey{name, node}]
	isLocalDisk := n.Kind == pve.NeedVolume && !storage.IsShared()
	switch {
	case !configured && !r.Failover.Complete: // the API lists only the storages for which the user has a privilege
		a.add(unknownIssue("storage " + name + " was not read"))
	case !configured || !storage.EnabledOn(node):
		a.add(FailoverIssue{Code: StorageMissing, outcome: StaysOff, stuck: true,
			Text: fmt.Sprintf("storage %s (%s) is not enabled on %s", name, n.Key, node),
			Fix:  "enable the storage on " + node + ", or limit the guest to the nodes that have it with an HA rule"})
	case isLocalDisk && (storage.Type != "zfspool" || n.NoReplicate):
		a.add(localDisk(n, "is not replicated"))
	case !reported || a.on.Silent:
		a.add(unknownIssue(fmt.Sprintf("the state of storage %s on %s is not known", name, node)))
	case !available && storage.InOwnCeph() && (!r.Ceph.Runs() || r.Ceph.BlockedPGs() > 0):
		a.add(unknownIssue("storage " + name + " does not work now, because Ceph does not"))
	case !available:
		a.add(FailoverIssue{Code: StorageMissing, outcome: StaysOff, stuck: isLocalDisk, maybeStuck: true,
			Text: fmt.Sprintf("storage %s (%s) is not active on %s", name, n.Key, node), Fix: "`pvesm status` on " + node + " shows why"})
	case isLocalDisk:
		r.tryReplica(a, v, n)
	case n.Kind == pve.NeedFile:
		a.immovable = a.immovable || !storage.IsShared() && strings.Contains(n.Name, ":iso/")
		a.tryFile(n)
	}
}

func localDisk(n pve.Need, lacks string) FailoverIssue {
	return FailoverIssue{Code: LocalDisk, outcome: StaysOff, stuck: true,
		Text: fmt.Sprintf("its local disk %s (%s) %s", n.Name, n.Key, lacks),
		Fix:  "move the disk to a shared storage, or replicate it to each node that HA can choose"}
}

func (r *failover) tryReplica(a *attempt, v *service, n pve.Need) {
	replicas := r.Failover.Nodes[v.Node].Replicas
	replica, exists := find(replicas[v.guest.VMID], func(c pve.Replica) bool { return c.Target == a.on.Name && c.Removal == "" })
	switch {
	case replicas == nil:
		a.add(unknownIssue("the replication jobs of " + v.Node + " were not read"))
	case !exists:
		issue := localDisk(n, "is not replicated to "+a.on.Name)
		if len(replicas[v.guest.VMID]) > 0 {
			issue.Code = ReplicaMissing
			issue.Fix = "replicate it to " + a.on.Name + " too, or limit it to the nodes with a replica with a strict HA rule"
		}
		a.add(issue)
	case replica.LastSync.V == 0:
		// Proxmox VE keeps the time on the node of the guest, so it is also missing for a moment after a failover.
		issue := localDisk(n, "has no finished replication to "+a.on.Name)
		issue.Code = ReplicaMissing
		issue.outcome = MayNotStart
		issue.Fix = "`pvesr status` on " + v.Node + " shows the job"
		a.add(issue)
	case a.replica.IsZero():
		a.replica = pve.UnixTime(replica.LastSync)
		a.notes = append(a.notes, "it loses the data of the last "+human.Duration(max(r.At.Sub(a.replica), 0))+", the age of its replica")
	}
}

func (a *attempt) tryFile(n pve.Need) {
	switch has, known := a.on.offer.Has[n.Name]; {
	case !known:
		a.add(unknownIssue(fmt.Sprintf("it is not known whether %s has %s", a.on.Name, n.Name)))
	case !has:
		// A migration refuses a local ISO image, and fails for a missing one.
		a.add(FailoverIssue{Code: FileMissing, outcome: StaysOff, stuck: strings.Contains(n.Name, ":iso/"),
			Text: fmt.Sprintf("%s (%s) does not exist on %s", n.Name, n.Key, a.on.Name),
			Fix:  "remove it from the guest, or put the file on a shared storage"})
	}
}

func (a *attempt) tryBridge(n pve.Need) {
	switch has, known := a.on.offer.Has[n.Name]; {
	case !known:
		a.add(unknownIssue(fmt.Sprintf("it is not known whether %s has the bridge %s", a.on.Name, n.Name)))
	case !has:
		a.add(FailoverIssue{Code: BridgeMissing, outcome: StaysOff,
			Text: fmt.Sprintf("the bridge %s (%s) does not exist on %s", n.Name, n.Key, a.on.Name),
			Fix:  "create the bridge or VNet on " + a.on.Name + ", or limit the guest to the nodes that have it with an HA rule"})
	}
}

func (r *failover) tryMapping(a *attempt, n pve.Need) {
	node := a.on.Name
	issue := FailoverIssue{Code: DeviceMissing, outcome: StaysOff,
		Fix: "add a device of " + node + " to the mapping, or limit the guest to the nodes that have one with an HA rule"}
	if n.Exclusive {
		if a.devices == nil {
			a.devices = map[string]int{}
		}
		a.devices[n.Name]++
	}
	switch devices := r.Failover.Mappings[n.Name][node]; {
	case !r.Failover.Complete:
		issue = unknownIssue("the mapping " + n.Name + " was not read")
	case devices == 0:
		issue.Text = fmt.Sprintf("the mapping %s (%s) has no device on %s", n.Name, n.Key, node)
	case a.devices[n.Name] > devices:
		issue.Text = fmt.Sprintf("the mapping %s (%s) has too few devices on %s", n.Name, n.Key, node)
	case n.Exclusive && a.on.devices[n.Name]+a.devices[n.Name] > devices:
		issue.outcome = MayNotStart // of two guests that arrive together, either can be first
		issue.Text = fmt.Sprintf("other guests use all devices of the mapping %s (%s) on %s", n.Name, n.Key, node)
	default:
		return
	}
	a.add(issue)
}

// tryPCI judges a device without a mapping. The same address on another node can be the same model, or another device.
func (a *attempt) tryPCI(n pve.Need) {
	issue := FailoverIssue{Code: DeviceMissing, outcome: MayNotStart,
		Text: fmt.Sprintf("the PCI device %s (%s) has no mapping", n.Name, n.Key),
		Fix:  "use a resource mapping with a device on each node that HA can choose"}
	if has, known := a.on.offer.Has[n.Name]; known && !has {
		issue.outcome = StaysOff
		issue.Text += ", and does not exist on " + a.on.Name
	}
	a.add(issue)
}

// tryMount judges a path. One on a shared storage has the same data on each node on which the storage is active. On other nodes the
// mount point can exist without the data.
func (r *failover) tryMount(a *attempt, v *service, n pve.Need) {
	if storage := r.Failover.StorageOf(n); storage.IsShared() {
		mount := attempt{on: a.on}
		r.tryStorage(&mount, v, pve.Need{Kind: pve.NeedStorage, Key: n.Key, Name: storage.ID})
		a.issues = append(a.issues, uncertain(mount.issues)...)
		a.immovable = a.immovable || !n.Shared
		n.Shared = true
	}
	a.tryPath(n)
}

// tryPath judges a bind mount or a device. If it was not read, the option shared of the configuration counts, as for Proxmox VE.
func (a *attempt) tryPath(n pve.Need) {
	issue := FailoverIssue{Code: LocalPath, outcome: MayNotStart, stuck: !n.Shared, maybeStuck: true,
		Text: fmt.Sprintf("%s (%s) is a path of its node", n.Name, n.Key),
		Fix:  "provide the same data at this path on each node and set shared=1, or use a volume on a shared storage"}
	switch has, known := a.on.offer.Has[n.Name]; {
	case known && !has:
		issue.outcome = StaysOff
		issue.Text = fmt.Sprintf("%s (%s) does not exist on %s", n.Name, n.Key, a.on.Name)
	case n.Shared:
		return
	}
	a.add(issue)
}

func (r *failover) tryCPU(a *attempt, v *service, needs pve.GuestNeeds) {
	t := a.on
	switch {
	case needs.CPUs <= 1:
	case t.CPUs == 0:
		a.add(unknownIssue("the number of CPUs of " + t.Name + " is not known"))
	case needs.CPUs > t.CPUs:
		a.add(FailoverIssue{Code: CPUMissing, outcome: StaysOff,
			Text: fmt.Sprintf("it has %d virtual CPUs, and %s has only %d threads", needs.CPUs, t.Name, t.CPUs),
			Fix:  "give it fewer cores, or limit it to larger nodes with an HA rule"})
	}
	if needs.CPUType == "" {
		return
	}
	own := r.Failover.Nodes[v.Node].CPU
	if own.Model != "" && own.Model == t.offer.CPU.Model {
		return
	}
	if own.Flags == nil || t.offer.CPU.Flags == nil {
		a.add(unknownIssue("the CPU features of " + t.Name + " are not known"))
		return
	}
	wanted, isLevel := levelFlags(needs.CPUType)
	issue := FailoverIssue{Code: CPUMissing, outcome: StaysOff, Fix: "choose a CPU type that all nodes support"}
	if !isLevel { // a model of a vendor, which can need all that the CPU of its node has
		wanted, _ = levelFlags("x86-64-v4")
		wanted = append(wanted, "vmx", "svm")
		issue.outcome = MayNotStart
	}
	lacking := slices.DeleteFunc(wanted, func(flag string) bool {
		return slices.Contains(t.offer.CPU.Flags, flag) || !slices.Contains(own.Flags, flag)
	})
	if len(lacking) > 0 {
		issue.Text = fmt.Sprintf("it has the CPU type %s, and the CPU of %s lacks %s", needs.CPUType, t.Name, human.ShortList(lacking))
		a.add(issue)
	}
}

// levelFlags returns the flags in /proc/cpuinfo that a CPU type of the form x86-64-vN needs.
func levelFlags(cpuType string) (flags []string, isLevel bool) {
	levels := []struct{ name, adds string }{
		{"x86-64-v2", "popcnt pni sse4_1 sse4_2 ssse3"},
		{"x86-64-v2-AES", "aes"},
		{"x86-64-v3", "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave"},
		{"x86-64-v4", "avx512f avx512bw avx512cd avx512dq avx512vl"},
	}
	for _, level := range levels {
		flags = append(flags, strings.Fields(level.adds)...)
		if level.name == cpuType {
			return flags, true
		}
	}
	return nil, false
}
