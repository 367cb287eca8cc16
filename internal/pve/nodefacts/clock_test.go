package nodefacts_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestOnlyTheNodeWithTheWrongClockIsBlamed(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	skews := map[string]time.Duration{"pve2": -10 * time.Minute}
	s.sim.SetClockSkew(2, skews["pve2"])
	nodes := []nodefacts.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3", Online: true}}

	for _, n := range nodes {
		now := func() time.Time { return s.sim.Now().Add(skews[n.Name]) }
		local := nodefacts.NewLocal(s.api, n.Name, func() bool { return true }, now, slog.New(slog.DiscardHandler))
		local.Services(nodes)
		local.Round(t.Context())

		off, isKnown := local.ClockError()
		want(t, "the clock of "+n.Name, fmt.Sprint(off.Round(time.Minute), isKnown), fmt.Sprint(skews[n.Name].Abs(), true))
	}
}

// Nothing shows which of two clocks is wrong. Of three, one answer is too few.
func TestTwoNodesBothReportThatTheirClocksDiffer(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetClockSkew(2, -10*time.Minute)
	two := []nodefacts.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}}

	local := nodefacts.NewLocal(s.api, "pve1", func() bool { return true }, s.sim.Now, slog.New(slog.DiscardHandler))
	local.Services(two)
	local.Round(t.Context())
	off, isKnown := local.ClockError()
	want(t, "with two nodes", fmt.Sprint(off.Round(time.Minute), isKnown), "10m0s true")

	local.Services(append(two, nodefacts.Node{Name: "pve3", Online: true}))
	_, isKnown = local.ClockError()
	want(t, "before the third is read", fmt.Sprint(isKnown), "false")
}
