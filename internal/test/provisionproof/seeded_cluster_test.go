package provisionproof

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/spec"
)

// A seededFile is a cluster file whose line with an @ stands for each node. It writes a real @ as (at).
type seededFile string

const seededBase seededFile = `apiVersion: quorate/v1
kind: Cluster
metadata: {name: small}
spec:
  pve: {major: 9, repository: no-subscription}
  access: {api: {password: {env: PVE_ROOT_PASSWORD}}}
  networks:
    mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, corosyncLink: 0}
    storage: {cidr: 10.0.20.0/24, mtu: 1500, ceph: public+cluster, corosyncLink: 1}
  nodes:
    - {name: pve@, management: 10.0.10.1@, bonds: {}, bridges: {}, nics: {mgmt: {address: 10.0.10.1@}, storage: {address: 10.0.20.1@, port: eno2}}, osds: [{dev: /dev/sdb, deviceClass: ssd}]}
  ceph: {release: squid, pools: [{name: vms, pgNum: 32, size: 3, minSize: 2}]}
  storage:
    - {id: vms, type: rbd, pool: vms, content: [images, rootdir]}
    - {id: nas, type: nfs, server: 10.0.10.50, export: /backup, content: [backup]}
  ha: {groups: [{name: web, nodes: {pve1: 2, pve2: 1, pve3: 1}}]}
  guests:
    - {vmid: 100, name: db, node: pve1, memory: 2048, disks: [{bus: scsi0, storage: vms, size: 8G}], net: [{bridge: vmbr0}], ha: {state: started, group: web}}
  backup: {jobs: [{id: nightly, schedule: "02:00", storage: nas, all: true}]}
`

// with replaces texts, each given as the old and the new one. It reports whether the file had all of them.
func (f seededFile) with(pairs ...string) (seededFile, bool) {
	text := string(f)
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(text, pair[0]) {
			return f, false
		}
		text = strings.Replace(text, pair[0], pair[1], 1)
	}
	return seededFile(text), true
}

func (f seededFile) parse(t *testing.T, nodes int) *spec.Cluster {
	t.Helper()
	return parseFile(t, f.text(nodes))
}

func (f seededFile) text(nodes int) string {
	var b strings.Builder
	for line := range strings.Lines(string(f)) {
		if !strings.Contains(line, "@") {
			b.WriteString(line)
			continue
		}
		for i := range nodes {
			b.WriteString(strings.ReplaceAll(line, "@", fmt.Sprint(i+1)))
		}
	}
	return strings.ReplaceAll(b.String(), "(at)", "@")
}

// A seededShape is a cluster in use.
type seededShape struct {
	Version   pvesim.Version
	Nodes     int  // with 2, the guests are on a NAS, and those of pve3 on pve2
	Links     int  // of corosync
	HA        bool // for vm:100 of the file on pve1, and for vm:200 on pve3
	Container bool // ct:201 runs on pve1, under HA if the cluster has that
	Tagged    bool // vm:202 runs on pve2 in VLAN 30
	VLANAware bool
	Devices   bool // vm:100 has a PCI device of pve1, and ct:201 a bind mount
	VCPUs     bool // vm:100 has the option vcpus: 3
}

func drawSeededShape(r *rand.Rand) seededShape {
	return seededShape{
		Version:   []pvesim.Version{pvesim.V93, pvesim.V93, pvesim.V84}[r.IntN(3)],
		Nodes:     []int{2, 3, 3, 3, 4}[r.IntN(5)],
		Links:     1 + r.IntN(2),
		HA:        r.IntN(4) > 0,
		Container: r.IntN(3) > 0,
		Tagged:    r.IntN(2) > 0,
		VLANAware: r.IntN(4) == 0,
		Devices:   r.IntN(6) == 0,
	}
}

// file returns the cluster file of a shape.
func (s seededShape) file() seededFile {
	f := seededBase
	if s.Version == pvesim.V84 {
		f, _ = f.with("major: 9", "major: 8")
	}
	if s.Links == 1 {
		f, _ = f.with(", corosyncLink: 1", "")
	}
	if !s.HA {
		f, _ = f.with("  ha: {groups: [{name: web, nodes: {pve1: 2, pve2: 1, pve3: 1}}]}\n", "", ", ha: {state: started, group: web}", "")
	}
	if s.Nodes == 2 {
		f, _ = f.with(", ceph: public+cluster", "", ", osds: [{dev: /dev/sdb, deviceClass: ssd}]", "",
			"  ceph: {release: squid, pools: [{name: vms, pgNum: 32, size: 3, minSize: 2}]}\n", "",
			"type: rbd, pool: vms", "type: nfs, server: 10.0.10.55, export: /vms")
		f, _ = f.with(", pve3: 1", "")
	}
	if s.VLANAware {
		f, _ = f.with("bridges: {}", "bridges: {vmbr0: {vlanAware: true}}")
	}
	return f
}

// build applies a file to empty machines, and starts its VM and those guests that the file does not have. One machine stays empty.
func (s seededShape) build(t *testing.T, f seededFile) *World {
	t.Helper()
	w, err := NewWorld(f.parse(t, s.Nodes+1), s.Version, func(o *pvesim.Options) {
		o.Real = 0
		o.Watchdog = true
		for i := range o.Machines {
			o.Machines[i].NICs = []pvesim.NIC{{Name: "eno1"}, {Name: "eno2"}, {Name: "eno3"}, {Name: "eno4"}}
			o.Machines[i].OwnMemoryBytes = 6 << 30
			o.Machines[i].Disks = []pvesim.Disk{
				{Dev: "/dev/sda", Bytes: 128 << 30, Used: "BIOS boot"}, {Dev: "/dev/sdb"}, {Dev: "/dev/sdc"}, {Dev: "/dev/sdd"},
				{Dev: "/dev/sde", Bytes: 12e12, Type: "hdd"},
			}
		}
	})
	must(t, err)
	t.Cleanup(w.Fake.Close)
	w.Spec = f.parse(t, s.Nodes)
	apply(t, w)

	guests := map[string]pvesim.Guest{"virtio,bridge=vmbr0": {VMID: 200, Node: min(s.Nodes, 3), Name: "mail"}}
	if s.Container {
		guests["name=eth0,bridge=vmbr0"] = pvesim.Guest{VMID: 201, Node: 1, Name: "dns", Container: true}
	}
	if s.Tagged {
		guests["virtio,bridge=vmbr0,tag=30"] = pvesim.Guest{VMID: 202, Node: 2, Name: "shop"}
	}
	for _, card := range slices.Sorted(maps.Keys(guests)) {
		g := guests[card]
		g.Storage = "vms"
		g.DiskBytes = 1 << 30
		must(t, w.Fake.AddVM(g))
		w.Fake.SetConfig(g.VMID, "net0", card)
		w.Fake.AddBackups("nas", g.VMID, 20)
	}
	w.Fake.AddBackups("nas", 100, 20)
	w.Fake.SetConfig(200, "ipconfig0", "ip=10.0.10.80/24")
	if s.VCPUs {
		w.Fake.SetConfig(100, "vcpus", "3")
	}
	if s.Devices {
		addPCIDevice(w, 100)
	}
	if s.Devices && s.Container {
		addBindMount(w, 201)
	}
	w.Fake.StartGuest(100)

	if s.HA {
		byHand(t, w, "POST /cluster/ha/resources sid=vm:200")
	}
	switch {
	case !s.HA || !s.Container:
	case s.Version == pvesim.V84:
		byHand(t, w, "POST /cluster/ha/resources sid=ct:201 group=web")
	default:
		byHand(t, w, "POST /cluster/ha/resources sid=ct:201", "PUT /cluster/ha/rules/web type=node-affinity resources=vm:100,ct:201")
	}
	if s.Nodes > 2 {
		w.Fake.FillCeph(0.2)
	}
	w.Fake.FillStorage("local", seededRootDisk, 0, 0)
	w.Fake.Advance(time.Minute)
	return w
}

// seededRootDisk is the size of the storage local.
const seededRootDisk = 100 << 30

const seededKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"

// addPCIDevice gives a VM a device that only pve1 has.
func addPCIDevice(w *World, vmid int) {
	w.Fake.SetFile(1, "/sys/bus/pci/devices/0000:01:00.0/vendor", "0x10de")
	w.Fake.SetFile(1, "/sys/bus/pci/devices/0000:01:00.0/device", "0x1eb8")
	w.Fake.SetConfig(vmid, "hostpci0", "0000:01:00.0")
}

// addBindMount gives a container a directory that only pve1 has.
func addBindMount(w *World, vmid int) {
	w.Fake.SetFile(1, "/srv/media/film", "")
	w.Fake.SetConfig(vmid, "mp0", "/srv/media,mp=/media")
}
