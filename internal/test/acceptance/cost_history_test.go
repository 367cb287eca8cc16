package acceptance

import (
	"encoding/json"
	"math"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"

	"github.com/quorate/quorate/internal/test/tsdbblock"
)

// historyMetrics selects the series that `quorate history` of both releases reads in a healthy cluster.
const historyMetrics = `{__name__=~"up|pve_up|pve_guest_info|pve_ha_state|quorate_source_up|pve_(task|vm_migrate)_failed_total|` +
	`quorate:(node_up|instance_node|cluster_quorate|link_down:share)|ceph_daemon:ceph_(osd_up|mon_quorum_status):max|` +
	`cluster:ceph_pg_(inactive|degraded):sum|cluster_(id|node)_state:pve_ha_state:max"}`

const (
	historyDays   = 7
	chunkLength   = 30 * time.Minute // 120 samples
	historyChunks = historyDays * 48
	// The guests move in a rolling update of 5 hours, three days ago.
	firstMove, movingChunks = 4 * 48, 10
)

// A storedSeries has one value in some chunks of the week.
type storedSeries struct {
	labels   labels.Labels
	value    float64
	from, to int // chunks
	every    time.Duration
}

// weekOf returns a week of the samples, in which each guest has moved to the next node.
func weekOf(samples model.Vector) (all []storedSeries) {
	for _, s := range samples {
		add := func(from, to int) {
			all = append(all, storedSeries{labelsOf(s.Metric), float64(s.Value), from, to, 15 * time.Second})
		}
		if s.Metric[model.MetricNameLabel] != "pve_guest_info" {
			add(0, historyChunks)
			continue
		}
		node, _ := strconv.Atoi(strings.TrimPrefix(string(s.Metric["node"]), "pve"))
		moved := firstMove + node%movingChunks
		add(0, moved)
		s.Metric["node"] = model.LabelValue(nodeName(node % fullSize))
		add(moved, historyChunks)
	}
	// As the rules record them.
	mark := func(part string, from, to int) {
		l := labels.FromStrings(model.MetricNameLabel, "quorate:history_steady:"+part, "cluster", "large")
		all = append(all, storedSeries{l, 1, from, to, 4 * time.Minute})
	}
	mark("nodes", 1, historyChunks)
	mark("guests", 1, firstMove)
	mark("guests", firstMove+movingChunks, historyChunks)
	slices.SortStableFunc(all, func(a, b storedSeries) int { return labels.Compare(a.labels, b.labels) })
	return all
}

// chunk returns the samples of a series in the half hour that begins at start.
func (s storedSeries) chunk(start time.Time) (chunks.Meta, error) {
	c := chunks.Meta{Chunk: chunkenc.NewXORChunk(), MinTime: start.UnixMilli()}
	to, err := c.Chunk.Appender()
	for at := start; err == nil && at.Before(start.Add(chunkLength)); at = at.Add(s.every) {
		c.MaxTime = at.UnixMilli()
		to.Append(0, c.MaxTime, s.value)
	}
	return c, err
}

// endMark returns the sample with which Prometheus ends a series that is missing in a scrape.
func (s storedSeries) endMark(week time.Time) (chunks.Meta, error) {
	mark := storedSeries{value: math.Float64frombits(value.StaleNaN), every: chunkLength}
	return mark.chunk(week.Add(time.Duration(s.to) * chunkLength))
}

// writeDay writes a day of the week as a block.
func writeDay(t *testing.T, data string, all []storedSeries, day int, week time.Time) (err error) {
	begin := week.Add(time.Duration(day) * 24 * time.Hour)
	b := tsdbblock.Block{Number: day, From: begin.UnixMilli(), To: begin.Add(24 * time.Hour).UnixMilli()}

	type content struct {
		chunk int
		value float64
		every time.Duration
	}
	made := map[content]chunks.Meta{}
	for _, s := range all {
		var own []chunks.Meta
		for n := max(s.from, day*48); n < min(s.to, (day+1)*48); n++ {
			key := content{n, s.value, s.every}
			if _, known := made[key]; !known {
				if made[key], err = s.chunk(week.Add(time.Duration(n) * chunkLength)); err != nil {
					return err
				}
			}
			own = append(own, made[key])
		}
		if s.labels.Has("id") && s.to/48 == day { // the guest moves on this day
			mark, err := s.endMark(week)
			if err != nil {
				return err
			}
			own = append(own, mark)
		}
		if len(own) > 0 {
			b.Series = append(b.Series, tsdbblock.Series{Labels: s.labels, Chunks: own})
		}
	}
	return b.Write(t.Context(), data)
}

// A historyCost is what `quorate history --since 7d` needs.
type historyCost struct{ seconds, moreMiB float64 }

const historyLimit = `Prometheus reads the hours in which the guests have moved: in blocks 29 %, step by step 23 %, and for old values 19 %.`

func (b *bench) history(t *testing.T) {
	if len(b.samples.now) == 0 {
		t.Fatal("history needs the series of pager-500: run both")
	}
	last := measureHistory(t, b.releases.last, b.samples.last)
	now := measureHistory(t, b.releases.now, b.samples.now)
	costRow{"history of 7 days, 500 guests", "%.1f s", last.seconds, now.seconds}.limitedBy(historyLimit).printAtMost(3)
	costRow{"  more memory of the pager", "%.0f MiB", last.moreMiB, now.moreMiB}.printAtMost(100)
}

// measureHistory uses a Prometheus that has only this week, and scrapes nothing.
func measureHistory(t *testing.T, r release, samples model.Vector) historyCost {
	p := installPager(t, r.serveCluster(t, mediumSize()))
	p.clearConfig(t)
	all, week := weekOf(samples), time.Now().Add(-historyDays*24*time.Hour)
	for day := range historyDays {
		if err := writeDay(t, p.dataDir(), all, day, week); err != nil {
			t.Fatal(err)
		}
	}
	prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
	awaitResult(t, p.prometheus(), "count(up)")
	memoryBefore, _, _ := prometheus.usage()
	begun := time.Now()
	cmd := exec.CommandContext(t.Context(), r.program, "history", "--since=7d", "--output=json", "--prometheus="+p.prometheus())
	out, err := cmd.CombinedOutput()
	took := time.Since(begun)
	memory, _, runs := prometheus.usage()
	switch {
	case !runs:
		t.Fatalf("%s: Prometheus has ended after %s", r.name, took.Round(time.Second))
	case err != nil:
		t.Fatalf("%s: %v: %.2000s", r.name, err, out)
	case !json.Valid(out) || !strings.Contains(string(out), "guest-"):
		t.Fatalf("%s: no guest has moved in\n%.2000s", r.name, out)
	}
	return historyCost{seconds: took.Seconds(), moreMiB: memory - memoryBefore}
}
