package forecast

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// An attempt is the simulated start of a guest on one node, its target. The try… functions add the issues that they find to it.
type attempt struct {
	on         *target
	issues     []Issue
	notes      []string
	replica    time.Time
	failsOn    string
	candidates []string
	immovable  bool           // Proxmox VE refuses to migrate the guest, so HA cannot relocate it
	devices    map[string]int // how many devices the guest takes, by mapping

	needsLocalRead bool // the guest needs something that can be read only on the target itself
}

func (a attempt) outcome() Outcome {
	o := Starts
	for _, i := range a.issues {
		o = worse(o, i.outcome)
	}
	return o
}

// isOnlyUnseen reports whether the attempt has at least one issue, and each issue is about a path or device that was not read on the
// target.
func (a attempt) isOnlyUnseen() bool {
	return len(a.issues) > 0 && !slices.ContainsFunc(a.issues, func(i Issue) bool { return i.unseen == "" })
}

// asUncertain returns a copy of the issues in which the outcome StaysOff is weakened to MayNotStart.
func asUncertain(issues []Issue) []Issue {
	issues = slices.Clone(issues)
	for i := range issues {
		if issues[i].outcome == StaysOff {
			issues[i].outcome = MayNotStart
		}
	}
	return issues
}

// start simulates the start of a guest on a node, and what follows if it fails: HA relocates the guest to another node, at most
// max_relocate times. A relocation is an offline migration, so it needs the guest's volumes on the node where the start has failed.
func (r *failover) start(v *service, needs pve.GuestNeeds, on *target) attempt {
	first := r.try(v, needs, on)
	relocations := 1 // the default of max_relocate
	if limit := r.Failover.Resources[v.SID].MaxRelocate; limit.Known {
		relocations = int(limit.V)
	}
	stuck := first.immovable || slices.ContainsFunc(first.issues, func(i Issue) bool { return i.blocksRelocation })
	mayFail := first.outcome() == StaysOff || first.isOnlyUnseen()
	if !mayFail || relocations == 0 || stuck {
		return first
	}

	// The next node cannot be predicted, because the relocations of other guests change the load. So try each candidate.
	var good []*target
	var bad []attempt
	for _, t := range r.candidates(v, on) {
		if next := r.try(v, needs, t); next.outcome() == Starts {
			good = append(good, t)
		} else {
			bad = append(bad, next)
		}
	}
	mayStartOnBad := slices.ContainsFunc(bad, func(a attempt) bool { return a.outcome() != StaysOff })
	if good == nil && !mayStartOnBad {
		return first
	}

	// HA can use up all relocations on nodes where the start fails.
	mayMissGoodNode := good == nil || len(bad) >= relocations
	// A migration copies unused local disks too, and these can be on the lost node.
	lacksUnused := slices.ContainsFunc(needs.UnusedOn, func(storage string) bool { return !r.Failover.Storages[storage].IsShared() })
	// HA can move a guest back to the guests with which a rule keeps it together.
	mayMoveBack := r.rules.together[v.SID] != nil
	// In these cases a relocation may help, but that is not certain. So the issues of the first node stay, as "may not start".
	if mayMissGoodNode || lacksUnused || mayMoveBack || anyMayBlockRelocation(append(bad, first)) {
		first.issues = asUncertain(first.issues)
		for _, other := range bad {
			if other.isOnlyUnseen() {
				first.addOtherKinds(other.issues)
			}
		}
		return first
	}

	// It is unknown whether the first node has a path or device. The guest starts in both cases: there, or after a relocation.
	if first.isOnlyUnseen() {
		first.issues = nil
		first.candidates = namesOf(append([]*target{on}, good...))
		return first
	}

	// The start fails on the first node, and succeeds after a relocation.
	next := r.try(v, needs, r.choose(good))
	next.failsOn = on.Name
	next.candidates = namesOf(good)
	cause, _ := lookup.First(first.issues, func(i Issue) bool { return i.outcome == StaysOff })
	next.notes = append(next.notes, "it starts late, because HA tries "+on.Name+" first and "+cause.Text)
	return next
}

func anyMayBlockRelocation(all []attempt) bool {
	return slices.ContainsFunc(all, func(a attempt) bool {
		return slices.ContainsFunc(a.issues, func(i Issue) bool { return i.blocksRelocation || i.mayBlockRelocation })
	})
}

// namesOf returns the names of the nodes as a list of candidates. It returns nil for a single node, because there is no choice then.
func namesOf(targets []*target) (names []string) {
	if len(targets) < 2 {
		return nil
	}
	for _, t := range targets {
		names = append(names, t.Name)
	}
	return names
}

// startAnywhere simulates the start on each node that the scheduler can choose. It adds their issues to likely, the attempt on the most
// likely node, and returns the result.
func (r *failover) startAnywhere(v *service, needs pve.GuestNeeds, likely attempt) attempt {
	// Work on a copy that has no moved services. Their simulated targets are uncertain too, so the affinity rules must not exclude a
	// candidate because of them.
	open := *r
	open.moved = nil
	candidates := open.candidates(v, nil)

	alwaysOff := likely.outcome() == StaysOff
	for _, t := range candidates {
		other := open.start(v, needs, t)
		alwaysOff = alwaysOff && other.outcome() == StaysOff
		likely.addOtherKinds(other.issues)
	}

	// A rule can keep this guest apart from other guests of the lost nodes. Each of these rivals can take one candidate first, so with
	// enough rivals no node may be left.
	rivals := 0
	for _, sid := range r.rules.apart[v.SID] {
		if partner := r.services[sid]; partner != nil && slices.Contains(r.lost, partner.Node) {
			rivals++
		}
	}
	if rivals >= len(candidates) {
		likely.issues = append(likely.issues, Issue{Code: cluster.NoAllowedNode, outcome: MayNotStart,
			Text: "HA rules keep it apart from guests that can take the last node first", Fix: "keep fewer guests apart, or add a node"})
	}

	if !alwaysOff {
		likely.issues = asUncertain(likely.issues)
	}
	likely.candidates = namesOf(candidates)
	return likely
}

// addOtherKinds adds an issue if the attempt has none with its code, or has only ones with a better outcome. Each code must appear, because
// users accept each code separately.
func (a *attempt) addOtherKinds(issues []Issue) {
	for _, i := range issues {
		covers := func(have Issue) bool {
			return have.Code == i.Code && worse(have.outcome, i.outcome) == have.outcome
		}
		if !slices.ContainsFunc(a.issues, covers) {
			a.add(i)
		}
	}
}

// try checks all that a guest needs on a node, except memory. The HA manager checks none of this before it chooses the node.
func (r *failover) try(v *service, needs pve.GuestNeeds, t *target) attempt {
	a := attempt{on: t, issues: slices.Clone(t.agent)}
	if t.offer.NoWatchdog {
		a.add(Issue{Code: cluster.HAAgentDown, outcome: StaysOff, blocksRelocation: true,
			Text: "watchdog-mux does not run on " + t.Name + ", so its HA agent starts no guest",
			Fix:  "read `journalctl -u watchdog-mux` on " + t.Name + ", and start it"})
	}

	if rule := r.rules.unlisted[v.SID]; rule != nil {
		a.add(unknownIssue(fmt.Sprintf("the HA rule %s is of a kind that Quorate does not know (%s)", rule.Name, rule.Type)))
	}

	for _, n := range needs.Needs {
		a.immovable = a.immovable || n.PreventsMigration()
		switch n.Kind {
		case pve.NeedVolume, pve.NeedStorage, pve.NeedFile:
			r.tryStorage(&a, v, n)
		case pve.NeedBridge:
			a.tryBridge(n)
		case pve.NeedMapping:
			r.tryMapping(&a, n)
		case pve.NeedPCI:
			r.tryPCI(&a, v, n)
		case pve.NeedDevice:
			r.tryDevice(&a, n)
		case pve.NeedOptional:
			r.tryOptional(&a, needs, n)
		case pve.NeedNUMA:
			r.tryNUMA(&a, n)
		case pve.NeedPath:
			r.tryMount(&a, v, n)
		case pve.NeedUSB:
			a.notes = append(a.notes, fmt.Sprintf("the USB device %s (%s) stays on %s", n.Name, n.Key, v.Node))
		}
	}

	a.tryThreads(needs)
	a.tryMachine(needs)
	if r.tryArchitecture(&a, v, needs) {
		a.tryKVM(needs)
		r.tryCPUType(&a, v, needs)
	}
	r.noteRemote(a)
	return a
}

func (a *attempt) add(i Issue) { a.issues = append(a.issues, i) }

// tryStorage checks that the storage of a volume or file works on the target, and that the volume or file is available there.
func (r *failover) tryStorage(a *attempt, v *service, n pve.Need) {
	name := n.Storage()
	node := a.on.Name
	storage, configured := r.Failover.Storages[name]
	available, reported := r.available[storageKey{name, node}]
	isLocalDisk := n.Kind == pve.NeedVolume && !r.isShared(storage) && !r.copiesDisks
	canBeReplicated := storage.Type == "zfspool" && !n.NoReplicate
	content := contentTypeOf(v.guest, n)
	cephFails := func() bool { return !r.Ceph.Runs() || r.Ceph.BlockedPGs() > 0 }

	switch {
	case !configured && !r.Failover.Complete: // the API lists only the storages for which the user has a privilege
		a.add(unknownIssue("storage " + name + " was not read"))
	case !configured || !storage.EnabledOn(node):
		a.add(Issue{Code: cluster.StorageMissing, outcome: StaysOff, blocksRelocation: true,
			Text: fmt.Sprintf("storage %s (%s) is not enabled on %s", name, n.Key, node),
			Fix:  "enable the storage on " + node + ", or limit the guest to the nodes that have it with an HA rule"})
	case len(storage.Content) > 0 && content != "" && !pve.Content(storage.Content).MayAllow(content):
		a.add(Issue{Code: cluster.StorageMissing, outcome: StaysOff, blocksRelocation: true,
			Text: fmt.Sprintf("storage %s (%s) does not allow the content type %s", name, n.Key, content),
			Fix:  "add " + content + " to the content types of the storage"})
	case isLocalDisk && !canBeReplicated:
		a.add(localDisk(n, "is not replicated"))
	case !reported || a.on.Silent:
		a.add(unknownIssue(fmt.Sprintf("the state of storage %s on %s is not known", name, node)))
	case !available && storage.InOwnCeph() && cephFails():
		a.add(unknownIssue("storage " + name + " does not work now, because Ceph does not"))
	case !available:
		a.add(Issue{Code: cluster.StorageMissing, outcome: StaysOff, blocksRelocation: isLocalDisk, mayBlockRelocation: true,
			Text: fmt.Sprintf("storage %s (%s) is not active on %s", name, n.Key, node), Fix: "`pvesm status` on " + node + " shows why"})
	case isLocalDisk:
		r.tryReplica(a, v, n)
	case n.Kind == pve.NeedFile:
		isLocalISO := !storage.IsShared() && strings.Contains(n.Name, ":iso/")
		a.immovable = a.immovable || isLocalISO
		r.tryFile(a, n)
	}
}

// isShared also asks the reports of the nodes. Proxmox VE takes some types as shared although storage.cfg does not say so, and a release
// can add one.
func (r *failover) isShared(storage pve.Storage) bool {
	if storage.IsShared() || storage.IsOnLocalDisks() {
		return storage.IsShared()
	}
	return slices.ContainsFunc(r.Storages, func(v cluster.Storage) bool { return v.Name == storage.ID && v.Shared })
}

// contentTypeOf returns the content type that Proxmox VE checks when it starts a guest with a volume or file, or "".
func contentTypeOf(g pve.Guest, n pve.Need) string {
	switch {
	case n.Kind == pve.NeedFile && strings.Contains(n.Name, ":iso/"):
		return "iso"
	case n.Kind != pve.NeedVolume, n.Key == "vmstate": // only drives are checked
		return ""
	case g.Kind == pve.KindContainer && !strings.Contains(n.Name, "subvol-"): // pve-container mounts a subvolume without that check
		return pve.ContainerDisks
	case g.Kind == pve.KindVM:
		return pve.VMDisks
	}
	return ""
}

// localDisk returns the issue of a disk on a local storage. lacks is the end of the sentence, such as "is not replicated".
func localDisk(n pve.Need, lacks string) Issue {
	return Issue{Code: cluster.LocalDisk, outcome: StaysOff, blocksRelocation: true,
		Text: fmt.Sprintf("its local disk %s (%s) %s", n.Name, n.Key, lacks),
		Fix:  "move the disk to a shared storage, or replicate it to each node that HA can choose"}
}

// tryReplica checks that the target has a finished replica of a local ZFS volume, and notes the age of that replica.
func (r *failover) tryReplica(a *attempt, v *service, n pve.Need) {
	replicas := r.Failover.Nodes[v.Node].Replicas
	replica, exists := lookup.First(replicas[v.guest.VMID], func(c pve.Replica) bool { return c.Target == a.on.Name && c.Removal == "" })

	switch {
	case replicas == nil:
		a.add(unknownIssue("the replication jobs of " + v.Node + " were not read"))
	case !exists:
		issue := localDisk(n, "is not replicated to "+a.on.Name)
		if len(replicas[v.guest.VMID]) > 0 {
			issue.Code = cluster.ReplicaMissing
			issue.Fix = "replicate it to " + a.on.Name + " too, or limit it to the nodes with a replica with a strict HA rule"
		}
		a.add(issue)
	case replica.LastSync.V == 0:
		// Proxmox VE stores the time of the last replication on the guest's node. The time is therefore also missing for a moment after a
		// failover, although a replica exists.
		issue := localDisk(n, "has no finished replication to "+a.on.Name)
		issue.Code = cluster.ReplicaMissing
		issue.outcome = MayNotStart
		issue.Fix = "`pvesr status` on " + v.Node + " shows the job"
		a.add(issue)
	case a.replica.IsZero():
		a.replica = pve.UnixTime(replica.LastSync)
		a.notes = append(a.notes, r.replicaNote(a.replica))
	}
}

func (r *failover) replicaNote(synced time.Time) string {
	return "it loses the data of the last " + human.Duration(max(r.At.Sub(synced), 0)) + ", the age of its replica"
}

// tryFile checks that the target has a file that the guest needs, such as an ISO image or a snippet.
func (r *failover) tryFile(a *attempt, n pve.Need) {
	// A missing ISO image also prevents a relocation: a migration refuses a local image, and fails for one that does not exist.
	missing := Issue{Code: cluster.FileMissing, outcome: StaysOff, blocksRelocation: strings.Contains(n.Name, ":iso/"),
		Text: fmt.Sprintf("%s (%s) does not exist on %s", n.Name, n.Key, a.on.Name),
		Fix:  "remove it from the guest, or put the file on a shared storage"}
	isLocalSnippet := r.Failover.HostPath(a.on.Name, n) != "" && !r.Failover.StorageOf(n).IsShared()
	switch has, known := a.on.offer.Has[n.Name]; {
	case isLocalSnippet:
		r.require(a, n, missing)
	case !known:
		a.add(unknownIssue(fmt.Sprintf("it is not known whether %s has %s", a.on.Name, n.Name)))
	case !has:
		a.add(missing)
	}
}

func (a *attempt) tryBridge(n pve.Need) {
	switch has, known := a.on.offer.Has[n.Name]; {
	case !known:
		a.add(unknownIssue(fmt.Sprintf("it is not known whether %s has the bridge %s", a.on.Name, n.Name)))
	case !has:
		a.add(Issue{Code: cluster.BridgeMissing, outcome: StaysOff,
			Text: fmt.Sprintf("the bridge %s (%s) does not exist on %s", n.Name, n.Key, a.on.Name),
			Fix:  "create the bridge or VNet on " + a.on.Name + ", or limit the guest to the nodes that have it with an HA rule"})
	}
}
