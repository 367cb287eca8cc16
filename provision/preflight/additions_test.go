package preflight

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/nodelist"
	"github.com/quorate/quorate/provision/spec"
)

// built returns the example after apply has built it.
func built(t *testing.T) (*spec.Cluster, *nodes.Inventory) {
	c, f := good(t)
	ring := map[string]nodelist.Node{}
	var daemons []pve.CephDaemon
	for i, n := range c.Spec.Nodes {
		ring[n.Name] = nodelist.Node{}
		daemons = append(daemons, pve.CephDaemon{Name: n.Name, Host: n.Name})
		for k := range 3 {
			f.Nodes[i].Disks.Or(nil)[2+k].OSD = sized(int64(3*i + k))
		}
	}
	f.Ring = nodes.Is(ring)
	f.Ceph = nodes.CephFound{Mons: nodes.Is(daemons), Mgrs: nodes.Is(daemons), MDSs: nodes.Is(daemons)}
	f.Guests = nodes.Is([]pve.Guest{{VMID: 100, Name: "dns", Kind: "qemu", Node: "pve1", Memory: int64(c.Spec.Guests[0].Memory) << 20}})
	f.GuestConfigs = nodes.Is(map[int]pve.Settings{})
	return c, &f.Inventory
}

// worst returns the highest level of the findings of a check, or "".
func worst(t *testing.T, check string, c *spec.Cluster, f *nodes.Inventory) string {
	r, err := Run(Input{Spec: c, Facts: f, Program: program("linux", true, nil), Now: now}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Check == check }); i >= 0 {
		return r.Findings[i].Level.String()
	}
	return ""
}

func TestTooLittleMemoryIsAnErrorOnlyIfApplyAddsToTheNode(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*spec.Spec, *nodes.Inventory)
		want   string
	}{
		{"nothing", func(*spec.Spec, *nodes.Inventory) {}, "warning"},
		{"a guest there", func(s *spec.Spec, _ *nodes.Inventory) {
			s.Guests = append(s.Guests, spec.Guest{VMID: 101, Node: "pve1", Memory: 512})
		}, "error"},
		{"a guest elsewhere", func(s *spec.Spec, _ *nodes.Inventory) {
			s.Guests = append(s.Guests, spec.Guest{VMID: 101, Node: "pve2", Memory: 512})
		}, "warning"},
		{"memory for a guest that has moved there", func(s *spec.Spec, _ *nodes.Inventory) {
			s.Guests[0].Node = "pve2"
			s.Guests[0].Memory = 4096
		}, "error"},
		{"memory that waits for the next start", func(s *spec.Spec, f *nodes.Inventory) {
			s.Guests[0].Memory = 4096
			f.VMs = map[int]nodes.Known[pve.VM]{100: nodes.Is(pve.VM{Memory: pve.ParseProperties("4096")})}
		}, "warning"},
		{"less memory in sum", func(s *spec.Spec, _ *nodes.Inventory) {
			s.Guests[0].Memory -= 1024
			s.Guests = append(s.Guests, spec.Guest{VMID: 101, Node: "pve1", Memory: 512})
		}, "warning"},
		{"an OSD", func(s *spec.Spec, _ *nodes.Inventory) {
			s.Nodes[0].OSDs = append(slices.Clone(s.Nodes[0].OSDs), spec.OSD{Dev: "/dev/sdz"})
		}, "error"},
		{"a monitor", func(_ *spec.Spec, f *nodes.Inventory) { f.Ceph.Mons = nodes.Is(f.Ceph.Mons.Or(nil)[1:]) }, "error"},
	} {
		c, f := built(t)
		with(&f.Nodes[0].Hardware, func(h *nodes.Hardware) { h.Memory = 8 << 30 })
		test.change(&c.Spec, f)
		if got := worst(t, "RAMForOSD", c, f); got != test.want {
			t.Errorf("apply adds %s: got %q, want %s", test.name, got, test.want)
		}
	}
}

func TestAFaultOfMachinesStopsOnlyAJoin(t *testing.T) {
	for check, fault := range map[string]func(*nodes.Machine){
		"UniqueMachineID": func(m *nodes.Machine) { m.Host.MachineID = nodes.Is("id1") },
		"TimeSync":        func(m *nodes.Machine) { m.Host.Skew = nodes.Is(time.Minute) },
		"CorosyncLatency": func(m *nodes.Machine) {
			probe(m, func(p *nodes.ProbeResult) { p.RTT = nodes.Is(nodes.Pings{Sent: 1, RTT: []time.Duration{time.Second}}) })
		},
		"MTUEqual": func(m *nodes.Machine) { probe(m, func(p *nodes.ProbeResult) { p.MTUPasses = nodes.Is(false) }) },
	} {
		c, f := built(t)
		fault(&f.Nodes[0])
		ofMember := worst(t, check, c, f)
		delete(f.Ring.Or(nil), "pve1")
		if ofJoiner := worst(t, check, c, f); ofMember != "warning" || ofJoiner != "error" {
			t.Errorf("%s: %q for a member and %q for a new node, want warning and error", check, ofMember, ofJoiner)
		}
	}
}

func TestAFixedAddressWithoutAGatewayIsAWarning(t *testing.T) {
	c, f := built(t)
	ci := &spec.CloudInit{Address: "10.0.10.60/24"}
	c.Spec.Guests[0].CloudInit = ci
	if got := worst(t, "GuestAddresses", c, f); got != "warning" {
		t.Errorf("without a gateway: %q", got)
	}

	f.VMs = map[int]nodes.Known[pve.VM]{100: nodes.Is(pve.VM{Rest: pve.Settings{"ipconfig0": "ip=10.0.10.60/24,gw=10.0.10.1"}})}
	if got := worst(t, "GuestAddresses", c, f); got != "" {
		t.Errorf("with a gateway that the VM keeps: %q", got)
	}

	ci.Gateway = netip.MustParseAddr("10.0.10.1")
	if got := worst(t, "GuestAddresses", c, nil); got != "" {
		t.Errorf("with a gateway in the file: %q", got)
	}
}
