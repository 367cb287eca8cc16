package drill

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheLossOfTheHAMasterIsExpectedToTakeLonger(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 5*time.Minute)
	master := w.State().HA.Master

	r, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: master, Way: WayPowerOff, VM: true, LoseGuests: true})
	if err != nil {
		t.Fatal(err)
	}
	if started := r.after(phaseStarted); started == nil || started.Duration() <= 180*time.Second {
		t.Fatalf("want a failover that takes longer than that of another node:\n%s", r.Text())
	}
	for _, p := range r.Phases {
		if p.Slow {
			t.Errorf("the row %s is marked as slow:\n%s", p.Name, r.Text())
		}
	}
	wantTexts(t, r.Text(), "expected for only a moment", "expected 170 to 240s, because the node was the HA master")
}

func TestTheTimeThatAPersonNeedsToPullThePlugIsNotMarkedAsSlow(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	clock := &faultClock{Clock: w.Cluster.Clock, fault: func() {
		if err := w.Fake.SetNodeDown(3, true); err != nil {
			t.Error(err)
		}
	}}
	w.Cluster.Clock = clock
	w.OnEvent("pull the power plug", func() { clock.left = 60 })

	r := w.runDrill(t, NodeDown{Way: WayManual})
	if offline := r.after(phaseOffline); offline == nil || offline.Duration() != 0 || r.after(phaseStarted) == nil {
		t.Fatalf("want a failover, counted from the loss of contact:\n%s", r.Text())
	}
	if text := r.Text(); strings.Contains(text, "slow") || strings.Contains(text, "expected about") {
		t.Errorf("the report judges the time until the loss of contact:\n%s", text)
	}
}

// hangingCeph is a set of nodes on which the read of Ceph's status fails after cephViewLimit, as long as hangs returns true.
type hangingCeph struct {
	nodes.Set
	fake  *pvesim.Cluster
	hangs func() bool
}

func (s hangingCeph) API(node string) pve.API { return hangingCephAPI{s.Set.API(node), s} }

type hangingCephAPI struct {
	pve.API
	set hangingCeph
}

func (a hangingCephAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if strings.HasSuffix(path, "/ceph/status") && a.set.hangs() {
		a.set.fake.Advance(cephViewLimit)
		return errors.New("got timeout")
	}
	return a.API.Do(ctx, method, path, p, out)
}

func TestTheWaitForCephIsNotAddedToTheTimeOfAPhase(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	var isDown bool
	var firstHangWithoutNode time.Time
	w.OnEvent("power off the node", func() { isDown = true })
	w.Cluster.Nodes = hangingCeph{Set: w.Cluster.Nodes, fake: w.Fake, hangs: func() bool {
		if !isDown || !firstHangWithoutNode.IsZero() {
			return false
		}
		if !w.Fake.Hears(1, 3) {
			firstHangWithoutNode = w.Fake.Now()
		}
		return true
	}}

	r := w.runDrill(t, NodeDown{Way: WayPowerOff})
	want := firstHangWithoutNode.Sub(r.At)
	if got := r.after(phaseOffline); got == nil || (got.Duration()-want).Abs() > time.Second {
		t.Errorf("offline after %v, want %s:\n%s", got, want, r.Text())
	}
}
