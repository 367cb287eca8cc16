package build

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// A new bond or VLAN works only if the switch is ready for it. The timer on the node then restores the old network. This file says what a
// change puts at risk, and keeps HA from resetting the node before the timer fires.

// touched returns the interfaces that the plan changes, and the ports that they get.
func (p *networkPlan) touched() (names []string) {
	for _, c := range engine.Of(p.changes, engine.Create, engine.Update) {
		name := strings.TrimPrefix(c.Path, "interface/")
		names = append(names, name)
		for _, port := range p.all[name].Members() {
			if !slices.Contains(p.before[name].Members(), port) {
				names = append(names, port)
			}
		}
	}
	return names
}

// isRewired returns whether an interface depends on one whose ports, mode or addresses change.
func (p *networkPlan) isRewired(name string) bool {
	stacks := slices.Concat(p.before.Stack(name), p.all.Stack(name))
	return slices.ContainsFunc(stacks, func(name string) bool { return slices.Contains(p.rewired, name) })
}

// isAtRisk returns whether an address of the node depends on an interface that is rewired. It is not known what carries an address that
// the API does not list, so any interface in use counts for it.
func (p *networkPlan) isAtRisk(a netip.Addr) bool {
	was, is := p.before.Holding(a), p.all.Holding(a)
	if was == "" && is == "" {
		return len(p.rewired) > 0 && slices.ContainsFunc(p.touched(), p.links.IsUsed)
	}
	return p.isRewired(was) || p.isRewired(is)
}

// acceptWatchdog is the value of --accept for a change during which HA can reset the node.
const acceptWatchdog = "watchdog"

// checkWatchdog forbids the activation c if HA would reset the node in case the new network does not work. The watchdog does that before
// the timer fires. If HA was stopped for the change, c reminds the user to start it.
func (p *networkPlan) checkWatchdog(o *op.Op, c engine.Change) (engine.Change, error) {
	if len(p.rewired) == 0 {
		return c, nil
	}
	members, err := op.From(o, p.node, pve.ReadMembers)
	if err != nil || len(members.Nodes) < 2 {
		return c, err
	}
	ha, err := o.Operation().StateReader().HA(o.Ctx, p.node)
	if err != nil || !usesWatchdogs(ha) {
		return c, err
	}

	daemons, err := HADaemons(o, []string{p.node})
	if err != nil {
		return c, err
	}
	if len(daemons.Running) == 0 {
		c.Afterwards = "start HA again with " + StartHACommand
		c.Note = "HA is stopped on this node; afterwards " + c.Afterwards
		return c, nil
	}

	if stays, err := p.keepsALink(o); err != nil || stays {
		return c, err
	}
	return p.UnlessAccepted(c, acceptWatchdog,
		"each working link of the node in corosync.conf changes, so HA could reset the node before it has restored its old network; "+
			"first run `systemctl stop pve-ha-lrm pve-ha-crm` on it, and %s after apply. Its guests keep running", StartHACommand), nil
}

// keepsALink returns whether the node has a corosync link that the change does not put at risk, and on which it reaches the other nodes.
func (p *networkPlan) keepsALink(o *op.Op) (bool, error) {
	ring, err := op.From(o, p.node, pve.ReadRing)
	if err != nil {
		return false, err
	}
	states, err := o.Operation().ReadLinks(o.Ctx, p.node)
	if err != nil {
		return false, err
	}

	rings := ring[p.node].Rings
	var safe []int
	for number, host := range rings {
		if address, _ := netip.ParseAddr(host); !p.isAtRisk(address) { // a host name gives an address that no interface has
			safe = append(safe, number)
		}
	}
	if len(safe) > 0 && len(safe) == len(rings) {
		return true, nil
	}

	return slices.ContainsFunc(safe, func(number int) bool {
		isDown := func(l operation.CorosyncLink) bool { return l.Number == strconv.Itoa(number) && !l.Connected }
		return !slices.ContainsFunc(states, isDown)
	}), nil
}

// cardsOf returns the network cards under an interface.
func cardsOf(all pve.Network, name string) []string {
	return slices.DeleteFunc(all.Stack(name), func(name string) bool { return all[name].Kind != "eth" })
}

func isSameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// switchAdvice says what the switch needs for the networks of a node.
func (p *networkPlan) switchAdvice() string {
	addresses := []netip.Addr{p.want.Management}
	for _, network := range slices.Sorted(maps.Keys(p.want.NICs)) {
		addresses = append(addresses, p.want.NICs[network].Address)
	}

	var tops, needs []string
	for _, a := range addresses {
		tops = append(tops, p.all.Holding(a))
	}
	for _, top := range slices.Concat(tops, slices.Sorted(slices.Values(p.atRiskStacks()))) {
		for _, name := range slices.Backward(p.all.Stack(top)) {
			if need := needOfSwitch(p.all, name); need != "" && !slices.Contains(needs, need) {
				needs = append(needs, need)
			}
		}
	}

	if len(needs) == 0 {
		return "check the cables of " + p.node + ", and their ports on the switch"
	}
	return fmt.Sprintf("check the cables of %s, and that the switch has %s", p.node, strings.Join(needs, "; "))
}

// needOfSwitch returns the setting of the switch that an interface needs, or "".
func needOfSwitch(all pve.Network, name string) string {
	cards := strings.Join(cardsOf(all, name), " and ")
	if cards == "" {
		cards = "the ports under " + name
	}

	if _, tag := all.VLANOf(name); tag > 0 {
		return fmt.Sprintf("the tagged VLAN %d for %s", tag, cards)
	}
	switch all[name].BondMode {
	case pve.BondLACP:
		return "one LACP group for " + cards
	case pve.BondRoundRobin, pve.BondXOR:
		return "one static group for " + cards
	}
	return ""
}
