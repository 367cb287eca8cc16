package drill

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/drill/rbdwriter"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestNodeIsNotResetIfTheClusterChangesWhileTheMigrationStarts(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, 4*time.Minute)
	w.OnEvent("start a live migration", func() {
		w.Fake.RunCommand(1, "systemctl stop ceph-osd@0", "")
		w.Fake.Advance(10 * time.Second)
	})
	_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayMigration}))
	if w.Reported("reset the node") || err == nil {
		t.Fatalf("the node was reset although an OSD of another node was down: %v", err)
	}
	wantTexts(t, err.Error(), "no node was taken down, and the test VM was removed", "OSD_DOWN")
}

func TestGuestThatArrivesWhileTheWriterStartsHasToRecover(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	w.OnEvent("creating a test image", func() {
		if err := w.Fake.AddVM(pvesim.Guest{VMID: 112, Node: 3, Name: "c", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"}); err != nil {
			t.Fatal(err)
		}
		if err := w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:112"}); err != nil {
			t.Fatal(err)
		}
		w.Fake.Advance(time.Minute)
	})
	w.OnEvent("power off the node", func() { w.Fake.FailStart("vm:112", true) })
	r := w.runDrill(t, NodeDown{Way: WayPowerOff})
	if r.OK() {
		t.Error("the drill has passed")
	}
	wantTexts(t, r.Text(), "FAIL vm:112")
}

func TestDrillFailsIfTheWatchdogDoesNotResetTheNode(t *testing.T) {
	testkit.Slow(t)
	for _, way := range []string{WayDisconnect, WayIsolate} {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute) // its nodes have no watchdog
		r := w.runDrill(t, NodeDown{Way: way})
		if len(r.Failed) != 1 || r.after(phaseBack) == nil {
			t.Errorf("%s:\n%s", way, r.Text())
		}
		wantTexts(t, r.Text(), "the watchdog did not reset pve3")
	}
}

// playWatchdog resets pve3 when HA begins to fence it.
func playWatchdog(t *testing.T, w *guestLab) {
	w.OnEvent("(fence)", func() {
		if err := w.Fake.SetNodeDown(3, true); err != nil {
			t.Fatal(err)
		}
	})
	w.OnEvent("(started)", func() {
		if err := w.Fake.SetNodeDown(3, false); err != nil {
			t.Fatal(err)
		}
	})
}

func TestDisconnectPassesIfTheWatchdogResetsTheNode(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 3*time.Minute)
	playWatchdog(t, w)
	if r := w.runDrill(t, NodeDown{Way: WayDisconnect}); !r.OK() {
		t.Errorf("\n%s", r.Text())
	}
}

func TestProcessThatWaitsForTheTestVMIsEnded(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	d := &nodeDrill{drill: drill{c: w.Cluster, log: w.Cluster.Log("drill")}, vm: &drillVM{}}
	d.vm.guest.VMID = 110 // its process on pve3 stands for the one that waits
	cut := &CutMigration{Guest: "vm:110", Target: "pve3", Interrupted: new(true), Status: "running", Lock: new(""), Stray: "4711"}
	report := &DrillReport{Cut: cut}

	repair := w.Fake.Inject(pvesim.Rule{Command: "pkill", Status: 3})
	d.endStrayProcess(t.Context(), cut)
	wantTexts(t, report.Text(), "FAIL target", "`kill 4711`")

	repair()
	d.endStrayProcess(t.Context(), cut)
	wantTexts(t, report.Text(), "- target", "the drill has ended it")
	if _, runs := w.Fake.GuestNode(110); runs {
		t.Error("the process still runs")
	}
	if _, runs := w.Fake.GuestNode(111); !runs {
		t.Error("the process of another VM was ended")
	}
}

func TestNodeOfAMeshIsNotDisconnected(t *testing.T) {
	for file, line := range map[string]string{
		"/etc/network/interfaces.d/mesh": "bridge-stp on",
		"/etc/network/interfaces.d/ovs":  "up ovs-vsctl set Bridge ${IFACE} rstp_enable=true",
		"/etc/frr/frr.conf":              "router openfabric",
	} {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute)
		w.Fake.SetFile(3, file, "\tbridge-stp off\n\t"+line+"\n")
		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayDisconnect}))
		if operation.ExitCode(err, nil) != operation.ExitPreflight || !strings.Contains(err.Error(), line) || w.Reported("block all networks") {
			t.Errorf("with %q: %v", line, err)
		}
	}
}

func TestNodeThatForwardsPacketsIsNotDisconnected(t *testing.T) {
	for _, file := range []string{"/proc/sys/net/ipv4/conf/ens19/forwarding", "/proc/sys/net/ipv6/conf/all/forwarding"} {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute)
		w.Fake.SetFile(3, file, "1\n")
		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayDisconnect}))
		if operation.ExitCode(err, nil) != operation.ExitPreflight || !strings.Contains(err.Error(), "--accept forwarding") || w.Reported("block all networks") {
			t.Errorf("with %s: %v", file, err)
		}
	}
}

func TestLoadThatHangsFailsTheDrill(t *testing.T) {
	state := rbdwriter.State{Load: &rbdwriter.LoadState{Stage: rbdwriter.LoadDone, Waiting: 16}, Result: &rbdwriter.Result{}}
	r := &DrillReport{Load: &LoadResult{}}
	r.addLoad(state)
	wantTexts(t, strings.Join(r.Failed, "\n"), "writes of the load that still hang: 16")
}
