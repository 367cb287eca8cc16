package rolling

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
)

// newFullLab returns a lab in which each node has 48 of its 64 GiB in HA guests, and one update.
func newFullLab(t *testing.T, v pvesim.Version, update pvesim.Update) *lab {
	t.Helper()
	l := &lab{operatelab.NewWithHAGuests(t, v, [][]int64{{40, 8}, {40, 8}, {40, 8}})}
	for node := 1; node <= 3; node++ {
		l.Fake.SetUpdates(node, update)
	}
	return l
}

func kernelUpdate() pvesim.Update {
	return pvesim.Update{Package: "proxmox-kernel-" + newKernel + "-signed", To: "6.14.11-3"}
}

// runWithProposedList does what the guide says: it runs the update, and after its refusal adds the proposed list for --leave.
func (l *lab) runWithProposedList() (leave []int) {
	l.T.Helper()
	_, err := Run(l.T.Context(), l.Cluster, Update{})
	if operation.ExitCode(err, nil) != 4 || l.count("dist-upgrade")+l.count("node-maintenance")+l.count("/cluster/ha") > 0 {
		l.T.Fatalf("%v, after %q", err, l.Writes())
	}

	leave = operatelab.ProposedLeave(l.T, err.Error())
	if r, err := Run(l.T.Context(), l.Cluster, Update{Leave: leave}); err != nil || !r.OK() || l.count("systemctl reboot") != 3 {
		l.T.Fatalf("with --leave %v: %v, %+v", leave, err, r)
	}
	return leave
}

func TestAnUpdateOfFullNodesWorksWithTheProposedList(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		l := newFullLab(t, v, kernelUpdate())
		if err := l.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"BLUESTORE_SLOW_OP_ALERT": "1 OSD(s) experiencing slow operations"}); err != nil {
			t.Fatal(err)
		}
		s := l.State()
		l.Cluster.ReadFailover(t.Context(), &s)
		if loss := forecast.NodeLoss(s, "pve1"); len(loss.Reasons) == 0 || !strings.Contains(loss.Reasons[0].Text, "enough memory for vm:101") {
			t.Errorf("the forecast is %+v", loss.Reasons)
		}

		w := l.watch()
		l.Cluster.OnEvent = func(e ui.Event) {
			for i, node := range l.Cluster.Names {
				l.WantGuestOn(100*(i+1)+1, node)
				l.WantRunning(100*(i+1)+2, true)
				if strings.Contains(e.Text, "apt-get dist-upgrade") { // the guest can be the router to the repositories
					l.WantRunning(100*(i+1)+1, true)
				}
				if e.Text == "reboot" && e.Node == node {
					l.WantRunning(100*(i+1)+1, false)
				}
			}
		}
		if leave := l.runWithProposedList(); !slices.Equal(leave, []int{101, 201, 301}) {
			t.Errorf("the proposed list is %v", leave)
		}

		l.Fake.Advance(time.Minute)
		s = l.State()
		for _, g := range s.Guests {
			if v, _ := s.HA.Service(g.SID()); !g.IsOn() || g.Node != s.Nodes[g.VMID/100-1].Name || v.State != pve.HAServiceStarted {
				t.Errorf("%s is %s on %s, and HA has %+v", g, g.Status, g.Node, v)
			}
		}
		if flags := s.Ceph.AllFlags(); flags != nil || w.seen != nil {
			t.Errorf("the flags %v are left; %q", flags, w.seen)
		}
		l.WantNoSavedState()
	}
}

// A guest without HA does not move back, so it takes room that the guests of the later nodes need.
func TestTheProposedListAllowsForGuestsThatDoNotMoveBack(t *testing.T) {
	testkit.Slow(t)
	l := &lab{operatelab.NewWithHAGuests(t, pvesim.V93, [][]int64{{32, 8, 8}, {32}, {32, 8, 8}})}
	for _, vmid := range []int{211, 212} {
		if err := l.Fake.AddVM(pvesim.Guest{VMID: vmid, Node: 2, MemoryBytes: 8 << 30, UsedBytes: 8 << 30}); err != nil {
			t.Fatal(err)
		}
	}
	for node := 1; node <= 3; node++ {
		l.Fake.SetUpdates(node, kernelUpdate())
	}
	l.Fake.Advance(time.Minute)
	l.runWithProposedList()
}

func TestAnUpdateWithoutARebootNeedsNoRoom(t *testing.T) {
	testkit.Slow(t)
	l := newFullLab(t, pvesim.V93, pvesim.Update{Package: "pve-manager", From: "9.3.1", To: "9.3.2"})
	if r, err := Run(t.Context(), l.Cluster, Update{}); err != nil || !r.OK() || l.count("dist-upgrade") != 3 {
		t.Errorf("%v, %+v", err, r)
	}
}
