package provisionproof

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

const busyText = `apiVersion: quorate/v1
kind: Cluster
metadata: {name: small}
spec:
  pve: {major: 9, repository: no-subscription}
  access: {api: {password: {env: PVE_ROOT_PASSWORD}}}
  networks:
    mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, corosyncLink: 0, priority: 10}
    storage: {cidr: 10.0.20.0/24, corosyncLink: 1, ceph: public+cluster}
  nodes:
    - {name: pve1, management: 10.0.10.11, nics: {mgmt: {address: 10.0.10.11, port: eno1}, storage: {address: 10.0.20.11, port: eno2}}, osds: [{byId: ata-FAKE_SSD_S00101}]}
    - {name: pve2, management: 10.0.10.12, nics: {mgmt: {address: 10.0.10.12, port: eno1}, storage: {address: 10.0.20.12, port: eno2}}, osds: [{byId: ata-FAKE_SSD_S00201}]}
    - {name: pve3, management: 10.0.10.13, nics: {mgmt: {address: 10.0.10.13, port: eno1}, storage: {address: 10.0.20.13, port: eno2}}, osds: [{byId: ata-FAKE_SSD_S00301}]}
  ceph: {release: squid, pools: [{name: vms, pgNum: 64, size: 3, minSize: 2}]}
  storage:
    - {id: vms, type: rbd, pool: vms, content: [images, rootdir]}
    - {id: nas, type: nfs, server: 10.0.10.50, export: /backup, content: [backup]}
  ha: {groups: [{name: web, nodes: {pve1: 2, pve2: 1, pve3: 1}}]}
  guests:
    - {vmid: 100, name: db, node: pve1, memory: 2048, disks: [{bus: scsi0, storage: vms, size: 8G}], net: [{bridge: vmbr0}], ha: {state: started, group: web}}
  backup: {jobs: [{id: nightly, schedule: "02:00", storage: nas, all: true}]}
`

// busyFile returns the file of busyWorld after some replacements, each as an old and a new text.
func busyFile(t *testing.T, edits ...string) *spec.Cluster {
	t.Helper()
	for pair := range slices.Chunk(edits, 2) {
		if !strings.Contains(busyText, pair[0]) {
			t.Fatalf("the file has no %q", pair[0])
		}
	}
	return parseFile(t, strings.NewReplacer(edits...).Replace(busyText))
}

// busyWorld builds a cluster, and adds a running VM and a running container that its file does not have.
func busyWorld(t *testing.T, v pvesim.Version, edits ...string) *World {
	t.Helper()
	testkit.Slow(t)
	w := machinesFor(t, busyFile(t, edits...), v)
	apply(t, w)
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 200, Node: 3, Name: "mail", Storage: "vms", DiskBytes: 1 << 30}))
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 201, Node: 1, Name: "dns", Storage: "vms", DiskBytes: 1 << 30, Container: true}))
	w.Fake.Advance(2 * time.Minute)
	return w
}

// applyYes is `apply --yes` with flags, such as "--target ceph-pools --prune".
func applyYes(flags string) func(context.Context, *provision.Session) (int, error) {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		setFlags(s, flags)
		return s.Apply(ctx, nil)
	}
}

// refusedFor runs `apply --yes` with flags. The gate must refuse it with each of some codes, which are separated by blanks.
func refusedFor(t *testing.T, w *World, flags, codes string, says ...string) outcome {
	t.Helper()
	return gateRefuses(t, w, applyYes(flags), codes, says...)
}

// gateRefuses is refusedFor with any command.
func gateRefuses(t *testing.T, w *World, run command, codes string, says ...string) outcome {
	t.Helper()
	var log bytes.Buffer
	writes := len(w.Writes())
	o := expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Log = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		return run(ctx, s)
	}, operation.ExitError, says...)
	if wrote := w.Writes()[writes:]; len(wrote) > 0 {
		t.Errorf("the command was refused, but sent %v", wrote)
	}

	var got []string
	for line := range bytes.Lines(log.Bytes()) {
		var record struct{ Refusal []string }
		must(t, json.Unmarshal(line, &record))
		got = append(got, record.Refusal...)
	}
	for code := range strings.FieldsSeq(codes) {
		if !slices.Contains(got, code) {
			t.Errorf("refused for %v, want %s:\n%s", got, code, o.said)
		}
	}
	return o
}

func setFlags(s *provision.Session, flags string) {
	value := func(name string) []string {
		if m := regexp.MustCompile(name + ` (\S+)`).FindStringSubmatch(flags); m != nil {
			return strings.Split(m[1], ",")
		}
		return nil
	}
	s.Options.Target = value("--target")
	s.Options.Nodes = value("--nodes")
	s.Accept = value("--accept")
	s.Prune = strings.Contains(flags, "--prune")
}

func inRacks() []string {
	return []string{
		"name: pve1,", "name: pve1, rack: a,", "name: pve2,", "name: pve2, rack: b,", "name: pve3,", "name: pve3, rack: c,",
		"minSize: 2", "minSize: 2, failureDomain: rack",
	}
}

func wantNoOutage(t *testing.T, w *World) {
	t.Helper()
	w.Fake.Advance(time.Minute)
	if all := w.Fake.Outages(); len(all) > 0 {
		t.Errorf("outages: %v", all)
	}
}

func TestAPoolGetsARuleOnlyIfCephHasItsRacks(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.WatchOutages()
	w.Spec = busyFile(t, inRacks()...)
	const hangs = "vm:200 (mail) can hang, because it has a disk in pool vms"
	refusedFor(t, w, "--target ceph-pools", "NoPlaceForCopies", hangs)
	refusedFor(t, w, "--nodes pve1", "NoPlaceForCopies", "it relies on step ceph-racks")
	refusedFor(t, w, "--nodes pve1 --accept partial", "NoPlaceForCopies")
	expect(t, w, applyYes(""), operation.ExitOK, "4 to change")

	w.Spec = busyFile(t, slices.Replace(inRacks(), 5, 6, "name: pve3, rack: a,")...)
	refusedFor(t, w, "", "NoPlaceForCopies", "pve3: cannot change the rack from c to a: pool vms would need 3 racks with OSDs, but Ceph would have 2")
	wantNoOutage(t, w)
}

func TestAnUnchangedFileDoesNotUndoALowerMinSize(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	must(t, w.Fake.CrashOSD(1, false))
	must(t, w.Fake.CrashOSD(2, false))
	byHand(t, w, "PUT /nodes/pve1/ceph/pool/vms min_size=1")
	w.Fake.Advance(2 * time.Minute)

	for _, flags := range []string{"", "--target ceph-pools", "--nodes pve1", "--target ceph-pools --accept OSD_DOWN,PG_DEGRADED,recovery"} {
		refusedFor(t, w, flags, "PGsWouldGoOffline", "write minSize: 1 in the file", "vm:100 (db) can hang")
	}
	w.Spec = busyFile(t, "minSize: 2", "minSize: 1")
	expect(t, w, showPlan, operation.ExitOK, "Nothing to change")
}

func TestAPoolWithDataIsInUseWithoutAGuest(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, busyFile(t, "state: started", "state: stopped"), pvesim.V93)
	apply(t, w)
	w.Fake.FillCeph(0.2)
	must(t, w.Fake.CrashOSD(2, false))
	w.Fake.Advance(2 * time.Minute)

	w.Spec = busyFile(t, "state: started", "state: stopped", "pgNum: 64", "pgNum: 128, autoscale: off")
	refusedFor(t, w, "", "CephNotHealthy", "cannot change pg_num of pool vms", "--accept OSD_DOWN,PG_DEGRADED,recovery")
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		setFlags(s, "--accept OSD_DOWN,PG_DEGRADED,recovery")
		return s.Plan(ctx, "", false)
	}, operation.ExitOK, "apply -f", "--accept OSD_DOWN,PG_DEGRADED,recovery` makes these changes")
}

func TestAFurtherCopyNeedsRoomAndComesBeforeAHigherMinSize(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "size: 3", "size: 2")
	w.Fake.FillCeph(0.7)
	w.Spec = busyFile(t)
	refusedFor(t, w, "", "OSDsWouldBeFull", "an OSD would be 104 % full", "--accept OSDsWouldBeFull")

	w.Fake.FillCeph(0.3)
	w.Spec = busyFile(t, "minSize: 2", "minSize: 3")
	refusedFor(t, w, "", "TooFewCopies", "first apply the new size with minSize: 2")
	w.Spec = busyFile(t)
	expect(t, w, applyYes(""), operation.ExitOK)
}

func TestAStorageIsNotTakenFromItsGuests(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "content: [images, rootdir]", "content: [images], nodes: [pve1, pve2]")
	refusedFor(t, w, "--prune", "StorageMissing", "vm:200 (mail) cannot start again: storage vms (scsi0) is not enabled on pve3",
		"ct:201 (dns) cannot start again: storage vms (rootfs) does not allow the content type rootdir")

	w.Spec = busyFile(t, "content: [backup]", "content: [backup], nodes: [pve1, pve2]")
	refusedFor(t, w, "--prune", "BackupsWouldEnd", "vm:200 (mail) is no longer backed up to nas")

	w.Spec = busyFile(t, "content: [images, rootdir]", "content: [images, rootdir], nodes: [pve1, pve3]")
	refusedFor(t, w, "--prune", "HAFailoverImpossible", "vm:100 (db) loses its failover: if pve1 fails, it may not start: storage vms (scsi0) is not enabled on pve2")
	expect(t, w, applyYes("--prune --target storages --accept failover"), operation.ExitOK, "1 change made")
}

func TestThePlanNamesTheGuestsThatHAMovesStopsOrStarts(t *testing.T) {
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			major := []string{"major: 9", "major: 9"}
			join := []string{"POST /cluster/ha/resources sid=ct:201", "PUT /cluster/ha/rules/web type=node-affinity resources=vm:100,ct:201"}
			if v == pvesim.V84 {
				major[1] = "major: 8"
				join = []string{"POST /cluster/ha/resources sid=ct:201 group=web"}
			}
			w := busyWorld(t, v, major...)
			byHand(t, w, join...)
			w.Fake.Advance(time.Minute)

			w.Spec = busyFile(t, append(major, "pve1: 2, pve2: 1, pve3: 1}", "pve1: 1, pve2: 2, pve3: 1}, nofailback: true")...)
			if said := expect(t, w, showPlan, operation.ExitOK).said; v == pvesim.V84 && strings.Contains(said, "moves") || strings.Contains(said, "(db) moves") {
				t.Errorf("a guest without failback moves:\n%s", said)
			}
			w.Spec = busyFile(t, append(major, "state: started", "state: stopped")...)
			expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) stops")

			w.Spec = busyFile(t, append(major, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")...)
			expect(t, w, applyYes("--target ha"), operation.ExitOK,
				"vm:100 (db) moves from pve1 to pve2, and keeps running", "ct:201 (dns) moves from pve1 to pve2, and restarts for that")
			w.Fake.Advance(3 * time.Minute)
			if node, _ := w.Fake.GuestNode(201); node != "pve2" {
				t.Errorf("the container is on %s", node)
			}

			must(t, w.Fake.SetHAState("vm:100", "stopped"))
			w.Fake.Advance(2 * time.Minute)
			w.Spec = busyFile(t, major...)
			expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) is off, and starts", "vm:100 (db) moves from pve2 to pve1")
		})
	}
}

func TestHADoesNotMoveAGuestToANodeWithoutItsStorage(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2", "content: [images, rootdir]", "content: [images, rootdir], nodes: [pve1, pve3]")
	refusedFor(t, w, "--prune", "StorageMissing", "vm:100 (db) cannot start on pve2: storage vms (scsi0) is not enabled on pve2")
}

func TestYesAloneLosesNoBackup(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	byHand(t, w, "PUT /storage/nas prune-backups=keep-all=1")
	w.Fake.AddBackups("nas", 100, 10)

	w.Spec = busyFile(t, "all: true", "vmids: [100], prune: {daily: 7}")
	said := refusedFor(t, w, "", "BackupsWouldEnd BackupsWouldBeDeleted",
		"vm:200 (mail) is no longer backed up to nas by job nightly", "ct:201 (dns) is no longer",
		"vm:100 (db) loses 4 backups on nas", "--accept backups-deleted,no-backup").said
	if n := strings.Count(said, "nas:backup/vzdump-qemu-100-"); n != 4 {
		t.Errorf("the plan names %d backups:\n%s", n, said)
	}
	refusedFor(t, w, "--target backup-jobs --accept no-backup", "BackupsWouldBeDeleted", "--accept backups-deleted")

	w.Spec = busyFile(t, "content: [backup]", "content: [backup], prune: {last: 3}")
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "vm:100 (db) loses 8 backups on nas", "vm:200 (mail) keeps fewer backups on nas: 3 over 2 days instead of all")

	w.Spec = busyFile(t, "all: true}", `all: true}, {id: noon, schedule: "12:00", storage: nas, vmids: [100], prune: {last: 2}}`)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "cannot create backup job noon", "loses 9 backups")

	w.Spec = busyFile(t, "all: true}", `vmids: [100]}, {id: rest, schedule: "03:00", storage: nas, all: true, exclude: [100]}`)
	expect(t, w, applyYes(""), operation.ExitOK, "2 changes made")

	w.Spec = busyFile(t, "all: true", "vmids: [100], prune: {daily: 7}")
	expect(t, w, applyYes("--accept backups-deleted"), operation.ExitOK, "vm:100 (db) loses 4 backups", "1 change made")
}

func TestAPartialRunDoesNotEnableTheRepositoryOfAnotherCeph(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "squid", "tentacle")
	refused(t, w, applyYes("--target repositories"), "it relies on step ceph-install", "apply does not upgrade Ceph")
	expect(t, w, applyYes("--target repositories --accept partial"), operation.ExitOK, "3 changes made")
}

func TestAChangeThatNobodyConfirmedIsNotMade(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "memory: 2048", "memory: 4096", "pve2: 1, pve3: 1", "pve2: 1, pve3: 0")
	o := start(t.Context(), t, w, applyYes(""), func(what string, reads bool) error {
		if !reads && strings.Contains(what, "/qemu/100/config") {
			return w.Fake.SetHAState("vm:100", "stopped")
		}
		return nil
	})
	w.Fake.Advance(3 * time.Minute)
	if _, runs := w.Fake.GuestNode(100); runs || o.code != operation.ExitPartial || !strings.Contains(o.said, "the cluster has changed since the plan") {
		t.Errorf("the guest runs: %t; exit code %d:\n%s", runs, o.code, o.said)
	}
}

func TestHarmlessChangesNeedNoFlagAndNameNoGuest(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "minSize: 2}", "minSize: 2}, {name: more, pgNum: 32}", "S00101}", "S00101}, {byId: ata-FAKE_SSD_S00102}",
		"all: true}", `all: true, exclude: [101]}, {id: noon, schedule: "12:00", storage: nas, vmids: [100]}`,
		"  guests:\n", "  guests:\n    - {vmid: 101, name: web, node: pve2, memory: 1024, net: [{bridge: vmbr0}], ha: {state: started, group: web}}\n")
	if said := expect(t, w, applyYes(""), operation.ExitOK).said; strings.Contains(said, "\n      ") || strings.Contains(said, "ready for the next change") {
		t.Errorf("the plan names a guest, or the run waits:\n%s", said)
	}
}

func TestAFailedReadLetsNoHarmfulChangePass(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	for flags, edits := range map[string][]string{
		"--target ceph-pools --accept partial": inRacks(),
		"--target storages --prune":            {"content: [images, rootdir]", "content: [images]"},
		"--target guests":                      {"net: [{bridge: vmbr0}]", "net: [{bridge: vmbr1}]"},
		"--target backup-jobs":                 {"all: true", "vmids: [100]"},
	} {
		w.Spec = busyFile(t, edits...)
		var reads []string
		start(t.Context(), t, w, applyYes(flags), func(what string, _ bool) error {
			reads = append(reads, what)
			return nil
		}).must(t, operation.ExitError, "to continue anyway")

		for _, failing := range slices.Compact(slices.Sorted(slices.Values(reads))) {
			before := len(w.Writes())
			o := start(t.Context(), t, w, applyYes(flags), func(what string, _ bool) error {
				if what == failing {
					return errors.New("the answer is damaged")
				}
				return nil
			})
			if o.code == operation.ExitOK || len(w.Writes()) > before {
				t.Fatalf("%s, without %s: exit code %d\n%s", flags, failing, o.code, o.said)
			}
		}
	}
}

func TestACardGetsOnlyABridgeThatItsNodeHas(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "net: [{bridge: vmbr0}]", "net: [{bridge: vmbr1}]")
	refusedFor(t, w, "", "BridgeMissing", "vm:100 (db) cannot start again: the bridge vmbr1 (net0) does not exist on pve1")

	w.Spec = busyFile(t, "net: [{bridge: vmbr0}]", "net: [{bridge: vmbr1}]", "osds: [", "bridges: {vmbr1: {}}, osds: [")
	refusedFor(t, w, "--target guests", "BridgeMissing")
	run := planWith("--target guests")
	advice.Follow(t, "has no such active bridge", attempt(t, w, &run), func(advice.Reason) { run = planWith("") })
	expect(t, w, applyYes(""), operation.ExitOK, "vm:100 (db) can lose its connections, because net0 changes at once")
}

func TestANodeIsNotCutOffWhileCephNeedsIt(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "port: eno2}}", "port: bond1}}, bonds: {bond1: {ports: [eno2], mode: 802.3ad}}")
	expect(t, w, showPlan, operation.ExitOK, "vm:200 (mail) can hang or lose its network")

	// An OSD fails while the first node changes.
	failed := false
	o := start(t.Context(), t, w, applyYes(""), func(what string, reads bool) error {
		if !reads && !failed && strings.Contains(what, "/nodes/pve1/network") {
			failed = true
			must(t, w.Fake.CrashOSD(2, false))
			w.Fake.Advance(30 * time.Second)
		}
		return nil
	})
	changedSecond := slices.ContainsFunc(w.Writes(), func(s string) bool { return strings.Contains(s, "/nodes/pve2/network/bond1") })
	if changedSecond || o.code != operation.ExitPartial || !strings.Contains(o.said, "Ceph cannot lose the OSDs of pve2") {
		t.Errorf("pve2 was changed: %t; exit code %d:\n%s", changedSecond, o.code, o.said)
	}
	refusedFor(t, w, "--target network --nodes pve2", "PGsWouldGoOffline", "--accept PGsWouldGoOffline")
}

func TestTheNetworkOfANodeInMaintenanceChangesWithoutAFlag(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "port: eno2}}", "port: bond1}}, bonds: {bond1: {ports: [eno2], mode: 802.3ad}}")
	expect(t, w, showPlan, operation.ExitOK, "run `quorate maintenance enable pve1`, and apply with --nodes pve1 --target network")

	w.Fake.SetMaintenance(1, true)
	output(t, w, 1, "ceph osd set-group noout pve1")
	w.Fake.Advance(3 * time.Minute)
	expect(t, w, applyYes("--nodes pve1 --target network"), operation.ExitOK, "4 changes made")
}

func TestAPartialRunChangesNoNetworkWhileCorosyncLacksALinkOfTheFile(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "corosyncLink: 1, ", "")
	w.Spec = busyFile(t, "port: eno2}}", "port: bond1}}, bonds: {bond1: {ports: [eno2], mode: 802.3ad}}")
	refused(t, w, applyYes("--target network"), "it relies on step join")
}
