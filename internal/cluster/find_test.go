package cluster

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestFindSkipsANodeOfAnotherCluster(t *testing.T) {
	clusters := map[string]string{"a": "production", "b": "lab"}
	f := Find(t.Context(), "lab", []string{"a", "b"}, func(_ context.Context, node string) (pve.Members, error) {
		return pve.Members{Name: clusters[node], Quorate: true}, nil
	})
	if f.Quorate.Node != "b" || len(f.Others) != 1 || f.Others[0].Node != "a" {
		t.Errorf("got %+v, want b with quorum, and a in another cluster", f)
	}
}
