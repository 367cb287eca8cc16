package netports

import (
	"slices"
	"strings"
)

// Bits of the LACP state of a port, from linux/if_bonding.h.
const (
	lacpDistributing = 0x20 // both ends have agreed to use the port
	lacpDefaulted    = 0x40 // the port receives no LACP packets
)

// followBond follows all ports of a bond, and adds the bond to the Snapshot.
func (w *walk) followBond(bond string, lower []string, depth int) (p path) {
	b := Bond{Name: bond, Ports: len(lower)}
	var chosen path // the ports of the active aggregator
	for _, name := range lower {
		port := w.follow(name, bond, depth+1)
		if port.works {
			b.Active++
		}
		if w.isInActiveAggregator(name, bond) {
			chosen.join(port)
		}
		p.join(port)
	}

	// An LACP bond sends only through these ports. It does not change to a standby while their switch answers.
	if chosen.ports != nil {
		p.works = chosen.works
		p.unknown = chosen.unknown
	}

	// A bond in broadcast mode is a mesh: the cable of each port ends at another node.
	if strings.HasPrefix(w.text(bond, "bonding/mode"), "broadcast") {
		w.markDirect(lower)
	}
	p.join(w.addMissing(bond))
	if lower == nil && p.faults == nil {
		p.faults = []string{bond + " has no port"}
	}

	// With fewer ports than its option min_links requires, a bond does not use the remaining ones.
	hasUsablePort := p.works || p.unknown == NoLACPPartner
	if carrier := w.attributes(bond, "carrier").Carrier; hasUsablePort && carrier != nil && *carrier == 0 {
		p.works = false
		p.unknown = ""
		p.faults = append(p.faults, bond+" has no carrier")
	}

	if !slices.ContainsFunc(w.Bonds, func(known Bond) bool { return known.Name == bond }) {
		w.Bonds = append(w.Bonds, b)
	}
	return p
}

// readBondState sets Fault and LACPPartner of a port that is in a bond and has a carrier.
//
// It uses the port's own LACP state, because the kernel shows the address of the partner only with CAP_NET_ADMIN.
func (w *walk) readBondState(p *Port) {
	if status := w.text(p.Name, "bonding_slave/mii_status"); status != "" && status != "up" {
		p.Fault = p.Name + " does not work in " + p.Bond
		return
	}

	state := w.number(p.Name, "bonding_slave/ad_actor_oper_port_state")
	if state == nil { // the bond has another mode
		return
	}

	p.LACPPartner = new(*state&lacpDefaulted == 0)
	switch {
	case !*p.LACPPartner:
		p.Fault = p.Name + " gets no LACP answer from the switch"
	case *state&lacpDistributing == 0 && w.isInActiveAggregator(p.Name, p.Bond):
		p.Fault = p.Name + " is not in sync with its LACP partner"
	}
}

// isInActiveAggregator reports whether an LACP bond has chosen the group of a port for its traffic. A port of another
// group can lead to a second switch, and be a standby on purpose.
func (w *walk) isInActiveAggregator(port, bond string) bool {
	own := w.number(port, "bonding_slave/ad_aggregator_id")
	active := w.number(bond, "bonding/ad_aggregator")
	return own != nil && active != nil && *own == *active
}
