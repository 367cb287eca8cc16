package rulegen

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// A query is made of parts whose results are known.
func TestReplaceSelectorsFindsOnlySelectors(t *testing.T) {
	parts := [][2]string{
		{`up`, `<up false false>`},
		{`pve_up{id=~"a{2}|up"} offset 1m`, `<pve_up{id=~"a{2}|up"} false true> offset 1m`},
		{`max_over_time(a:b[15m:1m])`, `max_over_time(<a:b true true>[15m:1m])`},
		{`max by (ceph_daemon, node_id) (ceph_daemon:up:max)`, `max by (ceph_daemon, node_id) (<ceph_daemon:up:max true false>)`},
		{`f("vm:up", $node_x)`, `f("vm:up", $node_x)`},
		{"1 # up, a:b\n", "1 # up, a:b\n"},
	}
	describe := func(s Selector) string { return fmt.Sprintf("<%s %t %t>", s, s.IsRecord(), s.ReadsPast) }

	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var given, want []string
		for range 1 + random.IntN(5) {
			part := parts[random.IntN(len(parts))]
			given, want = append(given, part[0]), append(want, part[1])
		}
		between := []string{" or ", "/", "\n"}[random.IntN(3)]
		if got := ReplaceSelectors(strings.Join(given, between), describe); got != strings.Join(want, between) {
			t.Fatalf("%s\nbecomes\n%s", strings.Join(given, between), got)
		}
	}
}
