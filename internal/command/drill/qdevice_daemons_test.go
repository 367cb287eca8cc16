package drill

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) {
	lab.Setup()
	os.Exit(m.Run())
}

// awaitQuorum waits until a node has so many members and votes.
func awaitQuorum(t *testing.T, l *lab.Lab, node, members, votes int) {
	t.Helper()
	began := time.Now()
	what := fmt.Sprintf("pve%d to have %d members and %d votes", node, members, votes)
	poll := testkit.Poll{Every: time.Second, Limit: 2 * time.Minute}
	poll.Eventually(t, func() error {
		q, err := l.Quorum(t.Context(), node)
		if len(q.Members) != members || q.Total != votes || q.Quorate != (votes > 1) {
			return fmt.Errorf("waiting for %s: %+v %v", what, q, err)
		}
		return nil
	})
	t.Logf("waited %s for %s", time.Since(began).Round(time.Second), what)
}

// The faults are the firewall rules of the drills, on real corosync and qnetd. With a split, qnetd prefers pve1.
func TestLabQuorumDeviceVotesForTheOtherNode(t *testing.T) {
	l := lab.New(t, lab.Options{Nodes: 2, QDevice: true})
	for _, tt := range []struct {
		way         string
		cut         nodes.Command
		down, other int
	}{
		{WayIsolate, nodes.CutCorosync(), 1, 2},
		{WayIsolate, nodes.CutCorosync(), 2, 1},
		{WayDisconnect, nodes.Disconnect(), 1, 2},
		{WayDisconnect, nodes.Disconnect(), 2, 1},
	} {
		t.Run(fmt.Sprint(tt.way, " ", lab.NodeName(tt.down)), func(t *testing.T) {
			awaitQuorum(t, l, tt.down, 2, 3)
			awaitQuorum(t, l, tt.other, 2, 3)
			labShell{l, tt.down}.must(t, tt.cut)
			defer labShell{l, tt.down}.must(t, nodes.Change("nft", "flush", "ruleset"))
			awaitQuorum(t, l, tt.other, 1, 2)
			awaitQuorum(t, l, tt.down, 1, 1)
		})
	}
}
