package provisionproof

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/steps"
)

// movingSet calls move before each request for the configuration of VM 100.
type movingSet struct {
	nodes.Set
	move func()
}

type movingAPI struct {
	pve.API
	move func()
}

func (s movingSet) API(node string) pve.API { return movingAPI{s.Set.API(node), s.move} }

func (a movingAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if strings.Contains(path, "/qemu/100/config") {
		a.move()
	}
	return a.API.Do(ctx, method, path, p, out)
}

func TestPlanFindsAVMWhoseMigrationEndsMeanwhile(t *testing.T) {
	file, err := Homelab("../../..", pvesim.V93)
	if err != nil {
		t.Fatal(err)
	}
	w, err := NewWorld(file, pvesim.V93, func(o *pvesim.Options) { o.Real = 0 })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	move := sync.OnceFunc(func() {
		if err := w.Fake.MoveGuest(100, 2); err != nil {
			t.Error(err)
		}
	})
	w.Change = func(e *steps.Env) { e.Nodes = movingSet{e.Nodes, move} }
	p, err := w.Plan(t.Context())
	if err != nil || p.Blocked() != nil || p.Writes() > 0 {
		t.Errorf("plan: %v, %+v; want no changes", err, p)
	}
	if node, _ := w.Fake.GuestNode(100); node != "pve2" {
		t.Errorf("VM 100 is on %s, so it did not move during the plan", node)
	}
}
