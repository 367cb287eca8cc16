package provisionproof

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func TestAMoreFrequentJobDoesNotDeleteItsHistory(t *testing.T) {
	last14 := func(edits ...string) []string {
		return append([]string{"content: [backup]", "content: [backup], prune: {last: 14}"}, edits...)
	}
	w := busyWorld(t, pvesim.V93, last14()...)
	w.Fake.AddBackups("nas", 100, 14)

	const shorter = "vm:100 (db) keeps fewer backups on nas: 14 over 13 hours instead of 14 over 13 days"
	w.Spec = busyFile(t, last14(`"02:00"`, "hourly")...)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "cannot change backup job nightly", shorter, "--accept backups-deleted")
	w.Spec = busyFile(t, last14("all: true}", "all: true}, {id: often, schedule: hourly, storage: nas, vmids: [100]}")...)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "cannot create backup job often", shorter)

	w.Spec = busyFile(t, last14("all: true}", "all: true}, {id: extra, schedule: sun 03:00, storage: nas, vmids: [100]}")...)
	expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) keeps fewer backups on nas: 14 over 11 days instead of 14 over 13 days")
	w.Spec = busyFile(t, last14(`"02:00"`, `"1-1 02:00"`)...)
	expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) has up to 365 days between two backups on nas, instead of 24 hours")
	w.Spec = busyFile(t, "content: [backup]", "content: [backup], prune: {daily: 14, weekly: 8, monthly: 12}", `"02:00"`, `"03:30"`)
	expect(t, w, applyYes("--prune"), operation.ExitOK, "2 changes made")
}

func TestTheDefaultRetentionOfANodeCounts(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true", "all: true, prune: {last: 30}")
	w.Fake.AddBackups("nas", 100, 10)
	w.Fake.SetFile(1, "/etc/vzdump.conf", "#prune-backups: keep-all=1\nprune-backups: keep-last=2\n")
	w.Spec = busyFile(t, "all: true}", `all: true}, {id: noon, schedule: "12:00", storage: nas, vmids: [100]}`)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "vm:100 (db) loses 9 backups on nas at the next run of job noon, with keep-last=2")
}

func TestANewJobThatCanNeverSaveItsGuestIsRefused(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true", "all: true, exclude: [100]")
	w.Spec = busyFile(t, "all: true}", `all: true}, {id: cold, schedule: "12:00", storage: nas, vmids: [100], mode: stop}`)
	w.Spec.Spec.Backup.Jobs[0].Exclude = []int{100}
	refusedFor(t, w, "", "BackupsWouldEnd", "vm:100 (db) is not backed up by job cold, because the mode stop fails", "--accept no-backup")
	var run command = applyYes("")
	advice.Follow(t, "the job would make no backup of these guests", attempt(t, w, &run), func(advice.Reason) { w.Spec.Spec.Backup.Jobs[1].Mode = "snapshot" })
}

func TestAMoveDoesNotEndTheBackupsOfAGuest(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true", "vmids: [100], node: pve1, prune: {last: 14}")
	w.Fake.AddBackups("nas", 100, 14)
	w.Spec = busyFile(t, "all: true", "vmids: [100], node: pve1, prune: {last: 14}", "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")
	refusedFor(t, w, "", "BackupsWouldEnd", "cannot change HA rule web", "vm:100 (db) is no longer backed up to nas by job nightly, after its move to pve2")

	// Each of the two changes alone ends the backups, but their result does not.
	w.Spec = busyFile(t, "all: true", "vmids: [100], node: pve2, prune: {last: 14}", "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")
	refusedFor(t, w, "--target ha", "BackupsWouldEnd", "--accept no-backup")
	expect(t, w, applyYes(""), operation.ExitOK, "2 changes made")
}

func TestTheBackupsOnEachNodeThatHACanChooseCount(t *testing.T) {
	jobs := []string{
		"  storage:\n", "  storage:\n    - {id: far, type: nfs, server: 10.0.10.51, export: /far, content: [backup]}\n",
		"all: true}", `vmids: [100], node: pve1}, {id: far, schedule: "04:00", storage: far, vmids: [100], node: pve2}`,
	}
	w := busyWorld(t, pvesim.V93, jobs...)
	w.Spec = busyFile(t, append(jobs, "pve1: 2, pve2: 1, pve3: 1", "pve1: 1, pve2: 2, pve3: 2")...)
	refusedFor(t, w, "", "BackupsWouldEnd", "vm:100 (db) is no longer backed up to nas by job nightly, after its move to pve3", "--accept no-backup")
}

func TestAGuestMovesToANodeThatGetsItsStorageInTheSameRun(t *testing.T) {
	san := func(nodes string) []string {
		return []string{"storage: vms, size", "storage: san, size", "  storage:\n",
			"  storage:\n    - {id: san, type: nfs, server: 10.0.10.51, export: /vm, content: [images], nodes: [" + nodes + "]}\n"}
	}
	w := busyWorld(t, pvesim.V93, san("pve1, pve3")...)
	w.Spec = busyFile(t, append(san("pve1, pve2, pve3"), "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")...)
	expect(t, w, applyYes(""), operation.ExitOK, "2 changes made")
}

func TestAnEditDoesNotStrandAGuest(t *testing.T) {
	testkit.Slow(t)
	w, err := NewWorld(busyFile(t), pvesim.V93, func(o *pvesim.Options) {
		o.Real = 0
		for i := range o.Machines {
			o.Machines[i].OwnMemoryBytes = 6 << 30
			o.Machines[i].CPUFlags = "popcnt sse4_1 sse4_2 ssse3 aes avx avx2 bmi1 bmi2 f16c fma abm movbe xsave"
		}
	})
	must(t, err)
	t.Cleanup(w.Fake.Close)
	apply(t, w)
	for node := 2; node <= 3; node++ {
		must(t, w.Fake.AddVM(pvesim.Guest{VMID: 200 + node, Node: node, Storage: "vms", DiskBytes: 1 << 30, MemoryBytes: 48 << 30, UsedBytes: 48 << 30}))
	}
	w.Fake.Advance(time.Minute)

	const newVM = "  guests:\n    - {vmid: 101, name: web, node: pve2, memory: 24576, ha: {state: started}}\n"
	for _, tt := range []struct{ old, edit, code, says, accept string }{
		{"memory: 2048", "memory: 2048, cpu: {cores: 12, sockets: 2}", "CPUMissing", "vm:100 (db) cannot start again: it has 24 virtual CPUs", "CPUMissing,failover"},
		{"memory: 2048", "memory: 2048, cpu: {type: x86-64-v4}", "CPUMissing", "vm:100 (db) cannot start again: the CPU of pve1 lacks avx512", "CPUMissing"},
		{"memory: 2048", "memory: 24576", "NotEnoughMemory", "vm:100 (db) loses its failover: if pve1 fails, it may not start", "memory"},
		{"memory: 2048", "memory: 2048, cpu: {type: Skylake-Server}", "CPUMissing", "vm:100 (db) cannot start again: the CPU of pve1 lacks adx", "CPUMissing"},
		{"size: 8G", "size: 80T", "StorageFull", "cannot change the size of disk scsi0", "StorageFull"},
		{"  guests:\n", newVM, "NotEnoughMemory", "cannot create HA resource vm:101 (web): pve2 has too little free memory for vm:101 (web)", "memory"},
	} {
		w.Spec = busyFile(t, tt.old, tt.edit)
		refusedFor(t, w, "", tt.code, tt.says)
		expect(t, w, planWith("--accept "+tt.accept), operation.ExitOK)
	}

	w.Spec = busyFile(t, "memory: 2048", "memory: 24576")
	run := planWith("")
	advice.Follow(t, "the other nodes would lack the memory for a failover", attempt(t, w, &run), func(advice.Reason) { w.Spec.Spec.Guests[0].Memory = 4096 })

	w.Spec = busyFile(t, "size: 8G}", "size: 8G}, {bus: scsi1, storage: local-lvm, size: 4G}")
	advice.Follow(t, "HA would move guests to where they cannot start", attempt(t, w, &run), func(advice.Reason) { w.Spec.Spec.Guests[0].Disks[1].Storage = "vms" })

	w.Spec = busyFile(t, "memory: 2048", "memory: 4096, cpu: {cores: 2, type: x86-64-v3}")
	expect(t, w, showPlan, operation.ExitOK)
	w.Spec = busyFile(t, "state: started", "state: ignored")
	expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) loses its failover: if pve1 fails, it stays off: it is not under HA")
	w.Spec = busyFile(t, "nodes: {pve1: 2, pve2: 1, pve3: 1}", "nodes: {pve1: 2}, restricted: true")
	expect(t, w, planWith("--prune"), operation.ExitOK, "vm:100 (db) loses its failover")
}

func TestAStoppedHAAgentDoesNotHideTheLossOfAFailover(t *testing.T) {
	for _, node := range []int{1, 2} { // the node of the VM, and one that would take it
		w := busyWorld(t, pvesim.V93)
		output(t, w, node, "systemctl stop pve-ha-lrm")
		w.Fake.Advance(4 * time.Minute)

		w.Spec = busyFile(t, "size: 8G}", "size: 8G}, {bus: scsi1, storage: local-lvm, size: 4G}")
		refusedFor(t, w, "", "HAFailoverImpossible", "vm:100 (db) loses its failover")
	}
}

func TestAVMIsRenamedByHandFirst(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "name: db", "name: sql")
	var run command = func(ctx context.Context, s *provision.Session) (int, error) {
		s.Preflight = true
		return s.Plan(ctx, "", false)
	}
	advice.Follow(t, "if it is the same VM", attempt(t, w, &run), func(r advice.Reason) {
		w.Fake.SetConfig(r.Numbers("qm set")[0], "name", r.Value("--name"))
		w.Fake.Advance(time.Minute)
	})
}

func planWith(flags string) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		setFlags(s, flags)
		return s.Plan(ctx, "", false)
	}
}

func TestAFaultThatThePlanDoesNotCauseIsOnlyLogged(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetConfig(100, "cores", "24")
	w.Fake.LoseStorage("nas", true)
	w.Fake.Advance(time.Minute)

	w.Spec = busyFile(t, "memory: 2048", "memory: 4096", `"02:00"`, `"03:00"`)
	var log bytes.Buffer
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		return s.Plan(ctx, "", false)
	}, operation.ExitOK, "2 to change")
	if want := `level=DEBUG msg="gate: a guest cannot start, but not because of the plan" guest=vm:100`; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %s:\n%s", want, &log)
	}
}

func TestHardDisksGetNoDataOfAPoolOnSSDs(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	for node := 1; node <= 3; node++ {
		w.Fake.AddDisk(node, pvesim.Disk{Dev: "/dev/sde", Bytes: 12e12, Type: "hdd"})
	}
	w.Fake.FillCeph(0.02)
	disks := []string{"01}]}", "01}, {dev: /dev/sde}]}"}
	w.Spec = busyFile(t, disks...)
	refusedFor(t, w, "", "OtherDeviceClass", "Ceph would move data of pool vms from the device class ssd to hdd; first give the pool deviceClass: ssd",
		"vm:100 (db) gets a part of its disks in pool vms on the device class hdd")

	w.Spec = busyFile(t, append(disks, "pools: [", "pools: [{name: fast, pgNum: 16, deviceClass: ssd}, ", "minSize: 2", "minSize: 2, deviceClass: ssd")...)
	refusedFor(t, w, "--target ceph-osds", "OtherDeviceClass", "--accept OtherDeviceClass")
	expect(t, w, planWith("--target ceph-pools"), operation.ExitOK, "change crush_rule of pool vms")
	start(t.Context(), t, w, applyYes(""), func(what string, _ bool) error {
		if classes := w.Fake.PoolClasses()["vms"]; !slices.Equal(classes, []string{"ssd"}) {
			t.Errorf("before %s, the pool is on %v", what, classes)
		}
		return nil
	}).must(t, operation.ExitOK, "5 to create, 1 to change")
}

func TestAPartitionHasTheDeviceClassOfItsDisk(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	for dev, kind := range map[string]string{"/dev/sde": "ssd", "/dev/sdf": "hdd"} {
		for node := 1; node <= 3; node++ {
			w.Fake.AddDisk(node, pvesim.Disk{Dev: dev, Bytes: 4e12, Type: kind})
			w.Fake.PartitionDisk(node, dev, "ext4", "")
		}
	}
	w.Fake.FillCeph(0.02)

	w.Spec = busyFile(t, "01}]}", "01}, {dev: /dev/sdf2}]}")
	refusedFor(t, w, "", "OtherDeviceClass")
	w.Spec = busyFile(t, "01}]}", "01}, {dev: /dev/sde2}]}")
	expect(t, w, applyYes(""), operation.ExitOK, "create an OSD on the partition /dev/sde2")
}

func TestABackupServerGetsThePasswordOfItsNewUser(t *testing.T) {
	pbs := func(fields string) []string {
		return []string{"type: nfs, server: 10.0.10.50, export: /backup", "type: pbs, server: 10.0.10.50, datastore: main, prune: {last: 14}, " + fields}
	}
	w := busyWorld(t, pvesim.V93, pbs("username: old@pbs, password: {env: PVE_ROOT_PASSWORD}, namespace: a")...)

	w.Spec = busyFile(t, pbs("username: old@pbs, password: {env: PVE_ROOT_PASSWORD}, namespace: b")...)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "vm:100 (db) is no longer backed up to nas (namespace a), but to nas (namespace b)",
		"vm:100 (db) can lose backups that are on nas (namespace b) already", "--accept backups-deleted")
	run := planWith("")
	advice.Follow(t, "jobs prune the other namespace", attempt(t, w, &run), func(advice.Reason) {
		w.Spec = busyFile(t, append(pbs("username: old@pbs, password: {env: PVE_ROOT_PASSWORD}, namespace: b"), "id: nas", "id: other", "storage: nas", "storage: other")...)
	})

	w.Spec = busyFile(t, pbs("username: new@pbs, password: {env: PBS_PASSWORD}, namespace: a")...)
	expect(t, w, applyYes(""), operation.ExitOK, "1 change made")
	if config := output(t, w, 1, "cat /etc/pve/storage.cfg"); !strings.Contains(config, PBSPassword) {
		t.Errorf("the storage lacks the new password:\n%s", config)
	}
}

func TestAVMKeepsAtLeastTheMemoryOfItsBalloon(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetConfig(100, "balloon", "1024")
	w.Spec = busyFile(t, "memory: 2048", "memory: 512")
	refused(t, w, applyYes(""), "its minimum memory (balloon) is 1024 MiB")
}
