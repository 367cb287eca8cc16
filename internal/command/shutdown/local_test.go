package shutdown

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A withoutSSH has a node that answers only through its API.
type withoutSSH struct {
	nodes.Set
	node string
}

func (s withoutSSH) Shell(node string) nodes.Shell {
	if node != s.node {
		return s.Set.Shell(node)
	}
	return shellFunc(func(context.Context, nodes.Command) (nodes.Output, error) {
		return nodes.Output{}, &nodes.LostError{Node: node, What: "connect", Err: errors.New("connection refused")}
	})
}

func TestWorkerPreparesItsNodeWithoutSSH(t *testing.T) {
	testkit.Slow(t)
	l := newBootLab(t, pvesim.V93)
	local := l.Cluster.Nodes.Shell("pve3")
	l.Cluster.Nodes = withoutSSH{l.Cluster.Nodes, "pve3"}
	l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve3", StayOn: true, Local: local})
	l.command(3, "systemctl poweroff", "") // as the script for NUT does
	l.awaitOff()
	l.boot()
	l.asBefore()
}

func TestProcessThatIsNotTheWorkerPreparesItsNodeWithoutSSH(t *testing.T) {
	l := newBootLab(t, pvesim.V93)
	s := newSession(l.Cluster, "shutdown", "pve3")
	s.local = l.Cluster.Nodes.Shell("pve3")
	prepared := func() bool {
		s.newShutdownRun(request{}).prepareHere(t.Context())
		_, _, there := l.Fake.FileOf(3, startDropIn)
		return there
	}
	if prepared() {
		t.Error("pve3 is prepared without a state, so nothing would start its guests")
	}
	l.command(1, "tee "+stateFile, `{"began":"2026-01-01T00:00:40Z","nodes":["pve1","pve2","pve3"]}`)
	if !prepared() {
		t.Error("pve3 is not prepared")
	}
	l.command(3, "tee "+nodeStateFile, `{"began":"2026-01-01T00:00:40Z"}`)
	prepared()
	l.Fake.Inject(pvesim.Rule{Command: "cat " + startDropIn, Node: 3, Times: 1, Status: 1, Reason: "Input/output error"})
	prepared()
	if _, _, there := l.Fake.FileOf(3, nodeStateFile); !there {
		t.Error("pve3 has lost the state that it got before its SSH failed")
	}
}
