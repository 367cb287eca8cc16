package ceph

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

// crushWith returns a CRUSH map with the hosts pve1 and pve2, and the rule "tested".
func crushWith(steps ...string) string {
	return "# types\ntype 0 osd\ntype 1 host\n\nhost pve1 {\n\tid -3\n}\nhost pve2 {\n\tid -5\n}\n\n" +
		"rule first {\n\tstep take default\n\tstep chooseleaf firstn 0 type host\n\tstep emit\n}\n" +
		"rule tested {\n\ttype replicated\n\tstep " + strings.Join(steps, "\n\tstep ") + "\n}\n"
}

func TestOnlyARuleThatChoosesHostsSpreadsTheCopies(t *testing.T) {
	for steps, want := range map[string]bool{
		"take default class ssd; chooseleaf firstn 0 type host; emit":                              true,
		"set_chooseleaf_tries 5; take default; chooseleaf indep 0 type rack; emit":                 true,
		"take default; choose firstn 2 type datacenter; chooseleaf firstn 2 type host; emit":       true,
		"take default; choose firstn 0 type osd; emit":                                             false,
		"take default; chooseleaf firstn 0 type osd; emit":                                         false,
		"take default; choose indep 3 type host; chooseleaf indep 2 type osd; emit":                false,
		"take a; chooseleaf firstn 1 type host; emit; take b; chooseleaf firstn 0 type host; emit": false,
		"take default; emit": false,
	} {
		if got := parsePlacement(crushWith(strings.Split(steps, "; ")...)).spreads["tested"]; got != want {
			t.Errorf("%s: got %t", steps, got)
		}
	}
}

func TestNoPartOfARuleForOSDsSpreadsTheCopies(t *testing.T) {
	text := crushWith("take default", "chooseleaf firstn 0 type osd", "emit")
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		begin := random.IntN(len(text))
		part := text[begin : begin+random.IntN(len(text)-begin+1)]
		if parsePlacement(part).spreads["tested"] {
			t.Fatalf("the rule spreads in %q", part)
		}
	}
}

func TestAPoolWithoutASpareCopyNeedsOnlyTheHostsOfItsClass(t *testing.T) {
	var pgs pve.CephPGMap
	if err := json.Unmarshal([]byte(`{"pgs_by_state":[{"state_name":"active+clean","count":1}]}`), &pgs); err != nil {
		t.Fatal(err)
	}

	lists := &apiLists{pools: []pve.Pool{{Rule: "first", Size: 3, MinSize: 2}, {Rule: "tested", Size: 1, MinSize: 1}}}
	for _, o := range []pve.OSD{
		{Node: "pve1", Class: "ssd", In: true, Up: true},
		{Node: "pve1", Class: "hdd", In: true, Up: true},
		{Node: "pve2", Class: "hdd", In: true, Up: true},
		{Node: "pve2", Class: "ssd", Up: true},
	} {
		lists.tree.OSDs = append(lists.tree.OSDs, pve.OSDReport{OSD: o})
	}

	for take, want := range map[string]string{
		"take default":           "map[pve1:true pve2:true]",
		"take default class ssd": "map[pve1:true]",
		"take room1":             "map[]",
	} {
		p := parsePlacement(crushWith(take, "chooseleaf firstn 0 type host", "emit"))
		if got := fmt.Sprint(p.hostsNeeded(pgs, lists)); got != want {
			t.Errorf("%s: got %s, want %s", take, got, want)
		}
	}
}

func TestTheAPIShowsTheNeededHostsOnlyIfAllCopiesAreInPlace(t *testing.T) {
	p := parsePlacement(crushWith("take default", "choose firstn 0 type osd", "emit"))
	const unknown, none = "map[]", "map[pve1:false pve2:false]"

	for name, tt := range map[string]struct {
		state, rule string
		size        int
		third       pve.OSD
		want        string
	}{
		"clean":             {state: "active+clean+scrubbing", rule: "first", size: 3, want: none},
		"no spare copy":     {state: "active+clean", rule: "first", size: 2, want: "map[pve1:true pve2:true]"},
		"degraded":          {state: "active+undersized+degraded", rule: "first", size: 3, want: unknown},
		"remapped":          {state: "active+clean+remapped", rule: "first", size: 3, want: unknown},
		"stale":             {state: "stale+active+clean", rule: "first", size: 3, want: unknown},
		"a rule for OSDs":   {state: "active+clean", rule: "tested", size: 3, want: unknown},
		"a new rule":        {state: "active+clean", rule: "new", size: 3, want: unknown},
		"an OSD has failed": {state: "active+clean", rule: "first", size: 3, third: pve.OSD{Node: "pve2", In: true}, want: unknown},
		"a renamed bucket":  {state: "active+clean", rule: "first", size: 3, third: pve.OSD{Node: "pve3", In: true, Up: true}, want: none},
	} {
		var pgs pve.CephPGMap
		if err := json.Unmarshal(fmt.Appendf(nil, `{"pgs_by_state":[{"state_name":%q,"count":1}]}`, tt.state), &pgs); err != nil {
			t.Fatal(err)
		}

		lists := &apiLists{pools: []pve.Pool{{Rule: tt.rule, Size: tt.size, MinSize: 2}}}
		for _, o := range []pve.OSD{{Node: "pve1", In: true, Up: true}, {Node: "pve2", In: true, Up: true}, tt.third} {
			lists.tree.OSDs = append(lists.tree.OSDs, pve.OSDReport{OSD: o})
		}

		if got := fmt.Sprint(p.hostsNeeded(pgs, lists)); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
