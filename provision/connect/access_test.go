package connect

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// On a real node, each start of Perl with the modules of Proxmox VE takes up to 2 s.
func TestASetupAndARemovalEachStartPerlOnce(t *testing.T) {
	w := newWorld(t)
	var mu sync.Mutex
	var started []string
	w.intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		mu.Lock()
		defer mu.Unlock()
		if program := c.Words[0]; program == "perl" || strings.HasPrefix(program, "pve") {
			started = append(started, program)
		}
		return simulate()
	}

	w.connect(w.host(1))
	w.wantWorking("pve", 3)
	w.remove("")
	if !slices.Equal(started, []string{"perl", "perl"}) {
		t.Errorf("the node has started %q", started)
	}
}

func TestARunUsesPveshIfRootCannotLogInToTheAPI(t *testing.T) {
	w := newWorld(t)
	w.clusters[0].Inject(pvesim.Rule{Path: pve.TicketPath, Status: 401, Reason: "authentication failure"})

	w.connect(w.host(1))
	w.wantWorking("pve", 3)
	wantText(t, w.output, "This run uses pvesh")
}

func TestTheLoginOfRootGoesOnlyToTheNodeOfTheSSHConnection(t *testing.T) {
	w := newWorld(t)
	other := w.addCluster(pvesim.Options{Nodes: 1})
	w.forwardedAPI = other.Node(1).Addr()

	w.connect(w.host(1))
	w.wantWorking("pve", 3)
	if calls := other.Calls(); len(calls) > 0 {
		t.Errorf("the other server got %v", calls)
	}
}
