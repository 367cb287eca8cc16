package acceptance

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
)

// lookback is how old the sample of a selector without a range can be.
const lookback = 5 * time.Minute

// A pagerRule is a rule in the files of an installed pager.
type pagerRule struct {
	Record, Alert, Expr string
	Labels              map[string]string

	group    string
	interval time.Duration
	reads    []ruleInput
}

func (r *pagerRule) name() string { return cmp.Or(r.Record, r.Alert) }

// A ruleInput is a selector of a rule.
type ruleInput struct {
	matchers []*labels.Matcher
	reach    time.Duration // how far back it reads
}

// selectsName reports whether a selector can select series of a metric.
func selectsName(matchers []*labels.Matcher, name string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name == model.MetricNameLabel && !m.Matches(name) })
}

// reach returns how far back the rule reads a metric, or 0.
func (r *pagerRule) reach(name string) (longest time.Duration) {
	for _, input := range r.reads {
		if selectsName(input.matchers, name) {
			longest = max(longest, input.reach)
		}
	}
	return longest
}

func inputsOf(expr string) (all []ruleInput, _ error) {
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		return nil, err
	}

	parser.Inspect(tree, func(n parser.Node, path []parser.Node) error {
		selector, is := n.(*parser.VectorSelector)
		if !is {
			return nil
		}

		own, around := lookback, selector.OriginalOffset
		for _, parent := range path {
			switch p := parent.(type) {
			case *parser.MatrixSelector:
				own = p.Range
			case *parser.SubqueryExpr:
				around += p.Range + p.OriginalOffset
			}
		}
		all = append(all, ruleInput{selector.LabelMatchers, own + around})
		return nil
	})
	return all, nil
}

func TestTheBenchKnowsHowFarBackARuleReads(t *testing.T) {
	for expr, want := range map[string]time.Duration{
		`y`:                                   0,
		`x`:                                   5 * time.Minute,
		`{__name__=~"x|y"} offset 1h`:         65 * time.Minute,
		`x or last_over_time(x[6d22h])`:       166 * time.Hour,
		`rate(y[1d]) + rate(x[1h] offset 2h)`: 3 * time.Hour,
		`max_over_time(rate(x[1h])[1d:] offset 1d)`: 49 * time.Hour,
	} {
		reads, err := inputsOf(expr)
		if got := (&pagerRule{reads: reads}).reach("x"); got != want || err != nil {
			t.Errorf("%s reads %s of x, want %s; error: %v", expr, got, want, err)
		}
	}
}

func (p installedPager) rulesDir() string { return p.root + pager.Dir + "/rules" }

// ruleFiles returns the content of the rule files, by path.
func (p installedPager) ruleFiles(t *testing.T) map[string][]byte {
	paths, err := filepath.Glob(p.rulesDir() + "/*.yaml")
	if len(paths) == 0 {
		t.Fatalf("%s has no rule files; error: %v", p.rulesDir(), err)
	}

	files := map[string][]byte{}
	for _, path := range paths {
		if files[path], err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func (p installedPager) readRules(t *testing.T) []*pagerRule {
	return parseRuleFiles(t, p.ruleFiles(t))
}

// parseRuleFiles takes the content of rule files, by path.
func parseRuleFiles(t *testing.T, files map[string][]byte) (all []*pagerRule) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
		var file struct {
			Groups []struct {
				Name     string
				Interval model.Duration
				Rules    []*pagerRule
			}
		}
		err := yaml.Unmarshal(files[path], &file)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}

		for _, g := range file.Groups {
			for _, r := range g.Rules {
				r.group = g.Name
				r.interval = cmp.Or(time.Duration(g.Interval), scrapeInterval)
				if r.reads, err = inputsOf(r.Expr); err != nil {
					t.Fatalf("%s: %s: %v", path, r.name(), err)
				}
				all = append(all, r)
			}
		}
	}
	return all
}

// isSlow reports whether the number of a group's evaluations in a minute depends on the minute.
func isSlow(interval time.Duration) bool { return time.Minute%interval != 0 }

// setSlowGroups gives the slow groups another interval.
func (p installedPager) setSlowGroups(t *testing.T, interval model.Duration) {
	for path, text := range p.ruleFiles(t) {
		var file struct{ Groups []map[string]yaml.Node }
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatalf("%s: %v", path, err)
		}

		for _, g := range file.Groups {
			if own, err := model.ParseDuration(g["interval"].Value); err == nil && isSlow(time.Duration(own)) {
				g["interval"] = yaml.Node{Kind: yaml.ScalarNode, Value: interval.String()}
			}
		}

		text, err := yaml.Marshal(file)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// A ruleCost has the cores that a rule needs at its interval, for each of some trials.
type ruleCost struct {
	*pagerRule
	trials []float64
}

func (c ruleCost) mean() (cores float64) {
	for _, trial := range c.trials {
		cores += trial / float64(len(c.trials))
	}
	return cores
}

// median omits most of the garbage collection, which a rule can have caused for another one.
func (c ruleCost) median() float64 { return slices.Sorted(slices.Values(c.trials))[len(c.trials)/2] }

// queryRules sends each rule as a query to a Prometheus that does nothing else. The request and its response count too.
func (p installedPager) queryRules(t *testing.T, prometheus *unitRun, rules []*pagerRule, at time.Time) []ruleCost {
	const trials = 3
	client := &http.Client{Transport: &http.Transport{DisableCompression: true}, Timeout: time.Minute}
	defer client.CloseIdleConnections()

	costs := make([]ruleCost, len(rules))
	for range trials {
		for i, r := range rules {
			cpu := meterCPU(t, []int{prometheus.cmd.Process.Pid})
			response, err := client.PostForm(p.prometheus()+"/api/v1/query", url.Values{"query": {r.Expr}, "time": {at.Format(time.RFC3339Nano)}})
			if err != nil {
				t.Fatalf("%s: %v", r.name(), err)
			}
			body, err := io.ReadAll(response.Body)
			_ = response.Body.Close() // it was only read
			if err != nil || response.StatusCode != http.StatusOK {
				t.Fatalf("%s: %.500s; error: %v", r.name(), body, err)
			}
			costs[i] = ruleCost{r, append(costs[i].trials, cpu().Seconds()/r.interval.Seconds())}
		}
	}
	return costs
}

// printProfile lists the rules and the groups that need the most CPU time.
func printProfile(t *testing.T, costs []ruleCost) {
	line := func(cores float64, interval time.Duration, name string) string {
		return fmt.Sprintf("%8.2f %4s  %s\n", 1000*cores, model.Duration(interval), name)
	}

	var medians, means float64
	groups, intervals := map[string]float64{}, map[string]time.Duration{}
	for _, c := range costs {
		medians += c.median()
		means += c.mean()
		groups[c.group] += c.median()
		intervals[c.group] = c.interval
	}

	var text strings.Builder
	fmt.Fprintf(&text, "%s: %d rules as queries, in thousandths of a core: %.1f, or %.1f with all garbage collection\n", t.Name(), len(costs), 1000*medians, 1000*means)
	dearest := slices.SortedFunc(slices.Values(costs), func(a, b ruleCost) int { return cmp.Compare(b.median(), a.median()) })
	for _, c := range dearest[:min(60, len(dearest))] {
		text.WriteString(line(c.median(), c.interval, c.name()))
	}

	text.WriteString("groups:\n")
	for _, name := range slices.SortedFunc(maps.Keys(groups), func(a, b string) int { return cmp.Compare(groups[b], groups[a]) }) {
		text.WriteString(line(groups[name], intervals[name], name))
	}
	fmt.Print(text.String())
}
