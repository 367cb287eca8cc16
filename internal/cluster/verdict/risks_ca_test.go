package verdict

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestTheEndOfTheTrustedCAIsNotThatOfTheNode(t *testing.T) {
	s := named()
	s.Headroom = cluster.Headroom{CertificateEnds: map[string]time.Time{"pve1": s.At.Add(120 * time.Hour)}, CAEndsFirst: map[string]bool{"pve1": true}}
	const want = "the exporter's CA certificate for pve1 expires in 5d 0h"
	if risks := Of(s).Risks; !slices.ContainsFunc(risks, func(p cluster.Problem) bool { return p.Text == want }) {
		t.Errorf("got %v, want %q", risks, want)
	}
}
