package dashboards

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoTileIsGreenBesideAClusterThatDoesNotAnswer(t *testing.T) {
	t.Run("scraped", func(t *testing.T) { checkNoTileIsGreen(t, "0+0x100") })
	t.Run("in a remote store", func(t *testing.T) { checkNoTileIsGreen(t, "1 stale") })
}

func checkNoTileIsGreen(t *testing.T, up string) {
	t.Helper()
	w := readWalk(t)
	inputs := []input{{`up{cluster="dead",job="proxmox",instance="pve9:9921"}`, up}}
	for _, in := range w.inputs() {
		if strings.Contains(in.Series, `cluster="`+oneCopy+`"`) {
			inputs = append(inputs, in)
		}
	}
	var tests []exprTest
	for _, d := range All() {
		for _, p := range d.Panels() {
			if p.Kind != Tile {
				continue
			}
			both := ofAll(p.Queries[0].Expr)
			healthy := at(w.states[0].step)
			if len(p.Steps) > 0 {
				tests = append(tests, exprTest{Expr: fmt.Sprintf("(%s) >= 0 < %g", both, p.Steps[0].From), At: healthy})
			}
			for _, word := range p.Words {
				if word.Colour == green {
					tests = append(tests, exprTest{Expr: fmt.Sprintf("(%s) == %d", both, word.Value), At: healthy})
				}
			}
		}
	}
	promtool(t, inputs, tests)
}

// A store can keep fewer samples than the rules write.
func TestPastProblemsDependOnTimeAndNotOnSamples(t *testing.T) {
	var inputs []input
	var tests []exprTest
	for cluster, per15s := range map[string]string{"dense": "1 1 1 1 1 ", "sparse": "1 _ _ _ _ "} {
		inputs = append(inputs,
			input{`quorate:cluster_quorate{cluster="` + cluster + `"}`, strings.Repeat(per15s, 8) + "1"},
			input{`quorate:problem{cluster="` + cluster + `",what="long"}`, strings.Repeat(per15s, 4) + "stale"},
			input{`quorate:problem{cluster="` + cluster + `",what="short"}`, strings.Repeat(per15s, 2) + "stale"},
		)
		expr := "group by (what) (" + of(pastTable().Queries[0].Expr, cluster) + ")"
		tests = append(tests, exprTest{Expr: expr, At: "100s", Samples: []sample{{`{what="long"}`, 1}}})
	}
	promtool(t, inputs, tests)
}
