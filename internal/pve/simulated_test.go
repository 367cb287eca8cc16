package pve_test

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// must returns a reader that ends the test on an error.
func must[T any](t *testing.T) func(T, error) T {
	t.Helper()
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// simulated returns a cluster of three nodes with Ceph and two guests, and the API of its first node.
func simulated(t *testing.T, v pvesim.Version) (*pvesim.Cluster, pve.API) {
	t.Helper()
	c := must[*pvesim.Cluster](t)(pvesim.New(pvesim.Options{Version: v, RootPassword: "geheim", Start: time.Now(), Seed: 1}))
	t.Cleanup(c.Close)
	for _, err := range []error{
		c.ServeSSH(), c.SpreadCeph(2), c.AddStorage("vm-storage", "rbd", 1<<40, 1<<30),
		c.AddVM(pvesim.Guest{VMID: 101, Node: 2, Name: "web", MemoryBytes: 2 << 30, DiskBytes: 8 << 30, Storage: "vm-storage", Tags: "a;b"}),
		c.AddVM(pvesim.Guest{VMID: 110, Node: 1, Name: "mail", MemoryBytes: 1 << 30, Container: true, Stopped: true}),
		c.AddHAResource(pvesim.HAResource{SID: "vm:101"}),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	c.AddBackupJob("nightly", "02:30", "local", true, 101)
	c.Advance(40 * time.Second)
	f := must[*nodes.Fleet](t)(nodes.NewFleet(nodes.FleetConfig{
		Via:   nodes.ViaSSH,
		SSH:   nodes.SSHConfig{User: "root", Password: "geheim"},
		Hosts: []nodes.Host{{Name: "pve1", SSH: c.Node(1).SSHAddr(), HostKey: c.Node(1).SSHHostKey()}},
	}))
	t.Cleanup(func() { _ = f.Close() })
	return c, f.API("pve1")
}

func TestReadCluster(t *testing.T) {
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V92} {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			_, api := simulated(t, v)
			ctx := t.Context()
			equal := func(what string, got, want any) {
				t.Helper()
				if !reflect.DeepEqual(got, want) {
					t.Errorf("%s: %+v, want %+v", what, got, want)
				}
			}

			members := must[pve.Members](t)(pve.ReadMembers(ctx, api))
			equal("quorum", members.Quorate, true)
			votes := must[pve.Votes](t)(pve.EstimateVotes(ctx, api, members))
			equal("votes", []int{votes.Present, votes.Expected, votes.Majority}, []int{3, 3, 2})

			guests := must[[]pve.Guest](t)(pve.ReadGuests(ctx, api))
			used := guests[0].MemoryUsed // changes with time
			equal("a part of the memory is used", used > 0 && used < 2<<30, true)
			equal("guests", guests, []pve.Guest{
				{VMID: 101, Kind: "qemu", Name: "web", Node: "pve2", Status: "running", Memory: 2 << 30, MemoryUsed: used, Tags: "a;b"},
				{VMID: 110, Kind: "lxc", Name: "mail", Node: "pve1", Status: "stopped", Memory: 1 << 30},
			})
			equal("HA resources", []string{guests[0].SID(), guests[1].SID()}, []string{"vm:101", "ct:110"})
			vms := must[[]pve.VM](t)(pve.VMConfig("pve2", 101).List(ctx, api))
			equal("memory of the VM", vms[0].Memory.First("current"), "2048")
			for _, d := range vms[0].Drives() {
				equal("storage of the disk", d.Storage(), "vm-storage")
			}

			ha := must[pve.HA](t)(pve.ReadHA(ctx, api, time.Now))
			service, ok := ha.Service("vm:101")
			equal("HA service", []any{ok, service.Node, service.State}, []any{true, "pve2", pve.HAServiceStarted})

			health := must[pve.CephStatus](t)(pve.ReadCephStatus(ctx, api, "pve1"))
			dirty, _ := health.Dirty()
			equal("Ceph", []any{health.Health.Status, health.Monitors(), health.OSDMap.Up, dirty}, []any{"HEALTH_OK", 3, 6, 0})
			osds := must[[]pve.OSD](t)(pve.ReadOSDs(ctx, api, "pve1"))
			equal("OSDs", len(osds), 6)
			for _, o := range osds {
				equal("an OSD", []any{o.Up, o.In, o.Node != ""}, []any{true, true, true})
			}
			monitors := must[[]pve.CephDaemon](t)(pve.ReadCephDaemons(ctx, api, "pve1", "mon"))
			equal("monitors", len(monitors), 3)

			interfaces := must[map[string]pve.Interface](t)(pve.Interfaces("pve1").ByName(ctx, api))
			bridge := interfaces["vmbr0"]
			equal("bridge", []any{bridge.Kind, len(bridge.Ports), len(bridge.Addresses())}, []any{"bridge", 1, 1})
			jobs := must[map[string]pve.BackupJob](t)(pve.BackupJobs().ByName(ctx, api))
			equal("backup job", []any{jobs["nightly"].Storage, jobs["nightly"].VMIDs}, []any{"local", pve.List{"101"}})
			equal("running tasks", len(must[[]pve.Task](t)(pve.RunningTasks(ctx, api, "pve1"))), 0)
		})
	}
}

// An object is created, changed and changed back, and each request changes only what it should.
func TestObjectsAreCreatedAndChanged(t *testing.T) {
	_, api := simulated(t, pvesim.V92)
	ctx := t.Context()
	storages, rules := pve.Storages(), pve.HARules()
	nfs := pve.Storage{ID: "backups", Type: "nfs", Server: "10.0.0.9", Export: "/srv/backups", Content: pve.List{"backup"}}
	if _, err := storages.Create(ctx, api, nfs, nil); err != nil {
		t.Fatal(err)
	}
	rule := pve.HARule{Name: "near-ceph", Type: "node-affinity", Resources: pve.List{"vm:101"}, Nodes: pve.ParseWeights("pve1,pve2:2")}
	if _, err := rules.Create(ctx, api, rule, nil); err != nil {
		t.Fatal(err)
	}
	change := func(ctx context.Context, disabled bool) {
		t.Helper()
		value := pve.Bool{Known: true, V: disabled}
		if _, err := storages.Update(ctx, api, "backups", func(s *pve.Storage) { s.Disabled = value }); err != nil {
			t.Fatal(err)
		}
		if _, err := rules.Update(ctx, api, "near-ceph", func(r *pve.HARule) { r.Disabled = value }); err != nil {
			t.Fatal(err)
		}
		s := must[map[string]pve.Storage](t)(storages.ByName(ctx, api))["backups"]
		r := must[map[string]pve.HARule](t)(rules.ByName(ctx, api))["near-ceph"]
		if s.Disabled.V != disabled || s.Export != nfs.Export || !slices.Equal(s.Content, nfs.Content) {
			t.Errorf("storage: %+v", s)
		}
		if r.Disabled.V != disabled || r.Nodes.String() != rule.Nodes.String() || !slices.Equal(r.Resources, rule.Resources) {
			t.Errorf("rule: %+v", r)
		}
	}
	change(ctx, true)
	change(ctx, false)
	if _, err := storages.Update(ctx, api, "gone", func(*pve.Storage) {}); err == nil || !strings.Contains(err.Error(), "storage gone does not exist") {
		t.Errorf("a storage that does not exist: %v", err)
	}
}
