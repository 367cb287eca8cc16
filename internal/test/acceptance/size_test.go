package acceptance

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/lab"
)

const fullSize = 20 // nodes

// A pagerCost is what the Prometheus of a pager needs.
type pagerCost struct {
	series         int
	peakMiB, cores float64
	killedAfter    time.Duration // by the memory limit; 0 if it has run to the end
	limitMiB       string
	samples        model.Vector // the last ones of the metrics that `quorate history` reads
}

func (c pagerCost) String() string {
	if c.killedAfter > 0 {
		return fmt.Sprintf("over the limit of %s after %s", c.limitMiB, c.killedAfter.Round(time.Second))
	}
	return fmt.Sprintf("%d series, %.0f MiB, %.3f cores", c.series, c.peakMiB, c.cores)
}

// measurePager runs a Prometheus for some minutes. The CPU time of the first minute, in which it creates the series, does not count.
func measurePager(t *testing.T, r release, guests int, length time.Duration) (cost pagerCost) {
	const warmUp = time.Minute
	p := r.watch(t, newMadeUpCluster(t, "large", fullSize, guests), install.Settings{})
	cost.limitMiB = p.setting(t, "quorate-prometheus", "MemoryMax")
	prometheus := p.start(t, "quorate-prometheus", true)
	begun := time.Now()
	runFor := func(d time.Duration) bool {
		select {
		case <-prometheus.ended:
			cost.killedAfter = time.Since(begun)
		case <-time.After(d): // a measurement, not a wait for something
		}
		return prometheus.runs()
	}
	if !runFor(warmUp) {
		return cost
	}
	_, before, _ := prometheus.usage()
	if !runFor(length - warmUp) {
		return cost
	}
	peak, after, _ := prometheus.usage()
	cost.peakMiB = peak
	cost.cores = (after - before).Seconds() / (length - warmUp).Seconds()
	own := ownMetrics(t, p.prometheus())
	cost.series = int(own["prometheus_tsdb_head_series{}"])
	for name, v := range own {
		if v > 0 && (strings.HasPrefix(name, "prometheus_rule_evaluation_failures") || strings.HasPrefix(name, "prometheus_rule_group_iterations_missed")) {
			t.Logf("%s: %g", name, v)
		}
	}
	if log, err := os.ReadFile(prometheus.log); err == nil {
		for _, found := range regexp.MustCompile(`Evaluating rule failed.* (err=.*)`).FindAllSubmatch(log, 5) {
			t.Logf("%.300s", found[1])
		}
	}
	if down, err := ask(t, p.prometheus(), `up{job=~"proxmox|ceph"} == 0 or ALERTS{severity!="info", alertstate="firing"}`); len(down) > 0 || err != nil {
		t.Logf("%s: %.500v, %v", r.name, down, err)
	}
	if os.Getenv("QUORATE_PROFILE") != "" {
		logProfile(t, p.prometheus())
	}
	if guests <= 500 {
		cost.samples = awaitResult(t, p.prometheus(), historyMetrics)
		optional := awaitResult(t, p.prometheus(), `count({__name__=~"node_hwmon.*|quorate:sensor.*|quorate.guest_(.*backup|created).*"})`)
		t.Logf("%v of the series are about sensors and backups", optional[0].Value)
	}
	return cost
}

func ownMetrics(t *testing.T, url string) map[string]float64 {
	t.Helper()
	a, err := (&exporter{url: url}).scrape(t.Context(), "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	return a.series
}

// TestLabCostOfThePager prints what the pager and the exporter cost at full size, beside the last release. The kernel enforces the
// memory limit of the unit. It runs under QUORATE_BENCH=1 only. QUORATE_PROFILE=1 adds the slowest rules.
func TestLabCostOfThePager(t *testing.T) {
	if os.Getenv("QUORATE_BENCH") == "" {
		t.Skip("a measurement: run make bench")
	}
	lab.Need(t, false)
	releases := []release{lastRelease(t), thisRelease(t)}
	rows := map[string][]string{}
	order := []string{"500 guests", "history of 7 days", "5,000 guests", "scrape", "small exporter"}
	measure := func(row string, of func(*testing.T, release) string) {
		for _, r := range releases {
			t.Run(row+"/"+r.name, func(t *testing.T) {
				result := of(t, r)
				rows[row] = append(rows[row], result)
				t.Log(result)
			})
		}
	}
	samples := map[string]model.Vector{}
	measure(order[0], func(t *testing.T, r release) string {
		cost := measurePager(t, r, 500, 3*time.Minute)
		samples[r.name] = cost.samples
		return cost.String()
	})
	measure(order[1], func(t *testing.T, r release) string { return measureHistory(t, r, samples[r.name]) })
	measure(order[2], func(t *testing.T, r release) string { return measurePager(t, r, 5000, 3*time.Minute).String() })
	measure(order[3], measureScrape)
	measure(order[4], measureSmallExporter)

	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n20 nodes, 200 OSDs\t%s\t%s\n", releases[0].name, releases[1].name)
	for _, row := range order {
		fmt.Fprintf(table, "%s\t%s\n", row, strings.Join(rows[row], "\t"))
	}
	if err := table.Flush(); err != nil {
		t.Fatal(err)
	}
	t.Log(text.String())
}

// measureScrape returns the CPU time of the exporter for a scrape of 500 guests, of which each second one is under HA.
func measureScrape(t *testing.T, r release) string {
	_, x := newProxmoxWithHA(t, r.program, fullSize, 500, func(guest int) bool { return guest%2 == 0 })
	used := func() time.Duration {
		var sum time.Duration
		for _, pid := range x.pids(t) {
			_, cpu, _ := usageOf(pid)
			sum += cpu
		}
		return sum
	}
	// Without the time that the exporter needs by itself. Other load on the machine only adds, so the lowest round counts.
	cpu := func() float64 {
		const scrapes, pause = 20, 150 * time.Millisecond // the exporter reuses results for 100 ms
		before, begun := used(), time.Now()
		for range scrapes {
			time.Sleep(pause)
			if _, err := x.scrape(t.Context(), "/metrics"); err != nil {
				t.Fatal(err)
			}
		}
		busy := used()
		time.Sleep(time.Since(begun))
		return ms(busy-before-(used()-busy)) / scrapes
	}
	cpu() // in this time, HA starts its guests
	return fmt.Sprintf("%.0f ms", min(cpu(), cpu(), cpu(), cpu(), cpu()))
}

// measureSmallExporter returns the memory of the exporter's processes on a node of a real cluster of three.
func measureSmallExporter(t *testing.T, r release) string {
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, PVE: true, PVEStill: true})
	x := startExportersOf(t, l, r.program, l.ExporterArgs()...)
	settle(t, x[:1], claims(t, []string{`pve1: quorate_source_up == 1`}), nil)
	for range 60 { // 15 minutes of Prometheus
		time.Sleep(150 * time.Millisecond)
		if _, err := x[0].scrape(t.Context(), "/metrics"); err != nil {
			t.Fatal(err)
		}
	}
	return fmt.Sprintf("%.1f MiB", x[0].memoryMiB(t))
}

// logProfile lists the rules that take the most time, and the metrics with the most series.
func logProfile(t *testing.T, url string) {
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
	t.Log(text)
}
