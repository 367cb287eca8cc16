package provisionproof

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func strictly(s *provision.Session) { s.Strict = true }

func verifyStrictly(ctx context.Context, s *provision.Session) (int, error) {
	strictly(s)
	return s.Verify(ctx, nil)
}

// sparseObjects has objects with few settings.
const sparseObjects = `  ha: {groups: [{name: home, nodes: {pve1: 2, pve2: 1}, restricted: true}]}
  guests:
    - {vmid: 100, name: web, node: pve1, ha: {group: home, state: stopped}}
    - {vmid: 101, name: db, node: pve1, ha: {state: stopped}}
  backup: {jobs: [{id: nightly, schedule: "02:00", storage: local, all: true}]}
`

func TestAStrictCheckFailsForSettingsThatTheFileOmits(t *testing.T) {
	const rule, job = "pvesh set /cluster/ha/rules/home --type node-affinity ", "pvesh set /cluster/backup/nightly "
	type byHand struct{ do, undo, says string }

	for version, changes := range map[pvesim.Version][]byHand{
		pvesim.V93: {
			{"pvesh set /storage/vms --nodes pve1", "pvesh set /storage/vms --delete nodes", "storage vms: nodes pve1"},
			{"pvesh set /storage/vms --disable 1", "pvesh set /storage/vms --disable 0", "storage vms: disabled"},
			{job + "--prune-backups keep-last=1", job + "--prune-backups keep-all=1", "nightly: prune-backups keep-last=1"},
			{job + "--node pve1", job + "--delete node", "nightly: node pve1"},
			{rule + "--nodes pve1:2,pve2:1,pve3:3", rule + "--nodes pve1:2,pve2:1", "HA rule home: node pve3"},
			{rule + "--resources vm:100,vm:101", rule + "--resources vm:100", "HA rule home: resource vm:101 (db)"},
		},
		pvesim.V84: {
			{"pvesh set /cluster/ha/groups/home --nodes pve1:2,pve2:1,pve3", "pvesh set /cluster/ha/groups/home --nodes pve1:2,pve2:1", "HA group home: node pve3"},
			{"pvesh set /cluster/ha/resources/vm:101 --group home", "pvesh set /cluster/ha/resources/vm:101 --delete group", "vm:101 (db): group home"},
		},
	} {
		w := machinesFor(t, smallFile(t, version, 3, oneOSD, sparseObjects), version)
		apply(t, w)
		for _, c := range changes {
			t.Run(c.says, func(t *testing.T) {
				defer byCommands(c.do, c.undo)(t, w)()
				expect(t, w, verifyStrictly, operation.ExitVerify, "ok   matches-file", c.says)
			})
		}
		expect(t, w, verifyStrictly, operation.ExitOK)
	}
}

func TestADisabledHARuleIsADifference(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, sparseObjects), pvesim.V93)
	apply(t, w)
	output(t, w, 1, "pvesh set /cluster/ha/rules/home --type node-affinity --disable 1")
	if code, r := verifyAs(t, w, ""); code != operation.ExitVerify || !anyContains(r.Differences, "HA rule home is disabled") {
		t.Fatalf("exit code %d, %+v", code, r)
	}

	output(t, w, 1, "pvesh set /cluster/ha/rules/home --type node-affinity --delete disable")
	expect(t, w, verifyStrictly, operation.ExitOK)
}

func TestPortsThatWereAddedByHandAreListed(t *testing.T) {
	testkit.Slow(t)
	w := machinesOfFile(t, "testdata/clusters/bonds-and-vlans.yaml")
	apply(t, w)
	expect(t, w, verifyStrictly, operation.ExitOK)

	inNetwork("bond-slaves eno1 eno2", "bond-slaves eno1 eno2 eno8")(t, w)
	inNetwork("bridge-ports bond0", "bridge-ports bond0 eno9")(t, w)
	expect(t, w, verifyStrictly, operation.ExitVerify,
		"bond0 on Proxmox-01: port eno8\n", "vmbr0 on Proxmox-01: port eno9 (the file cannot describe it)")
}

func TestAPartThatCannotBeReadHidesNothingElseThatTheFileLacks(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	token := auditorToken(t, w)
	output(t, w, 1, "pvesh create /nodes/pve1/qemu --vmid 200 --name extra")

	denyDisks := func(s *provision.Session) {
		s.Nodes = &hooked{Set: s.Nodes, before: func(what string, _ bool) error {
			if strings.Contains(what, "/nodes/pve2/disks/list") {
				return &pve.Error{Kind: pve.Forbidden}
			}
			return nil
		}}
	}
	code, r := verifyAs(t, w, token, strictly, denyDisks)
	if code != operation.ExitVerify || !anyContains(r.NotInFile, "vm:200") || !anyContains(r.NotRead, "what only the cluster has") {
		t.Errorf("exit code %d, %+v", code, r)
	}
}

func TestATokenNeedsNoFileWithTheAddressesForAlerts(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	w.Spec.Spec.Monitoring.Pager.Notify = []string{"./only-on-another-machine.txt"}
	if code, r := verifyAs(t, w, auditorToken(t, w)); code != operation.ExitOK || !anyContains(r.NotRead, "pager: all settings") {
		t.Errorf("exit code %d, %+v", code, r)
	}
}

func TestThePoolsOfCephsOwnServicesDoNotFailAStrictCheck(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	output(t, w, 1, "pvesh create /nodes/pve1/ceph/pool --name .rgw.root --application rgw --pg_num 8")
	w.Fake.Advance(time.Minute)
	w.Spec = parseFile(t, importText(t, w))
	expect(t, w, verifyStrictly, operation.ExitOK, "pool .rgw.root (the file cannot describe it)")
}
