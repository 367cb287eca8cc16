package cluster

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/crush"
)

func ruleOf(item, domain string, num int) []crush.Step {
	return []crush.Step{{Op: "take", Item: item}, {Op: "chooseleaf_firstn", Num: num, Type: domain}, {Op: "emit"}}
}

// addOSDs adds OSDs of 1 TB to each of some hosts, and a pool with three copies on them.
func addOSDs(l *crush.Layout, class string, fill float64, perHost ...int) {
	l.BackfillFull = 0.9
	pool := crush.Pool{Name: class, Parts: crush.Parts(ruleOf("default~"+class, "host", 0), 3)}
	for host, n := range perHost {
		for range n {
			buckets := []crush.Bucket{{Type: "host", Name: fmt.Sprint("pve", host+1)}, {Type: "root", Name: "default"}}
			l.OSDs = append(l.OSDs, crush.OSD{ID: len(l.OSDs), Class: class, Buckets: buckets, Up: true, Weight: 1, Size: 1e12, Used: fill * 1e12})
			pool.Used += fill * 1e12
		}
	}
	l.Pools = append(l.Pools, pool)
}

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
		addOSDs(&l, "ssd", 0.3, tt.perHost...)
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

func TestEachDeviceClassNeedsItsOwnRoom(t *testing.T) {
	var l crush.Layout
	addOSDs(&l, "ssd", 0.5, 2, 2, 2)
	addOSDs(&l, "hdd", 0.1, 4, 4, 4)
	s := healthy()
	s.Ceph.SetLayout(&l)
	got, _ := Sentences(s.Verdict().Risks)
	if want := "Ceph cannot rebuild the copies of an OSD: OSDs of class ssd would be 100 % full, and it stops at 90 %"; !slices.Equal(got, []string{want}) {
		t.Errorf("got %q", got)
	}
}

func TestCopiesOnOneHost(t *testing.T) {
	for name, tt := range map[string]struct {
		rule []crush.Step
		want string
	}{
		"hosts":                  {ruleOf("default", "host", 0), ""},
		"OSDs":                   {ruleOf("default", "osd", 0), "pve1"},
		"one OSD of a class":     {ruleOf("default~ssd", "osd", 0), ""},
		"a choice of each class": {append(ruleOf("default~ssd", "host", 1), ruleOf("default~hdd", "host", -1)...), "pve1"},
	} {
		var l crush.Layout
		addOSDs(&l, "ssd", 0.1, 1, 1, 1)
		addOSDs(&l, "hdd", 0.1, 2, 2, 2)
		if got := hostWithTwoCopies(&l, crush.Pool{Parts: crush.Parts(tt.rule, 3)}); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
