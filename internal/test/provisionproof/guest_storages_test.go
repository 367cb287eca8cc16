package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// twoMachines returns new installations for two nodes with a quorum device and one guest.
func twoMachines(t *testing.T, v pvesim.Version, guest string) *World {
	t.Helper()
	testkit.Slow(t)
	return machinesFor(t, twoNodeFile(t, v, guest), v)
}

func twoNodeFile(t *testing.T, v pvesim.Version, guest string) *spec.Cluster {
	t.Helper()
	return parseFile(t, `apiVersion: quorate/v1
kind: Cluster
metadata: {name: two}
spec:
  pve: {major: `+string(v[0])+`}
  access: {api: {password: {env: PVE_ROOT_PASSWORD}}}
  networks: {mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0}}
  corosync: {qdevice: 10.0.10.5}
  nodes:
    - {name: pve1, management: 10.0.10.11, nics: {mgmt: {address: 10.0.10.11, port: eno1}}}
    - {name: pve2, management: 10.0.10.12, nics: {mgmt: {address: 10.0.10.12, port: eno1}}}
  guests: [`+guest+`]
`)
}

func TestAnHAGuestOnZFSIsBuiltAndItsReplicationIsNamedFirst(t *testing.T) {
	w := twoMachines(t, pvesim.V93, "{vmid: 100, name: firewall, node: pve1, disks: [{bus: scsi0, storage: local-zfs, size: 32G}], ha: {}}")
	defineStorage(t, w, 1, installedOnZFS)
	defineStorage(t, w, 2, installedOnZFS)

	const command = "run `pvesr create-local-job 100-0 pve2 --schedule '*/15'` by hand"
	expect(t, w, applyChecked, operation.ExitOK, "after apply has created the VM, "+command)
	expect(t, w, applyChecked, operation.ExitOK, "("+command, "Nothing to change")

	w.Fake.AddReplication(100, 2, 0)
	if said := expect(t, w, applyChecked, operation.ExitOK).said; strings.Contains(said, "HASharedStorage") {
		t.Errorf("the advice stays after it was followed:\n%s", said)
	}
	if text := imported(t, w); !strings.Contains(text, "# replication job 100-0") {
		t.Error(text)
	}
	importedIsEmpty(t, w)
}

// Preflight predicts what the step join does to the storages. So each refusal is compared with an apply that ignores it.
func TestPreflightKnowsTheStoragesOfAMachineAfterItsJoin(t *testing.T) {
	const nas = "tank --type nfs --server 10.0.10.60 --export /srv --content images"
	for _, test := range []struct {
		name          string
		first, second string // the storages of the two machines
		hasPool       bool   // the second machine has the pool tank
		refusal       string
	}{
		{name: "both have it", first: tankStorage, second: tankStorage},
		{name: "only the second has it", second: tankStorage},
		{name: "the first limits it to itself", first: tankStorage + " --nodes pve1", second: tankStorage},
		{name: "the second has only the pool", first: tankStorage, hasPool: true},
		{name: "the first has a shared one", first: nas},
		{name: "none has it", refusal: "neither the file nor pve2 has a storage tank"},
		{name: "the second lacks the pool", first: tankStorage, refusal: "pve2 does not have tank of storage tank"},
		{name: "only the pool, and a node list", first: tankStorage + " --nodes pve1", hasPool: true, refusal: "storage tank is only for pve1"},
		{name: "the second has a shared one", second: nas, refusal: "pve2 loses its storage tank when it joins, because it is not a local storage"},
		{name: "two pools with one ID", first: tankStorage, second: "tank --type zfspool --pool other", refusal: "the cluster has another storage with this ID"},
		{name: "one pool with two IDs", first: "pool --type zfspool --pool tank", second: tankStorage, refusal: "(use storage pool)"},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := twoMachines(t, pvesim.V93, "{vmid: 100, name: web, node: pve2, disks: [{bus: scsi0, storage: tank, size: 8G}]}")
			for i, storage := range []string{test.first, test.second} {
				if storage != "" {
					defineStorage(t, w, i+1, storage)
				}
			}
			if test.hasPool {
				output(t, w, 2, "zpool create tank /dev/sdb")
			}

			if test.refusal == "" {
				expect(t, w, applyChecked, operation.ExitOK)
				return
			}
			said := start(t.Context(), t, w, applyChecked, nil).said
			if !strings.Contains(said, "error: GuestStorages") || !strings.Contains(said, test.refusal) || len(w.Writes()) > 0 {
				t.Errorf("sent %v, and said:\n%s", w.Writes(), said)
			}
			if _, err := w.Apply(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "storage 'tank'") {
				t.Errorf("apply without preflight: %v", err)
			}
		})
	}
}

func TestANewDiskOnAStorageOfOtherNodesIsRefusedByPreflight(t *testing.T) {
	file := func(disk string) string {
		return "{vmid: 100, name: web, node: pve2, disks: [" + disk + "]}"
	}
	w := twoMachines(t, pvesim.V93, file(""))
	apply(t, w)

	w.Spec = twoNodeFile(t, pvesim.V93, file("{bus: scsi0, storage: data, size: 8G}"))
	w.Spec.Spec.Storage = []spec.Storage{{ID: "data", Type: spec.StorageDir, Path: "/srv/data", Content: []string{"images"}, Nodes: []string{"pve1"}}}
	if said := start(t.Context(), t, w, applyChecked, nil).said; !strings.Contains(said, "storage data is only for pve1, not for pve2") {
		t.Error(said)
	}
}
