package maintenance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMaintenanceMovesGuestsAwayAndBack(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l := newLab(t, v)
			r, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
			if err != nil {
				t.Fatal(err)
			}
			if l.Fake.NodeStatus(2) != "maintenance" {
				t.Errorf("HA says %q", l.Fake.NodeStatus(2))
			}
			if at, running := l.Fake.GuestNode(200); at == "pve2" || !running {
				t.Errorf("vm:200 is on %s, running %v", at, running)
			}
			if _, at := l.Fake.ServiceState("vm:101"); at == "pve2" {
				t.Error("vm:101 is still on pve2")
			}
			if !r.Changed || !r.Waited || len(r.Moved) != 2 || r.Duration.Duration() < 10*time.Second {
				t.Errorf("%+v", r)
			}
			if !l.Reported("2 of 2 guests moved after") {
				t.Error("no word of how far it was")
			}
			before := len(l.Writes())
			again, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
			if err != nil || again.Changed || len(l.Writes()) > before {
				t.Errorf("second run: %+v, %v, wrote %q", again, err, l.Writes()[before:])
			}
			back, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
			if err != nil {
				t.Fatal(err)
			}
			if len(back.Moved) != 1 || back.Moved[0] != (MovedGuest{"vm:101", "pve2"}) || l.Fake.NodeStatus(2) != "online" {
				t.Errorf("%+v, HA says %q", back, l.Fake.NodeStatus(2))
			}
			if at, _ := l.Fake.GuestNode(200); at == "pve2" {
				t.Error("vm:200, which is not under HA, came back")
			}
			before = len(l.Writes())
			again, err = Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
			if err != nil || again.Changed || len(l.Writes()) > before {
				t.Errorf("second run: %+v, %v, wrote %q", again, err, l.Writes()[before:])
			}
			text := r.Text() + back.Text() + again.Text()
			for _, w := range []string{"pve2 is in maintenance mode; 2 guests moved away in ", "  vm:200 (build) is now on pve3", "run `quorate maintenance disable pve2`", "pve2 is online; 1 guest moved back in ", "guests that are not under HA do not move back", "pve2 is online; nothing was changed"} {
				if !strings.Contains(text, w) {
					t.Errorf("%q is missing in\n%s", w, text)
				}
			}
		})
	}
}

// hold sets the preconditions for a migration of vm:200.
func (l *lab) hold(body string) {
	l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve2/qemu/200/migrate", Status: 200, Reason: "OK", Body: body})
}

func TestMaintenanceIsRefused(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name string
		do   func(t *testing.T, l *lab)
		m    Request
		want string
	}{
		{"an unknown node", nil, Request{Node: "pve9"}, "the cluster has no node pve9"},
		{"an offline node", down(2), Request{Node: "pve2"}, "pve2 is already offline"},
		{"another node is offline", down(3), Request{Node: "pve2"}, "quorum would be lost"},
		{"local disks", func(_ *testing.T, l *lab) {
			l.hold(`{"data":{"running":1,"local_disks":[{"volid":"local-lvm:vm-200-disk-1"}],"local_resources":[]}}`)
		}, Request{Node: "pve2"}, "vm:200 (build) cannot move: local-lvm:vm-200-disk-1 is on a local storage"},
		{"a local device, with Force", func(_ *testing.T, l *lab) {
			l.hold(`{"data":{"running":1,"local_disks":[],"local_resources":["hostpci0"]}}`)
		}, Request{Node: "pve2", Force: true}, "vm:200 (build) cannot move: the VM uses the local device hostpci0"},
		{"a locked guest", func(_ *testing.T, l *lab) { l.Fake.SetLock(200, "backup") }, Request{Node: "pve2"}, "vm:200 (build) is locked (backup)"},
		{"an HA rule allows no other node", func(_ *testing.T, l *lab) {
			l.Fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
		}, Request{Node: "pve2"}, "vm:101 (web) cannot move: the HA rule licence allows vm:101 (web) only on pve2"},
		{"an HA rule keeps guests apart", func(t *testing.T, l *lab) {
			if err := errors.Join(l.Fake.AddVM(pvesim.Guest{VMID: 102, Node: 3, MemoryBytes: 1 << 30}), l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:102"})); err != nil {
				t.Fatal(err)
			}
			rule := map[string]any{"rule": "apart", "type": "resource-affinity", "affinity": "negative", "resources": "vm:100,vm:101,vm:102"}
			if err := l.Cluster.Nodes.API("pve1").Do(t.Context(), "POST", "/cluster/ha/rules", rule, nil); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
		}, Request{Node: "pve2"}, "vm:101 (web) cannot move: the HA rule apart keeps vm:101 (web) apart from vm:10"},
		{"no memory for a guest without HA", func(t *testing.T, l *lab) {
			if err := l.Fake.AddVM(pvesim.Guest{VMID: 250, Node: 2, MemoryBytes: 60 << 30}); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
		}, Request{Node: "pve2"}, "no other node has enough memory for vm:250 with 60.0 GiB"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, pvesim.V93)
			if tt.do != nil {
				tt.do(t, l)
			}
			before := len(l.Writes())
			_, err := Enable(t.Context(), l.Cluster, tt.m)
			var refused *operation.RefusedError
			if !errors.As(err, &refused) || !strings.Contains(err.Error(), tt.want) || operation.ExitCode(err, nil) != 4 {
				t.Errorf("%v; want a refusal with %q", err, tt.want)
			}
			if after := l.Writes(); len(after) > before {
				t.Errorf("wrote %q", after[before:])
			}
		})
	}
}

func TestMaintenanceLeave(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.hold(`{"data":{"running":1,"local_disks":[{"volid":"local-lvm:vm-200-disk-1"}],"local_resources":[]}}`)
	r, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", Leave: []int{200}})
	if err != nil {
		t.Fatal(err)
	}
	if at, running := l.Fake.GuestNode(200); at != "pve2" || running || !slices.Contains(r.Stay, "vm:200 (build) stays on pve2, and is stopped for the work") {
		t.Errorf("vm:200 is on %s; %+v", at, r)
	}
}

func TestMaintenanceLeavesAGuestWithAStrictRule(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		l := newLab(t, v)
		l.Fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
		r, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", Leave: []int{101}})
		if err != nil {
			t.Fatal(err)
		}
		if at, running := l.Fake.GuestNode(101); at != "pve2" || running || !slices.Contains(r.Stay, "vm:101 (web) stays on pve2, and is stopped for the work") {
			t.Errorf("vm:101 is on %s; %+v", at, r)
		}
	}
}

func TestMaintenanceContinuesAfterAnInterrupt(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		for k := 1; ; k++ {
			l := newLab(t, v)
			ctx, cancel := context.WithCancel(t.Context())
			first := len(l.Writes())
			cut := 0
			l.Cluster.Nodes = operatelab.AfterWrites(l.Cluster.Nodes, k, func() { cut++; cancel() })
			_, err := Enable(ctx, l.Cluster, Request{Node: "pve2"})
			cancel()
			if cut == 0 {
				if err != nil || k < 3 {
					t.Errorf("%s: %d writes, %v", v, k-1, err)
				}
				break
			}
			if err == nil || operation.ExitCode(err, nil) != 130 {
				t.Errorf("%s, cut off after write %d: %v", v, k, err)
			}
			if n := len(l.Writes()) - first; n > k {
				t.Errorf("%s: %d writes after having been cut off", v, n-k)
			}
			l.Restart()
			if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
				t.Errorf("%s, cut off after write %d, the second run: %v", v, k, err)
			}
			if guests, _ := l.Cluster.RunningOn(t.Context(), "pve1", "pve2"); len(guests) > 0 || l.Fake.NodeStatus(2) != "maintenance" {
				t.Errorf("%s, cut off after write %d: %d guests are left, HA says %s", v, k, len(guests), l.Fake.NodeStatus(2))
			}
			l.Fake.Close()
		}
	}
}

func TestFailedMaintenanceShowsTheState(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "migration aborted"})
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	var unfinished *operation.UnfinishedError
	if !errors.As(err, &unfinished) || operation.ExitCode(err, nil) != 5 {
		t.Fatalf("got %v", err)
	}
	for _, w := range []string{"migration aborted", "pve2 is in maintenance mode, and ", "vm:200 (build) with 2.0 GiB", "quorate maintenance disable pve2"} {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%q is missing in %v", w, err)
		}
	}
}

func TestMaintenanceStopsIfItsNodeFails(t *testing.T) {
	for _, moment := range []string{"waiting for the HA state", "0 of 2 guests moved"} {
		l := operatelab.New(t, pvesim.V93)
		l.OnEvent(moment, func() { l.LoseNode(2) })
		_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
		if operation.ExitCode(err, nil) != 5 || !strings.Contains(err.Error(), "pve2 went offline") || !strings.Contains(err.Error(), "pve2 is offline") {
			t.Errorf("%s: got %v", moment, err)
		}
	}
}

func TestMaintenanceNoWait(t *testing.T) {
	l := newLab(t, pvesim.V93)
	before := len(l.Writes())
	r, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", NoWait: true})
	if err != nil || r.Waited || len(l.Writes()) != before+4 { // the request, the flag noout, and two for the file
		t.Errorf("%+v, %v, wrote %q", r, err, l.Writes()[before:])
	}
	if !strings.Contains(strings.Join(r.Stay, ""), "not under HA: vm:200 (build) with 2.0 GiB") {
		t.Errorf("%q", r.Stay)
	}
}

func TestMaintenanceWaitsUntilCephHasNoticedALostNode(t *testing.T) {
	for _, notices := range []bool{true, false} {
		l := operatelab.New(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 5) })
		l.SetOSDFlags("nodown")
		l.LoseNode(5)
		if notices {
			if err := l.Cluster.Nodes.API("pve1").Do(t.Context(), "PUT", "/cluster/ceph/flags/nodown", pve.Params{"value": false}, nil); err != nil {
				t.Fatal(err)
			}
		}
		if !l.State().HasUnreachedOSD() {
			t.Fatal("Ceph has noticed the loss already")
		}
		_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", Accept: []string{cluster.AcceptNodes}})
		want := "ceph osd unset nodown"
		if notices {
			want = "OSD_DOWN"
		}
		if _, refused := errors.AsType[*operation.RefusedError](err); !refused || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
}
