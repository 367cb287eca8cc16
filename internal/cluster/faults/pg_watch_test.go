package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestPGsThatPeerAreBlockedOnlyWithoutProgress(t *testing.T) {
	type reading struct {
		total    int
		state    string // of two PGs
		isRaised bool   // PG_AVAILABILITY
	}
	clean, stuck := reading{128, "active+clean", false}, reading{128, "peering", true}
	var merge []reading
	for i := range 20 {
		merge = append(merge, reading{127 - i/3, "clean+premerge+peered", true})
	}

	const never = -1
	for name, tt := range map[string]struct {
		readings []reading // 15 s apart
		first    int       // the first one with blocked PGs
	}{
		"a merge":                {append([]reading{clean}, merge...), never},
		"one move after another": {slices.Repeat([]reading{clean, stuck, stuck, stuck}, 5), never},
		"a hang":                 {[]reading{clean, stuck, stuck, stuck, stuck}, 4},
		"a hang before a start":  {[]reading{stuck}, 0},
		"a hang without a check": {slices.Repeat([]reading{{128, "activating", false}}, 9), 8},
		"too few copies":         {[]reading{clean, {127, "undersized+peered", false}}, 1},
	} {
		var w PGWatch
		first := never
		for i, r := range tt.readings {
			c := &cluster.Ceph{PGs: r.total}
			c.CountPGs(r.state, 2)
			if r.isRaised {
				c.Checks = []cluster.Check{{Code: "PG_AVAILABILITY"}}
			}

			c.Progress = w.Observe(time.Unix(15*int64(i), 0), c)
			if c.BlockedPGs() > 0 && first == never {
				first = i
			}
		}
		if first != tt.first {
			t.Errorf("%s: PGs are blocked from reading %d on, want %d", name, first, tt.first)
		}
	}
}

func TestAMergeHidesNoHangOfManyPGs(t *testing.T) {
	var w PGWatch
	for i := range 6 {
		c := &cluster.Ceph{PGs: 512 - 2*i, Checks: []cluster.Check{{Code: "PG_AVAILABILITY"}}}
		if i > 0 {
			c.CountPGs("peering", 40)
		}

		c.Progress = w.Observe(time.Unix(15*int64(i), 0), c)
		if got, want := c.BlockedPGs() > 0, i >= 4; got != want {
			t.Errorf("reading %d: blocked is %t", i, got)
		}
	}
}

func TestASplitExplainsManyPGsThatPeer(t *testing.T) {
	var w PGWatch
	for i := range 12 {
		c := &cluster.Ceph{PGs: 512 + 128*i}
		c.CountPGs("peering", 128)
		c.CountPGs("unknown", 128)

		if got := w.Observe(time.Unix(15*int64(i), 0), c); i > 0 && got != cluster.PGsAdvance {
			t.Errorf("reading %d: got %d", i, got)
		}
	}
}

func TestTwoDistantReadingsShowNoStall(t *testing.T) {
	c := &cluster.Ceph{PGs: 128}
	c.CountPGs("peering", 2)

	var w PGWatch
	w.Observe(time.Unix(0, 0), c)
	if got := w.Observe(time.Unix(600, 0), c); got != cluster.PGProgressUnknown {
		t.Errorf("got %d", got)
	}
}

func TestAShortPauseBetweenTwoHangsIsNoProgress(t *testing.T) {
	const readings, want = ".xxxxx...xx..........xx", "....11...11............" // x if PGs peer, and 1 if they do not advance
	var w PGWatch
	got := ""
	for i, r := range readings {
		c := &cluster.Ceph{PGs: 128}
		if r == 'x' {
			c.CountPGs("peering", 2)
		}

		if w.Observe(time.Unix(15*int64(i), 0), c) == cluster.PGsAdvance {
			got += "."
		} else {
			got += "1"
		}
	}
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
