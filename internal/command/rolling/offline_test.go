package rolling

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func withFiveNodes(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 5) }

func TestRollingUpdateWaitsUntilCephHasNoticedALostNode(t *testing.T) {
	testkit.Slow(t)
	for _, accept := range [][]string{{"nodes"}, {"nodes", "offline-osds"}} {
		l := newRollingLab(t, pvesim.V93, withFiveNodes)
		l.SetOSDFlags("nodown")
		l.LoseNode(5)
		if err := l.Cluster.Nodes.API("pve1").Do(t.Context(), "PUT", "/cluster/ceph/flags/nodown", pve.Params{"value": false}, nil); err != nil {
			t.Fatal(err)
		}
		if !l.State().HasUnreachedOSD() {
			t.Fatal("Ceph has noticed the loss already")
		}
		_, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve2"}, Accept: accept})
		if _, refused := errors.AsType[*operation.RefusedError](err); !refused || !strings.Contains(err.Error(), "OSD_DOWN") {
			t.Errorf("with %q: got %v, want a refusal with OSD_DOWN", accept, err)
		}
	}
}

func TestRollingUpdateCountsOnOfflineOSDsOnlyIfAccepted(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93, withFiveNodes)
	for i := 1; i <= 4; i++ { // only corosync has lost pve5
		if err := l.Fake.SetMembership(i, []int{1, 2, 3, 4}, true); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Fake.SetMembership(5, []int{5}, false); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(5 * time.Minute)
	u := Update{Nodes: []string{"pve3"}, Accept: []string{"nodes"}}
	_, err := Run(t.Context(), l.Cluster, u)
	if _, refused := errors.AsType[*operation.RefusedError](err); !refused || !strings.Contains(err.Error(), "--accept offline-osds") {
		t.Fatalf("got %v, want a refusal that names the risk", err)
	}
	u.Accept = append(u.Accept, "offline-osds")
	if r, err := Run(t.Context(), l.Cluster, u); err != nil || len(r.Nodes) != 1 || r.Nodes[0].Skipped {
		t.Errorf("with the accepted risk: %+v, %v", r, err)
	}
}
