package forecast

import (
	"math"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func fills(l *crush.Layout) map[string]float64 {
	all := map[string]float64{}
	for _, r := range WorstRebuilds(l) {
		all[r.Class+" "+r.Loss] = r.Fill
	}
	return all
}

func TestUpToWhichUseARebuildFits(t *testing.T) {
	for _, tt := range []struct {
		perHost   []int
		osd, host float64 // 0: nothing is rebuilt
	}{
		{[]int{1, 1, 1}, 0, 0},
		{[]int{2, 2, 2}, 0.45, 0},
		{[]int{3, 3, 3}, 0.6, 0},
		{[]int{4, 4, 4}, 0.675, 0},
		{[]int{1, 1, 1, 1}, 0.675, 0.675},
		{[]int{2, 2, 2, 2, 2}, 0.81, 0.72},
		{[]int{2, 2, 2, 1}, 0.771, 0.386}, // with three hosts left, the small one gets a copy of all data
	} {
		var l crush.Layout
		clustertest.AddOSDs(&l, "ssd", 0.3, tt.perHost...)
		for loss, want := range map[string]float64{"ssd osd": tt.osd, "ssd host": tt.host} {
			got := 0.0
			if fill := fills(&l)[loss]; fill > 0 {
				got = 0.3 * 0.9 / fill
			}
			if math.Abs(got-want) > 0.002 {
				t.Errorf("%v, %s: fits up to %.3f, want %.3f", tt.perHost, loss, got, want)
			}
		}
	}
}

func TestCopiesOnOneHost(t *testing.T) {
	for name, tt := range map[string]struct {
		rule []crush.Step
		want string
	}{
		"hosts":                  {clustertest.RuleOf("default", "host", 0), ""},
		"OSDs":                   {clustertest.RuleOf("default", "osd", 0), "pve1"},
		"one OSD of a class":     {clustertest.RuleOf("default~ssd", "osd", 0), ""},
		"a choice of each class": {append(clustertest.RuleOf("default~ssd", "host", 1), clustertest.RuleOf("default~hdd", "host", -1)...), "pve1"},
	} {
		var l crush.Layout
		clustertest.AddOSDs(&l, "ssd", 0.1, 1, 1, 1)
		clustertest.AddOSDs(&l, "hdd", 0.1, 2, 2, 2)
		if got := hostWithTwoCopies(&l, crush.Pool{Parts: crush.Parts(tt.rule, 3)}); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
