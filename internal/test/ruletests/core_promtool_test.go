package ruletests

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

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	coreStep    = 15 * time.Second
	coreLength  = 25 * time.Minute // more than the longest wait
	coreSamples = 240              // of a constant: more than the longest case needs
)

// shortenedWait is played in place of a wait of an hour or more.
const shortenedWait = "20m"

// coreCases is the content of testdata/core_cases.yaml, which describes its format.
type coreCases struct {
	Healthy []string
	Remote  []string
	Foreign []string
	Cases   []coreCase
}

type coreCase struct {
	Name   string
	Series []string
	Gone   []int
	Fires  map[string]model.Duration
	Lasts  model.Duration
	Ends   model.Duration
	Brief  bool
	Alone  bool
	Remote bool

	settings normal.Settings // of the exporters
	editedAt time.Duration   // before this time, they have no settings
	gaps     []time.Duration // after each of these times, all scrapes fail for gapLength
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
	file, err := os.Open("../../../alerts/testdata/core_cases.yaml")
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

// A coreJob is how Prometheus scrapes one cluster.
type coreJob struct {
	Name        string `yaml:"job_name"`
	HonorLabels bool   `yaml:"honor_labels"`

	cluster    string
	hostLabels []string // target labels with the name of the node
}

func jobOfTheManual(t *testing.T) coreJob {
	t.Helper()
	var config struct {
		Jobs []coreJob `yaml:"scrape_configs"`
	}
	if err := yaml.Unmarshal([]byte(testkit.CoreConfig(t, "../../../docs/04-prometheus.md")), &config); err != nil {
		t.Fatal(err)
	}
	return config.Jobs[0]
}

// stored returns the labels under which Prometheus stores a series of a node.
func (j coreJob) stored(own labels.Labels, node string) labels.Labels {
	all := labels.NewBuilder(own).Set("job", j.Name).Set("instance", node+":9921").Set("cluster", j.cluster)
	for _, name := range j.hostLabels {
		if !j.HonorLabels || !own.Has(name) {
			all.Set("exported_"+name, own.Get(name)).Set(name, node)
		}
	}
	return all.Labels()
}

// Each case runs twice. The first run has the job of the manual with usual target labels, and no label cluster. The second has a plain
// job of another name, beside a healthy cluster with the same names.
func TestCorePassesItsCases(t *testing.T) {
	testkit.Slow(t)
	all := readCoreCases(t)
	for _, c := range all.Cases {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			usual := jobOfTheManual(t)
			usual.hostLabels = []string{"node", "hostname"}
			c.test(t, all, usual).run(t)

			if !c.Alone {
				c.Fires = maps.Clone(c.Fires)
				delete(c.Fires, "QuorateNoTargets") // the other cluster has targets
				beside := c.test(t, all, coreJob{Name: "any", cluster: "a"})
				beside.Input = append(beside.Input, coreCase{}.input(t, all, coreJob{Name: "any", cluster: "b"})...)
				beside.run(t)
			}
		})
	}
}

// run plays the test with the named alerts, or with all.
func (c coreTest) run(t *testing.T, only ...string) {
	t.Helper()
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}

	if only != nil {
		rules := slices.DeleteFunc(coreAlerts(t), func(r alerts.Rule) bool { return !slices.Contains(only, r.Alert) })
		groups = []alerts.Group{{Name: "only", Rules: rules}}
	}

	for _, g := range groups {
		for i, r := range g.Rules {
			if parseWait(t, r.For) >= time.Hour {
				g.Rules[i].For = shortenedWait
			}
		}
	}

	var node yaml.Node
	if err := node.Encode(c); err != nil {
		t.Fatal(err)
	}
	runPromtool(t, need(t, "promtool", "prometheus"), writeTest(t, groups, model.Duration(coreStep), node))
}

func TestCoreIsSilentIfTheLabelsOfItsTargetsChange(t *testing.T) {
	test := coreCase{}.test(t, readCoreCases(t), coreJob{Name: "quorate", cluster: "a"})
	for _, metric := range []string{"up", "pve_cluster_quorum"} {
		for _, before := range []string{`{job="pve", instance="192.0.2.1:9921"}`, `{job="pve", instance="pve1:9921", cluster="old"}`} {
			test.Input = append(test.Input, inputSeries{metric + before, "1 stale"})
		}
	}
	test.run(t)
}

func TestCoreReportsAClusterThatVanishesBesideAnotherOne(t *testing.T) {
	testkit.Slow(t)
	c := coreCase{Fires: map[string]model.Duration{"ClusterUnreachable": model.Duration(135 * time.Second)}}
	test := c.test(t, coreCases{}, coreJob{cluster: "dark"})
	test.Input = append(coreCase{}.input(t, readCoreCases(t), coreJob{Name: "quorate", cluster: "good"}),
		inputSeries{`pve_cluster_quorum{job="quorate", instance="dark1", cluster="dark"}`, "1 stale"},
		inputSeries{`up{job="ping", instance="dark1"}`, "1x100"})
	test.run(t)
}

func TestCoreNamesTheHostOfAnOSDDespiteATargetLabel(t *testing.T) {
	testkit.Slow(t)
	c := coreCase{
		Series: []string{`123 ceph_osd_up{ceph_daemon="osd.2"} = 0`, `123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1`},
		Fires:  map[string]model.Duration{`CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}`: model.Duration(270 * time.Second)},
	}
	c.test(t, readCoreCases(t), coreJob{Name: "pve", hostLabels: []string{"hostname"}}).run(t)
}

// length returns for how long a case plays.
func (c coreCase) length() model.Duration { return max(model.Duration(coreLength), c.Lasts, c.Ends) }

// test checks which alerts have ever fired: at the time of each alert, just before it, and at the end.
func (c coreCase) test(t *testing.T, common coreCases, job coreJob) coreTest {
	times := []model.Duration{c.length()}
	for _, at := range c.Fires {
		times = append(times, at, max(at-model.Duration(coreStep), 0))
	}

	test := coreTest{Name: "job " + job.Name, Interval: coreStep.String(), Input: c.input(t, common, job)}
	for _, now := range times {
		check := coreCheck{Expr: `group without (alertstate, severity, subject) (last_over_time(ALERTS{alertstate="firing"}[1h]))`, At: now}
		for alert, at := range c.Fires {
			if at <= now {
				name, own := parseCoreSeries(t, alert)
				check.Want = append(check.Want, coreSample{own.Set("alertname", name).Set("cluster", job.cluster).Labels().String(), 1})
			}
		}
		test.Checks = append(test.Checks, check)
	}

	if c.Lasts > 0 {
		const ended = `last_over_time(ALERTS{alertstate="firing"}[1h]) unless ALERTS`
		for at := c.Lasts; at > 0; at -= model.Duration(2 * time.Minute) {
			test.Checks = append(test.Checks, coreCheck{Expr: ended, At: at})
		}
	}
	if c.Ends > 0 {
		test.Checks = append(test.Checks, coreCheck{Expr: "ALERTS", At: c.Ends})
	}
	return test
}

// input returns the series of one cluster, those of another exporter, and a target of another job that is down.
func (c coreCase) input(t *testing.T, common coreCases, job coreJob) (all []inputSeries) {
	values := map[string]string{}
	for node, exporter := range c.exporters(t, common) {
		exporter.addJudgements(t, c.settings, c.editedAt)
		for series, v := range exporter {
			name, own := parseCoreSeries(t, series)
			values[name+job.stored(own.Labels(), fmt.Sprint("pve", node)).String()] = v
		}
	}

	for _, line := range common.Foreign {
		series, value, _ := strings.Cut(line, " = ")
		name, own := parseCoreSeries(t, series)
		stored := coreJob{Name: "foreign", cluster: job.cluster}.stored(own.Labels(), "other")
		values[name+stored.String()] = coreValues(name, value, false)
	}

	for series, v := range values {
		all = append(all, inputSeries{series, v})
	}
	printer := labels.FromStrings("job", "other", "instance", "printer", "cluster", job.cluster).WithoutEmpty()
	return append(all, inputSeries{"up" + printer.String(), coreValues("up", "0", false)})
}

// exporters returns the series that the case gives each exporter, by the number of its node.
func (c coreCase) exporters(t *testing.T, common coreCases) map[int]caseExporter {
	known := metricLabels(t)
	if c.Remote {
		common.Healthy = common.Remote
	}

	all := map[int]caseExporter{}
	for _, line := range slices.Concat(common.Healthy, c.Series) {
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
			if all[node] == nil {
				all[node] = caseExporter{}
			}
			all[node][name+own.Labels().String()] = withGaps(t, name, coreValues(name, value, slices.Contains(c.Gone, node)), c.gaps)
		}
	}
	return all
}

// coreValues returns the samples of a series in the notation of promtool.
func coreValues(metric, value string, isGone bool) string {
	switch {
	case isGone && metric == "up":
		return fmt.Sprintf("1 0+0x%d", coreSamples)
	case isGone:
		return value + " stale"
	case strings.Contains(value, "x"), strings.HasSuffix(value, "stale"):
		return value
	}
	return fmt.Sprintf("%s+0x%d", value, coreSamples)
}

// promtool accepts "stale+0x240", and continues such a series with NaN.
func TestASeriesOfACaseEndsAtItsLastStale(t *testing.T) {
	for value, want := range map[string]string{
		"1":         "1+0x240",
		"1 stale":   "1 stale",
		"1 1 stale": "1 1 stale",
		"1x3 stale": "1x3 stale",
		"1 stale 0": "1 stale 0+0x240",
	} {
		if got := coreValues("pve_cluster_quorum", value, false); got != want {
			t.Errorf("%q gives %q, want %q", value, got, want)
		}
	}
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
			fired[name] += own.Set("cluster", "a").Labels().String() // as in the second run of a case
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
