package promql

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
)

// compareWithParser checks that Selectors finds the same metrics and matchers as Prometheus, at the same places.
func compareWithParser(t *testing.T, expr string) {
	t.Helper()
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		t.Fatalf("%q: %v", expr, err)
	}

	var got, want []string
	parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
		if s, ok := n.(*parser.VectorSelector); ok {
			for _, m := range s.LabelMatchers {
				want = append(want, fmt.Sprint(s.PosRange.Start, m.Name, m.Type.String(), m.Value))
			}
		}
		return nil
	})
	for _, s := range Selectors(expr) {
		if s.Metric() != "" {
			got = append(got, fmt.Sprint(s.start, "__name__=", s.Metric()))
		}
		for _, m := range Matchers(s.Matchers) {
			if !m.IsName() {
				got = append(got, fmt.Sprint(s.start, m.Label, m.Operator, m.Value))
			}
		}
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Fatalf("%q:\n got %q\nwant %q", expr, got, want)
	}
}

func TestTheShippedRulesAreReadAsByPrometheus(t *testing.T) {
	groups, err := alerts.Load(alerts.Rules())
	if err != nil || len(groups) == 0 {
		t.Fatal(len(groups), err)
	}
	for _, g := range groups {
		for _, r := range g.Rules {
			compareWithParser(t, r.Expr)
		}
	}
}

// randomVector returns a valid expression for an instant vector.
func randomVector(random *rand.Rand, depth int) string {
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	gap := func() string { return pick("", " ", "\n\t", " # it's {up) ]\n", "#\"\r") }
	literal := func() string {
		return pick(`"up"`, `'a\'"}'`, "`\\d#\\\\`", `""`, `'\\.'`, `"ä\u00e4\xc3\xa4[a]"`, `"job='x'"`)
	}

	if depth == 0 {
		matcher := pick("job", `"a.b"`, "on") + gap() + pick("=", "!=", "=~", "!~") + gap() + literal() + gap()
		name := pick("up", "a:b", ":c", "only", "bytes", "rate", "e5")
		selector := pick(name, name+gap()+"{"+matcher+pick("", ",")+"}", `{"up",`+matcher+"}", "{"+matcher+`,__name__=~"u."}`)
		return pick(selector, selector+" OFFSET 1h30m", selector+" @ start()", "rate("+selector+gap()+"[5m])")
	}

	a, b := randomVector(random, depth-1), randomVector(random, random.IntN(depth))
	labels := gap() + "(up," + gap() + `"x)")`
	return pick(
		a+pick("%", "-", " or ", " UNLESS ", " atan2 ", ">=bool ", "/on"+labels, "*ignoring(a) group_left"+labels)+gap()+b,
		a+" * on() group_right abs("+b+")",
		"("+a+pick("*1e-3", ">0x1F", "<Inf", "!=NaN", "+.5e3", "^1.e3")+")",
		"sum "+pick("by", "WITHOUT")+labels+"("+a+")",
		"max"+gap()+"("+a+")by"+labels,
		"max_over_time(("+a+")"+pick("[1h:]", "[1d:5m]", "[1h:5m # ] up\n]")+")",
		"label_join("+a+`,"a",`+literal()+",`\\`)",
	)
}

func TestRandomExpressionsAreReadAsByPrometheus(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		compareWithParser(t, randomVector(random, random.IntN(4)))
	}
}

func TestDamagedExpressionsLoseNoText(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		a, b := randomVector(random, 1), randomVector(random, 1)
		expr := a[random.IntN(len(a)):] + b[:random.IntN(len(b))]

		var joined strings.Builder
		for token := range Tokens(expr) {
			joined.WriteString(token.Text)
		}
		if replaced := ReplaceSelectors(expr, func(s Selector) string { return s.Text }); joined.String() != expr || replaced != expr {
			t.Fatalf("%q became %q and %q", expr, &joined, replaced)
		}
		for _, m := range Matchers(expr) {
			if !strings.HasSuffix(expr[m.Start:m.End], m.Literal) {
				t.Fatalf("%q has the matcher %+v", expr, m)
			}
		}
	}
}

func TestVariablesAndVerbsAreNoMetrics(t *testing.T) {
	const expr = `$listed(a{CLUSTER, node=%[1]q}[$__range]) > $up or b{id="${id}"} offset 1m or c`
	const want = `$listed(<a 0>[$__range]) > $up or <b 1> offset 1m or <c 0>`
	got := ReplaceSelectors(expr, func(s Selector) string {
		return fmt.Sprintf("<%s %d>", s.Name, len(Matchers(s.Matchers)))
	})
	if got != want {
		t.Errorf("got %s", got)
	}
}
