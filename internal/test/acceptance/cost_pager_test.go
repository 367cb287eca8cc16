package acceptance

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// A pagerCost is what the Prometheus of a pager needs.
type pagerCost struct {
	series, peakMiB, cores float64
	missed, failed         float64      // evaluations of groups, and of rules
	samples                model.Vector // the last ones of the metrics that `quorate history` reads
}

const pagerLimit = `The rules take 60 %, and no rule more than 6 % of that. QUORATE_PROFILE=1 lists them.`

func (b *bench) pager500(t *testing.T) {
	c := sideBySide(t, b.releases, func(t *testing.T, r release) pagerCost {
		return measurePager(t, r, 500, time.Minute, b.span(2*time.Minute))
	})
	b.samples = pair[model.Vector]{c.last.samples, c.now.samples}
	costRow{"pager, 500 guests", "%.3f cores", c.last.cores, c.now.cores}.limitedBy(pagerLimit).printAtMost(0.09)
	costRow{"  missed evaluations", "%.0f", c.last.missed, c.now.missed}.print()
	printPagerDetails(c)
}

// pager5000 gives each release the whole machine, because it depends on the free cores whether an evaluation is missed.
func (b *bench) pager5000(t *testing.T) {
	c := inTurn(t, b.releases, func(t *testing.T, r release) pagerCost {
		return measurePager(t, r, 5000, 45*time.Second, b.span(time.Minute))
	})
	costRow{"pager, 5,000 guests: missed evaluations", "%.0f", c.last.missed, c.now.missed}.printAtMost(0)
	costRow{"  CPU", "%.3f cores", c.last.cores, c.now.cores}.print()
	printPagerDetails(c)
}

func printPagerDetails(c pair[pagerCost]) {
	costRow{"  failed evaluations", "%.0f", c.last.failed, c.now.failed}.printAtMost(0)
	costRow{"  series", "%.0f", c.last.series, c.now.series}.print()
	costRow{"  peak memory", "%.0f MiB", c.last.peakMiB, c.now.peakMiB}.print()
}

// measurePager runs a Prometheus under the memory limit of its unit. The CPU time of the warm-up, in which it creates the series,
// does not count. QUORATE_PROFILE=1 prints the slowest rules.
func measurePager(t *testing.T, r release, guests int, warmUp, span time.Duration) (cost pagerCost) {
	p := installPager(t, r.serveCluster(t, guests))
	prometheus := p.start(t, "quorate-prometheus", true)
	runFor := func(d time.Duration) {
		select {
		case <-prometheus.ended:
			t.Fatalf("Prometheus has ended (%s); its memory limit is %s", prometheus.cmd.ProcessState, p.setting(t, "quorate-prometheus", "MemoryMax"))
		case <-time.After(d): // a measurement, not a wait for something
		}
	}
	runFor(warmUp)
	cpu := meterCPU(t, []int{prometheus.cmd.Process.Pid})
	runFor(span)
	cost.cores = cpu().Seconds() / span.Seconds()
	cost.peakMiB, _, _ = prometheus.usage()
	own := ownMetrics(t, p.prometheus())
	cost.series = own["prometheus_tsdb_head_series{}"]
	cost.missed = sumByPrefix(own, "prometheus_rule_group_iterations_missed_total{")
	cost.failed = sumByPrefix(own, "prometheus_rule_evaluation_failures_total{")
	if log, err := os.ReadFile(prometheus.log); err == nil {
		for _, found := range regexp.MustCompile(`Evaluating rule failed.* (err=.*)`).FindAllSubmatch(log, 5) {
			fmt.Printf("  %s: %.300s\n", r.name, found[1])
		}
	}
	checkPagerData(t, p.prometheus(), guests)
	if os.Getenv("QUORATE_PROFILE") != "" {
		printProfile(t, p.prometheus())
	}
	if guests <= 500 {
		cost.samples = awaitResult(t, p.prometheus(), historyMetrics)
	}
	return cost
}

// checkPagerData fails unless the rules have had the whole cluster to work on. An overloaded Prometheus can lose single scrapes.
func checkPagerData(t *testing.T, url string, guests int) {
	for expr, want := range map[string]int{
		`sum(max_over_time(up{job=~"proxmox|ceph"}[1m]))`:                 2 * fullSize,
		`count(group by (id) (last_over_time(pve_guest_info[1m])))`:       guests,
		`sum(max_over_time(quorate:node_up[1m]))`:                         fullSize,
		`count(group by (ceph_daemon) (last_over_time(ceph_osd_up[1m])))`: fullSize * osdsPerNode,
	} {
		if got, err := ask(t, url, expr); len(got) != 1 || int(got[0].Value) != want {
			t.Errorf("%s is %v, want %d; error: %v", expr, got, want, err)
		}
	}
	if firing, err := ask(t, url, `count by (alertname) (ALERTS{severity=~"warning|critical", alertstate="firing"})`); len(firing) > 0 || err != nil {
		fmt.Printf("  %s: firing alerts: %.500v; error: %v\n", t.Name(), firing, err)
	}
}

func ownMetrics(t *testing.T, url string) map[string]float64 {
	t.Helper()
	a, err := (&exporter{url: url}).scrape(t.Context(), "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	return a.series
}

// printProfile lists the rules that take the most time, and the metrics with the most series.
func printProfile(t *testing.T, url string) {
	t.Helper()
	groups, err := promAPI(t, url).Rules(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	perMinute := map[string]float64{} // milliseconds
	total := 0.0
	for _, g := range groups.Groups {
		for _, rule := range g.Rules {
			var name string
			var took float64
			switch r := rule.(type) {
			case v1.AlertingRule:
				name, took = r.Name, r.EvaluationTime
			case v1.RecordingRule:
				name, took = r.Name, r.EvaluationTime
			}
			perMinute[name] += 1000 * took * 60 / g.Interval
			total += 1000 * took * 60 / g.Interval
		}
	}
	names := slices.SortedFunc(maps.Keys(perMinute), func(a, b string) int { return cmp.Compare(perMinute[b], perMinute[a]) })
	text := fmt.Sprintf("all rules: %.0f ms a minute", total)
	for _, name := range names[:40] {
		text += fmt.Sprintf("\n%6.0f %s", perMinute[name], name)
	}
	counts := awaitResult(t, url, `sort_desc(topk(60, count by (__name__) ({__name__=~".+"})))`)
	for _, c := range counts {
		text += fmt.Sprintf("\n%6.0f series %s", float64(c.Value), c.Metric)
	}
	fmt.Printf("%s: %s\n", t.Name(), text)
}
