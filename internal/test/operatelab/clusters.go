package operatelab

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// SampledReleases returns one release of Proxmox VE, which depends on the commit.
func SampledReleases(t *testing.T) []pvesim.Version {
	t.Helper()
	return testkit.Sample(t, []pvesim.Version{pvesim.V84, pvesim.V93}, 1)
}

// newWorld returns an empty world with the storage vm-storage.
func newWorld(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *provisionproof.World {
	t.Helper()
	w := emptyWorld(t, v, change...)
	if err := w.Fake.AddStorage("vm-storage", "rbd", 1<<40, 1<<30); err != nil {
		t.Fatal(err)
	}
	return w
}

// emptyWorld returns a simulated cluster of three nodes with SSH, without guests.
func emptyWorld(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *provisionproof.World {
	t.Helper()
	o := pvesim.Options{Version: v, Machines: make([]pvesim.Machine, 3), RootPassword: provisionproof.RootPassword, Seed: 3}
	for _, f := range change {
		f(&o)
	}
	fake, err := pvesim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	known, err := nodes.OpenCertificates("")
	if err := errors.Join(err, fake.ServeSSH()); err != nil {
		t.Fatal(err)
	}
	c := &spec.Cluster{}
	for i := range fake.Size() {
		c.Spec.Nodes = append(c.Spec.Nodes, spec.Node{Name: fake.Node(i + 1).Name()})
	}
	return &provisionproof.World{Fake: fake, Spec: c, Certificates: known}
}

// New returns a lab with vm:100 and ct:110 under HA on pve1, vm:101 under HA on pve2, and vm:200 without HA on pve2.
func New(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *Lab {
	t.Helper()
	l := &Lab{T: t, World: newWorld(t, v, change...)}
	fake := l.Fake
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(fake.SpreadCeph(2))
	for _, g := range []pvesim.Guest{
		{VMID: 100, Node: 1, Name: "dns", MemoryBytes: 2 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 110, Node: 1, Name: "mail", MemoryBytes: 1 << 30, Storage: "vm-storage", Container: true},
		{VMID: 101, Node: 2, Name: "web", MemoryBytes: 4 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 200, Node: 2, Name: "build", MemoryBytes: 2 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
	} {
		must(fake.AddVM(g))
	}
	for _, sid := range []string{"vm:100", "ct:110", "vm:101"} {
		must(fake.AddHAResource(pvesim.HAResource{SID: sid}))
	}
	fake.Advance(40 * time.Second)
	l.Restart()
	return l
}

// NewWithGuestsOnPve1 returns a lab with two corosync links. On pve1 are vm:100 and vm:101 under HA, and vm:200, vm:201 and
// ct:300 without HA. The HA rules of vm:100 prefer pve1.
func NewWithGuestsOnPve1(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *Lab {
	t.Helper()
	l := &Lab{T: t, World: newWorld(t, v, change...)}
	fake := l.Fake
	fake.AddLink(1, "10.0.100.1")
	if err := fake.SpreadCeph(3); err != nil {
		t.Fatal(err)
	}
	for _, g := range []pvesim.Guest{
		{VMID: 100, Node: 1, Name: "dns", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 101, Node: 1, Name: "web", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 200, Node: 1, Name: "mail", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 201, Node: 1, Name: "off", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage", Stopped: true},
		{VMID: 300, Node: 1, Name: "dns", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage", Container: true},
	} {
		if err := fake.AddVM(g); err != nil {
			t.Fatal(err)
		}
	}
	for _, sid := range []string{"vm:100", "vm:101"} {
		if err := fake.AddHAResource(pvesim.HAResource{SID: sid}); err != nil {
			t.Fatal(err)
		}
	}
	fake.AddNodeAffinity("prefers1", map[string]int{"pve1": 2, "pve2": 1, "pve3": 1}, false, "vm:100")
	fake.Advance(2 * time.Minute)
	l.Restart()
	return l
}

// NewEmpty returns a lab whose nodes have only joined the cluster.
func NewEmpty(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *Lab {
	t.Helper()
	l := &Lab{T: t, World: emptyWorld(t, v, change...)}
	l.Restart()
	return l
}

// NewWithoutCeph returns a lab that has neither Ceph nor guests.
func NewWithoutCeph(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *Lab {
	t.Helper()
	l := &Lab{T: t, World: newWorld(t, v, change...)}
	l.Fake.Advance(time.Minute)
	l.Restart()
	return l
}

// NewWithoutHA returns a lab with Ceph whose HA manager has never run. vm:200 and vm:201 run on pve2.
func NewWithoutHA(t *testing.T, v pvesim.Version) *Lab {
	t.Helper()
	l := &Lab{T: t, World: newWorld(t, v)}
	err := l.Fake.SpreadCeph(2)
	for _, vmid := range []int{200, 201} {
		g := pvesim.Guest{VMID: vmid, Node: 2, MemoryBytes: 2 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"}
		err = errors.Join(err, l.Fake.AddVM(g))
	}
	if err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(2 * time.Minute)
	l.Restart()
	return l
}
