package history

import "testing"

// At 02:10 the switch stops LACP. At 02:30 the cable is pulled, and after its return the first answer takes a moment.
func TestALostPortNamesLACPOnlyIfThatWasTheCause(t *testing.T) {
	const port = `{job="proxmox",instance="pve2:9921",node="pve2",device="eno1",bond="bond0"}`
	n := newNight(t)
	n.add("quorate_network_port_up"+port, at(0, 1), at(10, 0), at(20, 1), at(30, 0), at(40, 1))
	n.add("quorate_network_port_lacp_up"+port, at(0, 1), at(10.25, 0), at(20, 1), at(30, nan), at(39.5, 0), at(40, 1))
	n.expect(t, `
02:10  10m 0s       port eno1 of pve2 got no LACP answer from the switch
02:30  10m 0s       bond0 of pve2 had lost its port eno1
`)
}
