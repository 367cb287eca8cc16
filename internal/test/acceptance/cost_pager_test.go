package acceptance

import (
	"fmt"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
)

type clusterSize struct{ nodes, guests int }

func smallSize() clusterSize  { return clusterSize{3, 30} }
func mediumSize() clusterSize { return clusterSize{fullSize, 500} }
func largeSize() clusterSize  { return clusterSize{fullSize, 5000} }

// A pagerCost is what the Prometheus of a pager needs.
type pagerCost struct {
	series, peakMiB  float64
	cores, ruleCores float64
	missed, failed   float64      // evaluations of groups, and of rules
	samples          model.Vector // the last ones of the metrics that `quorate history` reads
}

func (b *bench) pager30(t *testing.T) { b.compareRules(t, smallSize()) }

func (b *bench) pager500(t *testing.T) {
	c := b.compareRules(t, mediumSize())
	b.samples = pair[model.Vector]{c.last.samples, c.now.samples}
}

// compareRules has the goal that the rules need no more CPU time than those of the last release.
func (b *bench) compareRules(t *testing.T, size clusterSize) pair[pagerCost] {
	c := sideBySide(t, b.releases, func(t *testing.T, r release) pagerCost {
		return measureRules(t, newAgedPager(t, r, size), b.profile && r.name == b.releases.now.name)
	})

	what := fmt.Sprintf("rules of a pager, %d nodes, %d guests", size.nodes, size.guests)
	costRow{what, "%.3f cores", c.last.ruleCores, c.now.ruleCores}.printAtMost(c.last.ruleCores)
	costRow{"  as a ratio", "%.2f", 1, c.now.ruleCores / c.last.ruleCores}.print()
	costRow{"  all of Prometheus", "%.3f cores", c.last.cores, c.now.cores}.print()
	costRow{"  missed evaluations", "%.0f", c.last.missed, c.now.missed}.print()
	printPagerDetails(c)
	return c
}

// pager5000 measures only the checkout, because it depends on the free cores whether an evaluation is missed.
func (b *bench) pager5000(t *testing.T) {
	p := newAgedPager(t, b.releases.now, largeSize())
	p.setSlowGroups(t, model.Duration(time.Minute)) // so that each runs during the measurement
	_, c, end := p.runForAMinute(t)
	if c.missed == 0 { // otherwise the goal is missed, and results are missing too
		p.checkData(t, end)
	}
	stopIfFailed(t)

	unmeasured := math.NaN()
	costRow{"pager, 5,000 guests: missed evaluations", "%.0f", unmeasured, c.missed}.printAtMost(0)
	costRow{"  all of Prometheus, with slow groups each minute", "%.3f cores", unmeasured, c.cores}.print()
	printPagerDetails(pair[pagerCost]{pagerCost{failed: unmeasured, series: unmeasured, peakMiB: unmeasured}, c})
}

func printPagerDetails(c pair[pagerCost]) {
	costRow{"  failed evaluations", "%.0f", c.last.failed, c.now.failed}.printAtMost(0)
	costRow{"  series", "%.0f", c.last.series, c.now.series}.print()
	costRow{"  peak memory", "%.0f MiB", c.last.peakMiB, c.now.peakMiB}.print()
}

// profileOnly prints the profile of the checkout's rules from the made-up month alone.
func profileOnly(size clusterSize) func(*testing.T) {
	return func(t *testing.T) {
		p := newAgedPager(t, release{serveCluster: serveThisCluster}, size)
		end := p.writeMonth(t, p.state, p.rules)
		p.clearConfig(t)

		prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
		awaitResult(t, p.prometheus(), "count(up)")
		printProfile(t, p.queryRules(t, prometheus, p.rules, end))
	}
}

// An agedPager is a pager whose series are known, so that a month of them can be written.
type agedPager struct {
	installedPager
	size  clusterSize
	rules []*pagerRule
	state *steadyState
}

func newAgedPager(t *testing.T, r release, size clusterSize) agedPager {
	return agePager(t, installPager(t, r.serveCluster(t, size)), size)
}

func agePager(t *testing.T, installed installedPager, size clusterSize) agedPager {
	p := agedPager{installedPager: installed, size: size}
	p.rules = p.readRules(t)
	p.state = p.scrapeSeries(t, size.nodes)
	p.state.record(t, p.rules)
	return p
}

// measureRules subtracts the CPU time of a Prometheus without rules from that with the fast groups. Then it adds the slow groups,
// which would run in some measurements and not in others.
func measureRules(t *testing.T, p agedPager, profile bool) pagerCost {
	const never = 100 * 365 * 24 * time.Hour
	p.setSlowGroups(t, model.Duration(never))
	prometheus, cost, end := p.runForAMinute(t)
	cost.ruleCores = cost.cores - prometheus.coresDuring(t, 3*scrapeInterval)
	p.checkData(t, end)
	cost.samples = p.query(t, historyMetrics, end)

	p.clearConfig(t)
	p.reload(t, prometheus)
	prometheus.runFor(t, time.Second) // the last scrapes end

	rules := p.rules
	if !profile {
		rules = slices.DeleteFunc(slices.Clone(rules), func(r *pagerRule) bool { return !isSlow(r.interval) })
	}
	costs := p.queryRules(t, prometheus, rules, end)
	for _, c := range costs {
		if isSlow(c.interval) {
			cost.cores += c.mean()
			cost.ruleCores += c.mean()
		}
	}

	if profile {
		printProfile(t, costs)
	}
	return cost
}

// runForAMinute runs Prometheus on a month of data, under the memory limit of its unit. The CPU time of the warm-up, in which it
// creates the series, does not count. After the end, Prometheus only scrapes.
func (p agedPager) runForAMinute(t *testing.T) (prometheus *unitRun, cost pagerCost, end time.Time) {
	const warmUp = 25 * time.Second
	p.writeMonth(t, p.state, p.rules)
	prometheus = p.start(t, "quorate-prometheus", true, noCompaction)
	prometheus.runFor(t, warmUp)
	cost.cores = prometheus.coresDuring(t, time.Minute)
	end = time.Now()

	cost.peakMiB, _, _ = prometheus.usage()
	own := ownMetrics(t, p.prometheus())
	cost.series = own["prometheus_tsdb_head_series{}"]
	cost.missed = sumByPrefix(own, "prometheus_rule_group_iterations_missed_total{")
	cost.failed = sumByPrefix(own, "prometheus_rule_evaluation_failures_total{")
	if got, want := int(own["prometheus_tsdb_blocks_loaded{}"]), 1+len(olderBlocks()); got != want {
		t.Errorf("Prometheus has %d blocks, want %d", got, want)
	}
	if log, err := os.ReadFile(prometheus.log); err == nil {
		for _, found := range regexp.MustCompile(`Evaluating rule failed.* (err=.*)`).FindAllSubmatch(log, 5) {
			fmt.Printf("  %s: %.300s\n", t.Name(), found[1])
		}
	}

	p.hideRules(t)
	p.reload(t, prometheus)
	return prometheus, cost, end
}

// runFor is the time of a measurement, not a wait for something.
func (r *unitRun) runFor(t *testing.T, span time.Duration) {
	select {
	case <-r.ended:
		t.Fatalf("Prometheus has ended (%s); the kernel kills it at the memory limit of its unit", r.cmd.ProcessState)
	case <-time.After(span):
	}
}

func (r *unitRun) coresDuring(t *testing.T, span time.Duration) float64 {
	cpu := meterCPU(t, []int{r.cmd.Process.Pid})
	r.runFor(t, span)
	return cpu().Seconds() / span.Seconds()
}

// clearConfig leaves no targets and no rules to a Prometheus that starts or reloads.
func (p installedPager) clearConfig(t *testing.T) {
	if err := os.WriteFile(p.root+pager.Dir+"/prometheus.yml", nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// reload returns when Prometheus uses its present files.
func (p installedPager) reload(t *testing.T, prometheus *unitRun) {
	loads := func() int {
		log, err := os.ReadFile(prometheus.log)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(log), "Completed loading of configuration file")
	}

	before := loads()
	if err := prometheus.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll := testkit.Poll{Every: 100 * time.Millisecond, Limit: patience}
	poll.Until(t, "Prometheus to reload "+p.root+pager.Dir, func() bool { return loads() != before })
}

// checkData fails unless the rules have had the whole cluster to work on. An overloaded Prometheus can lose single scrapes.
func (p agedPager) checkData(t *testing.T, at time.Time) {
	for expr, want := range map[string]int{
		`sum(max_over_time(up{job=~"proxmox|ceph"}[1m]))`:                 2 * p.size.nodes,
		`count(group by (id) (last_over_time(pve_guest_info[1m])))`:       p.size.guests,
		`sum(max_over_time(quorate:node_up[1m]))`:                         p.size.nodes,
		`count(group by (ceph_daemon) (last_over_time(ceph_osd_up[1m])))`: p.size.nodes * osdsPerNode,
	} {
		if got := p.query(t, expr, at); len(got) != 1 || int(got[0].Value) != want {
			t.Errorf("%s is %v, want %d", expr, got, want)
		}
	}

	if active := p.query(t, `count by (alertname, alertstate) (ALERTS{severity=~"warning|critical"})`, at); len(active) > 0 {
		fmt.Printf("  %s: alerts: %.500s\n", t.Name(), strings.ReplaceAll(active.String(), "\n", ", "))
	}
	p.printOtherRecords(t, at)
}

// printOtherRecords names the metrics of which Prometheus records another number of series than the made-up month has.
func (p agedPager) printOtherRecords(t *testing.T, at time.Time) {
	madeUp := map[string]int{}
	for _, r := range p.rules {
		if r.Record != "" && !isSlow(r.interval) {
			madeUp[r.Record] += len(p.state.recorded[r])
		}
	}

	for _, name := range slices.Sorted(maps.Keys(madeUp)) {
		count := p.query(t, fmt.Sprintf("count(%s) or vector(0)", name), at)
		if got := int(count[0].Value); got != madeUp[name] {
			fmt.Printf("  %s: %s has %d series, and %d in the made-up month\n", t.Name(), name, got, madeUp[name])
		}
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
