package maintenance

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) enable(m Request) *Report {
	l.T.Helper()
	r, err := Enable(l.T.Context(), l.Cluster, m)
	if err != nil || !r.OK() {
		l.T.Fatalf("enable: %v, %+v", err, r)
	}
	return r
}

func (l *lab) disable(m Request) *Report {
	l.T.Helper()
	r, err := Disable(l.T.Context(), l.Cluster, m)
	if err != nil || !r.OK() {
		l.T.Fatalf("disable: %v, %+v", err, r)
	}
	return r
}

func (l *lab) wantFlags(want ...string) {
	l.T.Helper()
	var got []string
	for _, f := range l.State().Ceph.AllFlags() {
		got = append(got, f.String())
	}
	if !slices.Equal(got, want) {
		l.T.Errorf("the OSD flags are %q, want %q", got, want)
	}
}

func TestCephKeepsTheOSDsOfANodeInMaintenanceIn(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	m := Request{Node: "pve2"}
	operatelab.WantWords(t, l.enable(m).Text(), "the OSD flag noout is set for pve2")
	l.wantFlags("noout for pve2")
	r, err := status.Read(t.Context(), l.Cluster)
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, r.Text(), "noout for pve2")

	l.LoseNode(2)
	l.Fake.Advance(30 * time.Minute)
	if c := l.State().Ceph; c.In != c.Num {
		t.Errorf("%d of %d OSDs are in", c.In, c.Num)
	}

	if err := l.Fake.SetNodeDown(2, false); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(2 * time.Minute)
	l.Restart()
	l.disable(m)
	l.wantFlags()
	l.WantNoSavedState()
}

func TestTheFlagNooutOfAPersonStays(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Fake.RunCommand(1, "ceph osd set-group noout pve2", "")
	l.enable(Request{Node: "pve2"})
	l.disable(Request{Node: "pve2"})
	l.wantFlags("noout for pve2")
}

func TestTheFlagNooutEndsWithTheMaintenanceOfAnOfflineNode(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.enable(Request{Node: "pve2"})
	l.LoseNode(2)
	l.disable(Request{Node: "pve2", Force: true})
	l.wantFlags()
}

func TestTheFlagNooutOfOneMaintenanceDoesNotRefuseAnother(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.enable(Request{Node: "pve2"})
	l.enable(Request{Node: "pve1", Accept: []string{cluster.AcceptNodes}})
	l.disable(Request{Node: "pve2"})
	l.wantFlags("noout for pve1")
}

func TestOSDsOutsideTheBucketOfTheirHostGetTheFlagThemselves(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Command: "set-group noout pve2", Status: 22, Reason: "Error EINVAL: unable to parse osd id or crush node"})
	l.enable(Request{Node: "pve2"})
	l.wantFlags("noout for osd.2", "noout for osd.3")
	l.disable(Request{Node: "pve2"})
	l.wantFlags()
	l.WantNoSavedState()
}
