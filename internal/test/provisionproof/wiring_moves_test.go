package provisionproof

import (
	"context"
	"errors"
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

// ontoLACPAndAVLAN moves the management address as far as a file can.
const ontoLACPAndAVLAN = "bonds: {bond0: {ports: [eno1, eno2], mode: 802.3ad}}, bridges: {vmbr0: {vlanAware: true}}, " + managementOnBond + "}"

func applyNetwork(ctx context.Context, s *provision.Session) (int, error) {
	s.Options.Target = []string{"network"}
	return s.Apply(ctx, nil)
}

func TestAMoveIsUndoneIfTheSwitchIsNotReady(t *testing.T) {
	const advice = "that the switch has one LACP group for eno1 and eno2; the tagged VLAN 10 for eno1 and eno2"
	for _, tt := range []struct {
		name string
		port pvesim.SwitchPort
		says string
	}{
		{"it forwards, but does not answer LACP", pvesim.SwitchPort{NoLACP: true}, "port eno1 in bond0 of pve1 gets no LACP answer"},
		{"it drops the VLAN", pvesim.SwitchPort{DropsTagged: true}, "restored its old network"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
			before := sections(t, w, 1)
			w.Fake.SetSwitchPort(1, "eno1", tt.port)
			w.Fake.SetSwitchPort(1, "eno2", tt.port)

			expect(t, w, applyNetwork, operation.ExitPartial, tt.says, advice)
			activations := slices.DeleteFunc(w.Writes(), func(write string) bool { return !strings.HasSuffix(write, "/network") || write[:3] != "PUT" })
			isElsewhere := func(write string) bool { return strings.Contains(write, "pve2") || strings.Contains(write, "pve3") }
			if len(activations) != 1 || slices.ContainsFunc(w.Writes(), isElsewhere) {
				t.Errorf("want one attempt, and only on pve1: %v", w.Writes())
			}

			w.Fake.Advance(nodes.DeadManTime)
			wantSections(t, w, 1, before...)

			w.Fake.SetSwitchPort(1, "eno1", pvesim.SwitchPort{})
			w.Fake.SetSwitchPort(1, "eno2", pvesim.SwitchPort{})
			expect(t, w, applyNetwork, operation.ExitOK)
			if left := planned(t, w); left != "" {
				t.Error(left)
			}
		})
	}
}

func TestAnLACPBondUnderAnyAddressNeedsAPartner(t *testing.T) {
	const bond = "bonds: {bond0: {ports: [eno1, eno2], mode: 802.3ad}}, bridges: {vmbr0: {port: bond0}}"
	const ofCeph = "bonds: {bond0: {ports: [eno2], mode: 802.3ad}}, nics: {storage: {address: 10.0.20.@, port: bond0}}"
	for _, node := range []string{bond, ofCeph} {
		w := wiredWorld(t, "", onTheBridge+", storage: {cidr: 10.0.20.0/24}", node)
		w.Fake.SetSwitchPort(1, "eno1", pvesim.SwitchPort{NoLACP: true})
		w.Fake.SetSwitchPort(1, "eno2", pvesim.SwitchPort{NoLACP: true})
		expect(t, w, applyNetwork, operation.ExitPartial, "port eno2 in bond0 of pve1 gets no LACP answer", "one LACP group for")
	}
}

// systemd stops a timer without an error while its service runs.
func TestARestoreThatHasBegunIsNoSuccess(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	old, _, _ := w.Fake.FileOf(1, interfacesFile)

	start(t.Context(), t, w, applyNetwork, func(what string, _ bool) error {
		if strings.Contains(what, "systemctl stop") {
			w.Fake.SetFile(1, interfacesFile, old)
		}
		return nil
	}).must(t, operation.ExitPartial, "restored its old network", "the tagged VLAN 10")
	if slices.ContainsFunc(w.Writes(), func(write string) bool { return strings.Contains(write, "pve2") }) {
		t.Errorf("pve2 was changed: %v", w.Writes())
	}
}

func TestAMoveThatCannotBeActivatedDoesNotWaitForABoot(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	failing := func(texts ...string) func(string, bool) error {
		return func(what string, _ bool) error {
			if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(what, text) }) {
				return errors.New("it has failed")
			}
			return nil
		}
	}

	start(t.Context(), t, w, applyNetwork, failing("systemd-run")).must(t, operation.ExitPartial)
	if staged, _, exists := w.Fake.FileOf(1, interfacesFile+".new"); exists {
		t.Errorf("staged is:\n%s", staged)
	}

	start(t.Context(), t, w, applyNetwork, failing("systemd-run", "DELETE /nodes/pve1/network")).must(t, operation.ExitPartial, "before pve1 reboots")
}

func TestAMoveThatIsKilledAfterAnyWriteConverges(t *testing.T) {
	testkit.SlowProvisioning(t)
	whole := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	writes := apply(t, whole).Writes / len(whole.Spec.Spec.Nodes)

	for k := 1; k <= writes; k++ {
		t.Run(fmt.Sprint("before write ", k+1), func(t *testing.T) {
			t.Parallel()
			w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
			dying, kill := context.WithCancel(t.Context())
			defer kill()
			start(dying, t, w, applyNetwork, func(string, bool) error {
				if len(w.Writes()) >= k {
					kill()
				}
				return dying.Err()
			})

			w.Fake.AgeLocks(3 * time.Minute)
			expect(t, w, applyNetwork, operation.ExitOK)
			wantSections(t, w, 1, sections(t, whole, 1)...)
		})
	}
}

// A boot activates what is staged, without a timer.
func TestCtrlCInTheMiddleOfAMoveLeavesNothingStaged(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	stop := make(chan struct{})
	stoppable := func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Stop = stop
		return applyNetwork(ctx, s)
	}

	result := start(t.Context(), t, w, stoppable, func(what string, _ bool) error {
		if strings.Contains(what, "POST /nodes/pve1/network") {
			close(stop)
		}
		return nil
	})
	if staged, _, exists := w.Fake.FileOf(1, "/etc/network/interfaces.new"); exists || result.code != operation.ExitInterrupted {
		t.Errorf("exit code %d, and staged is:\n%s\n%s", result.code, staged, result.said)
	}
}

func TestAMoveOfTheOnlyLinkIsRefusedWhileHACanResetTheNode(t *testing.T) {
	testkit.SlowProvisioning(t)
	w := wiredWorld(t, "", onTheBridge, "nics: {mgmt: {address: 10.0.10.1@, port: eno1}}")
	w.Target = nil
	apply(t, w)

	w.Spec = wiredFile(t, onAVLAN, ontoLACPAndAVLAN)
	if got := planned(t, w); strings.Contains(got, "forbidden") {
		t.Errorf("without HA:\n%s", got)
	}

	byHand(t, w, "POST /nodes/pve1/qemu vmid=100", "POST /cluster/ha/resources sid=vm:100")
	refused(t, w, applyFile, "HA could reset the node", "systemctl stop pve-ha-lrm pve-ha-crm")

	// The same, if the change is staged already.
	w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr0: {port: eno2}}")
	for node := 1; node <= 3; node++ {
		byHand(t, w, fmt.Sprintf("PUT /nodes/pve%d/network/vmbr0 type=bridge cidr=10.0.10.1%[1]d/24 bridge_ports=eno2", node))
	}
	refused(t, w, applyFile, "HA could reset the node")

	w.Spec = wiredFile(t, onAVLAN, ontoLACPAndAVLAN)
	for node := 1; node <= 3; node++ {
		output(t, w, node, "systemctl stop pve-ha-lrm pve-ha-crm")
	}
	expect(t, w, applyNetwork, operation.ExitOK)
}

func TestAMoveIsAllowedWithHAIfASecondLinkStays(t *testing.T) {
	testkit.SlowProvisioning(t)
	const (
		networks = "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, corosyncLink: 0}, ring: {cidr: 10.0.9.0/24, corosyncLink: 1}"
		ring     = ", ring: {address: 10.0.9.@, port: eno4}}"
	)
	w := wiredWorld(t, "", networks, "nics: {mgmt: {address: 10.0.10.1@, port: eno1}"+ring)
	w.Target = nil
	apply(t, w)
	byHand(t, w, "POST /nodes/pve1/qemu vmid=100", "POST /cluster/ha/resources sid=vm:100")

	w.Spec = wiredFile(t, networks, "bonds: {bond0: {ports: [eno1, eno2]}}, "+managementOnBond+ring)
	expect(t, w, applyFile, operation.ExitOK)
	wantSections(t, w, 1,
		"bond0: bond-slaves eno1 eno2 bond-mode active-backup", "eno4: address 10.0.9.1/24", "vmbr0: "+mgmtAddress+" bridge-ports bond0")
}
