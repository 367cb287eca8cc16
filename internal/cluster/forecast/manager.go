package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A failover simulates what the HA manager does after the loss of some nodes.
type failover struct {
	*forecaster
	lost         []string
	survivors    []*target          // ordered by name
	moved        map[string]*target // the node to which each service has been moved so far, by SID
	isChoiceOpen bool               // the HA manager can choose another node than the simulation does

	copiesDisks bool // the guest is migrated, so its local disks come with it

	// remote has the nodes on which the current guest needs a path or device that this exporter cannot read. Only the exporter of that node
	// can. The value is true if the start has no other issue there.
	remote  map[string]bool
	assumed []string // nodes that are assumed to have those paths and devices
}

// guests returns the forecast of each guest that should run on the lost nodes. The HA guests are first, in the order in which the HA
// manager recovers them.
func (f *forecaster) guests(lost []string) (all []Guest) {
	// With several lost nodes, the choice of the HA manager is open: their HA locks expire at different times, so it is unknown whose
	// guests are recovered first.
	run := &failover{forecaster: f, lost: lost, moved: map[string]*target{}, remote: map[string]bool{}}
	run.isChoiceOpen = f.isChoiceGuessed || f.triesAllNodes || len(lost) > 1

	// The failover changes the load, memory and devices of the targets, so it works on a copy.
	targets := slices.Clone(f.targets)
	for i := range targets {
		if t := &targets[i]; !slices.Contains(lost, t.Name) {
			t.devices = maps.Clone(t.devices)
			run.survivors = append(run.survivors, t)
		}
	}

	var services []*service
	var others []pve.Guest
	for _, node := range lost {
		services = append(services, f.onNode[node]...)
		others = append(others, f.withoutHA[node]...)
	}
	slices.SortFunc(services, bySID)

	all = make([]Guest, 0, len(services)+len(others))
	for _, v := range services {
		// HA moves stopped services too, which adds to the load of their targets. Only guests that should run are in the result.
		g := run.recover(v)
		if !v.Requested.KeepsOff() && v.State != pve.HAServiceError {
			all = append(all, g)
		}
	}

	notUnderHA := []Issue{{Code: cluster.GuestsWithoutHA, Text: "it is not under HA", outcome: StaysOff}}
	for _, g := range others {
		all = append(all, Guest{Guest: cluster.GuestOf(g), Node: g.Node, Outcome: StaysOff, Reasons: slices.Clip(notUnderHA)})
	}
	return all
}

// recover simulates how the HA manager moves a service to another node, and returns the forecast of its guest.
func (r *failover) recover(v *service) Guest {
	g := Guest{Guest: cluster.Guest{ID: v.SID, Name: v.guest.Name}, Node: v.Node, HA: true, Outcome: Starts}
	if !r.wouldRecover(v, &g) {
		return g
	}

	// The HA manager chooses a node.
	candidates := r.candidates(v, nil)
	if len(candidates) == 0 {
		g.add(r.noNode(v))
		return g
	}
	first := r.choose(candidates)
	first.load++
	r.moved[v.SID] = first
	g.Target = first.Name

	if v.Requested != pve.HARequestStarted {
		return g
	}
	needs, known := r.Failover.Guests[v.guest.VMID]
	_, hasRules := r.Failover.Resources[v.SID] // with a token, the state of HA shows a new resource minutes before its configuration
	if !known || r.Remote && !hasRules {
		g.add(unknownIssue("the configuration of " + r.NamedGuest(v.SID) + " was not read"))
		return g
	}

	// The HA agent of that node tries to start the guest. If that fails, the guest can end up on another node.
	g.choices = []string{first.Name}
	if r.isChoiceOpen && len(candidates) > 1 {
		g.choices = namesOf(candidates)
	}
	g.Here = r.outcomeHere(v, needs)
	start := r.simulateWithNeededNodes(v, needs, first)
	g.Target = start.on.Name
	g.Candidates = start.candidates
	g.FailsOn = start.failsOn
	g.Notes = start.notes
	g.Replica = start.replica
	g.replicaNode = start.on.Name
	if !start.replica.IsZero() {
		g.replicaNote = r.replicaNote(start.replica)
	}
	g.add(start.issues...)

	if g.Outcome != StaysOff {
		r.placeGuest(&g, v, needs, start)
	}
	return g
}

// placeGuest subtracts the memory and the devices of a guest from what its target has free. If the memory is too small, it adds an issue to
// the forecast g.
func (r *failover) placeGuest(g *Guest, v *service, needs pve.GuestNeeds, start attempt) {
	g.add(r.memoryElsewhere(v, start)...)

	roomBefore := start.on.freeMemory
	g.add(r.reserve(start.on, v.guest, needs)...)
	if g.Outcome == Starts && v.guest.Memory > roomBefore {
		note := fmt.Sprintf("%s has memory for what it uses, but not for its limit of %s", g.Target, human.Size(v.guest.Memory))
		g.Notes = append(g.Notes, note)
	}
}

// simulateStart simulates the start on the most likely node. If the choice of the node is not certain, it also simulates the start on the
// other candidates, and adds their issues.
func (r *failover) simulateStart(v *service, needs pve.GuestNeeds, first *target) attempt {
	start := r.start(v, needs, first)
	if r.isChoiceOpen {
		return r.startAnywhere(v, needs, start)
	}
	return start
}

// wouldRecover reports whether the recovery of a service can be simulated: HA would recover it, and the data for the simulation was read.
// If the service is frozen or data is missing, it also adds an issue to g.
func (r *failover) wouldRecover(v *service, g *Guest) bool {
	switch {
	case v.IsUnlisted():
		g.add(unknownIssue(r.UnlistedHAState(v.HAService)))
	case v.State == pve.HAServiceFreeze && !r.IsDisarmed():
		g.add(Issue{Code: cluster.HAServiceFrozen, Text: "its HA state is freeze, and HA does not move it", outcome: StaysOff,
			Fix: "start pve-ha-lrm on " + v.Node})
	case !v.isRecovered():
	case r.Failover == nil:
		g.add(unknownIssue(unreadFailover(r.forecaster.State)))
	default:
		return true
	}
	return false
}

// unreadFailover returns the sentence that the configuration of the HA guests was not read, with the error if there is one.
func unreadFailover(s cluster.State) string {
	if s.Unread[cluster.PartFailover] == nil {
		return string(cluster.PartFailover) + " was not read"
	}
	return s.UnreadProblems(cluster.PartFailover)[0].Text
}

// candidates returns the nodes among which the scheduler chooses (select_service_node in PVE::HA::Manager). tried is the node on which the
// start has failed, or nil.
func (r *failover) candidates(v *service, tried *target) []*target {
	nodes := r.rules.preferred(v.SID, r.survivors)

	// Negative affinity excludes the nodes of the partners.
	if apart := r.rules.apart[v.SID]; apart != nil || tried != nil {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(t *target) bool { return t == tried || r.partnersOn(t, apart) > 0 })
	}

	// Positive affinity selects the node with the most partners.
	var majority *target
	most := 0
	if together := r.rules.together[v.SID]; together != nil {
		for _, t := range nodes {
			if n := r.partnersOn(t, together); n > most {
				majority = t
				most = n
			}
		}
	}
	if majority != nil {
		return []*target{majority}
	}
	return nodes
}

// partnersOn counts how many of the HA resources in partners are on a node, or have been moved there in this failover.
func (r *failover) partnersOn(t *target, partners []string) (n int) {
	for _, sid := range partners {
		v := r.services[sid]
		isAlreadyThere := v != nil && v.usesNode(t.Name)
		if r.moved[sid] == t || isAlreadyThere {
			n++
		}
	}
	return n
}

// choose returns the node that the scheduler most likely chooses. The scheduler "basic" takes the node with the fewest guests, and in a tie
// the first by name. "static" and "dynamic" score CPU and memory; the node with the most free memory approximates that.
func (r *failover) choose(candidates []*target) *target {
	if r.byMemory {
		return slices.MaxFunc(candidates, func(a, b *target) int { return cmp.Compare(a.freeMemory, b.freeMemory) })
	}
	return slices.MinFunc(candidates, func(a, b *target) int { return a.load - b.load })
}

// noNode returns the issue of a service for which the HA manager finds no node. The service then stays in the HA state "recovery".
func (r *failover) noNode(v *service) Issue {
	issue := Issue{Code: cluster.NoAllowedNode, outcome: StaysOff}
	switch rule := r.rules.nodes[v.SID]; {
	case len(r.survivors) == 0:
		issue.Text = "no other node is online and not in maintenance mode"
		issue.Fix = "start a node, or end its maintenance"
	case len(r.rules.preferred(v.SID, r.survivors)) == 0:
		issue.Text = fmt.Sprintf("the HA rule or group %s allows it only on %s", rule.Name, human.ShortList(slices.SortedFunc(maps.Keys(rule.Nodes), human.CompareNames)))
		issue.Fix = "add a node to " + rule.Name
	default:
		var others []string
		for _, sid := range slices.Sorted(slices.Values(r.rules.apart[v.SID])) {
			others = append(others, r.NamedGuest(sid))
		}
		issue.Text = "HA rules keep it apart from " + human.ShortList(others) + ", and no other node is left"
		issue.Fix = "keep fewer guests apart, or add a node"
	}
	return issue
}

// memoryElsewhere returns an issue if the scheduler "basic" may choose another node than start.on, and that node has too little memory. The
// scheduler may do so if its choice cannot be predicted exactly, or if the guests of another lost node are recovered first.
func (r *failover) memoryElsewhere(v *service, start attempt) []Issue {
	hasRivals := slices.ContainsFunc(r.lost, func(node string) bool { return node != v.Node && len(r.onNode[node]) > 0 })
	isChoiceCertain := !hasRivals && !r.isChoiceGuessed
	if isChoiceCertain || r.byMemory {
		return nil
	}
	for _, t := range r.survivors {
		if t != start.on && slices.Contains(start.candidates, t.Name) && t.Memory > 0 && v.guest.MemoryNeeded() > t.freeMemory {
			return []Issue{lackOfMemory("can choose", t, v.guest)}
		}
	}
	return nil
}

// lackOfMemory returns the issue of a guest that does not fit on a node. choice is the verb of the sentence: "chooses" or "can choose".
func lackOfMemory(choice string, t *target, g pve.Guest) Issue {
	if g.Kind == pve.KindContainer && g.MemoryUsed == 0 {
		issue := unknownIssue("the memory that " + g.String() + " uses is not known")
		issue.Fix = "if the container runs, read `journalctl -u pvestatd` on " + g.Node
		return issue
	}
	if t.offer.HasUnreadGuests { // one of them may need less than its limit
		return unreadGuests(t)
	}
	return Issue{Code: cluster.NotEnoughMemory, outcome: MayNotStart,
		Text: fmt.Sprintf("HA %s %s, which does not have %s of free memory", choice, t.Name, human.Size(g.MemoryNeeded())),
		Fix:  "move guests away from " + t.Name + ", add memory, or let HA look at memory with the option `crs: ha=static`"}
}

// reserve subtracts the devices and the memory of a guest from what the target t has free. If the memory is too small or unknown, it
// returns an issue and subtracts only the devices.
func (r *failover) reserve(t *target, g pve.Guest, needs pve.GuestNeeds) []Issue {
	t.useDevices(needs)
	unknown := UnknownMemory([]pve.Guest{g}, t.Node)
	switch silent, anySilent := r.SilentNode(); {
	case anySilent:
		// The choice of the scheduler depends on the guests and the memory of all nodes. For a silent node, these are unknown.
		return []Issue{unknownIssue(silent.SilenceText())}
	case unknown != "":
		return []Issue{unknownIssue(unknown)}
	case g.MemoryNeeded() > t.freeMemory:
		return []Issue{lackOfMemory("chooses", t, g)}
	}
	t.freeMemory -= g.MemoryNeeded()
	return nil
}
