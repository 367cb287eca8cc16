package provisionproof

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

// withNewVM is an edit for busyFile. more has further fields of the VM.
func withNewVM(node, more string) []string {
	vm := "{vmid: 110, name: web, node: " + node + ", disks: [{bus: scsi0, storage: vms, size: 8G}], net: [{bridge: vmbr0}]" + more + "}"
	return []string{"  guests:\n", "  guests:\n    - " + vm + "\n"}
}

// withPreflight runs a command with the checks of the machines, as the program does.
func withPreflight(run command) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.Preflight = true
		s.Ignore = []string{"CephVersion", "TimeSync"}
		return run(ctx, s)
	}
}

func planText(ctx context.Context, s *provision.Session) (int, error) { return s.Plan(ctx, "", true) }

func loseNode(t *testing.T, w *World, node int) {
	t.Helper()
	must(t, w.Fake.SetNodeDown(node, true))
	w.Fake.Advance(5 * time.Minute)
}

func TestAFaultOfAnotherObjectDoesNotDelayAChange(t *testing.T) {
	osdDown := func(t *testing.T, w *World) { must(t, w.Fake.CrashOSD(2, false)) }
	deadDisk := func(t *testing.T, w *World) { must(t, w.Fake.CrashOSD(2, true)) }
	nasOff := func(_ *testing.T, w *World) { w.Fake.LoseStorage("nas", true) }
	nasHangs := func(_ *testing.T, w *World) { w.Fake.HangStorage("nas") }
	nodeOff := func(t *testing.T, w *World) { loseNode(t, w, 3) }
	haError := func(_ *testing.T, w *World) {
		w.Fake.FailStart("vm:100", true)
		w.Fake.KillGuest(100)
	}

	newVM := withNewVM("pve2", "")
	newPool := []string{"minSize: 2}", "minSize: 2}, {name: more, pgNum: 32}", "  storage:\n", "  storage:\n    - {id: more, type: rbd, pool: more}\n"}
	newStorage := []string{"  storage:\n", "  storage:\n    - {id: iso, type: nfs, server: 10.0.10.54, export: /iso, content: [iso]}\n"}
	newJob := []string{"all: true}", `all: true}, {id: extra, schedule: "sun 03:00", storage: nas, vmids: [100]}`}
	newOSD := []string{"{byId: ata-FAKE_SSD_S00101}", "{byId: ata-FAKE_SSD_S00101}, {byId: ata-FAKE_SSD_S00102}"}

	for _, tt := range []struct {
		name  string
		fault func(*testing.T, *World)
		edits []string
		made  string
	}{
		{"a VM while an OSD is down", osdDown, newVM, "1 change made"},
		{"a VM while a disk is dead", deadDisk, newVM, "1 change made"},
		{"a pool while an OSD is down", osdDown, newPool, "2 changes made"},
		{"an OSD while another is down", osdDown, newOSD, "1 change made"},
		{"a storage and a VM while the NAS is off", nasOff, slices.Concat(newStorage, newVM), "2 changes made"},
		{"memory and a schedule while the NAS is off", nasOff, []string{"memory: 2048", "memory: 3072", "02:00", "03:00"}, "2 changes made"},
		{"a VM while the NAS hangs and an OSD is down", func(t *testing.T, w *World) { nasHangs(t, w); osdDown(t, w) }, newVM, "1 change made"},
		{"an HA VM while another is in error", haError, withNewVM("pve2", ", ha: {state: started}"), "2 changes made"},
		{"a job while a node is off", nodeOff, newJob, "1 change made"},
		{"a pool and a VM while a node is off", nodeOff, slices.Concat(newPool, newVM), "3 changes made"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := busyWorld(t, pvesim.V93)
			tt.fault(t, w)
			w.Fake.Advance(8 * time.Minute)
			w.Spec = busyFile(t, tt.edits...)

			began := w.Now()
			expect(t, w, withPreflight(applyYes("")), operation.ExitVerify, tt.made, "all changes were made")
			if took := w.Now().Sub(began); took > 90*time.Second {
				t.Errorf("apply took %s", took)
			}
		})
	}
}

func TestAMissingDiskIsAnErrorUnlessItsOSDIsDown(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	must(t, w.Fake.CrashOSD(2, true))
	w.Fake.Advance(time.Minute)
	expect(t, w, withPreflight(planText), operation.ExitOK, "Ceph has no disk for osd.2", "1 difference that apply does not change")

	w.Spec = busyFile(t, "S00101}", "S00101}, {byId: ata-MISSPELT}")
	expect(t, w, withPreflight(planText), operation.ExitPreflight, "DisksExist")
	expect(t, w, planText, operation.ExitError, "cannot create an OSD on")
}

func TestWithANodeOffOnlyItsChangesAreRefused(t *testing.T) {
	onThird := withNewVM("pve3", "")
	w := busyWorld(t, pvesim.V93, onThird...)
	loseNode(t, w, 3)

	began := w.Now()
	o := expect(t, w, withPreflight(planText), operation.ExitOK, "not read: the settings of pve3 (it is offline)", "Nothing to change in what was read")
	if took := w.Now().Sub(began); took > 20*time.Second || strings.Contains(o.said, "joining") {
		t.Errorf("after %s:\n%s", took, o.said)
	}

	w.Spec = busyFile(t, withNewVM("pve3", ", memory: 4096")...)
	refused(t, w, applyYes(""), "pve3: cannot change vm:110", "the node is offline")

	w.Spec = busyFile(t, slices.Concat(withNewVM("pve3", ", memory: 4096"), []string{"memory: 2048", "memory: 3072"})...)
	expect(t, w, applyYes("--nodes pve1,pve2"), operation.ExitOK, "1 change made")

	w.Spec = busyFile(t, slices.Concat(onThird, []string{"ceph: public+cluster", "mtu: 9000, ceph: public+cluster"})...)
	var run command = applyYes("--target network")
	advice.Follow(t, "would come back with another MTU", attempt(t, w, &run), func(advice.Reason) {
		must(t, w.Fake.SetNodeDown(3, false))
		w.Fake.Advance(10 * time.Minute)
	})
}

func TestAMachineWithoutPowerDoesNotDelayThePlan(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.Partition([]int{1}, []int{2, 3})
	w.Fake.Advance(30 * time.Second)
	expect(t, w, planText, operation.ExitOK, "pve1 is offline") // it answers, but has no quorum

	w.Timeout = time.Hour
	w.Fake.Inject(pvesim.Rule{Node: 1, Hang: true})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	start(ctx, t, w, planText, nil).must(t, operation.ExitOK, "pve1 is offline")
}

func TestTheRuleOfAGuestOnADeadNodeCanBeRepaired(t *testing.T) {
	const all = "nodes: {pve1: 2, pve2: 1, pve3: 1}"
	w := busyWorld(t, pvesim.V93, all, "restricted: true, nodes: {pve1: 2}")
	loseNode(t, w, 1)

	w.Spec = busyFile(t, all, "restricted: true, nodes: {pve1: 2, pve2: 1}")
	expect(t, w, applyYes("--target ha"), operation.ExitOK, "1 change made")
	if state, node := w.Fake.ServiceState("vm:100"); state != "started" || node != "pve2" {
		t.Errorf("vm:100 is %s on %s", state, node)
	}
}

func TestTheExportersAreNotChangedWhileANodeIsOff(t *testing.T) {
	monitoring := func(more string) []string {
		return []string{"  backup:", "  monitoring: {exporter: {install: true" + more + "}, pager: {nodes: [pve1, pve2, pve3], notify: [ntfy://ntfy.example/t]}}\n  backup:"}
	}
	w := busyWorld(t, pvesim.V93, monitoring("")...)
	loseNode(t, w, 3)

	w.Spec = busyFile(t, slices.Concat(monitoring(""), withNewVM("pve2", ""))...)
	expect(t, w, applyYes(""), operation.ExitVerify, "1 change made")

	w.Spec = busyFile(t, monitoring(", port: 9922")...)
	refused(t, w, applyYes(""), "it needs all nodes; start pve3")
	expect(t, w, applyYes("--target exporter"), operation.ExitUnreachable, "pve3 is offline, and this step needs all nodes")

	var run command = applyYes("")
	advice.Follow(t, "it needs all nodes; start", attempt(t, w, &run), func(advice.Reason) { run = applyYes("--target guests") })
}

func TestVerifyJudgesTheNodesThatAnswer(t *testing.T) {
	const spare = "    - {name: pve4, management: 10.0.10.14, nics: {mgmt: {address: 10.0.10.14, port: eno1}, storage: {address: 10.0.20.14, port: eno2}}}\n"
	w := busyWorld(t, pvesim.V93, "  ceph: {release", spare+"  ceph: {release")
	loseNode(t, w, 4)
	verify := func(isStrict bool, accept ...string) command {
		return func(ctx context.Context, s *provision.Session) (int, error) {
			s.Strict = isStrict
			return s.Verify(ctx, accept)
		}
	}

	expect(t, w, verify(false), operation.ExitVerify, "offline: pve4", "no differences in what was read", "the settings of pve4 (it is offline)")
	expect(t, w, verify(false, "nodes"), operation.ExitOK, "offline: pve4")
	expect(t, w, verify(true, "nodes"), operation.ExitVerify, "guest vm:200 (mail) on pve3")

	output(t, w, 1, "pvesh set /nodes/pve1/qemu/100/config --memory 1024")
	expect(t, w, verify(false, "nodes"), operation.ExitVerify, "memory 1024 → 2048")
}

func TestTheFirstInterruptEndsARead(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Timeout = time.Hour
	w.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/storage", Hang: true})

	for name, run := range map[string]command{"plan": planText, "verify": verifyFile, "apply": applyYes(""), "preflight": withPreflight(planText)} {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		stop, interrupt := context.WithCancel(t.Context())
		stoppable := func(ctx context.Context, s *provision.Session) (int, error) {
			s.Options.Stop = stop.Done()
			return run(ctx, s)
		}
		o := start(ctx, t, w, stoppable, func(what string, _ bool) error {
			if strings.HasSuffix(what, " /storage") {
				interrupt()
			}
			return nil
		})
		if o.code != operation.ExitInterrupted || ctx.Err() != nil {
			t.Errorf("%s: exit code %d, %v\n%s", name, o.code, ctx.Err(), o.said)
		}
		interrupt()
		cancel()
	}
}
