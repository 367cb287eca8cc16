package pvesim

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// rewire replaces a text in the network configuration of a node, and writes the result to a file.
func rewire(t *testing.T, c *Cluster, node int, path, old, text string) {
	t.Helper()
	file, _, _ := c.FileOf(node, interfaces)
	if !strings.Contains(file, old) {
		t.Fatalf("no %q in\n%s", old, file)
	}
	c.SetFile(node, path, strings.Replace(file, old, text, 1))
}

func TestANodeThatBootsWithoutItsAddressDoesNotAnswer(t *testing.T) {
	c := newCluster(t, Options{})
	rewire(t, c, 2, stagedInterfaces, "auto vmbr0\n", "")
	said(t, c, 2, 0, "systemctl reboot")
	c.Advance(5 * time.Minute)

	if lost := c.CutOffAddresses(2); len(lost) != 1 {
		t.Errorf("the node has lost %v, want its address", lost)
	}
	if links, _ := said(t, c, 1, 0, "corosync-cfgtool -s"); !strings.Contains(links, "disconnected") {
		t.Errorf("corosync still reaches the node:\n%s", links)
	}
}

func TestTheSwitchDropsLargePackets(t *testing.T) {
	c := newCluster(t, Options{})
	card := c.nodes[0].spec.NICs[0].Name
	c.SetSwitchPort(1, card, SwitchPort{MaxMTU: 1500})
	for node, want := range []bool{false, true} {
		rewire(t, c, node+1, interfaces, "\tbridge-fd 0\n", "\tbridge-fd 0\n\tmtu 9000\n")
		said(t, c, node+1, 0, "ifreload -a")
		if got := c.LosesLargePackets(); got != want {
			t.Errorf("with the MTU on %d nodes, packets are lost: %t", node+1, got)
		}
	}

	said(t, c, 2, 0, "ping -n -c 1 "+c.nodes[0].ip.String())
	said(t, c, 2, 1, "ping -n -M do -s 8972 -c 1 "+c.nodes[0].ip.String())
}

func TestTheVLANOfAGuestOutlivesIt(t *testing.T) {
	c := newCluster(t, Options{})
	if err := c.AddVM(Guest{VMID: 900}); err != nil {
		t.Fatal(err)
	}
	c.SetConfig(900, "net0", "virtio=02:00:00:00:00:01,bridge=vmbr0,tag=30")
	rewire(t, c, 1, interfaces, "\tbridge-fd 0\n", "\tbridge-fd 0\n\tbridge-vlan-aware yes\n")
	said(t, c, 1, 0, "ifreload -a")
	if lost := c.GuestsWithoutNetwork(); lost != nil {
		t.Errorf("before a restart, %v have no network", lost)
	}

	c.KillGuest(900)
	c.StartGuest(900)
	c.Advance(10 * time.Second)
	if links, _ := said(t, c, 1, 0, "ip -json -details address"); !strings.Contains(links, `"master":"vmbr0v30"`) {
		t.Errorf("the links have no VLAN in vmbr0v30: %s", links)
	}
	if lost := c.GuestsWithoutNetwork(); !slices.Equal(lost, []int{900}) {
		t.Errorf("after a restart, %v have no network, want 900", lost)
	}
}
