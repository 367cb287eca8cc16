package rolling

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/source/boot/kernels"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) publishKernel(node int) {
	l.Fake.SetUpdates(node, pvesim.Update{Package: "proxmox-kernel-" + newKernel + "-signed", To: "6.14.11-3"})
}

func TestOnlyConfirmedRebootsHappen(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	w := l.watch()
	u := Update{Nodes: []string{"pve2", "pve3"}, Confirm: func(*Report) (bool, error) {
		l.publishKernel(3)
		return true, nil
	}}
	r, err := Run(t.Context(), l.Cluster, u)
	if err != nil || !w.down["pve2"] || w.down["pve3"] {
		t.Fatalf("%v; rebooted: %v, want only pve2", err, w.down)
	}
	operatelab.WantWords(t, r.Text(), "the confirmed plan had no reboot of this node; run this command again to reboot it")
	if _, err := Run(t.Context(), l.Cluster, u); err != nil || !w.down["pve3"] {
		t.Errorf("the second run: %v; rebooted: %v", err, w.down)
	}
}

func TestPlanOfAPinnedKernelHasNoReboot(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.Fake.RunCommand(2, "install -D -m 0644 /dev/stdin "+kernels.PinFile, "6.14.8-2-pve\n")
	plan, err := Plan(t.Context(), l.Cluster, Update{})
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, plan.Text(), "pve2: 2 updates, no reboot")
}

func TestPlanNamesNoKernelThatTheUpdateReplaces(t *testing.T) {
	h := Host{Kernel: "6.14.8-1-pve", Boots: "6.14.8-2-pve", Updates: []Package{{Name: "proxmox-kernel-" + newKernel + "-signed"}}}
	operatelab.WantWords(t, NodeUpdate{Host: h, Reboot: true}.text(true), "reboot into the new kernel")
}

func TestPlanPromisesNothingForAnOfflineNode(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.LoseNode(2)
	plan, err := Plan(t.Context(), l.Cluster, Update{})
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, plan.Text(), "pve2: offline, so its updates and its reboot are unknown")
	if got := plan.WithoutReboot(); !slices.Equal(got, []string{"pve3"}) {
		t.Errorf("without reboot: %q", got)
	}
}

func TestRefreshAndPlan(t *testing.T) {
	testkit.Slow(t)
	const old = "The package lists may be outdated"
	for _, tt := range []struct {
		name      string
		do        func(*lab)
		refreshes int
		want      []string
	}{
		{"the refresh finds a kernel", func(l *lab) { l.OnEvent("refresh the package lists", func() { l.publishKernel(3) }) },
			3, []string{"pve3: 1 update, reboot into the new kernel", "The package lists are up to date"}},
		{"a repository fails", func(l *lab) { l.Fake.Inject(pvesim.Rule{Node: 1, TaskType: "aptupdate", TaskStatus: "exit code 100"}) },
			3, []string{old, "cannot refresh the package lists of pve1"}},
		{"a node is offline", func(l *lab) { l.LoseNode(2) }, 2, []string{old}},
		{"another update runs", func(l *lab) {
			_, unlock, err := l.Cluster.Lock(l.T.Context(), "update", nodes.LockRequest{Who: "anna", For: "rolling-update"})
			if err != nil {
				l.T.Fatal(err)
			}
			l.T.Cleanup(unlock)
		}, 0, []string{old, "anna"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newRollingLab(t, pvesim.V93)
			tt.do(l)
			plan, err := RefreshAndPlan(t.Context(), l.Cluster, Update{})
			if err != nil || l.count("/apt/update") != tt.refreshes || len(l.changes()) > 0 {
				t.Fatalf("%v, wrote %q", err, l.Writes())
			}
			operatelab.WantWords(t, plan.Text(), tt.want...)
		})
	}
}

func TestTheRefreshForAPlanReleasesTheLock(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		l := newRollingLab(t, pvesim.V93)
		ctx, cancel := context.WithCancel(t.Context())
		t.Cleanup(cancel)
		if interrupted {
			l.OnEvent("refresh the package lists", cancel)
		}
		if _, err := RefreshAndPlan(ctx, l.Cluster, Update{}); errors.Is(err, context.Canceled) != interrupted {
			t.Errorf("interrupted %t: %v", interrupted, err)
		}
		_, unlock, err := l.Cluster.Lock(t.Context(), "update", nodes.LockRequest{For: "rolling-update"})
		if err != nil {
			t.Fatal(err)
		}
		unlock()
	}
}
