package chaos

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"
)

// An exporterReplay serves in real time what the exporters of the model have answered.
type exporterReplay struct {
	modelStart time.Time
	realStart  time.Time
	// answers has the samples of each tick. They are nil if the exporter did not answer.
	answers map[replayTarget][]promql.Vector
}

type replayTarget struct{ cluster, job, instance string }

func (t replayTarget) path() string { return "/" + t.cluster + "/" + t.job + "/" + t.instance }

// add takes the scraped samples of a cluster at each tick.
func (r *exporterReplay) add(cluster string, ticks []promql.Vector) {
	for i, scraped := range ticks {
		for _, sample := range scraped {
			target := replayTarget{cluster, sample.Metric.Get("job"), sample.Metric.Get("instance")}
			if r.answers[target] == nil {
				r.answers[target] = make([]promql.Vector, len(ticks))
			}
			if sample.Metric.Get("__name__") == "up" && sample.F == 0 {
				continue
			}
			r.answers[target][i] = append(r.answers[target][i], sample)
		}
	}
}

func (r *exporterReplay) handler() http.Handler {
	mux := http.NewServeMux()
	for target, ticks := range r.answers {
		mux.HandleFunc("GET "+target.path(), func(w http.ResponseWriter, _ *http.Request) {
			answer := ticks[min(int(time.Since(r.realStart)/tick), len(ticks)-1)]
			if answer == nil {
				http.Error(w, "the exporter is down", http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("Content-Type", "text/plain; version=0.0.4")
			for _, sample := range answer {
				if sample.Metric.Get("__name__") != "up" {
					fmt.Fprintln(w, r.line(sample))
				}
			}
		})
	}
	return mux
}

// line returns a sample in the text format, without the labels that the scraper adds.
func (r *exporterReplay) line(sample promql.Sample) string {
	all := sample.Metric.Map()
	name := all["__name__"]
	var pairs []string
	for _, label := range slices.Sorted(maps.Keys(all)) {
		if !slices.Contains([]string{"__name__", "cluster", "job", "instance"}, label) {
			pairs = append(pairs, fmt.Sprintf("%s=%q", label, all[label]))
		}
	}
	value := sample.F
	if isTimestampMetric(name) && value != 0 { // 0 means "never"
		value += r.realStart.Sub(r.modelStart).Seconds()
	}
	return fmt.Sprintf("%s{%s} %s", name, strings.Join(pairs, ","), strconv.FormatFloat(value, 'f', -1, 64))
}

func isTimestampMetric(name string) bool {
	return strings.HasSuffix(name, "_timestamp_seconds") || name == "process_start_time_seconds"
}

// scrapeConfig returns the part of a configuration that Prometheus and VictoriaMetrics have in common.
func (r *exporterReplay) scrapeConfig(address string) string {
	var b strings.Builder
	b.WriteString("scrape_configs:\n")
	for _, job := range []string{"proxmox", "ceph"} {
		fmt.Fprintf(&b, "- job_name: %s\n  scrape_interval: 15s\n  scrape_timeout: 10s\n  static_configs:\n", job)
		for target := range r.answers {
			if target.job == job {
				fmt.Fprintf(&b, "  - targets: [%q]\n", address)
				fmt.Fprintf(&b, "    labels: {cluster: %q, instance: %q, __metrics_path__: %q}\n",
					target.cluster, target.instance, target.path())
			}
		}
	}
	return b.String()
}
