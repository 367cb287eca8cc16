package nodefacts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheLoadOfANodeComesFromItsHistory(t *testing.T) {
	for version, pressures := range map[pvesim.Version]int{pvesim.V84: 0, pvesim.V92: 3} {
		s := newSite(t, pvesim.Options{Version: version})
		s.node.IsEndpoint = true
		s.play(2 * time.Minute)

		l := s.Loads()["pve2"]
		got := fmt.Sprintf("%.2f %.1f %.0f/%.0f %.0f %.0f", l.IOWait, l.Load1, l.SwapUsed/(1<<30), l.SwapSize/(1<<30), l.Received, l.Sent)
		want(t, "the load", got, "0.02 1.2 1/8 90000 70000")
		want(t, "pressures", len(l.Pressures), pressures)
	}
}
