package provisionproof

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/spec"
)

// A seededEdit is a change of the cluster file.
type seededEdit struct {
	name     string
	step     string   // that makes the change
	from     []string // replacements in the file that builds the cluster
	to       []string // replacements in the file that is applied
	prunes   bool     // it has no effect without --prune
	addsNode bool
	harmless bool               // a healthy cluster must take it without a flag
	shape    func(*seededShape) // sets what the edit needs of the cluster; it can be nil
}

func seededEdits() []seededEdit {
	const (
		bonds     = "bonds: {}"
		pool      = "minSize: 2"
		job       = "all: true"
		nas       = "content: [backup]"
		vms       = "content: [images, rootdir]"
		group     = "nodes: {pve1: 2, pve2: 1, pve3: 1}"
		card      = "net: [{bridge: vmbr0}]"
		osd       = "{dev: /dev/sdb, deviceClass: ssd}"
		host      = "name: pve@,"
		cephPort  = "port: eno2"
		mgmt      = "{address: 10.0.10.1@}"
		guestList = "  guests:\n"
		memory    = "memory: 2048"
		disk      = "size: 8G}"
		storages  = "  storage:\n    - "
		nightly   = `schedule: "02:00"`
		networks  = "  networks:"
	)
	to := func(pairs ...string) []string { return pairs }
	mgmtOn := func(port string) string { return "{address: 10.0.10.1@, port: " + port + "}" }
	byRack := pool + ", failureDomain: rack"
	last14 := to(job, job+", prune: {last: 14}")
	storage := func(fields string) []string { return to(storages, storages+"{"+fields+"}\n    - ") }
	newVM := func(fields string) []string {
		return to(guestList, guestList+"    - {vmid: 101, name: web, node: pve2, "+fields+"}\n")
	}
	pbs := storage("id: pbs, type: pbs, server: 10.0.10.60, datastore: main, namespace: one, username: one(at)pbs, password: {env: PBS_PASSWORD}, " +
		"fingerprint: " + strings.Repeat("AA:", 31) + "AA")
	withMAC := `net: [{bridge: vmbr0, mac: "BC:24:11:00:01:00"}]`
	withAddress := func(address string) []string {
		return newVM("disks: [{bus: scsi0, storage: vms, size: 8G}], " + card + ", cloudInit: {address: " + address + "/24, sshKeys: [" + seededKey + "]}")
	}
	firstHA := to(card+"}", card+", ha: {state: started}}")
	twoOSDs := to(osd, osd+", {dev: /dev/sdc, deviceClass: ssd}")
	byOSD := to(pool, pool+", failureDomain: osd")
	withDevices := func(s *seededShape) { s.Devices, s.Container, s.HA = true, true, false }
	preferPVE2 := to(group, "nodes: {pve1: 1, pve2: 2, pve3: 1}")

	return []seededEdit{
		{name: "MTU 9000", step: "network", to: to("mtu: 1500", "mtu: 9000")},
		{name: "Ceph onto an LACP bond", step: "network", to: to(bonds, "bonds: {bond1: {ports: [eno2, eno4], mode: 802.3ad}}", cephPort, "port: bond1")},
		{name: "Ceph onto a bond of other cards", step: "network", to: to(bonds, "bonds: {bond1: {ports: [eno3, eno4]}}", cephPort, "port: bond1")},
		{name: "Ceph onto a VLAN of a bond", step: "network", to: to("mtu: 1500", "mtu: 1500, vlan: 20", bonds, "bonds: {bond1: {ports: [eno2, eno4]}}", cephPort, "port: bond1")},
		{name: "Ceph onto another card", step: "network", to: to(cephPort, "port: eno3")},
		{name: "management onto a bond", step: "network", to: to(bonds, "bonds: {bond0: {ports: [eno1, eno3], mode: 802.3ad}}", mgmt, mgmtOn("bond0"))},
		{name: "management onto a bond of other cards", step: "network", to: to(bonds, "bonds: {bond0: {ports: [eno3, eno4]}}", mgmt, mgmtOn("bond0"))},
		{name: "management onto a VLAN", step: "network", to: to("bridge: vmbr0,", "bridge: vmbr0, vlan: 10,", mgmt, mgmtOn("eno1"))},
		{name: "a second link only in the file, and management onto a bond", step: "network", to: to(
			"public+cluster}", "public+cluster, corosyncLink: 1}", bonds, "bonds: {bond0: {ports: [eno3, eno4]}}", mgmt, mgmtOn("bond0"))},
		{name: "vlanAware", step: "network", to: to("bridges: {}", "bridges: {vmbr0: {vlanAware: true}}")},
		{name: "no vlanAware", step: "network", to: to("vlanAware: true", "vlanAware: false")},
		{name: "another port of the bridge", step: "network", to: to(mgmt, mgmtOn("eno3")), prunes: true},
		{name: "a new bridge", step: "network", to: to("bridges: {}", "bridges: {vmbr1: {port: eno4}}")},
		{name: "a bond with all its settings", step: "network", to: to(bonds, "bonds: {bond2: {ports: [eno3, eno4], mode: active-backup, primary: eno3}}")},
		{name: "a bond that hashes ports", step: "network", to: to(bonds, "bonds: {bond2: {ports: [eno3, eno4], mode: 802.3ad, hashPolicy: layer3+4}}")},
		{name: "a network for migrations", step: "network", to: to("  nodes:\n", "    moves: {cidr: 10.0.40.0/24, bridge: vmbr4, migration: true}\n  nodes:\n",
			"nics: {", "nics: {moves: {address: 10.0.40.1@, port: eno4}, ")},
		{name: "Ceph's network is only public", step: "ceph-init", to: to("public+cluster", "public")},
		{name: "another gateway", step: "network", to: to("gateway: 10.0.10.1,", "gateway: 10.0.10.2,")},
		{name: "an address that apply leaves alone", step: "network", to: to(cephPort, "unmanaged: true")},
		{name: "a priority of a link, and a token", step: "join", to: to("corosyncLink: 0", "corosyncLink: 0, priority: 20", networks, "  corosync: {tokenCoefficient: 500}\n"+networks)},

		{name: "hard disks", step: "ceph-osds", to: to(osd, osd+", {dev: /dev/sde}")},
		{name: "hard disks by a match, and a pool for them", step: "ceph-osds", to: to(
			osd, osd+", {match: {type: hdd, model: fake, minSize: 2T, maxSize: 20T, count: 1}}", "pools: [", "pools: [{name: bulk, pgNum: 16, deviceClass: hdd}, ")},
		{name: "hard disks, and a class for the old pool", step: "ceph-osds", to: to(osd, osd+", {dev: /dev/sde}", pool, pool+", deviceClass: ssd")},
		{name: "OSDs with all their settings", step: "ceph-osds", to: to(osd, osd+", {byId: ata-FAKE_SSD_S00@02, db: /dev/sdd, dbSize: 60G, encrypted: true, wipe: true}")},
		{name: "two OSDs on a disk", step: "ceph-osds", to: to(osd, osd+", {dev: /dev/sdc, osdsPerDevice: 2}")},
		{name: "other monitors", step: "ceph-mons", to: to("ceph: {", "ceph: {monitors: [pve1, pve2, pve3], "), harmless: true},
		{name: "a pool with an erasure code", step: "ceph-pools", to: to("pools: [", "pools: [{name: cold, pgNum: 16, erasure: {k: 2, m: 1}}, ")},
		{name: "another application of a pool", step: "ceph-pools", to: to("pools: [", "pools: [{name: objects, pgNum: 16, application: rgw}, "), harmless: true},
		{name: "racks, and a rule for them", step: "ceph-pools", to: to(host, host+" rack: r@,", pool, byRack)},
		{name: "a rule for the racks", step: "ceph-pools", from: to(host, host+" rack: r@,"), to: to(pool, byRack)},
		{name: "racks", step: "ceph-racks", to: to(host, host+" rack: r@,")},
		{name: "new OSDs, and a rule for their class", step: "ceph-pools", to: to(osd, osd+", {dev: /dev/sdc, deviceClass: fast}", pool, pool+", deviceClass: fast")},
		{name: "a copy on each OSD", step: "ceph-pools", to: byOSD},
		{name: "a copy on each OSD, with two on a node", step: "ceph-pools", from: twoOSDs, to: byOSD},
		{name: "second OSDs under a rule for OSDs", step: "ceph-osds", from: byOSD, to: twoOSDs},
		{name: "minSize 3", step: "ceph-pools", to: to(pool, "minSize: 3")},
		{name: "a third copy", step: "ceph-pools", from: to("size: 3", "size: 2"), to: to("size: 2", "size: 3")},
		{name: "more PGs", step: "ceph-pools", to: to("pgNum: 32", "pgNum: 64")},
		{name: "autoscale", step: "ceph-pools", from: to(pool, pool+", autoscale: warn"), to: to("autoscale: warn", `autoscale: "on"`)},
		{name: "nothing", step: "ceph-pools", harmless: true},
		{name: "new OSDs", step: "ceph-osds", to: to(osd, osd+", {dev: /dev/sdd, deviceClass: ssd}"), harmless: true},
		{name: "a new pool", step: "ceph-pools", to: to("pools: [", "pools: [{name: more, pgNum: 16}, "), harmless: true},
		{name: "an option of Ceph", step: "ceph-config", to: to("ceph: {", "ceph: {config: {osd: {osd_scrub_begin_hour: 2}}, "), harmless: true},
		{name: "a new manager", step: "ceph-mgrs", from: to("ceph: {", "ceph: {managers: [pve1, pve2], "), to: to("pve1, pve2], ", "pve1, pve2, pve3], "), harmless: true},
		{name: "a CephFS", step: "ceph-fs", to: to("ceph: {", "ceph: {mds: [pve1, pve2], filesystems: [{name: files, pgNum: 16}], "), harmless: true},
		{name: "the next Ceph", step: "repositories", to: to("squid", "tentacle", "major: 9", "major: 9")}, // Proxmox VE 8 does not have it
		{name: "another network for Ceph", step: "network", to: to("10.0.20.0/24", "10.0.30.0/24", "10.0.20.1@", "10.0.30.1@")},

		{name: "a storage on fewer nodes", step: "storages", to: to(vms, vms+", nodes: [pve1, pve2]"), prunes: true},
		{name: "a storage without containers", step: "storages", to: to(vms, "content: [images]"), prunes: true},
		{name: "backups from fewer nodes", step: "storages", to: to(nas, nas+", nodes: [pve1, pve2]"), prunes: true},
		{name: "a storage without backups", step: "storages", to: to(nas, "content: [iso]", "storage: nas", "storage: local"), prunes: true},
		{name: "another server of a storage", step: "storages", to: to("10.0.10.50", "10.0.10.51")},
		{name: "a retention of the storage", step: "storages", to: to(nas, nas+", prune: {daily: 7}")},
		{name: "a retention of the job", step: "backup-jobs", to: to(job, job+", prune: {daily: 7}")},
		{name: "a shorter retention", step: "backup-jobs", from: to(job, job+", prune: {daily: 30}"), to: to("daily: 30", "last: 2"), prunes: true},
		{name: "a job for one guest", step: "backup-jobs", to: to(job, "vmids: [100]")},
		{name: "a job without one guest", step: "backup-jobs", to: to(job, job+", exclude: [200]")},
		{name: "a disabled job", step: "backup-jobs", to: to(job, job+", enabled: false")},
		{name: "a new job with a retention", step: "backup-jobs", to: to("jobs: [", `jobs: [{id: noon, schedule: "12:00", storage: nas, vmids: [100], prune: {last: 2}}, `)},
		{name: "a new job", step: "backup-jobs", to: to("jobs: [", `jobs: [{id: weekly, schedule: sun 03:00, storage: nas, vmids: [100]}, `), harmless: true},

		{name: "hourly under keep-last", step: "backup-jobs", from: last14, to: to(nightly, "schedule: hourly")},
		{name: "twice a day under keep-last", step: "backup-jobs", from: last14, to: to(nightly, `schedule: "2,14:00"`)},
		{name: "a second, hourly job under the storage's keep-last", step: "backup-jobs", from: to(nas, nas+", prune: {last: 14}"),
			to: to("jobs: [", "jobs: [{id: often, schedule: hourly, storage: nas, vmids: [100]}, ")},
		{name: "hourly under keep-daily", step: "backup-jobs", from: to(job, job+", prune: {daily: 14}"), to: to(nightly, "schedule: hourly"), harmless: true},
		{name: "a weekly job beside keep-last", step: "backup-jobs", from: last14, harmless: true,
			to: to("jobs: [", "jobs: [{id: extra, schedule: sun 03:00, storage: nas, vmids: [100]}, ")},
		{name: "a later job", step: "backup-jobs", from: last14, to: to(nightly, `schedule: "03:30"`), harmless: true},
		{name: "a weekly job", step: "backup-jobs", from: last14, to: to(nightly, "schedule: sun 02:00"), harmless: true},
		{name: "a longer retention of the job", step: "backup-jobs", from: last14, to: to("last: 14", "hourly: 1, daily: 14, weekly: 8, monthly: 12, yearly: 1"), prunes: true, harmless: true},
		{name: "a longer retention of the storage", step: "storages", from: to(nas, nas+", prune: {last: 14}"),
			to: to("last: 14", "last: 15, hourly: 1, weekly: 8, monthly: 12, yearly: 1"), harmless: true},
		{name: "a job for all guests", step: "backup-jobs", from: to(job, "vmids: [100]"), to: to("vmids: [100]", job), harmless: true},
		{name: "a job on one node", step: "backup-jobs", to: to(job, job+", node: pve1")},
		{name: "the job of the VM on its node", step: "backup-jobs", from: to(job, "vmids: [100]"), to: to("vmids: [100]", "vmids: [100], node: pve1"),
			shape: func(s *seededShape) { s.HA = true }},
		{name: "an hourly job to the root disk", step: "backup-jobs", to: to("jobs: [", "jobs: [{id: quick, schedule: hourly, storage: local, vmids: [100]}, ")},
		{name: "the mode stop", step: "backup-jobs", to: to(job, job+", mode: stop")},
		{name: "the only job of the VM has the mode stop", step: "backup-jobs", from: to(job, job+", exclude: [100]"),
			to: to("jobs: [", "jobs: [{id: cold, schedule: sun 03:00, storage: nas, vmids: [100], mode: stop}, ")},
		{name: "compression and mails", step: "backup-jobs", to: to(job, job+", compress: lzo, notify: failure"), harmless: true},

		{name: "the VM's storage on its own node", step: "storages", prunes: true,
			from: slices.Concat(storage("id: san, type: nfs, server: 10.0.10.52, export: /vm, content: [images]"), to("storage: vms, size", "storage: san, size")),
			to:   to("export: /vm,", "export: /vm, nodes: [pve1],")},
		{name: "the VM's directory is not shared", step: "storages",
			from: slices.Concat(storage("id: san, type: dir, path: /mnt/san, shared: true, content: [images]"), to("storage: vms, size", "storage: san, size")),
			to:   to("shared: true", "shared: false")},
		{name: "options of storages", step: "storages", to: to(vms, vms+", krbd: true", nas, nas+", options: vers=4.2"), harmless: true},
		{name: "a backup server", step: "storages", to: pbs, harmless: true},
		{name: "another user of the backup server", step: "storages", from: pbs, to: to("username: one", "username: two"), harmless: true},
		{name: "another namespace of the backup server", step: "storages", from: slices.Concat(pbs, to("storage: nas", "storage: pbs")), to: to("namespace: one", "namespace: two")},
		{name: "new storages in Ceph and on the nodes", step: "storages", harmless: true, to: slices.Concat(
			to("ceph: {", "ceph: {mds: [pve1, pve2], filesystems: [{name: files, pgNum: 16}], "), storage("id: files, type: cephfs, filesystem: files, content: [iso]"),
			storage("id: scratch, type: dir, path: /mnt/scratch, content: [iso]"), storage("id: isos, type: nfs, server: 10.0.10.53, export: /iso, content: [iso]"),
			storage("id: again, type: rbd, pool: vms, content: [images]"))},

		{name: "more CPUs than threads", step: "guests", to: to(memory, memory+", cpu: {cores: 12, sockets: 2}")},
		{name: "two cores of another type", step: "guests", to: to(memory, memory+", cpu: {cores: 2, type: host}"), harmless: true},
		{name: "much more memory", step: "guests", to: to(memory, "memory: 16384"), harmless: true},
		{name: "a larger disk with other options", step: "guests", to: to(disk, "size: 16G, cache: writeback, discard: true, ssd: true, iothread: true}"), harmless: true},
		{name: "a second disk on a local storage", step: "guests", to: to(disk, disk+", {bus: scsi1, storage: local-lvm, size: 4G}")},
		{name: "a second card", step: "guests", to: to("{bridge: vmbr0}]", `{bridge: vmbr0}, {device: net3, bridge: vmbr0, model: e1000, mac: "BC:24:11:00:00:09"}]`), harmless: true},
		{name: "tags and start of the VM", step: "guests", to: to("name: db", "name: db, tags: [prod], onBoot: true, agent: true"), harmless: true},
		{name: "another name, so the file can mean another VM", step: "guests", to: to("name: db", "name: sql")},
		{name: "a new VM from images", step: "guests", to: newVM(`template: {iso: "local:iso/a.iso", import: "local:import/a.qcow2"}, disks: [{bus: scsi0, storage: vms, size: 8G}], ` +
			"net: [{bridge: vmbr0}], cloudInit: {user: admin, address: 10.0.10.70/24, gateway: 10.0.10.1, " +
			"sshKeys: [" + seededKey + "]}")},
		{name: "a copied entry with its MAC address", step: "guests", from: to(card, withMAC), to: newVM(withMAC + ", ha: {state: started}")},
		{name: "a new VM with the address of a guest", step: "guests", to: withAddress("10.0.10.80")},
		{name: "a new VM with the address of a node", step: "guests", to: withAddress("10.0.10.12")},
		{name: "a new VM with a free address", step: "guests", to: withAddress("10.0.10.81"), harmless: true},
		{name: "a new VM with more CPUs than threads", step: "guests", to: newVM("cpu: {cores: 24}")},
		{name: "another name for the VM with this MAC address", step: "guests", from: to(card, withMAC), to: to("name: db", "name: sql"), harmless: true},
		{name: "fewer cores than vcpus", step: "guests", from: to(memory, memory+", cpu: {cores: 4}"), to: to("cores: 4", "cores: 2"),
			shape: func(s *seededShape) { s.VCPUs = true }},

		{name: "a large new VM under HA", step: "ha", to: newVM("memory: 16384, disks: [{bus: scsi0, storage: vms, size: 8G}], ha: {state: started}"), harmless: true},
		{name: "a move off the node of the job", step: "ha", from: to(job, job+", node: pve1"), to: preferPVE2},
		{name: "a move that the job follows", step: "ha", from: to(job, "vmids: [100], node: pve1, prune: {last: 14}"), to: slices.Concat(preferPVE2, to("node: pve1, prune", "node: pve2, prune"))},
		{name: "a container that HA stops", step: "ha", from: to(group, group), // only a cluster with HA has its group
			to: to("  backup:", "  containers: [{vmid: 201, ha: {state: stopped, group: web, maxRestart: 2, maxRelocate: 2}}]\n  backup:")},
		{name: "a group of one node", step: "ha", to: to(group, "nodes: {pve1: 2}, restricted: true, nofailback: true"), prunes: true},
		{name: "another group", step: "ha", to: to("groups: [", "groups: [{name: rest, nodes: {pve3: 1}}, ", "group: web", "group: rest")},
		{name: "HA ignores the VM", step: "ha", to: to("state: started", "state: ignored")},
		{name: "fewer tries of HA", step: "ha", to: to("state: started", "state: started, maxRestart: 0, maxRelocate: 0"), harmless: true},
		{name: "another preferred node", step: "ha", to: to(group, "nodes: {pve1: 1, pve2: 2, pve3: 1}")},
		{name: "a restricted group", step: "ha", to: to(group, "nodes: {pve2: 1, pve3: 1}, restricted: true", "node: pve1", "node: pve2"), prunes: true},
		{name: "a stopped guest", step: "ha", to: to("state: started", "state: stopped")},
		{name: "the first HA resource", step: "ha", to: firstHA},
		{name: "the first HA resource on two nodes", step: "ha", to: firstHA, shape: func(s *seededShape) { s.Nodes = 2 }},
		{name: "a VM with a PCI device under HA", step: "ha", to: firstHA, shape: withDevices},
		{name: "a container with a bind mount under HA", step: "ha", shape: withDevices,
			to: to("  backup:", "  containers: [{vmid: 201, ha: {state: started}}]\n  backup:")},
		{name: "a bridge that no node has", step: "guests", to: to(card, "net: [{bridge: vmbr7}]")},
		{name: "a VLAN for the VM", step: "guests", to: to(card, "net: [{bridge: vmbr0, vlan: 40}]")},
		{name: "more memory", step: "guests", to: to("memory: 2048", "memory: 4096"), harmless: true},
		{name: "a new VM", step: "guests", harmless: true, to: to(
			guestList, guestList+"    - {vmid: 101, name: web, node: pve2, disks: [{bus: scsi0, storage: vms, size: 8G}], net: [{bridge: vmbr0}]}\n")},

		{name: "a new node", step: "join", addsNode: true},
		{name: "a QDevice", step: "qdevice", to: to("  networks:", "  corosync: {qdevice: 10.0.10.5}\n  networks:")},
		{name: "upgrades and hosts", step: "hosts", to: to("no-subscription", "no-subscription, upgrade: true, hosts: all"), harmless: true},
		{name: "a watchdog", step: "watchdog", to: to("ha: {groups", "ha: {watchdog: iTCO_wdt, shutdownPolicy: freeze, groups"), harmless: true},
		{name: "another repository", step: "repositories", to: to("no-subscription", "test")},
		{name: "the next Proxmox VE", step: "repositories", to: to("major: 8", "major: 9")},
		{name: "exporters with all their settings", step: "exporter", to: to(networks, "  monitoring: {user: watcher(at)pve, role: PVEAuditor, "+
			"token: {id: metrics, privsep: false, secretOut: /root/token}, cephx: {name: client.watcher, keyring: /etc/quorate/watcher.keyring}, "+
			"exporter: {install: true, secure: false, port: 9300}, targets: /root/targets.json}\n"+networks)},
		{name: "exporters", step: "exporter", to: to("  networks:", "  monitoring: {exporter: {install: true}}\n  networks:"), harmless: true},
	}
}

// A seededTrouble is a fault, or a change by hand.
type seededTrouble struct {
	name   string
	steps  string // whose edits it can make harmful
	midRun bool   // it needs no time, so it can also happen between two changes
	do     func(t *testing.T, w *World, node int)
}

func seededTroubles() []seededTrouble {
	const ceph = "ceph-pools ceph-racks ceph-osds"
	calls := func(calls ...string) func(*testing.T, *World, int) {
		return func(t *testing.T, w *World, _ int) { byHand(t, w, calls...) }
	}
	stage := func(old, text string) func(*testing.T, *World, int) {
		return func(_ *testing.T, w *World, node int) {
			file, _, _ := w.Fake.FileOf(node, interfacesFile)
			w.Fake.SetFile(node, interfacesFile+".new", strings.Replace(file, old, text, 1))
		}
	}

	return []seededTrouble{
		{name: "the OSDs of a node are down", steps: ceph + " network", do: crashOSDsOf},
		{name: "the OSDs of pve3 are down", steps: "network", do: func(t *testing.T, w *World, _ int) { crashOSDsOf(t, w, 3) }},
		{name: "OSDs are down, and min_size is 1", steps: "ceph-pools", do: func(t *testing.T, w *World, _ int) {
			for node := 2; node <= len(w.Spec.Spec.Nodes); node++ {
				crashOSDsOf(t, w, node)
			}
			byHand(t, w, "PUT /nodes/pve1/ceph/pool/vms min_size=1")
		}},
		{name: "Ceph is 70 % full", steps: ceph, do: func(_ *testing.T, w *World, _ int) { w.Fake.FillCeph(0.7) }},
		{name: "noout is set", steps: "ceph-racks", do: calls("PUT /cluster/ceph/flags/noout value=1")},
		{name: "a node is off", do: func(t *testing.T, w *World, node int) { must(t, w.Fake.SetNodeDown(node, true)) }},

		{name: "the card for Ceph has no link", steps: "network", do: func(_ *testing.T, w *World, node int) {
			w.Fake.SetSwitchPort(node, "eno2", pvesim.SwitchPort{NoLink: true})
		}},
		{name: "a VLAN is pending, and the switch has none", steps: "network backup-jobs guests", do: func(t *testing.T, w *World, node int) {
			stage("bridge-ports eno1", "bridge-ports eno1.10")(t, w, node)
			w.Fake.SetSwitchPort(node, "eno1", pvesim.SwitchPort{DropsTagged: true})
		}},
		{name: "a change that takes Ceph's card down is pending", steps: "network storages", do: stage("auto eno2\n", "")},
		{name: "HA's services are stopped", steps: "network join", do: func(t *testing.T, w *World, _ int) {
			for i := range w.Spec.Spec.Nodes {
				output(t, w, i+1, "systemctl stop pve-ha-lrm pve-ha-crm")
			}
		}},

		{name: "the storage keeps all backups", steps: "storages backup-jobs", do: calls("PUT /storage/nas prune-backups=keep-all=1")},
		{name: "the job keeps all backups", steps: "storages backup-jobs", do: calls("PUT /cluster/backup/nightly prune-backups=keep-all=1")},
		{name: "the VM is stopped", steps: "ha guests", midRun: true, do: func(t *testing.T, w *World, _ int) {
			if state, _ := w.Fake.ServiceState("vm:100"); state != "" {
				must(t, w.Fake.SetHAState("vm:100", "stopped"))
			} else {
				w.Fake.KillGuest(100)
			}
		}},
		{name: "the VM is on another VLAN", steps: "guests", midRun: true, do: func(_ *testing.T, w *World, _ int) {
			w.Fake.SetConfig(100, "net0", "virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=50")
		}},
		{name: "a container fills a node", steps: "ha guests", do: func(t *testing.T, w *World, node int) {
			const size = 48 << 30
			must(t, w.Fake.AddVM(pvesim.Guest{VMID: 300, Node: node, Storage: "vms", DiskBytes: 1 << 30, Container: true, MemoryBytes: size, UsedBytes: size}))
		}},
		{name: "the nodes have a default retention", steps: "backup-jobs", do: func(_ *testing.T, w *World, _ int) {
			for i := range w.Spec.Spec.Nodes {
				w.Fake.SetFile(i+1, "/etc/vzdump.conf", "prune-backups: keep-last=21\n")
			}
		}},
		{name: "the NAS is off", steps: "backup-jobs guests", do: func(_ *testing.T, w *World, _ int) { w.Fake.LoseStorage("nas", true) }},
		{name: "a node is in maintenance", steps: "ha", do: func(_ *testing.T, w *World, node int) { w.Fake.SetMaintenance(node, true) }},
	}
}

func crashOSDsOf(t *testing.T, w *World, node int) {
	for _, o := range w.Fake.OSDs() {
		if o.Node == w.Fake.Node(node).Name() {
			must(t, w.Fake.CrashOSD(o.ID, false))
		}
	}
}

// A seededSwitch is not ready for some configurations of a node. The old one works on it.
type seededSwitch struct {
	name  string
	port  pvesim.SwitchPort
	cards string
}

func seededSwitches() []seededSwitch {
	const all = "eno1 eno2 eno3 eno4"
	return []seededSwitch{
		{"the free cards have no link", pvesim.SwitchPort{NoLink: true}, "eno3 eno4"},
		{"one free card has no link", pvesim.SwitchPort{NoLink: true}, "eno3"},
		{"the switch has no LACP", pvesim.SwitchPort{NoLACP: true}, all},
		{"the switch has VLANs only on the first card", pvesim.SwitchPort{DropsTagged: true}, "eno2 eno3 eno4"},
		{"the switch has no VLANs", pvesim.SwitchPort{DropsTagged: true}, all},
		{"the switch has small frames", pvesim.SwitchPort{MaxMTU: 1500}, all},
	}
}

// A seededMoment is when a trouble happens.
type seededMoment string

const (
	beforeThePlan seededMoment = "before the plan"
	afterThePlan  seededMoment = "after the plan"
	inTheRun      seededMoment = "at the first write"
)

// A seededInterruption ends a run early.
type seededInterruption string

const (
	oneCtrlC   seededInterruption = "Ctrl-C"
	twoCtrlCs  seededInterruption = "a second Ctrl-C"
	killSignal seededInterruption = "kill -9"
)

// A seededCase is all that a seed draws.
type seededCase struct {
	shape         seededShape
	built, edited seededFile
	edits         []seededEdit

	unready      *seededSwitch // can be nil
	unreadyNodes []int

	trouble *seededTrouble // can be nil
	node    int            // that it hits
	moment  seededMoment

	target, nodes []string
	prune, saved  bool

	interruption seededInterruption // can be ""
	atWrite      int
}

func drawSeededCase(seed uint64) seededCase {
	r := rand.New(rand.NewPCG(seed, 0))
	var c seededCase
	c.drawEdits(r, seed)
	edit := c.edits[0]

	if switches := seededSwitches(); edit.step == "network" && r.IntN(3) > 0 {
		c.unready = &switches[r.IntN(len(switches))]
		if strings.HasPrefix(edit.name, "MTU") {
			c.unready = &switches[len(switches)-1] // no other one matters to it
		}
		c.unreadyNodes = [][]int{{1}, {2}, {1, 2, 3}}[r.IntN(3)]
	}

	troubles := seededTroubles()
	related := slices.DeleteFunc(seededTroubles(), func(t seededTrouble) bool { return !slices.Contains(strings.Fields(t.steps), edit.step) })
	switch n := r.IntN(10); {
	case n < 5 && len(related) > 0:
		c.trouble = &related[r.IntN(len(related))]
	case n < 7:
		c.trouble = &troubles[r.IntN(len(troubles))]
	}
	if c.trouble != nil && c.shape.Nodes == 2 && regexp.MustCompile("OSD|Ceph|noout").MatchString(c.trouble.name) {
		c.trouble = nil
	}
	if c.trouble != nil && c.shape.Version == pvesim.V93 && !c.shape.HA && strings.Contains(c.trouble.name, "maintenance") {
		c.trouble = nil // ha-manager refuses that command before the first HA guest
	}
	c.node = 1 + r.IntN(min(c.shape.Nodes, 3))
	c.moment = []seededMoment{beforeThePlan, beforeThePlan, beforeThePlan, afterThePlan}[r.IntN(4)]
	if c.trouble != nil && c.trouble.midRun && r.IntN(3) == 0 {
		c.moment = inTheRun
	}
	if c.moment == inTheRun && c.trouble.name == "the VM is stopped" && !c.shape.HA && edit.step == "ha" {
		// HA starts a guest that is stopped in the instant of the write that adds its resource. The API has no write with a condition.
		c.moment = afterThePlan
	}

	if r.IntN(5) < 2 {
		c.target = []string{edit.step}
	}
	if r.IntN(5) == 0 {
		c.nodes = [][]string{{"pve1"}, {"pve2"}, {"pve1", "pve2"}}[r.IntN(3)]
	}
	c.prune = r.IntN(6) == 0 || edit.prunes && r.IntN(4) > 0
	c.saved = r.IntN(4) == 0
	if r.IntN(5) == 0 {
		c.interruption = []seededInterruption{oneCtrlC, twoCtrlCs, killSignal}[r.IntN(3)]
		c.atWrite = 1 + r.IntN(1+r.IntN(16))
	}
	return c
}

// drawEdits takes the edit whose turn it is, and draws a shape that it fits. It sometimes adds a second edit of another step.
func (c *seededCase) drawEdits(r *rand.Rand, seed uint64) {
	all := seededEdits()
	for first := all[seed%uint64(len(all))]; c.edits == nil; {
		c.shape = drawSeededShape(r)
		if first.shape != nil {
			first.shape(&c.shape)
		}
		c.built = c.shape.file()
		c.edited = c.built
		c.add(first)
	}

	if second := all[r.IntN(len(all))]; r.IntN(3) == 0 && second.step != c.edits[0].step && second.shape == nil {
		if both := *c; both.add(second) && both.built.check(c.shape.Nodes) == nil && both.edited.check(c.shape.Nodes) == nil {
			*c = both
		}
	}
}

// add adds an edit if the files have its texts, and reports whether they do. Two nodes get only edits of guests and their backups.
func (c *seededCase) add(e seededEdit) bool {
	if c.shape.Nodes == 2 && !slices.Contains([]string{"guests", "ha", "backup-jobs"}, e.step) {
		return false
	}
	built, fitsBuilt := c.built.with(e.from...)
	edited, fitsEdited := c.edited.with(slices.Concat(e.from, e.to)...)
	fits := fitsBuilt && fitsEdited && (c.shape.Nodes > 2 || edited.check(2) == nil)
	if fits {
		c.built = built
		c.edited = edited
		c.edits = append(c.edits, e)
	}
	return fits
}

// check returns why a file cannot be read. Two edits can add the same key.
func (f seededFile) check(nodes int) error {
	_, err := spec.Parse("cluster.yaml", []byte(f.text(nodes)))
	return err
}

// isRoutine reports whether the case is a harmless change of a healthy cluster.
func (c seededCase) isRoutine() bool {
	canHarm := func(e seededEdit) bool { return !e.harmless }
	return c.trouble == nil && c.interruption == "" && !slices.ContainsFunc(c.edits, canHarm)
}

func (c seededCase) String() string {
	text := fmt.Sprintf("cluster: %+v\n", c.shape)
	for _, e := range c.edits {
		text += "edit: " + e.name + "\n"
	}
	if c.unready != nil {
		text += fmt.Sprintf("%s (nodes %v)\n", c.unready.name, c.unreadyNodes)
	}
	if c.trouble != nil {
		text += fmt.Sprintf("%s: %s (pve%d)\n", c.moment, c.trouble.name, c.node)
	}
	text += fmt.Sprintf("flags: --target %v --nodes %v --prune=%t, saved plan: %t\n", c.target, c.nodes, c.prune, c.saved)
	if c.interruption != "" {
		text += fmt.Sprintf("%s at write %d\n", c.interruption, c.atWrite)
	}
	return text
}
