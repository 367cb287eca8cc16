package provisionproof

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

const (
	onACard = "nics: {mgmt: {address: 10.0.10.1@, port: eno1}"
	onABond = "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond
)

// wiredCluster returns a cluster that apply has built. vm:100 runs on pve1, with this card.
func wiredCluster(t *testing.T, networks, node, card string) *World {
	t.Helper()
	testkit.Slow(t)
	t.Parallel()
	w := wiredWorld(t, "", networks, node)
	w.Target = nil
	apply(t, w)

	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 100, Name: "app"}))
	w.Fake.SetConfig(100, "net0", "virtio=02:00:00:00:01:00,"+card)
	w.Fake.Advance(time.Minute)
	return w
}

func underHA(t *testing.T, w *World) {
	t.Helper()
	byHand(t, w, "POST /cluster/ha/resources sid=vm:100")
	w.Fake.Advance(time.Minute)
}

func onFirstNode(ctx context.Context, s *provision.Session) (int, error) {
	s.Options.Nodes = []string{"pve1"}
	return applyFile(ctx, s)
}

func wantGuestsConnected(t *testing.T, w *World) {
	t.Helper()
	if lost := w.Fake.GuestsWithoutNetwork(); lost != nil {
		t.Errorf("the guests %v have no network", lost)
	}
}

func TestAMoveOfTheOnlyLinkIsRefusedWhileHACanResetTheNode(t *testing.T) {
	w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
	w.Spec = wiredFile(t, onTheBridge, onABond+"}")
	if got := planned(t, w); strings.Contains(got, "forbidden") {
		t.Errorf("without HA:\n%s", got)
	}

	underHA(t, w)
	refused(t, w, applyFile, "HA could reset the node", "systemctl stop pve-ha-lrm pve-ha-crm", "--accept watchdog")

	for node := 1; node <= 3; node++ {
		output(t, w, node, "systemctl stop pve-ha-lrm pve-ha-crm")
	}
	w.Fake.Advance(5 * time.Minute)
	o := start(t.Context(), t, w, applyNetwork, nil)
	o.must(t, operation.ExitOK, "Now start HA again with `systemctl start pve-ha-crm pve-ha-lrm` on pve1, pve2, pve3")
}

func TestAFailedMoveRemindsOfTheStoppedHA(t *testing.T) {
	w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
	underHA(t, w)
	output(t, w, 1, "systemctl stop pve-ha-lrm pve-ha-crm")
	w.Fake.Advance(time.Minute)

	w.Spec = wiredFile(t, onTheBridge, "bonds: {bond0: {ports: [eno1], mode: 802.3ad}}, "+managementOnBond+"}")
	w.Fake.SetSwitchPort(1, "eno1", pvesim.SwitchPort{NoLACP: true})
	expect(t, w, onFirstNode, operation.ExitPartial, "when the node has a working network, start HA again with")
}

const (
	withARing = "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, corosyncLink: 0}, ring: {cidr: 10.0.9.0/24, corosyncLink: 1}"
	ringCard  = ", ring: {address: 10.0.9.@, port: eno4}}"
)

func TestAMoveIsAllowedWithHAIfASecondLinkStays(t *testing.T) {
	w := wiredCluster(t, withARing, onACard+ringCard, "bridge=vmbr0")
	underHA(t, w)
	w.Spec = wiredFile(t, withARing, onABond+ringCard)

	w.Fake.SetSwitchPort(1, "eno4", pvesim.SwitchPort{NoLink: true})
	refused(t, w, applyNetwork, "HA could reset the node")

	w.Fake.SetSwitchPort(1, "eno4", pvesim.SwitchPort{})
	expect(t, w, applyFile, operation.ExitOK)
	wantSections(t, w, 1,
		"bond0: bond-slaves eno1 eno2 bond-mode active-backup", "eno4: address 10.0.9.1/24", "vmbr0: "+mgmtAddress+" bridge-ports bond0")
}

func TestALinkThatIsOnlyInTheFileDoesNotAllowAMove(t *testing.T) {
	w := wiredCluster(t, onTheBridge+", ring: {cidr: 10.0.9.0/24}", onACard+ringCard, "bridge=vmbr0")
	underHA(t, w)

	w.Spec = wiredFile(t, withARing, onABond+ringCard)
	refused(t, w, applyNetwork, "HA could reset the node")
}

func TestAMoveWaitsForTheOtherNodesButANewBridgeDoesNot(t *testing.T) {
	w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
	underHA(t, w)
	output(t, w, 3, "ha-manager crm-command node-maintenance enable pve3")
	w.Fake.Advance(time.Minute)

	w.Spec = wiredFile(t, strings.Replace(onTheBridge, "}", ", mtu: 1400}", 1), onACard+"}")
	refused(t, w, onFirstNode, "pve3 is in maintenance mode")

	w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr1: {port: eno3}}, "+onACard+"}")
	expect(t, w, applyNetwork, operation.ExitOK)
}

func TestAGuestThatGetsAVLANAfterThePlanStopsTheChange(t *testing.T) {
	w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
	before := sections(t, w, 1)
	w.Spec = wiredFile(t, onTheBridge, onABond+"}")

	// A plan asks for the timer before it reads the pending file. The first change does not.
	last := ""
	o := start(t.Context(), t, w, onFirstNode, func(what string, _ bool) error {
		if strings.HasPrefix(what, "pve1 cat "+nodes.PendingInterfacesFile) && !strings.Contains(last, nodes.RestoreArmed().String()) {
			w.Fake.SetConfig(100, "net0", "virtio=02:00:00:00:01:00,bridge=vmbr0,tag=30")
		}
		if strings.HasPrefix(what, "pve1 ") {
			last = what
		}
		return nil
	})
	o.must(t, operation.ExitError, "the kernel has eno1.30")
	wantNothingLeft(t, w, before)
	wantGuestsConnected(t, w)
}

func TestAChangeThatBreaksTheVLANsOfGuestsIsRefused(t *testing.T) {
	for name, node := range map[string]string{
		"a bond":                "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}",
		"a bond of other cards": "bonds: {bond0: {ports: [eno3, eno4]}}, " + managementOnBond + "}",
		"vlanAware":             "bridges: {vmbr0: {vlanAware: true}}, " + onACard + "}",
	} {
		t.Run(name, func(t *testing.T) {
			w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0,tag=30")
			w.Spec = wiredFile(t, onTheBridge, node)
			refused(t, w, applyFile, "the kernel has eno1.30", "quorate maintenance enable pve1", "ip link delete eno1.30",
				"--nodes pve1 --target network")

			// The VLAN stays without its guest.
			w.Fake.KillGuest(100)
			refused(t, w, applyFile, "the kernel has eno1.30")

			output(t, w, 1, "ip link delete eno1.30")
			expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
				s.Options.Nodes = []string{"pve1"}
				return applyNetwork(ctx, s)
			}, operation.ExitOK)
			w.Fake.StartGuest(100)
			w.Fake.Advance(time.Minute)
			wantGuestsConnected(t, w)
		})
	}
}

func TestTheVLANOfAnIncludedFileIsNotAdvisedAway(t *testing.T) {
	w := wiredWorld(t, "", onTheBridge, onABond+"}")
	included := map[string]string{"/etc/network/interfaces.d/ceph": "auto eno1.20;iface eno1.20 inet static;address 10.0.20.@/24"}
	must(t, w.Fake.SetNetwork(layout{interfaces: installerBridge + includeFiles, files: included}.network()))

	o := expect(t, w, applyNetwork, operation.ExitError, "the VLAN eno1.20 is not in /etc/network/interfaces")
	if strings.Contains(o.said, "ip link delete") {
		t.Error(o.said)
	}
}

func TestABridgeWithGuestsKeepsItsVLANAwareness(t *testing.T) {
	w := wiredCluster(t, onTheBridge, "bridges: {vmbr0: {vlanAware: true}}, "+onACard+"}", "bridge=vmbr0,tag=30")
	w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr0: {vlanAware: false}}, "+onACard+"}")
	refused(t, w, applyFile, "vmbr0 has running guests, which would lose their VLAN tags")

	// Its tagged guests need no VLAN in the kernel, so it can move.
	w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr0: {vlanAware: true}}, "+onABond+"}")
	expect(t, w, applyFile, operation.ExitOK)
	wantGuestsConnected(t, w)
}

func TestThePlanNamesTheGuestsOfABridgeThatLosesItsCard(t *testing.T) {
	w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
	w.Spec = wiredFile(t, "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1}", onABond+"}")
	expect(t, w, planWithExitCode, operation.ExitChanges, "vm:100 (app) can lose its network: vmbr0 has no network card afterwards")
}

func TestTheNewPortsOfABridgeWithOnlyGuestsAreTested(t *testing.T) {
	for says, port := range map[string]pvesim.SwitchPort{"gets no LACP answer": {NoLACP: true}, "has no link": {NoLink: true}} {
		t.Run(says, func(t *testing.T) {
			w := wiredCluster(t, onTheBridge, "bridges: {vmbr1: {port: eno2}}, "+onACard+"}", "bridge=vmbr1")
			w.Spec = wiredFile(t, onTheBridge, "bonds: {bond1: {ports: [eno2, eno3], mode: 802.3ad}}, bridges: {vmbr1: {port: bond1}}, "+onACard+"}")
			w.Fake.SetSwitchPort(1, "eno2", port)
			w.Fake.SetSwitchPort(1, "eno3", port)
			expect(t, w, applyFile, operation.ExitPartial, says, "pve1 has its old network", "one LACP group for eno2 and eno3")
		})
	}

	t.Run("a card without a cable", func(t *testing.T) {
		w := wiredCluster(t, onTheBridge, "bridges: {vmbr1: {port: eno2}}, "+onACard+"}", "bridge=vmbr1")
		w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr1: {port: eno3}}, "+onACard+"}")
		w.Fake.SetSwitchPort(1, "eno3", pvesim.SwitchPort{NoLink: true})
		pruning := func(ctx context.Context, s *provision.Session) (int, error) {
			s.Prune = true
			return applyFile(ctx, s)
		}
		expect(t, w, pruning, operation.ExitPartial, "vmbr1 of pve1 has guests, but no link on eno3")
		wantGuestsConnected(t, w)
	})
}

func TestANetworkThatTheFileDoesNotNameIsTested(t *testing.T) {
	w := wiredWorld(t, installerBridge+"bridge-vlan-aware yes;auto vmbr0.20;iface vmbr0.20 inet static;address 10.0.20.@/24",
		onTheBridge, "bonds: {bond0: {ports: [eno3, eno4]}}, "+managementOnBond+"}")
	w.Fake.SetSwitchPort(1, "eno3", pvesim.SwitchPort{DropsTagged: true})
	w.Fake.SetSwitchPort(1, "eno4", pvesim.SwitchPort{DropsTagged: true})

	expect(t, w, applyNetwork, operation.ExitPartial, "pve1 no longer reaches 10.0.20.2", "pve1 has its old network")
}

// storageMTU returns the networks of a file with a second network. Its card is storageCard.
func storageMTU(mtu int) string {
	return fmt.Sprintf("%s, storage: {cidr: 10.0.20.0/24, mtu: %d}", onTheBridge, mtu)
}

const storageCard = onACard + ", storage: {address: 10.0.20.1@, port: eno2}}"

func TestAnMTUThatTheSwitchDropsIsUndone(t *testing.T) {
	for broken, undone := range map[int]int{1: 2, 2: 2, 3: 3} {
		t.Run(fmt.Sprint("at the port of pve", broken), func(t *testing.T) {
			w := wiredCluster(t, storageMTU(1500), storageCard, "bridge=vmbr0")
			before, ofFirst := sections(t, w, undone), sections(t, w, 1)
			w.Fake.SetSwitchPort(broken, "eno2", pvesim.SwitchPort{MaxMTU: 1500})

			w.Spec = wiredFile(t, storageMTU(9000), storageCard)
			expect(t, w, applyFile, operation.ExitPartial,
				"packets of 9000 bytes do not reach pve1", fmt.Sprintf("pve%d has its old network", undone), "or write mtu: 1500")
			wantSections(t, w, undone, before...)
			if undone == 2 { // only this test could have confirmed the MTU of the first node
				wantSections(t, w, 1, ofFirst...)
			}
			if w.Fake.LosesLargePackets() {
				t.Error("two nodes have the MTU")
			}

			// Both ways on work.
			if broken == 1 {
				w.Spec = wiredFile(t, storageMTU(1500), storageCard)
			} else {
				w.Fake.SetSwitchPort(broken, "eno2", pvesim.SwitchPort{})
			}
			expect(t, w, applyChecked, operation.ExitOK)
		})
	}
}

func TestAnMTUBehindAFirewallIsNotTakenForTested(t *testing.T) {
	testkit.Slow(t)
	w := cabledMachines(t, wiredFile(t, storageMTU(4000), storageCard), func(o *pvesim.Options) {
		for i := range o.Machines {
			o.Machines[i].DropsPings = true
		}
	})
	expect(t, w, applyFile, operation.ExitOK, "the MTU 4000 of network storage cannot be tested")

	w.Spec = wiredFile(t, storageMTU(9000), storageCard)
	expect(t, w, applyFile, operation.ExitPartial, "cannot be tested", "pve1 has its old network", "--accept untested-mtu")
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Accept = []string{"untested-mtu"}
		return applyFile(ctx, s)
	}, operation.ExitOK)
}

func TestABondOfCardsWithAlternativeNamesWorks(t *testing.T) {
	w := cabledMachines(t, wiredFile(t, onTheBridge, "bonds: {bond0: {ports: [nic0, nic1], mode: 802.3ad}}, "+managementOnBond+"}"),
		func(o *pvesim.Options) {
			for i := range o.Machines {
				o.Machines[i].NICs = []pvesim.NIC{{Name: "nic0", KernelName: "eno1"}, {Name: "nic1", KernelName: "eno2"}}
			}
		})
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 100}))
	w.Fake.SetConfig(100, "net0", "virtio=02:00:00:00:01:00,bridge=vmbr0,tag=30")
	refused(t, w, applyNetwork, "the kernel has nic0.30")

	w.Fake.KillGuest(100)
	output(t, w, 1, "ip link delete nic0.30")
	expect(t, w, applyFile, operation.ExitOK)

	w.Fake.SetSwitchPort(2, "nic1", pvesim.SwitchPort{NoLink: true})
	o := expect(t, w, verifyFile, operation.ExitVerify, "port nic1 in bond0 of pve2 has no link")
	if strings.Contains(o.said, "lacks its port") {
		t.Error(o.said)
	}
}

func TestAPendingFileOfAPersonIsNeitherActivatedNorDeleted(t *testing.T) {
	edit := func(t *testing.T, w *World) {
		t.Helper()
		output(t, w, 2, "pvesh set /nodes/pve2/network/vmbr0 --type bridge --cidr 10.0.10.12/24 --gateway 10.0.10.1 --bridge_ports eno1.10")
	}
	const difference = `vmbr0: removes "bridge-ports eno1", adds "bridge-ports eno1.10"`
	wantKept := func(t *testing.T, w *World) {
		t.Helper()
		w.Fake.Advance(2 * nodes.DeadManTime)
		pending, _, _ := w.Fake.FileOf(2, nodes.PendingInterfacesFile)
		if !strings.Contains(pending, "eno1.10") || !slices.Equal(sections(t, w, 2), []string{"vmbr0: address 10.0.10.12/24 gateway 10.0.10.1 bridge-ports eno1"}) {
			t.Errorf("pve2 has %q, and pending is:\n%s", sections(t, w, 2), pending)
		}
	}

	for name, node := range map[string]string{"the file has no change": onACard + "}", "the file has one": onABond + "}"} {
		t.Run(name, func(t *testing.T) {
			w := wiredWorld(t, "", onTheBridge, node)
			edit(t, w)
			refused(t, w, applyFile, difference, "apply or revert it")
			wantKept(t, w)

			output(t, w, 2, "pvesh delete /nodes/pve2/network")
			expect(t, w, applyNetwork, operation.ExitOK)
		})
	}

	t.Run("it appears during the run", func(t *testing.T) {
		w := wiredWorld(t, "", onTheBridge, onABond+"}")
		start(t.Context(), t, w, applyNetwork, func(what string, _ bool) error {
			if strings.HasPrefix(what, "pve1 systemctl stop") {
				edit(t, w)
			}
			return nil
		}).must(t, operation.ExitPartial, difference)
		wantKept(t, w)
	})
}
