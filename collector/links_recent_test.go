package collector

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestRecentProbesHaveOnlyTheLastMinute(t *testing.T) {
	start := time.Now()
	m := NewLinkMeter()
	for range 100 {
		m.Lost("pve2", 1)
	}
	for range 56 {
		m.RTT("pve2", 1, time.Millisecond)
	}
	m.RTT("pve2", 1, time.Second)
	m.Lost("pve3", 1)
	m.Forget("pve3", 1)
	want := cluster.LinkProbes{Sent: 60, Lost: 3, RTT: time.Millisecond}
	if got := m.recent.summary(start); len(got) != 1 || got[cluster.Link{Peer: "pve2", Number: "1"}] != want {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := m.recent.summary(time.Now().Add(2 * time.Minute)); len(got) != 0 {
		t.Errorf("old probes are shown: %v", got)
	}
}
