package provisionproof

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

func TestThePreflightPingsOnlyAddressesThatTheNodesHave(t *testing.T) {
	const management, storage = "10.0.10.", "10.0.20."
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	pings := func(network string) (count int) {
		check := func(ctx context.Context, s *provision.Session) (int, error) {
			_, err := s.Check(ctx)
			return 0, err
		}
		start(t.Context(), t, w, check, func(what string, _ bool) error {
			if strings.Contains(what, "ping ") && strings.Contains(what, network) {
				count++
			}
			return nil
		})
		return count
	}

	if pings(management) == 0 {
		t.Error("the management network of fresh nodes is not measured")
	}
	if n := pings(storage); n > 0 {
		t.Errorf("%d pings to addresses that fresh nodes do not have", n)
	}

	apply(t, w)
	if pings(storage) == 0 {
		t.Error("the storage network is not measured after apply")
	}
}

func TestApplySaysThatItChecksTheNodes(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	s, _, progress := newSession(t, w, provision.FormatText)
	s.Preflight = true
	s.Options.Target = []string{"hosts"}

	_, err := s.Apply(t.Context(), nil)
	if !strings.HasPrefix(progress.String(), "preflight: checking the nodes and their network\n") {
		t.Errorf("the progress is %q, and the error is %v", progress, err)
	}
}
