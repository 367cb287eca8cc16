package rolling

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
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) addGuest(g pvesim.Guest) {
	l.T.Helper()
	g.MemoryBytes = 1 << 30
	g.Name = fmt.Sprint("guest", g.VMID)
	if err := l.Fake.AddVM(g); err != nil {
		l.T.Fatal(err)
	}
	l.Fake.Advance(15 * time.Second)
}

// addPassthroughVM adds vm:300 with a PCI device, and without "Start at boot".
func (l *lab) addPassthroughVM(node int) {
	l.addGuest(pvesim.Guest{VMID: 300, Node: node})
	l.Fake.SetConfig(300, "hostpci0", "0000:01:00.0")
}

func (l *lab) count(write string) int {
	return len(slices.DeleteFunc(l.Writes(), func(w string) bool { return !strings.Contains(w, write) }))
}

// pve1 is the last node in turn.
func TestRollingUpdateChecksAllNodesFirst(t *testing.T) {
	testkit.Slow(t)
	updates := func(u pvesim.Update) func(*lab) { return func(l *lab) { l.Fake.SetUpdates(1, u) } }
	for _, tt := range []struct {
		name   string
		do     func(*lab)
		want   string
		inPlan bool
	}{
		{"a PCI device", func(l *lab) { l.addPassthroughVM(1) }, "vm:300 (guest300) cannot move: the VM uses the local device hostpci0", true},
		{"a lock without a task", func(l *lab) { l.Fake.SetLock(100, "snapshot") }, "vm:100 (dns) is locked (snapshot)", true},
		{"Proxmox VE 9", updates(pvesim.Update{Package: "pve-manager", From: "8.4.14", To: "9.0.3"}),
			"Proxmox VE on pve1 from 8.4.14 to 9.0.3; a new major version needs the upgrade guide of Proxmox VE and `pve8to9`", true},
		{"a repository refuses", func(l *lab) {
			l.Fake.Inject(pvesim.Rule{Node: 1, TaskType: "aptupdate", TaskStatus: "command 'apt-get update' failed: exit code 100"})
		}, "cannot refresh the package lists of pve1", false},
		{"a repository does not answer, and apt exits with 0", func(l *lab) {
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve1/tasks/*/log", Status: 200, Reason: "OK", Body: `{"total":2,"data":[` +
				`{"n":1,"t":"W: Failed to fetch http://mirror/InRelease  Temporary failure resolving 'mirror'"},{"n":2,"t":"TASK OK"}]}`})
		}, "of pve1: Failed to fetch http://mirror/InRelease Temporary failure resolving 'mirror'", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			l := newRollingLab(t, pvesim.V93)
			tt.do(l)
			plan, err := Plan(t.Context(), l.Cluster, Update{})
			if err != nil || plan.OK() == tt.inPlan || strings.Contains(plan.Text(), tt.want) != tt.inPlan {
				t.Errorf("plan: %v, %+v", err, plan)
			}
			r, err := Run(t.Context(), l.Cluster, Update{})
			if operation.ExitCode(err, nil) != 4 || len(l.changes()) > 0 {
				t.Fatalf("got %v, and changed %q", err, l.changes())
			}
			operatelab.WantWords(t, err.Error(), "cannot update pve1; nothing was changed", tt.want)
			operatelab.WantWords(t, r.Text(), "the update is not finished")
		})
	}
}

func TestABackupOnALaterNodeDoesNotBlockTheStart(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.Fake.AddTask(1, "vzdump", "100", "root@pam", "", time.Minute, 0)
	l.Fake.SetLock(100, "backup")
	if plan, err := Plan(t.Context(), l.Cluster, Update{}); err != nil || !plan.OK() {
		t.Errorf("%v, %+v", err, plan)
	}
}

func TestWhichUpdatesAreMajor(t *testing.T) {
	for p, want := range map[Package]string{
		{"pve-manager", "9.0.3", "9.2.1"}:             "",
		{"pve-qemu-kvm", "10.1.2-1", "11.0.0-1"}:      "",
		{"ceph-osd", "19.2.1-pve3", "19.2.3-pve1"}:    "",
		{"ceph-osd", "", "19.2.3-pve1"}:               "",
		{"ceph-common", "18.2.7-pve1", "19.2.3-pve1"}: "", // only a client
		{"base-files", "13.8", "13.8+deb13u1"}:        "",
		{"ceph-osd", "1:18.2.7-pve1", "1:19.2.3"}:     "restore the repository of Ceph 18",
		{"base-files", "12.4+deb12u11", "13.8"}:       "Debian on pve1 to a new release",
		{"proxmox-ve", "9.2.0", "10.0.0"}:             "`pve9to10`; follow that guide, or restore the repositories of version 9",
	} {
		if got := (Host{Updates: []Package{p}}).reasons("pve1").String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%v: got %q, want %q", p, got, want)
		}
	}
}

func TestAfterARebootTheSameGuestsRun(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.addPassthroughVM(2)
	l.addGuest(pvesim.Guest{VMID: 301, Node: 2, OnBoot: true, Stopped: true})
	l.Fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "waiting for pve2 to reboot", func() {
		if v, _ := l.State().HA.Service("vm:101"); v.Requested != "ignored" {
			t.Errorf("vm:101 is requested to be %s, so the LRM of pve2 never ends", v.Requested)
		}
	})
	u := Update{Nodes: []string{"pve2"}, Leave: []int{101, 300}}
	plan, err := Plan(t.Context(), l.Cluster, u)
	if err != nil || !plan.OK() {
		t.Fatalf("%v, %+v", err, plan)
	}
	operatelab.WantWords(t, plan.Text(), "vm:300 (guest300) is off during the reboot, and is started afterwards")
	if r, err := Run(t.Context(), l.Cluster, u); err != nil || !r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	l.WantRunning(101, true)
	l.WantRunning(300, true)
	l.WantRunning(301, false)
	_, config, _ := l.Fake.RunCommand(1, "cat /etc/pve/nodes/pve2/qemu-server/301.conf", "")
	operatelab.WantWords(t, config, "onboot: 1")
	l.WantNoSavedState()
}

func TestRollingUpdateStopsIfAGuestDoesNotStartAfterTheReboot(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.addPassthroughVM(2)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmstart", TaskID: "300", TaskStatus: "no PCI device found"})
	l.Fake.SetUpdates(1)
	u := Update{Leave: []int{300}}
	const named = "vm:300 (guest300) ran before, and does not run on pve2 now"
	_, err := Run(t.Context(), l.Cluster, u)
	if operation.ExitCode(err, nil) != 5 || l.count("dist-upgrade") != 1 {
		t.Fatalf("%v, after %d upgrades", err, l.count("dist-upgrade"))
	}
	operatelab.WantWords(t, err.Error(), named, "updated: pve2; not updated yet: pve1, pve3")
	r, err := Run(t.Context(), l.Cluster, u)
	if err != nil || r.OK() {
		t.Fatalf("the second run: %v, %+v", err, r)
	}
	operatelab.WantWords(t, r.Text(), "! "+named)
	l.WantNoSavedState()
}

func TestRollingUpdateNamesAGuestThatHasStoppedMeanwhile(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", func() { l.Fake.RunCommand(2, "qm stop 200 --skiplock 1", "") })
	r, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve3"}})
	if err != nil || r.OK() || !slices.Equal(r.NotRunning, []string{"vm:200 (build) ran before, and does not run on pve2 now"}) {
		t.Errorf("%v, %+v", err, r)
	}
	l.WantRunning(200, false)
}

// The unit on pve2 ends with its node, and calls the update again after the boot.
func TestRollingUpdateContinuesAfterTheRebootOfItsOwnNode(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.addPassthroughVM(2)
	w := l.watch()
	ctx, cancel := context.WithCancel(t.Context())
	l.Cluster.Clock = interruptClock{w, l, func() {
		if slices.Contains(l.Fake.DownNodes(), "pve2") {
			cancel()
		}
	}}
	l.Cluster.OwnNode = "pve2"
	l.Cluster.Job = operation.Job{ID: "a", AtBoot: true}
	u := Update{Leave: []int{300}}
	if _, err := Run(ctx, l.Cluster, u); !errors.Is(err, context.Canceled) || l.count("dist-upgrade") != 3 {
		t.Fatalf("%v, after %d upgrades; its own node must be the last", err, l.count("dist-upgrade"))
	}
	l.Fake.Inject(pvesim.Rule{TaskType: "aptupdate", TaskStatus: "the router is vm:300"})
	for range 2 { // it can also end just before it has saved its result
		l.Restart()
		l.Cluster.Clock = w
		l.Cluster.OwnNode = "pve2"
		l.Cluster.Job = operation.Job{ID: "a", AtBoot: true, Resumed: true}
		r, err := Run(t.Context(), l.Cluster, u)
		if err != nil || !r.OK() {
			t.Fatalf("%v, %+v", err, r)
		}
		operatelab.WantWords(t, r.Text(), "lab1 is up to date; the update took ", "1. pve3: 1 update, no reboot, done in ", "2. pve1: 2 updates, reboot from",
			"3. pve2: 2 updates, reboot from 6.14.8-2-pve into "+newKernel+", done in ")
	}
	l.updated(w)
	l.WantRunning(300, true)
	if n := l.count("systemctl reboot"); n != 2 {
		t.Errorf("%d reboots", n)
	}
}

func TestAContinuedUpdateKeepsTheNooutOfAPerson(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	flag("noout")(t, l)
	remove := l.Fake.Inject(pvesim.Rule{Command: "-y -o Dpkg", Status: 100, Reason: "E: disk full"})
	u := Update{Nodes: []string{"pve2"}}
	if _, err := Run(t.Context(), l.Cluster, u); err == nil || strings.Contains(err.Error(), "unset noout") {
		t.Errorf("got %v", err)
	}
	remove()
	if _, err := Run(t.Context(), l.Cluster, u); err != nil || !slices.Equal(l.Fake.CephFlags(), []string{"noout"}) {
		t.Errorf("%v, flags %q", err, l.Fake.CephFlags())
	}
}

// The first releases saved nothing in the cluster file system, only a file on the node.
func TestRollingUpdateContinuesThatOfAnEarlierRelease(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	if err := l.Cluster.Run(t.Context(), "pve1", nodes.NodeMaintenance("pve2", true)); err != nil {
		t.Fatal(err)
	}
	if err := l.Cluster.Run(t.Context(), "pve2", nodes.WriteFile(startedFile, "0644", []byte("an-old-boot\n"))); err != nil {
		t.Fatal(err)
	}
	flag("noout")(t, l)
	l.Fake.Advance(time.Minute)
	r, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve2"}})
	if err != nil || !r.Nodes[0].Resumed || len(l.Fake.CephFlags()) > 0 || l.Fake.NodeStatus(2) != "online" {
		t.Errorf("%v, %+v, flags %q, HA says %q", err, r, l.Fake.CephFlags(), l.Fake.NodeStatus(2))
	}
}

func TestEachRollingUpdateNamesAGuestThatAMoveHasLeftOff(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	for node := 1; node <= 3; node++ {
		l.Fake.SetUpdates(node)
	}
	request := func(state string) {
		if err := l.Fake.SetHAState("vm:100", state); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(10 * time.Minute)
	}
	l.Fake.FailStart("vm:100", true)
	request("stopped")
	request("started")
	list := map[string][]int{"moving": {100}}
	if err := operation.WriteSaved(t.Context(), l.Cluster, "/etc/pve/priv/quorate-maintenance-pve2.json", list); err != nil {
		t.Fatal(err)
	}
	r, err := Run(t.Context(), l.Cluster, Update{})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	operatelab.WantWords(t, r.Text(), "! vm:100", `its HA state is "error"`)

	request("disabled")
	if r, err := Run(t.Context(), l.Cluster, Update{}); err != nil || !r.OK() {
		t.Errorf("after a person has disabled the guest: %v, %+v", err, r)
	}
}

func TestRollingUpdateNamesAGuestThatAnEarlierRebootOfItsLastNodeHasLeftOff(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.Fake.RunCommand(2, "qm stop 200 --skiplock 1", "")
	l.Fake.Advance(time.Minute)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmstart", TaskID: "200", TaskStatus: "no PCI device found"})
	list := map[string][]int{"off": {200}}
	if err := operation.WriteSaved(t.Context(), l.Cluster, "/etc/pve/priv/quorate-maintenance-pve2.json", list); err != nil {
		t.Fatal(err)
	}
	r, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve2"}, Reboot: RebootNever})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	operatelab.WantWords(t, r.Text(), "! vm:200")
}

// pve2 is the first node in turn. pve1 is the last, so the other nodes have their updates before its VM moves.
func TestANewerMachineVersionBlocksOnlyTheFirstNode(t *testing.T) {
	for node, blocks := range map[int]bool{1: false, 2: true} {
		l := newRollingLab(t, pvesim.V93)
		l.addGuest(pvesim.Guest{VMID: 300, Node: node})
		l.InjectNewerQEMU(fmt.Sprint("pve", node), 300)

		plan, err := Plan(t.Context(), l.Cluster, Update{})
		if err != nil || plan.OK() == blocks || strings.Contains(plan.Text(), "too old for its machine type") != blocks {
			t.Errorf("pve%d: %v, %+v", node, err, plan)
		}
	}
}

func TestANewerMachineVersionDoesNotBlockAnUpdateWithoutAReboot(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.InjectNewerQEMU("pve2", 101)

	for reboot, want := range map[string]bool{RebootAuto: false, RebootNever: true} {
		plan, err := Plan(t.Context(), l.Cluster, Update{Reboot: reboot})
		if err != nil || plan.OK() != want {
			t.Errorf("--reboot %s: %v, %+v", reboot, err, plan)
		}
	}
}
