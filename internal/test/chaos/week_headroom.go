package chaos

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/test/sites"
)

// newVMID is that of a guest that no backup job selects.
const newVMID = 998

// planFullMemory plans what other monitors take for a fault, although nothing is about to run out:
//   - The cache of ZFS fills the memory of each node that has it, and each VM fills its own memory with a file cache.
//   - A container uses 60 % of its memory, and has a file cache in the rest. Proxmox VE reports only the first part.
//   - A new guest runs for most of a day without a backup job.
//   - ACME renews the certificate of pve1, and Proxmox VE its own on pve2, each in the first night after it is due.
func (k *week) planFullMemory() {
	k.cachesAreFull = true
	g := where(k.guests, func(g *guest) bool { return g.kind == pve.KindContainer })[0]
	described := k.described[g]
	described.Used = memoryOf(described) * 6 / 10
	k.described[g] = described

	k.after(10*time.Minute, k.tryNewGuest)
	k.after(on(time.Tuesday, 4), func() {
		k.renewedAt = k.now
		k.changes++
	})
}

func (k *week) tryNewGuest() {
	original := k.described[k.someGuest()]
	described := sites.Guest{GuestID: original.GuestID, Config: original.Config, Used: original.Used}
	described.VMID = newVMID
	g := k.create(described)
	k.note("%s is created", g.id())
	k.endTask(g.node, g.taskPrefix()+"create", g, "OK")
	k.start(g)

	k.after(23*time.Hour, func() { k.shutDown(g) })
	k.after(23*time.Hour+time.Minute, func() {
		k.endTask(g.node, g.taskPrefix()+"destroy", g, "OK")
		k.guests = where(k.guests, func(other *guest) bool { return other != g })
	})
}

// usedBy returns the memory that Proxmox VE reports for a running guest.
func (k *week) usedBy(g sites.Guest) int64 {
	if k.cachesAreFull && g.Kind == pve.KindVM {
		return memoryOf(g)
	}
	return g.Used
}

// lacksZFS is true for the last node of a site without a storage on ZFS.
func (k *week) lacksZFS(n *node) bool {
	return n == k.nodes[len(k.nodes)-1] && !slices.ContainsFunc(k.site.Storages, func(s sites.Storage) bool { return s.Type == "zfspool" })
}

// zfsCacheOf returns the bytes in the cache of ZFS. A full one leaves 3 % of the memory free.
func (k *week) zfsCacheOf(n *node) int64 {
	if !k.cachesAreFull || k.lacksZFS(n) {
		return 0
	}
	return max(k.machineOf(n).Memory*97/100-k.usedMemory(n), 0)
}

// historyRows is rrddata with only the last minute. Proxmox VE 8 does not record the cache.
func (k *week) historyRows(n *node) []object {
	row := object{"time": k.clock(k.now).Unix(), "memused": k.usedMemory(n) + k.zfsCacheOf(n)}
	if k.site.Version >= "9" {
		row["arcsize"] = k.zfsCacheOf(n)
	}
	return []object{row}
}

// certificateRows is certificates/info. The certificates of pve1 and pve2 become due soon after the start.
func (k *week) certificateRows(n *node) []object {
	row := func(name string, lifetime, renewal time.Duration) object {
		end := renewal + 5*time.Minute
		if k.renewedAt > 0 || !k.cachesAreFull || n.id > 2 {
			end = k.renewedAt + lifetime - day
		}
		return object{"filename": name, "notbefore": k.clock(end - lifetime).Unix(), "notafter": k.clock(end).Unix()}
	}

	rows := []object{row("pve-ssl.pem", 730*day, 14*day)}
	if n.id == 1 {
		rows = append(rows, row("pveproxy-ssl.pem", 90*day, 30*day))
	}
	return rows
}

func (s siteSources) readPools(ctx context.Context) (hardware.Pools, error) {
	pools, err := s.exporter.localPools(ctx)
	pools.ZFSCache = hardware.ZFSCache{Known: true, Bytes: uint64(s.zfsCacheOf(s.self))}
	return pools, err
}

// certificateEndOf returns the source of the package, without its pause between two reads.
func certificateEndOf(api siteAPI) func() time.Time {
	return func() time.Time {
		now := func() time.Time { return api.clock(api.now) }
		end, _ := nodefacts.CertificateEnd(now).Read(context.Background(), api, api.viewpoint.self.name, time.Time{}) // zero without the API
		return end
	}
}
