package provisionproof

import (
	"context"
	"errors"
	"fmt"
	"regexp"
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
		{"it drops the VLAN", pvesim.SwitchPort{DropsTagged: true}, "its timer has fired"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
			before := sections(t, w, 1)
			w.Fake.SetSwitchPort(1, "eno1", tt.port)
			w.Fake.SetSwitchPort(1, "eno2", tt.port)

			expect(t, w, applyNetwork, operation.ExitPartial, tt.says, advice, " 0 changes made")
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
		if strings.HasPrefix(what, "pve1 systemctl stop") {
			w.Fake.SetFile(1, interfacesFile, old)
		}
		return nil
	}).must(t, operation.ExitPartial, "its timer has fired", "the tagged VLAN 10")
	if slices.ContainsFunc(w.Writes(), func(write string) bool { return strings.Contains(write, "pve2") }) {
		t.Errorf("pve2 was changed: %v", w.Writes())
	}
}

// A restore whose ifreload fails leaves the old file, and the new network in the kernel.
func TestARestoreThatHasFailedIsNotCalledTheOldNetwork(t *testing.T) {
	const (
		isLACP  = "bonds: {bond0: {ports: [eno1, eno2], mode: 802.3ad}}, " + managementOnBond + "}"
		restore = "pve1 systemctl start quorate-network-restore"
	)
	for name, tt := range map[string]struct{ from, left string }{
		"a new bond":          {onACard + "}", "bond0, eno1, eno2"},
		"another mode of one": {onABond + "}", "bond0;"},
	} {
		t.Run(name, func(t *testing.T) {
			w := wiredWorld(t, "", onTheBridge, tt.from)
			apply(t, w)
			old, _, _ := w.Fake.FileOf(1, interfacesFile)
			w.Spec = wiredFile(t, onTheBridge, isLACP)
			w.Fake.SetSwitchPort(1, "eno1", pvesim.SwitchPort{NoLACP: true})
			w.Fake.SetSwitchPort(1, "eno2", pvesim.SwitchPort{NoLACP: true})

			result := start(t.Context(), t, w, applyNetwork, func(what string, _ bool) error {
				if strings.HasPrefix(what, restore) {
					w.Fake.SetFile(1, interfacesFile, old)
				}
				return nil
			})
			result.must(t, operation.ExitPartial, "pve1 has failed to restore "+tt.left, nodes.RestoreNetworkByHand)
			if strings.Contains(result.said, "has its old network") {
				t.Error(result.said)
			}
		})
	}
}

func TestARestoreThatCannotBeReadIsNotCalledTheOldNetwork(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	w.Fake.SetSwitchPort(1, "eno1", pvesim.SwitchPort{NoLACP: true})
	w.Fake.SetSwitchPort(1, "eno2", pvesim.SwitchPort{NoLACP: true})

	hasBegun := false
	start(t.Context(), t, w, applyNetwork, func(what string, _ bool) error {
		hasBegun = hasBegun || strings.HasPrefix(what, "pve1 systemctl start quorate-network-restore")
		if hasBegun && strings.HasPrefix(what, "pve1 ip ") {
			return errors.New("it has failed")
		}
		return nil
	}).must(t, operation.ExitPartial, "it is not known whether pve1 has restored its old network")
}

// wantNothingLeft checks that pve1 has these sections, and that neither a timer nor a boot is going to change them.
func wantNothingLeft(t *testing.T, w *World, want []string) {
	t.Helper()
	wantSections(t, w, 1, want...)
	for _, path := range []string{nodes.PendingInterfacesFile, nodes.RestoreDropIn} {
		if text, _, exists := w.Fake.FileOf(1, path); exists {
			t.Errorf("%s is left:\n%s", path, text)
		}
	}
	if exit, _, _ := w.Fake.RunCommand(1, nodes.RestoreArmed().String(), ""); exit == 0 {
		t.Error("the timer runs")
	}
}

func TestAMoveThatCannotBeActivatedDoesNotWaitForABoot(t *testing.T) {
	for _, fails := range []string{"systemd-run", "systemctl restart", "PUT /nodes/pve1/network$", "PUT /nodes/pve1/network$|DELETE"} {
		t.Run(fails, func(t *testing.T) {
			w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
			before := sections(t, w, 1)
			result := start(t.Context(), t, w, applyNetwork, func(what string, _ bool) error {
				if regexp.MustCompile(fails).MatchString(what) {
					return errors.New("it has failed")
				}
				return nil
			})
			if result.code == operation.ExitOK {
				t.Error(result.said)
			}

			w.Fake.Advance(nodes.DeadManTime)
			wantNothingLeft(t, w, before)
		})
	}
}

func TestAMoveThatIsKilledAfterAnyWriteIsWholeOrUndone(t *testing.T) {
	testkit.Slow(t)
	whole := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	before := sections(t, whole, 1)
	writes := apply(t, whole).Writes / len(whole.Spec.Spec.Nodes)

	for k := 1; k <= writes; k++ {
		for _, crashes := range []bool{false, true} {
			t.Run(fmt.Sprintf("before write %d, crash %t", k+1, crashes), func(t *testing.T) {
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

				if crashes {
					must(t, w.Fake.SetNodeDown(1, true))
					must(t, w.Fake.SetNodeDown(1, false))
				}
				w.Fake.Advance(nodes.DeadManTime)
				hasSent := func(command string) bool {
					return slices.ContainsFunc(w.Writes(), func(write string) bool { return strings.HasSuffix(write, command) })
				}
				if hasSent("stop quorate-network-restore.timer") || crashes && hasSent("rm -f "+nodes.RestoreDropIn) {
					wantNothingLeft(t, w, sections(t, whole, 1))
				} else {
					wantNothingLeft(t, w, before)
				}

				w.Fake.AgeLocks(3 * time.Minute)
				expect(t, w, applyNetwork, operation.ExitOK)
				wantSections(t, w, 1, sections(t, whole, 1)...)
			})
		}
	}
}

func TestCtrlCInTheMiddleOfAMoveLeavesNothingStaged(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	before := sections(t, w, 1)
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
	result.must(t, operation.ExitInterrupted, "pve1 has its old network, and no pending change", " 0 changes made")
	wantNothingLeft(t, w, before)
}

func TestTheLastLinesAfterASecondCtrlCAreTrue(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	before := sections(t, w, 1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	result := start(ctx, t, w, applyNetwork, func(what string, _ bool) error {
		if strings.Contains(what, "PUT /nodes/pve1/network/") {
			cancel()
		}
		return nil
	})
	result.must(t, operation.ExitInterrupted, "pve1 restores its old network within 2m0s, or at its next boot")
	if strings.Contains(result.said, "nothing was changed") {
		t.Error(result.said)
	}

	w.Fake.Advance(nodes.DeadManTime)
	wantNothingLeft(t, w, before)
}

func planWithExitCode(ctx context.Context, s *provision.Session) (int, error) {
	s.Options.Target = []string{"network"}
	return s.Plan(ctx, "", true)
}

// killAtRelease applies the file to pve1, and ends before the timer is released.
func killAtRelease(t *testing.T, w *World) {
	t.Helper()
	dying, kill := context.WithCancel(t.Context())
	defer kill()
	start(dying, t, w, applyNetwork, func(what string, _ bool) error {
		if strings.Contains(what, "rm -f "+nodes.RestoreDropIn) && !strings.Contains(what, "systemd-run") {
			kill()
		}
		return dying.Err()
	})
	w.Fake.AgeLocks(3 * time.Minute)
}

func TestARestoreThatIsStillToComeIsAChange(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	killAtRelease(t, w)

	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Nodes = []string{"pve1"}
		return planWithExitCode(ctx, s)
	}, operation.ExitChanges, "pve1: wait until the node has restored its old network")
}

func TestApplyRemovesTheRestoreAtBootAfterTheTimerWasStoppedByHand(t *testing.T) {
	w := wiredWorld(t, "", onAVLAN, ontoLACPAndAVLAN)
	killAtRelease(t, w)
	output(t, w, 1, "systemctl stop quorate-network-restore.timer")
	moved := sections(t, w, 1)

	expect(t, w, applyNetwork, operation.ExitOK, "the next boot would restore the network")
	wantNothingLeft(t, w, moved)
}
