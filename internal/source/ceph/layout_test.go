package ceph

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/crush"
)

func TestLayout(t *testing.T) {
	l, err := ReadLayout(healthy())
	if err != nil {
		t.Fatal(err)
	}
	if len(l.OSDs) == 0 || len(l.Pools) == 0 || l.BackfillFull < 0.89 || l.BackfillFull > 0.91 {
		t.Fatalf("got %+v", l)
	}
	hosts := crush.Part{Root: "default", Copies: 3, Domain: "host", PerDomain: 1, Leaf: "host"}
	if !slices.ContainsFunc(l.Pools, func(p crush.Pool) bool { return p.Used > 0 && slices.Equal(p.Parts, []crush.Part{hosts}) }) {
		t.Errorf("no pool has data and three copies on three hosts: %+v", l.Pools)
	}
	for _, o := range l.OSDs {
		if !hosts.Takes(o) || o.In("host") == "" || o.Used <= 0 || o.Used >= o.Size {
			t.Errorf("got %+v", o)
		}
	}
}

// Only the placement groups themselves show whether such a rule has put two copies on one host.
func TestARuleThatTakesTwiceSeparatesOnlyOSDs(t *testing.T) {
	part := []crush.Step{{Op: "take"}, {Op: "chooseleaf_firstn", Type: "host"}, {Op: "emit"}}
	if got := (rule{Steps: part}).domain(); got != hostDomain {
		t.Errorf("one take: got %s", got)
	}
	if got := (rule{Steps: slices.Concat(part, part)}).domain(); got != osdDomain {
		t.Errorf("two takes: got %s", got)
	}
}

func TestACrushTreeWithACycleIsAnError(t *testing.T) {
	for _, tt := range []struct {
		name, nodes string
		hasCycle    bool
	}{
		{"a bucket in itself", `{"id":-1,"children":[-1,0]},{"id":0}`, true},
		{"a root in its host", `{"id":-1,"children":[-2]},{"id":-2,"children":[0,-1]},{"id":0}`, true},
		{"a cycle in the first of two entries", `{"id":-1,"children":[-1]},{"id":-1}`, true},
		{"a host in two roots", `{"id":-1,"children":[-2]},{"id":-2,"children":[0]},{"id":0},{"id":-3,"children":[-2]},{"id":-2,"children":[0]}`, false},
	} {
		if err := Unmarshal([]byte(`{"nodes":[`+tt.nodes+`]}`), &bucketList{}); (err != nil) != tt.hasCycle {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
}
