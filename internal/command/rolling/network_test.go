package rolling

import (
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestANodeIsNotRebootedIntoAPendingNetwork(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	active, _, _ := l.Fake.FileOf(1, nodes.InterfacesFile)
	l.Fake.SetFile(1, nodes.PendingInterfacesFile, active+"\tmtu 1400\n")

	_, err := Run(t.Context(), l.Cluster, Update{})
	if operation.ExitCode(err, nil) != operation.ExitPreflight || len(l.changes()) > 0 {
		t.Fatalf("got %v, and changed %q", err, l.changes())
	}
	operatelab.WantWords(t, err.Error(), "pve1 has a pending network change", `vmbr0: adds "mtu 1400"`, "--accept pending-network")

	if _, err := Run(t.Context(), l.Cluster, Update{Accept: []string{"pending-network"}}); err != nil {
		t.Error(err)
	}
}
