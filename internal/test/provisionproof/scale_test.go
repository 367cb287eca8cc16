package provisionproof

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// big gives the home lab more nodes and disks.
func big(t *testing.T, nodes, disks int) *spec.Cluster {
	t.Helper()
	c, err := Homelab("../../..", pvesim.V93)
	if err != nil {
		t.Fatal(err)
	}
	c.Spec.Nodes = nil
	for i := range nodes {
		n := spec.Node{Name: fmt.Sprintf("pve%d", i+1), Management: netip.AddrFrom4([4]byte{10, 0, 10, byte(11 + i)})}
		n.NICs = map[string]spec.NIC{
			"mgmt":    {Address: n.Management, Port: "eno1"},
			"storage": {Address: netip.AddrFrom4([4]byte{10, 0, 100, byte(11 + i)}), Port: "eno2"},
		}
		for d := range disks {
			n.OSDs = append(n.OSDs, spec.OSD{Dev: fmt.Sprintf("/dev/sd%c", 'b'+d)})
		}
		c.Spec.Nodes = append(c.Spec.Nodes, n)
	}
	return c
}

// inFlight counts writes that are under way at the same time.
type inFlight struct {
	mu        sync.Mutex
	now, most int
}

func (f *inFlight) add(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.now += n
	f.most = max(f.most, f.now)
}

type bounded struct {
	nodes.Set
	flight *inFlight
}

func (b bounded) API(node string) pve.API { return boundedAPI{b.Set.API(node), b.flight} }

type boundedAPI struct {
	pve.API
	flight *inFlight
}

func (b boundedAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if method != "GET" {
		b.flight.add(1)
		defer b.flight.add(-1)
	}
	return b.API.Do(ctx, method, path, p, out)
}

// In the release check, the cluster has 20 nodes with 10 disks each.
func TestALargeClusterIsBuilt(t *testing.T) {
	testkit.Slow(t)
	count, disks := 8, 3
	if testkit.InReleaseCheck() {
		count, disks = 20, 10
	}
	w, err := NewWorld(big(t, count, disks), pvesim.V93)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	w.Parallel = 8
	began := time.Now()
	p, err := w.Plan(t.Context())
	planned := time.Since(began)
	if err != nil || p.Blocked() != nil {
		t.Fatal(err, p.Blocked())
	}
	flight := &inFlight{}
	w.Change = func(e *steps.Env) { e.Nodes = bounded{e.Nodes, flight} }
	began = time.Now()
	run := apply(t, w)
	w.Change = nil
	if flight.most > w.Parallel || flight.most < 2 {
		t.Errorf("up to %d changes at the same time, want several and at most %d", flight.most, w.Parallel)
	}
	t.Logf("planned %d changes in %s; applied in %s (%s of the cluster's time) with %d requests",
		p.Writes(), planned.Round(time.Millisecond), time.Since(began).Round(time.Millisecond), run.Result.Took, run.Requests)
	if second := apply(t, w); second.Writes > 0 {
		t.Errorf("a second apply made %d writes", second.Writes)
	}
	osds := 0
	for _, c := range p.Steps {
		if c.ID == "ceph-osds" {
			osds = len(c.Changes)
		}
	}
	if osds != count*disks {
		t.Errorf("%d OSDs planned, want %d", osds, count*disks)
	}
}
