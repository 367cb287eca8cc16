package lab

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// demoGuest is a guest of the simulated Proxmox VE. In a lab with fewer nodes it is on another one.
type demoGuest struct {
	pvesim.Guest
	ha                string // requested HA state; empty: not under HA
	restart, relocate int    // max_restart and max_relocate
	backup            bool   // it is in the nightly backup job
}

func demoGuests() []demoGuest {
	return []demoGuest{
		{Guest: pvesim.Guest{VMID: 100, Node: 1, Name: "gateway", Cores: 2, MemoryBytes: 2 * gib, DiskBytes: 16 * gib, CPU: .05, Tags: "infra;net", OnBoot: true},
			ha: "started", restart: 2, relocate: 2, backup: true},
		{Guest: pvesim.Guest{VMID: 101, Node: 1, Name: "web1", Cores: 4, MemoryBytes: 8 * gib, DiskBytes: 40 * gib, CPU: .35, Tags: "prod;web", OnBoot: true},
			ha: "started", restart: 1, relocate: 1, backup: true},
		{Guest: pvesim.Guest{VMID: 102, Node: 2, Name: "web2", Cores: 4, MemoryBytes: 8 * gib, DiskBytes: 40 * gib, CPU: .30, Tags: "prod;web", OnBoot: true},
			ha: "started", restart: 1, relocate: 1, backup: true},
		{Guest: pvesim.Guest{VMID: 103, Node: 3, Name: "db1", Cores: 8, MemoryBytes: 8 * gib, DiskBytes: 200 * gib, CPU: .45, Tags: "db;prod", OnBoot: true},
			ha: "started", restart: 3, relocate: 1, backup: true},
		{Guest: pvesim.Guest{VMID: 104, Node: 2, Name: "db2", Cores: 8, MemoryBytes: 8 * gib, DiskBytes: 200 * gib, CPU: .20, Tags: "db;prod", OnBoot: true},
			backup: true},
		{Guest: pvesim.Guest{VMID: 105, Node: 3, Name: "ci-runner", Cores: 8, MemoryBytes: 16 * gib, DiskBytes: 80 * gib, CPU: .75, Tags: "ci"}},
		{Guest: pvesim.Guest{VMID: 106, Node: 1, Name: "old-mail", Cores: 2, MemoryBytes: 4 * gib, DiskBytes: 60 * gib, Tags: "legacy", Stopped: true},
			ha: "stopped", restart: 1, relocate: 1},
		{Guest: pvesim.Guest{VMID: 200, Node: 1, Name: "dns1", Container: true, Cores: 1, MemoryBytes: 1 * gib, DiskBytes: 4 * gib, CPU: .02, Tags: "infra;net", OnBoot: true},
			ha: "started", restart: 1, relocate: 1, backup: true},
		{Guest: pvesim.Guest{VMID: 201, Node: 3, Name: "dns2", Container: true, Cores: 1, MemoryBytes: 1 * gib, DiskBytes: 4 * gib, CPU: .02, Tags: "infra;net", OnBoot: true},
			backup: true},
		{Guest: pvesim.Guest{VMID: 202, Node: 2, Name: "proxy", Container: true, Cores: 2, MemoryBytes: 2 * gib, DiskBytes: 8 * gib, CPU: .10, Tags: "prod;web", OnBoot: true},
			ha: "started", restart: 1, relocate: 2, backup: true},
		{Guest: pvesim.Guest{VMID: 900, Node: 1, Name: "debian-12", Cores: 2, MemoryBytes: 2 * gib, DiskBytes: 8 * gib, Tags: "template", Template: true}},
	}
}

// A Guest is a guest of the simulated Proxmox VE that a test chooses.
type Guest struct {
	pvesim.Guest
	HA bool // HA keeps it running
}

// guests returns the guests with which a lab starts.
func (o Options) guests() []demoGuest {
	if o.Guests == nil {
		return demoGuests()
	}
	var all []demoGuest
	for _, g := range o.Guests {
		one := demoGuest{Guest: g.Guest, restart: 1, relocate: 1, backup: true}
		if g.HA {
			one.ha = "started"
		}
		all = append(all, one)
	}
	return all
}

// wanderer is the guest that the fault migration-fail tries to move.
const wanderer = 101

const gib = int64(1) << 30

// populate makes storages, guests, HA resources and a backup job.
func populate(c *pvesim.Cluster, o Options) error {
	disks, typ := "shared", "dir"
	if o.Ceph {
		disks, typ = cephRBDPool, "rbd"
		if err := c.SpreadCeph(cephOSDsPerNode); err != nil {
			return err
		}
	}
	if err := errors.Join(c.AddStorage(disks, typ, 2048*gib, 730*gib), c.AddStorage("backup", "dir", 4096*gib, 1900*gib)); err != nil {
		return err
	}
	var saved []int
	for _, g := range o.guests() {
		if o.Services && !g.Stopped && !g.Template {
			g.OnBoot = true // a user of the demo has no qm to start it after a fault
		}
		if err := g.add(c, o.Nodes, disks); err != nil {
			return fmt.Errorf("guest %d: %w", g.VMID, err)
		}
		if g.backup {
			saved = append(saved, g.VMID)
		}
	}
	c.AddBackupJob("backup-nightly", "02:30", "backup", true, saved...)
	return nil
}

func (g demoGuest) add(c *pvesim.Cluster, nodes int, storage string) error {
	g.Node, g.Storage = 1+(g.Node-1)%nodes, storage
	if err := c.AddVM(g.Guest); err != nil || g.ha == "" {
		return err
	}
	return c.AddHAResource(pvesim.HAResource{SID: g.sid(), State: g.ha, MaxRestart: g.restart, MaxRelocate: g.relocate})
}

func (g demoGuest) sid() string {
	if g.Container {
		return fmt.Sprintf("ct:%d", g.VMID)
	}
	return fmt.Sprintf("vm:%d", g.VMID)
}

// migrateNext requests the migration of the wanderer to the next node. HA ignores that if the node is not online or the
// guest is being recovered.
func migrateNext(c *pvesim.Cluster) error {
	name, running := c.GuestNode(wanderer)
	if !running || c.Size() < 2 {
		return nil
	}
	at, err := strconv.Atoi(strings.TrimPrefix(name, "pve"))
	if err != nil {
		return err
	}
	return c.MigrateHA(fmt.Sprintf("vm:%d", wanderer), 1+at%c.Size())
}
