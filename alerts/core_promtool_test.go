package alerts

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"go.yaml.in/yaml/v3"
)

const (
	coreStep    = 15 * time.Second
	coreSamples = 100 // 25 minutes, which is more than the longest wait
)

// coreCases is the content of testdata/core_cases.yaml, which describes its format.
type coreCases struct {
	Healthy []string
	Cases   []coreCase
}

type coreCase struct {
	Name   string
	Series []string
	Gone   []int
	Fires  map[string]model.Duration
	Lasts  model.Duration
}

// A coreTest is a test for promtool that compares the list of all firing alerts.
type coreTest struct {
	Name     string        `yaml:"name"`
	Interval string        `yaml:"interval"`
	Input    []inputSeries `yaml:"input_series"`
	Checks   []coreCheck   `yaml:"promql_expr_test"`
}

type coreCheck struct {
	Expr string         `yaml:"expr"`
	At   model.Duration `yaml:"eval_time"`
	Want []coreSample   `yaml:"exp_samples"`
}

type coreSample struct {
	Labels string `yaml:"labels"`
	Value  int    `yaml:"value"`
}

func readCoreCases(t *testing.T) (all coreCases) {
	t.Helper()
	file, err := os.Open("testdata/core_cases.yaml")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	d := yaml.NewDecoder(file)
	d.KnownFields(true)
	if err := d.Decode(&all); err != nil {
		t.Fatal(err)
	}
	return all
}

// Each case runs twice: without the label cluster, and beside a healthy cluster with the same job and the same names.
func TestCorePassesItsCases(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	groups, err := Load(Core())
	if err != nil {
		t.Fatal(err)
	}

	all := readCoreCases(t)
	for _, c := range all.Cases {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			alone := c.test(t, all.Healthy, "")

			c.Fires = maps.Clone(c.Fires)
			delete(c.Fires, "QuorateNoTargets") // the other cluster has targets
			beside := c.test(t, all.Healthy, "a")
			beside.Input = append(beside.Input, coreCase{}.input(t, all.Healthy, "b")...)

			for _, test := range []coreTest{alone, beside} {
				var node yaml.Node
				if err := node.Encode(test); err != nil {
					t.Fatal(err)
				}
				runPromtool(t, promtool, writeTest(t, groups, model.Duration(coreStep), node))
			}
		})
	}
}

// test checks which alerts have ever fired: at the time of each alert, just before it, and at the end.
func (c coreCase) test(t *testing.T, healthy []string, cluster string) coreTest {
	times := []model.Duration{model.Duration(coreSamples * coreStep)}
	for _, at := range c.Fires {
		times = append(times, at, max(at-model.Duration(coreStep), 0))
	}

	test := coreTest{Name: "cluster=" + cluster, Interval: coreStep.String(), Input: c.input(t, healthy, cluster)}
	for _, now := range times {
		check := coreCheck{Expr: `group without (alertstate, severity, subject) (last_over_time(ALERTS{alertstate="firing"}[1h]))`, At: now}
		for alert, at := range c.Fires {
			if at <= now {
				name, own := parseCoreSeries(t, alert)
				check.Want = append(check.Want, coreSample{own.Set("alertname", name).Set("cluster", cluster).Labels().String(), 1})
			}
		}
		test.Checks = append(test.Checks, check)
	}

	if c.Lasts > 0 {
		const ended = `last_over_time(ALERTS{alertstate="firing"}[1h]) unless ALERTS`
		test.Checks = append(test.Checks, coreCheck{Expr: ended, At: c.Lasts})
	}
	return test
}

// input returns the series of one cluster, and a target of another job that is down.
func (c coreCase) input(t *testing.T, healthy []string, cluster string) (all []inputSeries) {
	known := metricLabels(t)
	values := map[string]string{}
	for _, line := range slices.Concat(healthy, c.Series) {
		nodes, rest, _ := strings.Cut(line, " ")
		series, value, _ := strings.Cut(rest, " = ")
		name, own := parseCoreSeries(t, series)
		own.Range(func(l labels.Label) {
			if !slices.Contains(known[name], l.Name) {
				t.Errorf("%s has no label %s", name, l.Name)
			}
		})

		for _, digit := range nodes {
			node := int(digit - '0')
			own.Set("job", "any").Set("instance", fmt.Sprintf("pve%d:9921", node)).Set("cluster", cluster)
			values[name+own.Labels().String()] = coreValues(name, value, slices.Contains(c.Gone, node))
		}
	}

	for series, v := range values {
		all = append(all, inputSeries{series, v})
	}
	printer := labels.FromStrings("job", "other", "instance", "printer", "cluster", cluster).WithoutEmpty()
	return append(all, inputSeries{"up" + printer.String(), coreValues("up", "0", false)})
}

// coreValues returns the samples of a series in the notation of promtool.
func coreValues(metric, value string, isGone bool) string {
	switch {
	case isGone && metric == "up":
		return fmt.Sprintf("1 0+0x%d", coreSamples)
	case isGone:
		return value + " stale"
	case strings.Contains(value, "x"):
		return value
	}
	return fmt.Sprintf("%s+0x%d", value, coreSamples)
}

func parseCoreSeries(t *testing.T, text string) (name string, own *labels.Builder) {
	t.Helper()
	name, have, err := readSeries(text)
	if err != nil {
		t.Fatal(err)
	}
	return name, labels.NewBuilder(labels.FromMap(have))
}

func TestEachCoreAlertFiresInACaseWithTheLabelsOfItsTexts(t *testing.T) {
	fired := map[string]string{} // the labels of all alerts of a name
	for _, c := range readCoreCases(t).Cases {
		for alert := range c.Fires {
			name, own := parseCoreSeries(t, alert)
			fired[name] += own.Labels().String()
		}
	}

	for _, r := range coreAlerts(t) {
		if fired[r.Alert] == "" {
			t.Errorf("%s fires in no case", r.Alert)
		}
		for _, used := range regexp.MustCompile(`\$labels\.(\w+)`).FindAllStringSubmatch(fmt.Sprint(r.Annotations), -1) {
			if !strings.Contains(fired[r.Alert], used[1]+"=") {
				t.Errorf("a text of %s has %s, which is empty in each case", r.Alert, used[0])
			}
		}
	}
}
