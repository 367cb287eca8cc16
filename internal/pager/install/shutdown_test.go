package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAlertsOfAShutdown(t *testing.T) {
	var test strings.Builder
	test.WriteString("tests:\n")
	type moment struct {
		minute int
		firing string
	}
	for _, tt := range []struct {
		name, up, off, back string // values for each minute
		want                []moment
	}{
		{
			"off at 10, without power from 13 to 59, started at 64",
			"1x12 _x47 1x30", "_x10 600x2 _x47 600x3 stale", "_x64 3840x26",
			[]moment{{9, ""}, {10, "ClusterOff ClusterShutdown"}, {61, "ClusterOff"}, {65, "ClusterOff ClusterStarted"}, {67, "ClusterStarted"}, {80, ""}},
		},
		{
			// Prometheus would drop an alert from the time before its first scrape, and send it again only a minute later.
			"after the boot, the alert fires with the first scrape of the relay",
			"1x12 _x47 1x30", "_x10 600x2 _x47 600x30", "_",
			[]moment{{59, ""}, {60, "ClusterOff"}},
		},
		{
			"the nodes are back three minutes after the shutdown began",
			"1x20", "_x10 600x10", "_",
			[]moment{{11, "ClusterOff ClusterShutdown"}, {13, "ClusterOff"}},
		},
		{
			"no quorum after the boot",
			"1x12 _x47 1x30", "_x10 600x2 _x47 600x30", "_",
			[]moment{{79, "ClusterOff"}, {82, "ShutdownNotOver"}},
		},
		{
			"the script of the node has started the cluster, and removed the metric",
			"1x12 _x47 1x30", "_x10 600x2 _x47 600 stale", "_",
			[]moment{{62, ""}},
		},
	} {
		fmt.Fprintf(&test, `  - name: %s
    interval: 1m
    input_series:
      - {series: 'up{cluster="home",job="pager"}', values: %s}
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",job="pager",state="off"}', values: %s}
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",job="pager",state="back"}', values: %s}
    promql_expr_test:
`, tt.name, tt.up, tt.off, tt.back)
		for _, m := range tt.want {
			var samples []string
			for name := range strings.FieldsSeq(m.firing) {
				samples = append(samples, fmt.Sprintf(`{labels: '{alertname="%s"}', value: 1}`, name))
			}
			fmt.Fprintf(&test, `      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="Heartbeat"})
        eval_time: %dm
        exp_samples: [%s]
`, m.minute, strings.Join(samples, ", "))
		}
	}
	testPagerRules(t, test.String())
}

// `quorate shutdown` waits for pager.ShutdownReportTime before it stops the guests, of which one can be the router.
func TestAShutdownReachesAlertmanagerBeforeTheGuestsStop(t *testing.T) {
	c := config(t, "ntfy://ntfy.sh/home")
	text, err := c.prometheus(c.Pagers[0], Limits{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var doc prometheusConfig
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	relayJob := slices.IndexFunc(doc.Scrapes, func(s scrapeConfig) bool { return s.Job == pager.RelayJob })
	scrapeInterval, err := time.ParseDuration(doc.Scrapes[relayJob].Every)
	if err != nil {
		t.Fatalf("the job of the relay has no interval of its own: %v", err)
	}

	for _, name := range []string{pager.ShutdownAlert, pager.OffAlert} {
		if delay := scrapeInterval + evaluationInterval(t, name); delay >= pager.ShutdownReportTime {
			t.Errorf("%s needs up to %s, which leaves no time for its delivery", name, delay)
		}
	}
}

// evaluationInterval returns the interval of the group that has one of the pager's own alerts.
func evaluationInterval(t *testing.T, alert string) time.Duration {
	t.Helper()
	text, err := os.ReadFile("rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Interval time.Duration
			Rules    []alerts.Rule
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}

	for _, g := range file.Groups {
		if slices.ContainsFunc(g.Rules, func(r alerts.Rule) bool { return r.Alert == alert }) {
			return g.Interval
		}
	}
	t.Fatalf("no group has the alert %s", alert)
	return 0
}

// In each case, the scrape of the relay at 60 s fails.
func TestAFailedScrapeOfTheRelayDoesNotEndTheAlertsOfAShutdown(t *testing.T) {
	const cases = `tests:
  - interval: 5s
    input_series:
      - {series: 'up{cluster="home",job="pager"}', values: 1x11 0 1x250}
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",job="pager",state="off"}', values: 1x11 stale 1x250}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ClusterOff"})
        eval_time: 60s
        exp_samples: [{value: 1}]
      - expr: count(ALERTS{alertname="ShutdownNotOver", alertstate="firing"})
        eval_time: 20m15s
        exp_samples: [{value: 1}]
  - interval: 5s
    input_series:
      - {series: 'up{cluster="home",job="pager"}', values: 1x11 0 1x5}
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",job="pager",state="back"}', values: 1x11 stale 1x5}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ClusterOff"})
        eval_time: 60s
        exp_samples: [{value: 1}]
`
	testPagerRules(t, "evaluation_interval: 5s\n"+cases)
}

func TestEachShutdownAndEachStartHasItsOwnAlert(t *testing.T) {
	testPagerRules(t, `tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",state="off"}', values: 1798692749 stale 1798692869 stale}
      - {series: 'quorate_shutdown_timestamp_seconds{cluster="home",state="back"}', values: _ 1798692809 stale 1798692929}
    promql_expr_test:
      - expr: count by (alertname, time) (count_over_time(ALERTS{alertname=~"ClusterShutdown|ClusterStarted"}[5m]))
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="ClusterShutdown",time="1798692749"}', value: 1}
          - {labels: '{alertname="ClusterStarted",time="1798692809"}', value: 1}
          - {labels: '{alertname="ClusterShutdown",time="1798692869"}', value: 1}
          - {labels: '{alertname="ClusterStarted",time="1798692929"}', value: 1}
`)
}

// testPagerRules runs a test file of promtool, which lacks only the key rule_files, on the pager's own rules.
func testPagerRules(t *testing.T, tests string) {
	t.Helper()
	testkit.Slow(t)
	rules, err := filepath.Abs("rules.yaml")
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, "rule_files: [%s]\n%s", rules, tests), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
