package provisionproof

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// The guests and the last signs of life of a node that counts as dead.

func TestANodeThatAnswersOnlyInANetworkOfCephIsNotDead(t *testing.T) {
	file := smallFile(t, pvesim.V93, 4, oneOSD, "")
	storage := file.Spec.Networks["storage"]
	storage.CorosyncLink, storage.Ceph = nil, "public"
	file.Spec.Networks["storage"] = storage
	file.Spec.Networks["back"] = spec.Network{CIDR: netip.MustParsePrefix("10.0.30.0/24"), VLAN: 30, Ceph: "cluster"}
	file.Spec.Nodes[0].OSDs = nil // the node that is read first is not in the cluster network
	for i, n := range file.Spec.Nodes[1:] {
		n.NICs["back"] = spec.NIC{Address: netip.MustParseAddr(fmt.Sprint("10.0.30.1", i+2)), Port: "eno2"}
	}
	w := machinesFor(t, file, pvesim.V93)
	apply(t, w)
	powerOff(t, w, 4) // it has an OSD, but no monitor
	for _, address := range []string{"10.0.20.14", "10.0.30.14"} {
		w.Fake.AnswerPings(netip.MustParsePrefix(address + "/24"))
		refused(t, w, removeNode("pve4", "pve4"), "pve4 still answers: "+address+" answers a ping")
	}
	w.Fake.AnswerPings(netip.Prefix{})
	expect(t, w, removeNode("pve4", "pve4"), operation.ExitOK)
}

// withUnmovedGuests is a cluster whose pve3 has died, with guests that HA leaves there.
func withUnmovedGuests(t *testing.T, v pvesim.Version) *World {
	w := busyCluster(t, v, 4, 4, "")
	for vmid, state := range map[int]string{104: "disabled", 105: "started", 106: "started"} {
		must(t, w.Fake.AddVM(pvesim.Guest{VMID: vmid, Node: 3, Storage: "vms", DiskBytes: 1 << 30, OnBoot: true, Stopped: true}))
		must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: fmt.Sprint("vm:", vmid), State: state}))
	}
	w.Fake.AddNodeAffinity("only3", map[string]int{"pve3": 1}, true, "vm:105")
	w.Fake.FailStart("vm:105", true)
	w.Fake.SetConfig(106, "usb0", "host=1-2")
	w.Fake.Advance(3 * time.Minute)
	w.Fake.FailStart("vm:105", false)
	if state, node := w.Fake.ServiceState("vm:105"); state != "error" || node != "pve3" {
		t.Fatalf("vm:105 is on %s in the state %s", node, state)
	}
	if v == pvesim.V84 {
		output(t, w, 1, "pvesh set /cluster/ha/groups/only3 --restricted 0")
	} else {
		output(t, w, 1, "pvesh set /cluster/ha/rules/only3 --type node-affinity --strict 0")
	}
	return w
}

func haStates(w *World, vmids ...int) string {
	w.Fake.Advance(2 * time.Minute)
	var all []string
	for _, vmid := range vmids {
		state, node := w.Fake.ServiceState(fmt.Sprint("vm:", vmid))
		owner, runs := w.Fake.GuestNode(vmid)
		all = append(all, fmt.Sprintf("%d %s runs=%t moved=%t", vmid, state, runs, node == owner && node != "pve3"))
	}
	return strings.Join(all, ", ")
}

func TestGuestsThatHALeavesOnADeadNodeAreMoved(t *testing.T) {
	testkit.Slow(t)
	for _, v := range versions {
		w := withUnmovedGuests(t, v)
		powerOff(t, w, 3)
		expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, `HA does not move it in the state "error"`, "`ha-manager set vm:105 --state started`")
		if have, want := haStates(w, 104, 105), "104 stopped runs=false moved=true, 105 stopped runs=false moved=true"; have != want {
			t.Errorf("%s: %s, want %s", v, have, want)
		}
		if resources := w.Fake.EtcPVE(1)["ha/resources.cfg"]; strings.Count(resources, "state disabled") != 2 {
			t.Errorf("%s: two resources must be disabled:\n%s", v, resources)
		}
		if found := traces(t, w); len(found) > 0 {
			t.Errorf("%s: pve3 is still in %q", v, found)
		}
	}
}

// neverBack is a cluster whose pve3 has not returned from a reboot.
func neverBack(t *testing.T) *World {
	w := withUnmovedGuests(t, pvesim.V93)
	w.Fake.FreezeAndPowerOff(3)
	w.Fake.Advance(5 * time.Minute)
	return w
}

func TestFrozenGuestsOfADeadNodeRunAgain(t *testing.T) {
	w := neverBack(t)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, `HA does not move it in the state "freeze"`, "correct the paths and devices of vm:106")
	want := "100 started runs=true moved=true, 104 stopped runs=false moved=true, 106 stopped runs=false moved=true"
	if have := haStates(w, 100, 104, 106); have != want {
		t.Errorf("%s, want %s", have, want)
	}
}

func TestNodeAddGivesTheGuestsOfAnInterruptedRemovalBackToHA(t *testing.T) {
	testkit.Slow(t)
	w := neverBack(t)
	start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "mv -f /etc/pve/nodes/pve3/qemu-server/100.conf") {
			return errors.New("interrupted")
		}
		return nil
	}).must(t, operation.ExitPartial)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(time.Minute)
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK, "set the HA state of vm:100 (ha) to started")
	if have := haStates(w, 100); !strings.HasPrefix(have, "100 started runs=true") {
		t.Error(have)
	}
}

func TestALivingNodeWithAGuestInTheHAStateErrorIsNotRemoved(t *testing.T) {
	testkit.Slow(t)
	w := withUnmovedGuests(t, pvesim.V93)
	w.Fake.SetConfig(106, "usb0", "")
	refused(t, w, removeNode("pve3", ""), "`ha-manager set vm:105 --state disabled`")
	must(t, w.Fake.SetHAState("vm:105", "disabled"))
	w.Fake.Advance(time.Minute)
	expect(t, w, removeNode("pve3", ""), operation.ExitOK)
	if have, want := haStates(w, 104, 105), "104 stopped runs=false moved=true, 105 stopped runs=false moved=true"; have != want {
		t.Errorf("%s, want %s", have, want)
	}
}

func TestTheOldCopyOfAGuestInAnotherClusterIsNeitherAwaitedNorStarted(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	w.Fake.KillGuest(101)
	w.Fake.SetLock(101, "migrate")
	w.Fake.Advance(time.Minute)
	refused(t, w, removeNode("pve3", ""), "vm:101 (web) is locked (migrate)")

	powerOff(t, w, 3)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "has moved to another cluster before you unlock, start or restore it")
	if node, runs := w.Fake.GuestNode(101); runs || node == "pve3" {
		t.Errorf("vm:101 is on %s, and runs: %t", node, runs)
	}
}

// addGuestsWithDevices gives pve3 the guests 104 to 106, which start at boot and need something of this machine.
func addGuestsWithDevices(t *testing.T, w *World) {
	for i, device := range [][2]string{{"scsi1", "/dev/sdc"}, {"hostpci0", "0000:01:00.0"}, {"usb0", "host=1-2"}} {
		must(t, w.Fake.AddVM(pvesim.Guest{VMID: 104 + i, Node: 3, Storage: "vms", DiskBytes: 1 << 30, OnBoot: true}))
		w.Fake.SetConfig(104+i, device[0], device[1])
	}
}

func TestAGuestWithADeviceOfTheDeadNodeStaysOff(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name, says string
		run        command
	}{
		{"remove", "correct the paths and devices of vm:10", removeNode("pve3", "pve3")},
		{"add", "is still what vm:10", addNode(3, 4, "pve3")},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := busyCluster(t, pvesim.V93, 4, 4, "")
			addGuestsWithDevices(t, w)
			powerOff(t, w, 3)
			if tt.name == "add" {
				must(t, w.Fake.Reinstall(3))
				w.Fake.Advance(5 * time.Minute)
			}
			expect(t, w, tt.run, operation.ExitOK, tt.says+"4", tt.says+"5", tt.says+"6")
			if end := nodeEnd(t, w); !strings.Contains(end, "running 100 101 102,") {
				t.Errorf("only 100 to 102 may run: %s", end)
			}
		})
	}
}

func TestADeadNodeThatComesBackKeepsItsDaemonsAndOSDs(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct{ backAt, never string }{{"auth rm mgr.pve3", "mon remove"}, {"osd out", "osd purge"}} {
		t.Run(tt.never, func(t *testing.T) {
			w := busyCluster(t, pvesim.V93, 4, 4, "")
			powerOff(t, w, 3)
			start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
				if strings.Contains(what, tt.backAt) {
					must(t, w.Fake.SetNodeDown(3, false))
					w.Fake.Advance(2 * time.Minute)
				}
				return nil
			}).must(t, operation.ExitPartial, "pve3 still answers: corosync reports it online")
			if sent(w.Writes(), tt.never) >= 0 {
				t.Errorf("%s was sent", tt.never)
			}
		})
	}
}

func TestTheCommandsWaitUntilCorosyncHasDroppedTheMember(t *testing.T) {
	testkit.Slow(t)
	w := reinstalled(t, 4, "")
	w.Fake.SlowCorosyncReload(20 * time.Second)
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK)
	powerOff(t, w, 3)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK)
	if found := traces(t, w); len(found) > 0 {
		t.Errorf("pve3 is still in %q", found)
	}
}

func TestAGuestOfADeadNodeGetsANodeOnWhichItStarts(t *testing.T) {
	testkit.Slow(t)
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	w.Fake.Inject(pvesim.Rule{Path: "/nodes/pve[12]/status", Method: "GET", Status: 200, Body: `{"data":{"current-kernel":{"machine":"aarch64"}}}`})
	w.Fake.SetConfig(103, "onboot", "1")
	w.Fake.SetConfig(101, "cores", "64")
	powerOff(t, w, 3)

	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "start vm:101 (web) when a node has what it needs: it has 64 virtual CPUs")
	if node, runs := w.Fake.GuestNode(103); node != "pve4" || !runs {
		t.Errorf("guest 103 is on %s (runs: %t), want it to run on the only node of its architecture", node, runs)
	}
}

func TestAFailedReadLeavesNoGuestOfADeadNodeOff(t *testing.T) {
	testkit.Slow(t)
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	w.Fake.SetConfig(103, "onboot", "1")
	powerOff(t, w, 3)

	start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "/cluster/resources?type=node") {
			return errors.New("no answer")
		}
		return nil
	})
	if node, _ := w.Fake.GuestNode(103); node != "pve3" {
		t.Fatalf("guest 103 has moved to %s although its architecture was not read", node)
	}

	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK)
	if node, runs := w.Fake.GuestNode(103); !runs {
		t.Errorf("guest 103 does not run on %s", node)
	}
}
