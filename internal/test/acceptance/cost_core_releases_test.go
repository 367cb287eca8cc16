package acceptance

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	largeTokenOSDs = 100
	scrapedJob     = "quorate" // of the series of scrapeOnce
)

// coreWithAToken measures the cores on the series of the real exporter.
func (b *bench) coreWithAToken(t *testing.T) {
	b.compareCores(t, scrapeLargeTokenSite(t), fmt.Sprintf("core with a token, %d guests, %d OSDs", mediumSize().guests, largeTokenOSDs))
}

// scrapeLargeTokenSite returns the series of an exporter with only a token, for a simulated cluster with half of its guests under HA.
func scrapeLargeTokenSite(t *testing.T) *steadyState {
	size := mediumSize()
	site := newTokenSiteWithHA(t, pvesim.Options{Nodes: size.nodes}, size.guests, func(guest int) bool { return guest%2 == 0 })
	if err := site.SpreadCeph(largeTokenOSDs / size.nodes); err != nil {
		t.Fatal(err)
	}
	site.startExporter(t)

	var state *steadyState
	polling.Until(t, "the exporter to read all OSDs and tasks", func() bool {
		state = scrapeOnce(t, site.exporter.url+"/metrics")
		return len(state.scraped["ceph_osd_up"]) == largeTokenOSDs && len(state.scraped["quorate_boot_timestamp_seconds"]) == size.nodes
	})
	return state
}

// coreWithThePackage measures the cores on the series of made-up exporters, as the job of chapter 4 scrapes them.
func (b *bench) coreWithThePackage(t *testing.T) {
	size := mediumSize()
	var urls []string
	for _, n := range newMadeUpCluster(t, "large", size.nodes, size.guests).start(t) {
		urls = append(urls, fmt.Sprintf("http://%s:%d/metrics?copies=3", n.Addr, n.Port))
	}
	b.compareCores(t, scrapeOnce(t, urls...), fmt.Sprintf("core with the package, %d guests, %d OSDs", size.guests, size.nodes*osdsPerNode))
}

// scrapeOnce returns the series of one job, each with a constant value.
func scrapeOnce(t *testing.T, urls ...string) *steadyState {
	s := &steadyState{now: time.Now().Truncate(time.Second), scraped: map[string][]steadySeries{}}
	for i, url := range urls {
		a, err := (&exporter{url: url}).scrape(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}

		a.series["up"] = 1
		for text, value := range a.series {
			own, err := parser.NewParser(parser.Options{}).ParseMetric(text)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}

			name := own.Get(model.MetricNameLabel)
			if !strings.HasPrefix(name, "ceph_disk_occupation") { // the job drops them
				stored := labels.NewBuilder(own).Set("job", scrapedJob).Set("instance", nodeName(i)+":9921").Labels()
				s.scraped[name] = append(s.scraped[name], steadySeries{stored, pattern{every: scrapeInterval, value: value}})
			}
		}
	}
	return s
}

// compareCores sends the cores of the last release and the checkout as queries, in turn, to one Prometheus that does nothing else.
func (b *bench) compareCores(t *testing.T, state *steadyState, what string) {
	current, err := os.ReadFile("../../../alerts/core.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var cores [][]*pagerRule
	for _, text := range [][]byte{coreOf(t, lastCommit), current} {
		cores = append(cores, parseRuleFiles(t, map[string][]byte{"core.yaml": text}))
	}

	p := installedPager{root: t.TempDir(), ports: map[int]string{pager.PrometheusPort: testkit.Address(t)}}
	end := p.writeMonth(t, state, slices.Concat(cores...))
	prometheus := p.startIdlePrometheus(t)
	awaitResult(t, p.prometheus(), "count(up)")
	if got := p.query(t, "count(group by (id) (pve_guest_info))", end); len(got) != 1 || int(got[0].Value) != mediumSize().guests {
		t.Fatalf("Prometheus has %v guests", got)
	}

	const rounds = 6
	cpuMS := make([]float64, len(cores))
	var costs []ruleCost
	for range rounds {
		for i, core := range cores {
			costs = p.queryRules(t, prometheus, core, end)
			cpuMS[i] += sumOfCores(costs) * ms(scrapeInterval) / rounds
		}
	}

	costRow{what, "%.0f ms", cpuMS[0], cpuMS[1]}.printAtMost(cpuMS[0])
	if b.profile {
		printProfile(t, costs)
	}
}

// startIdlePrometheus starts one without jobs and rules on the pager's data.
func (p installedPager) startIdlePrometheus(t *testing.T) *unitRun {
	return startProgram(t, nil, testkit.Program(t, "prometheus", "prometheus"), noCompaction,
		"--config.file="+write(t, "prometheus.yml", ""), "--storage.tsdb.path="+p.dataDir(), "--web.listen-address="+p.ports[pager.PrometheusPort])
}

func coreOf(t *testing.T, commit string) []byte {
	return runIn(t, "../../..", fmt.Sprintf(`git show %s:alerts/core.yaml >"$0"`, commit))
}
