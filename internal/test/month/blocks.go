package month

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"

	"github.com/quorate/quorate/internal/test/tsdbblock"
)

const (
	scrapeInterval  = 15 * time.Second
	samplesPerChunk = 120
	// blockLength is the longest that Prometheus makes with a retention of 90 days.
	blockLength = 162 * time.Hour
)

// write writes all series into the data directory of a Prometheus.
func (m *model) write(ctx context.Context, dir string) error {
	slices.SortFunc(m.all, func(a, b series) int { return labels.Compare(a.labels, b.labels) })

	for number, from := 0, m.Whole.From; from.Before(m.Whole.To); number, from = number+1, from.Add(blockLength) {
		part := lasting(from, min(blockLength, m.Whole.To.Sub(from)))
		b := tsdbblock.Block{Number: number, From: part.From.UnixMilli(), To: part.To.UnixMilli()}
		made := map[string][]chunks.Meta{}
		for _, s := range m.all {
			encoded, isMade := made[s.pattern]
			if !isMade || s.pattern == "" {
				encoded = m.encode(s, part)
				made[s.pattern] = encoded
			}
			if encoded != nil {
				b.Series = append(b.Series, tsdbblock.Series{Labels: s.labels, Chunks: encoded})
			}
		}
		if err := b.Write(ctx, dir); err != nil {
			return err
		}
	}
	return nil
}

// encode returns the samples of a series in a part of the story. As Prometheus does, it marks where the series is missing in a scrape.
func (m *model) encode(s series, part Interval) (all []chunks.Meta) {
	from := part.From
	if s.during.From.After(from) {
		from = s.during.From.Add(scrapeInterval - 1).Truncate(scrapeInterval)
	}

	var samples chunkenc.Appender
	count := 0
	wasThere := false
	for t := from; t.Before(part.To) && (wasThere || t.Before(s.during.To)); t = t.Add(scrapeInterval) {
		if m.NoData.has(t) {
			continue
		}
		v := math.NaN()
		if t.Before(s.during.To) {
			v = s.value(t)
		}
		isThere := !math.IsNaN(v)
		if !isThere && !wasThere {
			continue
		}
		if wasThere = isThere; !isThere {
			v = math.Float64frombits(value.StaleNaN)
		}

		if count%samplesPerChunk == 0 {
			all = append(all, chunks.Meta{Chunk: chunkenc.NewXORChunk(), MinTime: t.UnixMilli()})
			samples, _ = all[len(all)-1].Chunk.Appender() // it fails only for a chunk that has samples
		}
		count++
		samples.Append(0, t.UnixMilli(), v)
		all[len(all)-1].MaxTime = t.UnixMilli()
	}
	return all
}
