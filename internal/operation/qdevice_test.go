package operation_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// Without SSH, the votes are estimated from the API, where each node shows only its own connection to the quorum device.
func TestEstimatedVotesHaveTheConnectionOfEachNodeToTheQuorumDevice(t *testing.T) {
	const lost = "quorum would be lost: 1 of 3 votes would remain, and 2 are needed; the quorum device does not vote for "
	const repair = "; check `corosync-qdevice-tool -s` there"
	for name, tt := range map[string]struct {
		harm func(*pvesim.Cluster)
		want map[string]string // the start of the reasons against the loss of a node
	}{
		"both are connected":    {func(*pvesim.Cluster) {}, nil},
		"the reader is cut off": {func(c *pvesim.Cluster) { c.CutQDevice(1) }, map[string]string{"pve2": lost + "pve1" + repair}},
		"the other is cut off":  {func(c *pvesim.Cluster) { c.CutQDevice(2) }, map[string]string{"pve1": lost + "pve2" + repair}},
		"both are cut off": {
			func(c *pvesim.Cluster) { c.CutQDevice(1); c.CutQDevice(2) },
			map[string]string{"pve1": lost + "pve2" + repair, "pve2": lost + "pve1" + repair},
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = o.Machines[:2] })
			for _, node := range l.Cluster.Names {
				if err := l.Cluster.Run(t.Context(), node, nodes.InstallPackages("corosync-qdevice")); err != nil {
					t.Fatal(err)
				}
			}
			if err := l.Cluster.Run(t.Context(), "pve1", nodes.Change("pvecm", "qdevice", "setup", "10.0.10.5")); err != nil {
				t.Fatal(err)
			}
			tt.harm(l.Fake)
			l.Fake.Advance(time.Minute)
			l.TimeOut("")

			s := l.State()
			if !s.Votes.Estimated || s.SourceNode != "pve1" {
				t.Fatalf("%s has read %+v", s.SourceNode, s.Votes)
			}
			for _, node := range l.Cluster.Names {
				got, err := l.Cluster.LossReasons(t.Context(), s, node)
				if want := tt.want[node]; err != nil || (len(got) == 0) != (want == "") || !strings.HasPrefix(got.String(), want) {
					t.Errorf("%s: got %q, %v; want %q", node, got, err, want)
				}
			}
		})
	}
}
