package provisionproof

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The files in testdata/clusters describe clusters that people have published. The test of wiredClusters builds some more of them.

// disksOfFile returns the disks of a machine for a cluster file, beside that of the system. Without an entry, it has three empty SSDs.
func disksOfFile(name string, machine int) (disks []pvesim.Disk, exists bool) {
	databases := []pvesim.Disk{{Bytes: 200 * gib}, {Bytes: 400 * gib}, {Bytes: 300 * gib}}
	disks, exists = map[string][]pvesim.Disk{
		"one-disk.yaml":      {},
		"three-bridges.yaml": {{Dev: "/dev/nvme0n1", Type: "nvme"}, {Dev: "/dev/nvme1n1", Type: "nvme"}},
		"two-tiers.yaml":     {{Dev: "/dev/nvme0n1", Type: "nvme"}, {Dev: "/dev/sdb", Type: "hdd"}},
		"node-on-a-vlan.yaml": {
			{Dev: []string{"/dev/nvme0n1", "/dev/nvme1n1"}[machine%2], Type: "nvme", Partitions: databases},
			{Dev: "/dev/sdb"}, {Dev: "/dev/sdc"}, {Dev: "/dev/sdd"}, {Dev: "/dev/sde"},
		},
	}[name]
	return disks, exists
}

// machinesOfFile returns new installations with the cards and the disks for a cluster file.
func machinesOfFile(t *testing.T, path string) *World {
	t.Helper()
	name := filepath.Base(path)
	w := cabledMachines(t, readClusterFile(t, path), func(o *pvesim.Options) {
		for i := range o.Machines {
			if disks, exists := disksOfFile(name, i); exists {
				o.Machines[i].Disks = slices.Concat([]pvesim.Disk{{Dev: "/dev/sda", Used: "BIOS boot"}}, disks)
			}
			if name == "routed-mesh.yaml" {
				o.Machines[i].NICs = []pvesim.NIC{{Name: "eno1"}, {Name: "eno2"}, {Name: "eno3"}}
			}
		}
	})

	if name == "firewall.yaml" {
		defineStorage(t, w, 1, installedOnZFS)
		defineStorage(t, w, 2, installedOnZFS)
	}
	return w
}

func TestTwoTiersAreBuiltFromTheFileAlone(t *testing.T) {
	testkit.Slow(t)
	w := machinesOfFile(t, "testdata/clusters/two-tiers.yaml")
	expect(t, w, applyChecked, operation.ExitOK)
	wantImport(t, w, "name: fast", "failureDomain: host deviceClass: nvme", "failureDomain: host deviceClass: hdd")
}

func TestMiniPCsAreToldToCreateTheirOSDs(t *testing.T) {
	testkit.Slow(t)
	w := machinesOfFile(t, "testdata/clusters/one-disk.yaml")
	followAdvice(t, w)
	expect(t, w, applyChecked, operation.ExitOK, "create the CephFS file system")
	wantImport(t, w, "dev: /dev/pve/ceph")
}

func TestARoutedMeshIsToldToConfigureItsAddresses(t *testing.T) {
	testkit.Slow(t)
	w := machinesOfFile(t, "testdata/clusters/routed-mesh.yaml")
	failsPreflight(t, w, applyChecked, "UnmanagedAddresses", "10.15.15.51")

	const ports = "auto eno2;iface eno2 inet static;address 10.15.15.5@/24;auto eno3;iface eno3 inet static;address 10.15.15.5@/24"
	must(t, w.Fake.SetNetwork(layout{interfaces: installerBridge + ports}.network()))
	expect(t, w, applyChecked, operation.ExitOK)
	wantImport(t, w, "unmanaged: true")
}
