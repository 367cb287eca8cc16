package build

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

func hostNames(pairs ...string) []spec.Node {
	var out []spec.Node
	for i := 0; i < len(pairs); i += 2 {
		out = append(out, spec.Node{Management: netip.MustParseAddr(pairs[i]), Name: pairs[i+1]})
	}
	return out
}

func TestHostsHasOneAddressPerNode(t *testing.T) {
	want := hostNames("10.0.0.1", "pve1", "10.0.0.2", "pve2")
	for _, tt := range []struct{ name, have, want string }{
		{"as it is", "127.0.0.1 localhost\n10.0.0.1 pve1.lab pve1\n10.0.0.2 pve2\n", "127.0.0.1 localhost\n10.0.0.1 pve1.lab pve1\n10.0.0.2 pve2\n"},
		{"one is missing", "127.0.0.1 localhost\n10.0.0.1 pve1.lab pve1\n", "127.0.0.1 localhost\n10.0.0.1 pve1.lab pve1\n10.0.0.2 pve2\n"},
		{"Debian's own line", "127.0.1.1 pve1.lab pve1 # by the installer\n", "10.0.0.1 pve1.lab pve1\n10.0.0.2 pve2\n"},
		{"Debian's own line and a right one", "127.0.1.1 pve1.lab pve1\n10.0.0.1 pve1\n10.0.0.2 pve2\n", "10.0.0.1 pve1.lab pve1\n10.0.0.2 pve2\n"},
		{"another name at the old address", "10.9.0.2 nas pve2\n10.0.0.1 pve1\n", "10.9.0.2 nas\n10.0.0.1 pve1\n10.0.0.2 pve2\n"},
		{"an old address", "10.9.0.2 pve2\n10.0.0.1 pve1\n", "10.0.0.1 pve1\n10.0.0.2 pve2\n"},
		{"IPv6 beside it", "fd00::1 pve1\n10.0.0.1 pve1\n10.0.0.2 pve2\n", "fd00::1 pve1\n10.0.0.1 pve1\n10.0.0.2 pve2\n"},
		{"capital letters", "10.0.0.1 PVE1.lab PVE1\n10.0.0.2 pve2\n", "10.0.0.1 PVE1.lab PVE1\n10.0.0.2 pve2\n"},
		{"capital letters in Debian's own line", "127.0.1.1 PVE1.lab PVE1\n", "10.0.0.1 PVE1.lab pve1\n10.0.0.2 pve2\n"},
		{"comments stay", "# pve1 is the first\n10.0.0.1 pve1\n\n10.0.0.2 pve2\n", "# pve1 is the first\n10.0.0.1 pve1\n\n10.0.0.2 pve2\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := withHosts(tt.have, want); got != tt.want {
				t.Errorf("got:\n%s\nwant:\n%s", got, tt.want)
			}
		})
	}
}

// FuzzHosts: whatever the file is, doing it again changes nothing, and every name is there.
func FuzzHosts(f *testing.F) {
	f.Add("127.0.0.1 localhost\n127.0.1.1 pve1 # x\n")
	f.Add("pve1 pve2\n10.0.0.1\t pve2 pve1\r\n")
	want := hostNames("10.0.0.1", "pve1", "10.0.0.2", "pve2")
	f.Fuzz(func(t *testing.T, text string) {
		once := withHosts(text, want)
		if twice := withHosts(once, want); twice != once {
			t.Errorf("once:\n%q\ntwice:\n%q", once, twice)
		}
		for _, w := range want {
			if !strings.Contains(strings.ToLower(once), w.Name) || !strings.Contains(once, w.Management.String()) {
				t.Errorf("%s is not at %s in %q", w.Name, w.Management, once)
			}
		}
	})
}

func none() pve.Int { return pve.Int{V: -1, Known: true} }

// sentRequests is a node with the disk /dev/sdb and no volumes. It remembers the first write and refuses it.
type sentRequests struct {
	nodes.Set
	disk  pve.Disk
	first string
}

func (s *sentRequests) API(string) pve.API { return s }

func (s *sentRequests) Shell(string) nodes.Shell { return s }

func (s *sentRequests) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	if c.Argv[0] == "find" {
		return nodes.Output{}, nil
	}
	if c.Argv[0] == "perl" {
		return nodes.Output{Stdout: "device /dev/sdb\nend\n"}, nil
	}
	return nodes.Output{Stdout: `{"report": [{"lv": [], "pv": []}]}`}, nil
}

func (s *sentRequests) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	if strings.Contains(path, "/disks/list") {
		return json.Unmarshal(fmt.Appendf(nil, `[{"devpath": "/dev/sdb", "used": %q, "mounted": %t}]`, s.disk.Used, s.disk.Mounted.V), out)
	}
	s.first = method + " " + path
	return errors.New("refused")
}

func TestWipeNeedsFileAndFlag(t *testing.T) {
	for _, tt := range []struct {
		name       string
		d          pve.Disk
		wipe, flag bool
		want       engine.Action
		wipes      bool
	}{
		{"empty", pve.Disk{OSD: none()}, true, true, engine.Create, false},
		{"in use", pve.Disk{OSD: none(), Used: "ext4"}, false, false, engine.Forbidden, false},
		{"in use, the file alone", pve.Disk{OSD: none(), Used: "ext4"}, true, false, engine.Forbidden, false},
		{"in use, the flag alone", pve.Disk{OSD: none(), Used: "ext4"}, false, true, engine.Forbidden, false},
		{"in use, both", pve.Disk{OSD: none(), Used: "partitions"}, true, true, engine.Create, true},
		{"the system's, both", pve.Disk{OSD: none(), Used: "BIOS boot"}, true, true, engine.Forbidden, false},
		{"mounted, both", pve.Disk{OSD: none(), Mounted: pve.Bool{V: true, Known: true}}, true, true, engine.Forbidden, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.d.Dev = "/dev/sdb"
			sent := &sentRequests{disk: tt.d}
			e := &op.Env{Flags: op.Flags{AllowWipe: tt.flag}, Nodes: sent}
			c, err := planOSD(&op.Op{Env: e, Ctx: t.Context()}, "pve1", tt.d, spec.OSD{Wipe: tt.wipe})
			if err != nil {
				t.Fatal(err)
			}
			if c.Writes() {
				_ = c.Do(t.Context(), operation.Reporter{}) // which ends at its first write
			}
			wipes := c.Writes() && strings.Contains(sent.first, "wipedisk")
			if c.Action != tt.want || wipes != tt.wipes || wipes != c.ErasesDisk || wipes != (c.Risk == engine.High) {
				t.Errorf("%s (risk %s, erases %t), wipes %t; want %s, %t", c.Action, c.Risk, c.ErasesDisk, wipes, tt.want, tt.wipes)
			}
		})
	}
}

// lines are changes as path: from → to (action).
func lines(changes []engine.Change) string {
	var out []string
	for _, c := range changes {
		out = append(out, string(c.Action)+" "+c.Path+": "+c.From+" → "+c.To)
	}
	return strings.Join(out, "\n")
}

func TestPoolsGrowButDoNotShrink(t *testing.T) {
	want := spec.Pool{Name: "vm", Size: 3, MinSize: 2, PGNum: 128, Autoscale: "warn", Application: "rbd"}
	is := pve.Pool{Name: "vm", Size: 3, MinSize: 2, PGNum: 128, Autoscale: "warn", Applications: map[string]any{"rbd": nil}}
	for _, tt := range []struct {
		name   string
		change func(w *spec.Pool, p *pve.Pool)
		want   string
	}{
		{"as it is", func(*spec.Pool, *pve.Pool) {}, ""},
		{"fewer PGs", func(_ *spec.Pool, p *pve.Pool) { p.PGNum = 32 }, "update pool/vm/pg_num: 32 → 128"},
		{"more PGs than wanted", func(_ *spec.Pool, p *pve.Pool) { p.PGNum = 256 }, "forbidden pool/vm/pg_num: 256 → 128"},
		{"the autoscaler rules", func(w *spec.Pool, p *pve.Pool) { p.PGNum, w.Autoscale, p.Autoscale = 32, "on", "on" }, ""},
		{"fewer copies", func(_ *spec.Pool, p *pve.Pool) { p.Size, p.MinSize = 2, 1 }, "update pool/vm/size: 2 → 3\nupdate pool/vm/min_size: 1 → 2"},
		{"more copies than wanted", func(_ *spec.Pool, p *pve.Pool) { p.Size = 4 }, "forbidden pool/vm/size: 4 → 3"},
		{"no application", func(_ *spec.Pool, p *pve.Pool) { p.Applications = nil }, "update pool/vm/application:  → rbd"},
		{"an erasure code stays what it is", func(w *spec.Pool, p *pve.Pool) { w.Erasure = &spec.Erasure{K: 2, M: 1}; p.Size, p.MinSize = 9, 9 }, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, p := want, is
			tt.change(&w, &p)
			if got := lines(planPoolChanges(&op.Env{Spec: &spec.Cluster{}}, w, p, "spec.ceph.pools[0]")); got != tt.want {
				t.Errorf("got:\n%s\nwant:\n%s", got, tt.want)
			}
		})
	}
}

func TestSameValue(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		want bool
	}{
		{"true", "1", true}, {"true", "false", false}, {"67108864", "64M", true}, {"2", "2.000000", true}, {"2", "3", false},
		{"", "0", false}, {"abc", "abc", true}, {"abc", "abd", false},
	} {
		if got := sameValue(tt.a, tt.b); got != tt.want {
			t.Errorf("%q and %q: %t, want %t", tt.a, tt.b, got, tt.want)
		}
	}
}

func TestGuestDisksKeepOtherOptions(t *testing.T) {
	g := spec.Guest{VMID: 100, Name: "dns", Disks: []spec.Disk{{Bus: "scsi0", Storage: "vm", Size: 8 << 30, Cache: "writeback", Discard: true}}}
	for _, tt := range []struct{ name, have, want string }{
		{"as it is", "vm:vm-100-disk-0,cache=writeback,discard=on,iothread=1,size=8G", ""},
		{"another cache", "vm:vm-100-disk-0,backup=0,cache=none,discard=on,size=8G",
			"update vm/100: scsi0 vm:vm-100-disk-0,backup=0,cache=none,discard=on,size=8G → scsi0 vm:vm-100-disk-0,backup=0,cache=writeback,discard=on,size=8G"},
		{"smaller", "vm:vm-100-disk-0,cache=writeback,discard=on,size=4G", "update vm/100/scsi0/size: 4G → 8G"},
		{"larger", "vm:vm-100-disk-0,cache=writeback,discard=on,size=16G", "forbidden vm/100/scsi0/size: 16G → 8G"},
		{"on another storage", "local:100/vm-100-disk-0.raw,cache=writeback,discard=on,size=8G", "forbidden vm/100/scsi0/storage: local → vm"},
		{"missing", "", "update vm/100: scsi0 → scsi0 vm:8,cache=writeback,discard=on"},
		{"written with file=", "file=vm:vm-100-disk-0,cache=writeback,discard=on,size=8192M", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			is := guest{node: "pve1", kind: "qemu", vm: pve.VM{Name: "dns", Rest: pve.Settings{}}}
			if tt.have != "" {
				is.vm.Rest["scsi0"] = tt.have
			}
			if got := lines(planGuest(&op.Env{Spec: &spec.Cluster{}}, g, is, "spec.guests[0]")); got != tt.want {
				t.Errorf("got:\n%s\nwant:\n%s", got, tt.want)
			}
		})
	}
}

func TestNetworkCardKeepsOtherOptions(t *testing.T) {
	const have = "virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1,queues=4"
	for _, tt := range []struct {
		name string
		n    spec.Interface
		want string
	}{
		{"as it is", spec.Interface{Bridge: "vmbr0"}, have},
		{"as it is, word for word", spec.Interface{Bridge: "vmbr0", Model: "virtio", MAC: "bc:24:11:00:00:01"}, have},
		{"a VLAN", spec.Interface{Bridge: "vmbr0", VLAN: 5}, have + ",tag=5"},
		{"another bridge", spec.Interface{Bridge: "vmbr1"}, "virtio=BC:24:11:00:00:01,bridge=vmbr1,firewall=1,queues=4"},
		{"another address", spec.Interface{Bridge: "vmbr0", MAC: "BC:24:11:00:00:02"}, "virtio=BC:24:11:00:00:02,bridge=vmbr0,firewall=1,queues=4"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			config := pve.Settings{"net0": have}
			if editCard(&op.Env{Spec: &spec.Cluster{}}, config, "net0", tt.n, ""); config["net0"] != tt.want {
				t.Errorf("got  %s\nwant %s", config["net0"], tt.want)
			}
		})
	}
}

// FuzzForeignText: readers of other programs' text bear everything.
func FuzzForeignText(f *testing.F) {
	f.Add("vm:disk,cache=none,size=8G")
	f.Add("pve1:2,pve2")
	f.Add("[client.x]\n\tkey = AQ==\n")
	f.Fuzz(func(t *testing.T, s string) {
		pve.ParseDrive(s)
		pve.ParseCard(s)
		pve.ParseWeights(s)
		releaseOf(s)
		operation.NodeOf(s)
	})
}

func TestHAGroupsOn8AndRulesOn9(t *testing.T) {
	c := &spec.Cluster{}
	c.Spec.HA.Groups = []spec.HAGroup{{Name: "crit", Nodes: map[string]int{"pve1": 2, "pve2": 1, "pve3": 0}, Restricted: true}}
	c.Spec.Guests = []spec.Guest{{VMID: 100, HA: &spec.GuestHA{State: "started", Group: "crit", MaxRestart: 3, MaxRelocate: 3}}}
	e := &op.Env{Spec: c}
	if got, want := lines(append(planHAGroups(e, nil), planHAResources(e, haGuests(e), nil, false)...)),
		"create ha-group/crit:  → group crit, nodes pve1:2,pve2:1,pve3, restricted 1\ncreate ha-resource/vm:100:  → group crit, max_relocate 3, max_restart 3, sid vm:100"; got != want {
		t.Errorf("PVE 8: got:\n%s\nwant:\n%s", got, want)
	}
	if got, want := lines(append(planHAResources(e, haGuests(e), nil, true), planHARules(e, haGuests(e), nil)...)),
		"create ha-resource/vm:100:  → max_relocate 3, max_restart 3, sid vm:100\ncreate ha-rule/crit:  → nodes pve1:2,pve2:1,pve3, resources vm:100, rule crit, strict 1, type node-affinity"; got != want {
		t.Errorf("PVE 9: got:\n%s\nwant:\n%s", got, want)
	}
	three := pve.Int{V: 3, Known: true}
	resources := map[string]pve.HAResource{"vm:100": {SID: "vm:100", MaxRestart: three, MaxRelocate: three, State: "enabled"}}
	rule := func(name string, members ...string) pve.HARule {
		return pve.HARule{Name: name, Type: nodeAffinity, Nodes: pve.ParseWeights("pve3,pve2:1,pve1:2,pve4"), Resources: members, Strict: knownBool(true)}
	}
	away := rule("away", "vm:100")
	away.Affinity = "negative"
	named := away
	named.Name = "crit"
	for _, tt := range []struct {
		name  string
		rules []pve.HARule
		want  string
	}{
		{"in a rule that keeps it away from nodes", []pve.HARule{rule("crit", "ct:300"), away},
			"forbidden ha-rule/away: vm:100 → \nupdate ha-rule/crit: resources ct:300 → resources ct:300,vm:100"},
		{"a rule of this name that keeps guests away from nodes", []pve.HARule{named}, "forbidden ha-rule/crit: away from pve1:2,pve2:1,pve3,pve4 → on these nodes"},
		{"as it is, with a member and a node of somebody else", []pve.HARule{rule("crit", "ct:300", "vm:100")}, ""},
		{"in another rule", []pve.HARule{rule("crit", "ct:300"), rule("old", "vm:100", "vm:7")},
			"update ha-rule/old: resources vm:100,vm:7 → resources vm:7\nupdate ha-rule/crit: resources ct:300 → resources ct:300,vm:100"},
		{"alone in another rule", []pve.HARule{rule("crit", "ct:300"), rule("old", "vm:100")},
			"forbidden ha-rule/old: resources vm:100 → resources\nupdate ha-rule/crit: resources ct:300 → resources ct:300,vm:100"},
	} {
		have := map[string]pve.HARule{}
		for _, r := range tt.rules {
			have[r.Name] = r
		}
		if got := lines(append(planHAResources(e, haGuests(e), resources, true), planHARules(e, haGuests(e), have)...)); got != tt.want {
			t.Errorf("%s: got:\n%s\nwant:\n%s", tt.name, got, tt.want)
		}
	}
}
