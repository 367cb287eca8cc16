package acceptance

import (
	"fmt"
	"math"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"

	"github.com/quorate/quorate/internal/test/tsdbblock"
)

const (
	storedTime   = 30 * 24 * time.Hour
	headLength   = 2 * time.Hour
	noCompaction = "--storage.tsdb.max-block-duration=2h"
)

// olderBlocks returns the lengths of the blocks before the head, from the newest one, as compaction leaves them after a month.
func olderBlocks() []time.Duration {
	recent := []time.Duration{2 * time.Hour, 2 * time.Hour, 6 * time.Hour, 18 * time.Hour}
	return append(recent, slices.Repeat([]time.Duration{54 * time.Hour}, 13)...)
}

func (p installedPager) dataDir() string { return p.root + "/quorate-prometheus" }

// hideRules keeps the rules from a Prometheus that starts or reloads, until the result is called.
func (p installedPager) hideRules(t *testing.T) (restore func()) {
	rename := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	rename(p.rulesDir(), p.rulesDir()+".hidden")
	return func() { rename(p.rulesDir()+".hidden", p.rulesDir()) }
}

// scrapeSeries returns the series that the pager scrapes. Only counters and clocks that have risen get a slope.
func (p installedPager) scrapeSeries(t *testing.T, nodes int) *steadyState {
	defer p.hideRules(t)()
	prometheus := p.start(t, "quorate-prometheus", false)
	prometheus.runFor(t, 2*scrapeInterval)
	// The first scrape can lack counters, and a slope needs two values.
	awaitResult(t, p.prometheus(), fmt.Sprintf(`count(sum_over_time(up{job=~"proxmox|ceph"}[5m]) >= 3) == %d`, 2*nodes))

	s := &steadyState{now: time.Now().Truncate(time.Second), scraped: map[string][]steadySeries{}, recorded: map[*pagerRule][]steadySeries{}}
	earlier := map[model.Fingerprint]model.SampleValue{}
	at := time.Now()
	for _, expr := range []string{`{__name__=~".+_(total|count|sum|bucket)"}`, `{__name__=~".+"} > time() - 60 < time() + 60`} {
		for _, sample := range p.query(t, expr, at.Add(-scrapeInterval)) {
			earlier[sample.Metric.Fingerprint()] = sample.Value
		}
	}

	for _, sample := range p.query(t, `{__name__=~".+"}`, at) {
		series := steadySeries{labelsOf(sample.Metric), pattern{every: scrapeInterval, value: float64(sample.Value), origin: s.now.UnixMilli()}}
		before, canRise := earlier[sample.Metric.Fingerprint()]
		switch rises := canRise && sample.Value > before; {
		case rises && math.Abs(series.value-float64(s.now.Unix())) < time.Minute.Seconds():
			series.value = float64(s.now.Unix())
			series.slope = 1
		case rises:
			series.slope = float64(sample.Value-before) / scrapeInterval.Seconds()
		}

		name := string(sample.Metric[model.MetricNameLabel])
		s.scraped[name] = append(s.scraped[name], series)
	}

	prometheus.stop(syscall.SIGKILL)
	if err := os.RemoveAll(p.dataDir()); err != nil {
		t.Fatal(err)
	}
	return s
}

func (p installedPager) query(t *testing.T, expr string, at time.Time) model.Vector {
	t.Helper()
	value, _, _, err := promAPI(t, p.prometheus()).Query(t.Context(), expr, at)
	vector, is := value.(model.Vector)
	if !is {
		t.Fatalf("%s: %v", expr, err)
	}
	return vector
}

// writeMonth gives the pager the past of each series, as far back as a rule reads it. It returns at the time of the last samples.
func (p installedPager) writeMonth(t *testing.T, state *steadyState, rules []*pagerRule) (end time.Time) {
	all := state.series()
	reach := map[string]time.Duration{}
	for _, s := range all {
		reach[s.labels.Get(model.MetricNameLabel)] = 0
	}
	for name := range reach {
		for _, r := range rules {
			reach[name] = max(reach[name], r.reach(name))
		}
	}

	write := func(number int, series []steadySeries, from, to time.Time) {
		if err := writeSteadyBlock(t, p.dataDir(), number, series, from, to); err != nil {
			t.Fatal(err)
		}
	}

	// The newest block is written last and ends a little later, so that the first scrapes follow without a gap.
	headBegins := time.Now().Truncate(time.Second).Add(-headLength)
	age, needed := headLength, slices.Clone(all)
	for i, length := range olderBlocks() {
		needed = slices.DeleteFunc(needed, func(s steadySeries) bool { return reach[s.labels.Get(model.MetricNameLabel)] <= age })
		to := headBegins.Add(headLength - age)
		write(1+i, needed, to.Add(-min(length, storedTime-age)), to)
		age += length
	}

	const timeForASeries = 100 * time.Microsecond
	end = time.Now().Add(2*time.Second + time.Duration(len(all))*timeForASeries).Truncate(time.Second)
	write(0, all, headBegins, end)
	time.Sleep(time.Until(end)) // Prometheus refuses samples that are older than the end of a block
	return end
}

// writeSteadyBlock writes the samples after from, with the last one at to. Series with the same pattern are encoded once.
func writeSteadyBlock(t *testing.T, data string, number int, all []steadySeries, from, to time.Time) error {
	made := map[pattern][]chunks.Meta{}
	b := tsdbblock.Block{Number: number, From: from.UnixMilli() + 1, To: to.UnixMilli() + 1}
	for _, s := range all {
		encoded, known := made[s.pattern]
		if !known {
			var err error
			if encoded, err = s.encode(from, to); err != nil {
				return err
			}
			made[s.pattern] = encoded
		}
		b.Series = append(b.Series, tsdbblock.Series{Labels: s.labels, Chunks: encoded})
	}
	return b.Write(t.Context(), data)
}

// encode cuts the chunks as Prometheus does: after 120 samples, or after two hours.
func (p pattern) encode(from, to time.Time) (all []chunks.Meta, _ error) {
	step := p.every.Milliseconds()
	length := min(120*step, headLength.Milliseconds())
	last := to.UnixMilli()

	for at := last - (last-from.UnixMilli()-1)/step*step; at <= last; {
		c := chunks.Meta{Chunk: chunkenc.NewXORChunk(), MinTime: at}
		samples, err := c.Chunk.Appender()
		if err != nil {
			return nil, err
		}
		for ; at <= last && at < c.MinTime+length; at += step {
			samples.Append(0, at, p.at(at))
			c.MaxTime = at
		}
		all = append(all, c)
	}
	return all, nil
}
