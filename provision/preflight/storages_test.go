package preflight

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// storageFindings returns the findings of the checks of storages, without their places in the file.
func storageFindings(t *testing.T, c *spec.Cluster, facts *nodes.Inventory) string {
	t.Helper()
	r, err := Run(Input{Spec: c, Facts: facts, Program: program("linux", true, nil), Now: now}, nil)
	if err != nil {
		t.Fatal(err)
	}

	var lines []string
	for _, f := range r.Findings {
		if slices.Contains([]string{"GuestStorages", "BackupStorages", "HASharedStorage", "Spelling"}, f.Check) {
			f.File, f.Line = "", 0
			lines = append(lines, f.String())
		}
	}
	return strings.Join(lines, "\n")
}

// A tankCluster is the example as a running cluster. The disk of its HA guest is to be on the ZFS storage tank.
type tankCluster struct {
	file  *spec.Spec
	guest *spec.Guest
	tank  *pve.Storage
	facts *nodes.Inventory
}

func (c tankCluster) createGuest(disk string) {
	c.facts.Guests = nodes.Is([]pve.Guest{{VMID: 100, Name: "dns", Kind: "qemu", Node: "pve1"}})
	c.facts.VMs = map[int]nodes.Known[pve.VM]{100: nodes.Is(pve.VM{Rest: pve.Settings{"scsi0": disk}})}
}

func (c tankCluster) replicate(jobs ...pve.ReplicationConfig) {
	c.createGuest("tank:vm-100-disk-0,size=8G")
	c.facts.Replication = nodes.Is(jobs)
}

// listContainer makes the backup job select only a container on pve3.
func (c tankCluster) listContainer() {
	c.facts.Guests = nodes.Is([]pve.Guest{{VMID: 200, Name: "proxy", Kind: "lxc", Node: "pve3"}})
	c.file.Backup.Jobs[0].All = false
	c.file.Backup.Jobs[0].VMIDs = []int{200}
}

func TestStoragesOfARunningCluster(t *testing.T) {
	const cannotUse = "error: GuestStorages: vm:100 (dns) cannot use its storage: "
	const isLocal = "HASharedStorage: HA guest vm:100 (dns) has a disk on the local storage tank: it cannot start on another node "
	const failsElsewhere = "warning: BackupStorages: backup job nightly runs on all nodes, and fails each time on pve1, pve3: " +
		"storage pbs-backup is only for pve2, not for pve1 (write node: pve2, and add another job for the guests of other nodes; or use a storage that all nodes have)"
	toPVE2 := pve.ReplicationConfig{ID: "100-0", Guest: 100, Target: "pve2"}
	toPVE3 := pve.ReplicationConfig{ID: "100-1", Guest: 100, Target: "pve3"}

	for _, test := range []struct {
		name   string
		withHA bool
		change func(c tankCluster)
		want   string
	}{
		{"a storage without an entry", false, func(tankCluster) {}, ""},
		{"a misspelt one", false, func(c tankCluster) { c.guest.Disks[0].Storage = "tnak" },
			cannotUse + "neither the file nor pve1 has a storage tnak (did you mean tank?)"},
		{"no local-lvm", false, func(c tankCluster) { c.guest.Disks[0].Storage = "local-lvm" },
			cannotUse + "neither the file nor pve1 has a storage local-lvm (add it to spec.storage, or for ZFS or LVM, create the pool by hand (`zpool create`, `vgcreate`) and run `pvesm add`; pve1 can use backup-storage, tank, vm-storage)"},
		{"disabled", false, func(c tankCluster) { c.tank.Disabled.V = true },
			cannotUse + "storage tank is disabled (run `pvesm set tank --disable 0`)"},
		{"for other nodes", false, func(c tankCluster) { c.tank.Nodes = pve.List{"pve2"} },
			cannotUse + "storage tank is only for pve2, not for pve1 (if pve1 can use it, run `pvesm set tank --nodes pve2,pve1`)"},
		{"without its pool", false, func(c tankCluster) {
			c.facts.Nodes[0].HasLocation = map[string]nodes.Known[bool]{"tank": nodes.Is(false)}
		}, cannotUse + "pve1 does not have tank/vm of storage tank (zfspool) (create it by hand on pve1; pve1 can use backup-storage, vm-storage)"},
		{"only for containers", false, func(c tankCluster) { c.tank.Content = pve.List{"rootdir"} },
			cannotUse + "storage tank does not have the content type images (run `pvesm set tank --content rootdir,images`; pve1 can use backup-storage, vm-storage)"},
		{"an ISO image on ZFS", false, func(c tankCluster) { c.guest.Template.ISO = "tank:iso/a.iso" },
			cannotUse + "storage tank does not have the content type iso (a storage of type zfspool cannot have it; pve1 can use local)"},
		{"an import that Proxmox VE accepts", false, func(c tankCluster) { c.guest.Template.Import = "local:import/a.qcow2" },
			"warning: GuestStorages: storage local does not have the content type import, so the image for vm:100 (dns) may be missing (run `pvesm set local --content iso,import`)"},
		{"an import that no content type makes possible", false, func(c tankCluster) { c.guest.Template.Import = "local:iso/a.img" }, ""},
		{"an import from nowhere", false, func(c tankCluster) { c.guest.Template.Import = "locl:import/a.qcow2" },
			cannotUse + "neither the file nor pve1 has a storage locl (add it to spec.storage, or for ZFS or LVM, create the pool by hand (`zpool create`, `vgcreate`) and run `pvesm add`)"},
		{"a guest that exists", false, func(c tankCluster) {
			c.createGuest("tank:vm-100-disk-0,size=8G")
			c.tank.Disabled.V = true
			c.guest.Template.ISO = "gone:iso/a.iso"
		}, ""},
		{"its new disk", false, func(c tankCluster) {
			c.createGuest("")
			c.tank.Disabled.V = true
		}, cannotUse + "storage tank is disabled (run `pvesm set tank --disable 0`)"},
		{"backups on ZFS", false, func(c tankCluster) { c.file.Backup.Jobs[0].Storage = "tank" },
			"error: BackupStorages: backup job nightly cannot use its storage: storage tank does not have the content type backup (a storage of type zfspool cannot have it; pve1 can use pbs-backup)"},
		{"backups on another node", false, func(c tankCluster) { c.file.Storage[2].Nodes = []string{"pve2"} },
			failsElsewhere},
		{"such a job that exists", false, func(c tankCluster) {
			c.file.Storage[2].Nodes = []string{"pve2"}
			c.facts.BackupJobs = nodes.Is([]pve.BackupJob{{ID: "nightly", Storage: "pbs-backup"}})
		}, failsElsewhere},
		{"a job for that node", false, func(c tankCluster) {
			c.file.Storage[2].Nodes = []string{"pve2"}
			c.file.Backup.Jobs[0].Node = "pve2"
		}, ""},
		{"a job that was limited to it by hand", false, func(c tankCluster) {
			c.file.Storage[2].Nodes = []string{"pve2"}
			c.facts.BackupJobs = nodes.Is([]pve.BackupJob{{ID: "nightly", Storage: "pbs-backup", Node: "pve2"}})
		}, ""},
		{"a job for a node without the storage", false, func(c tankCluster) {
			c.file.Storage[2].Nodes = []string{"pve2"}
			c.file.Backup.Jobs[0].Node = "pve3"
		}, "error: BackupStorages: backup job nightly cannot use its storage: storage pbs-backup is only for pve2, not for pve3 (add pve3 to nodes: of the storage)"},
		{"a listed container on a node without it", false, func(c tankCluster) {
			c.file.Storage[2].Nodes = []string{"pve2"}
			c.listContainer()
		}, "warning: BackupStorages: backup job nightly cannot back up ct:200 (proxy): storage pbs-backup is only for pve2, not for pve3 (add pve3 to nodes: of the storage)"},
		{"a listed container on another node than the job", false, func(c tankCluster) {
			c.file.Backup.Jobs[0].Node = "pve2"
			c.listContainer()
		}, "warning: BackupStorages: backup job nightly runs only on pve2, so it does not back up ct:200 (proxy) on pve3 (list these guests in a job without a node)"},

		{"HA on a shared storage without an entry", true, func(c tankCluster) { c.tank.Type = "cifs" }, ""},
		{"HA on LVM-thin", true, func(c tankCluster) { c.tank.Type = "lvmthin" },
			"error: " + isLocal + "(use a shared storage such as rbd or nfs, or ZFS with a replication job)"},
		{"HA on LVM-thin already", true, func(c tankCluster) {
			c.tank.Type = "lvmthin"
			c.createGuest("tank:vm-100-disk-0,size=8G")
			c.facts.HAResources = nodes.Is([]pve.HAResource{{SID: "vm:100", State: "started"}})
		}, "warning: " + isLocal + "(use a shared storage such as rbd or nfs, or ZFS with a replication job) [already the case in this cluster]"},
		{"HA on ZFS of one node", true, func(c tankCluster) { c.tank.Nodes = pve.List{"pve1"} },
			"error: " + isLocal + "(create the same ZFS pool and storage by hand on another node that HA can use for the guest, or use a shared storage)"},
		{"a new HA guest on ZFS", true, func(tankCluster) {},
			"warning: HASharedStorage: HA guest vm:100 (dns) is on ZFS, and has no replication job to pve2, pve3: it cannot start there (after apply has created the VM, " +
				"run `pvesr create-local-job 100-0 pve2 --schedule '*/15'` and `pvesr create-local-job 100-1 pve3 --schedule '*/15'` by hand on a node)"},
		{"one of two jobs", true, func(c tankCluster) { c.replicate(toPVE2) },
			"warning: HASharedStorage: HA guest vm:100 (dns) is on ZFS, and has no replication job to pve3: it cannot start there (run `pvesr create-local-job 100-1 pve3 --schedule '*/15'` by hand on a node)"},
		{"both jobs", true, func(c tankCluster) { c.replicate(toPVE2, toPVE3) }, ""},
		{"a disabled job", true, func(c tankCluster) {
			c.replicate(toPVE2, pve.ReplicationConfig{ID: "100-1", Guest: 100, Target: "pve3", Disabled: pve.Bool{V: true}})
		}, "warning: HASharedStorage: replication job 100-1 of HA guest vm:100 (dns) is disabled: its copy on pve3 is old or missing (run `pvesr enable 100-1`)"},
		{"a disk that is not replicated", true, func(c tankCluster) {
			c.replicate(toPVE2, toPVE3)
			c.createGuest("tank:vm-100-disk-0,replicate=0,size=8G")
		}, "warning: HASharedStorage: replication skips disk scsi0 of HA guest vm:100 (dns): it cannot start on another node (remove the option replicate from the disk in Proxmox VE)"},
		{"a third node without ZFS", true, func(c tankCluster) {
			c.replicate(toPVE2)
			c.tank.Nodes = pve.List{"pve1", "pve2"}
		}, "warning: HASharedStorage: HA can move vm:100 (dns) to pve3, where its ZFS storage is missing (put the guest into a restricted group of pve1, pve2)"},
		{"that restricted group", true, func(c tankCluster) {
			c.replicate(toPVE2)
			c.tank.Nodes = pve.List{"pve1", "pve2"}
			c.file.HA.Groups = []spec.HAGroup{{Name: "zfs", Nodes: map[string]int{"pve1": 1, "pve2": 1}, Restricted: true}}
			c.guest.HA.Group = "zfs"
		}, ""},
		{"jobs that cannot be read", true, func(c tankCluster) {
			c.facts.Replication = nodes.Unknown[[]pve.ReplicationConfig](errors.New("timeout"))
		}, "warning: HASharedStorage: the replication jobs could not be read: timeout (check it by hand, or give quorate access and run the command again)"},
	} {
		t.Run(test.name, func(t *testing.T) {
			file, f := good(t)
			for i := range f.Nodes {
				f.Nodes[i].Members = nodes.Is(pve.Members{Name: file.Metadata.Name})
			}
			storages := []pve.Storage{
				{ID: "tank", Type: "zfspool", Pool: "tank/vm", Content: pve.List{"images"}},
				{ID: "local", Type: "dir", Path: "/var/lib/vz", Content: pve.List{"iso"}},
			}
			f.Storages = nodes.Is(storages)

			c := tankCluster{file: &file.Spec, guest: &file.Spec.Guests[0], tank: &storages[0], facts: &f.Inventory}
			c.file.Backup.Jobs[0].ID = "nightly"
			c.guest.Disks[0].Storage = "tank"
			if !test.withHA {
				c.guest.HA = nil
			}
			test.change(c)
			if got := storageFindings(t, file, c.facts); got != test.want {
				t.Errorf("got\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

func TestStoragesWithoutTheMachines(t *testing.T) {
	const needs = "info: HASharedStorage: HA guest vm:100 (dns) "
	for storage, want := range map[string]string{
		"tank": needs + "needs storage tank to be shared, or to be ZFS with a replication job (`quorate provision plan` checks that)",
		"vm-storge": "warning: Spelling: the file has no storage vm-storge, so the nodes must have it (did you mean vm-storage?)\n" +
			needs + "needs storage vm-storge to be shared, or to be ZFS with a replication job (`quorate provision plan` checks that)",
		"local-zfs": needs + "is on ZFS, so it needs a replication job (when the VM exists, " +
			"run `pvesr create-local-job 100-0 pve2 --schedule '*/15'` and `pvesr create-local-job 100-1 pve3 --schedule '*/15'`)",
		"local-lvm": "error: HASharedStorage: HA guest vm:100 (dns) has a disk on the local storage local-lvm: it cannot start on another node " +
			"(use a shared storage such as rbd or nfs, or ZFS with a replication job)",
	} {
		c, _ := good(t)
		c.Spec.Guests[0].Disks[0].Storage = storage
		if got := storageFindings(t, c, nil); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}
