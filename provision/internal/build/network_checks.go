package build

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// The tests of a network that was just activated. Together they end well before the timer on the node restores the old one.
const (
	linkTimeout = nodes.DeadManTime / 2
	mtuTimeout  = 10 * time.Second
)

// acceptUntestedMTU is the value of --accept for a larger MTU that a firewall keeps from being tested.
const acceptUntestedMTU = "untested-mtu"

// test returns an error if the new network does not work, and what the user can do about it.
func (p *networkPlan) test(o *op.Op) (advice string, err error) {
	if err := o.Wait(p.node+" to answer on all its networks", linkTimeout, p.linksWork); err != nil {
		return p.switchAdvice(), err
	}

	for _, network := range slices.Sorted(maps.Keys(p.want.NICs)) {
		if advice, err := p.testMTU(o, network); err != nil {
			return advice, err
		}
	}
	return "", nil
}

// linksWork returns whether the API of the node answers, and the node reaches another node in each of its networks.
func (p *networkPlan) linksWork(o *op.Op) (works bool, problem string, err error) {
	if err := o.Answers(p.node); err != nil {
		return false, "", err
	}

	if len(p.rewired) > 0 {
		// A node that was cut off answers again when it has its old network back. The release of the timer then reports that.
		if restoring, err := isRestoring(o, p.node); err != nil || !restoring {
			return err == nil, "", err
		}
		for _, find := range []func(*op.Op) (string, error){p.lacpProblem, p.uplinkProblem} {
			if problem, err := find(o); err != nil || problem != "" {
				return false, problem, err
			}
		}
	}

	for _, network := range slices.Sorted(maps.Keys(p.want.NICs)) {
		if problem, err := reachabilityProblem(o, p.node, network); err != nil || problem != "" {
			return false, problem, err
		}
	}
	for _, address := range p.reached {
		if reached, err := reaches(o, p.node, address); err != nil || !reached {
			return false, fmt.Sprintf("%s no longer reaches %s", p.node, address), err
		}
	}
	return true, "", nil
}

// reaches returns whether a node reaches an address. An answer to ARP counts, because then only a firewall blocks the ping.
func reaches(o *op.Op, node string, to netip.Addr) (bool, error) {
	if reached, err := o.Pings(node, to); err != nil || reached {
		return reached, err
	}
	return nodes.NeighborAnswers(o.Ctx, o.Nodes.Shell(node), to).Or(false), nil
}

// reachabilityProblem describes why a node reaches none of the other nodes in a network. It returns "" if the node reaches one, or if no
// other node has its address in this network yet.
func reachabilityProblem(o *op.Op, node, network string) (problem string, err error) {
	for _, other := range o.Want().Nodes {
		nic, exists := other.NICs[network]
		if other.Name == node || !exists || slices.Contains(o.Offline, other.Name) {
			continue
		}

		// The other node pings its own address, which shows whether the address is configured.
		configured, err := o.Pings(other.Name, nic.Address)
		if err != nil { // go on, because one of the remaining nodes may answer
			problem = fmt.Sprintf("it is not known whether %s has its address in network %s: %v", other.Name, network, err)
			continue
		}
		if !configured {
			continue // the other node does not have this address yet
		}

		if reached, err := reaches(o, node, nic.Address); err != nil || reached {
			return "", err
		}
		problem = fmt.Sprintf("%s does not reach %s at %s in network %s (check the cable, the switch and the VLAN)",
			node, other.Name, nic.Address, network)
	}
	return problem, nil
}

// findReachedAddresses returns an address of another node in each network that is at risk, and that the cluster file does not name. The
// node reaches these addresses before the change.
func (p *networkPlan) findReachedAddresses(o *op.Op) (reached []netip.Addr, err error) {
	own := p.links.Addresses()
	unnamed := slices.DeleteFunc(slices.Clone(own), func(a netip.Prefix) bool { return p.isInFile(a.Addr()) || !p.isAtRisk(a.Addr()) })

	for _, other := range o.Names() {
		if other == p.node || len(unnamed) == 0 || slices.Contains(o.Offline, other) {
			continue
		}
		links, err := nodes.ReadLinks(o.Ctx, o.Nodes.Shell(other))
		if err != nil {
			return nil, err
		}

		for _, theirs := range links.Addresses() {
			i := slices.IndexFunc(unnamed, func(a netip.Prefix) bool { return a.Contains(theirs.Addr()) })
			if i < 0 || slices.Contains(own, theirs) {
				continue
			}
			if works, err := reaches(o, p.node, theirs.Addr()); err != nil {
				return nil, err
			} else if works {
				reached = append(reached, theirs.Addr())
				unnamed = slices.Delete(unnamed, i, i+1)
			}
		}
	}
	return reached, nil
}

func (p *networkPlan) isInFile(a netip.Addr) bool {
	for _, nic := range p.want.NICs {
		if nic.Address == a {
			return true
		}
	}
	return false
}

// atRiskStacks returns the interfaces under the addresses that are at risk, and under the bridges of guests that are rewired.
func (p *networkPlan) atRiskStacks() (names []string) {
	for _, i := range p.all {
		hasAddress := slices.ContainsFunc(i.Addresses(), func(a netip.Prefix) bool { return p.isAtRisk(a.Addr()) })
		if hasAddress || len(p.guestsOf(i.Name)) > 0 && p.isRewired(i.Name) {
			names = append(names, p.all.Stack(i.Name)...)
		}
	}
	return names
}

// lacpProblem describes an LACP bond without a partner under an address or a guest that is at risk, or returns "". A ping does not show
// that: Linux then sends through one port, and some switches forward its packets.
func (p *networkPlan) lacpProblem(o *op.Op) (string, error) {
	stacks := p.atRiskStacks()
	for _, name := range p.all.Names() {
		if p.all[name].BondMode != pve.BondLACP || !slices.Contains(stacks, name) {
			continue
		}
		faults, works, err := readBondFaults(o, p.node, name, p.all[name].Slaves)
		if err != nil || !works {
			return strings.Join(faults, ", "), err
		}
	}
	return "", nil
}

// uplinkProblem describes a rewired bridge of guests that has lost its link to the switch, or returns "". Such a bridge can have no
// address from which to ping.
func (p *networkPlan) uplinkProblem(o *op.Op) (string, error) {
	for _, name := range p.all.Names() {
		cards := cardsOf(p.all, name)
		if len(cards) == 0 || len(p.guestsOf(name)) == 0 || !p.isRewired(name) || !anyHasLink(p.links, cardsOf(p.before, name)) {
			continue
		}

		links, err := nodes.ReadLinks(o.Ctx, o.Nodes.Shell(p.node))
		if err != nil {
			return "", err
		}
		if !anyHasLink(links, cards) {
			return fmt.Sprintf("%s of %s has guests, but no link on %s", name, p.node, strings.Join(cards, " or ")), nil
		}
	}
	return "", nil
}

func anyHasLink(links nodes.Links, cards []string) bool {
	return slices.ContainsFunc(cards, func(card string) bool { return links.Named(card).HasLink })
}

// testMTU sends the largest packets that the node and each other node can exchange in a network, if their size or their way is new. The
// first node that gets a larger MTU has no partner for that, and the others keep their packets to it small.
func (p *networkPlan) testMTU(o *op.Op, network string) (advice string, err error) {
	address := p.want.NICs[network].Address
	holder := p.all.Holding(address)
	mtu := p.all.MTU(holder)
	isNew := mtu > p.links.Holding(address).MTU || p.isAtRisk(address)
	if holder == "" || mtu <= pve.DefaultMTU || !isNew {
		return "", nil
	}

	var result mtuResult
	err = o.Wait(fmt.Sprintf("%s to pass large packets in network %s", p.node, network), mtuTimeout, func(o *op.Op) (_ bool, _ string, err error) {
		result, err = p.sendLargePackets(o, network, mtu)
		return len(result.dropped) == 0, strings.Join(result.dropped, ", "), err
	})
	switch {
	case err != nil:
		p.dropsLargePackets = len(result.dropped) > 0
		return fmt.Sprintf("set the MTU %d on the switch for the ports of all nodes, or write mtu: %d for network %s; then apply again",
			mtu, pve.DefaultMTU, network), err
	case result.passed > 0:
		p.step.markTested(network)
		return "", nil
	case result.untested == nil:
		p.untested = append(p.untested, network)
		return "", nil
	}

	// A new machine has no services yet that could hang, and preflight tests its MTU in the next run.
	members, err := op.From(o, p.node, pve.ReadMembers)
	if err != nil {
		return "", err
	}
	untested := fmt.Errorf("the MTU %d of network %s cannot be tested: %w", mtu, network, result.untested)
	if len(members.Nodes) < 2 || slices.Contains(p.Accept, acceptUntestedMTU) {
		o.Report.Warning(p.node, "", untested.Error(), nil)
		return "", nil
	}
	return "allow ping between the nodes in the firewall, or use --accept " + acceptUntestedMTU, untested
}

// An mtuResult says what has become of large packets to the other nodes that have a large MTU.
type mtuResult struct {
	passed   int
	dropped  []string // a sentence for each node
	untested error    // why a node has not answered small packets either
}

func (p *networkPlan) sendLargePackets(o *op.Op, network string, mtu int) (mtuResult, error) {
	others := slices.DeleteFunc(o.Names(), func(name string) bool { return name == p.node })
	probes, err := op.OnNodes(o, others, func(o *op.Op, name string) ([]nodes.Probe, error) {
		other, _ := o.Spec.Node(name)
		address := other.NICs[network].Address
		if !address.IsValid() {
			return nil, nil
		}
		links, err := nodes.ReadLinks(o.Ctx, o.Nodes.Shell(name))
		if o.IsOff(name, err) {
			return nil, nil
		}
		return []nodes.Probe{{To: name, Addr: address, MTU: min(mtu, links.Holding(address).MTU)}}, err
	})
	if err != nil {
		return mtuResult{}, err
	}

	var result mtuResult
	for _, probe := range probes {
		if probe.MTU <= pve.DefaultMTU {
			continue
		}
		switch passes := nodes.MTUPasses(o.Ctx, o.Nodes.Shell(p.node), probe); {
		case nodes.Unreachable(passes.Err()), op.CommandFailed(passes.Err()): // ping has not run, so no firewall is the cause
			return mtuResult{}, passes.Err()
		case passes.Err() != nil:
			result.untested = passes.Err()
		case passes.Or(false):
			result.passed++
		default:
			result.dropped = append(result.dropped, fmt.Sprintf("packets of %d bytes do not reach %s at %s", probe.MTU, probe.To, probe.Addr))
			return result, nil // the connections of the node hang until it has its old network
		}
	}
	return result, nil
}
