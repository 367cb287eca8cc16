// Package tsdbblock writes made-up samples in the format in which Prometheus stores its past.
package tsdbblock

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/tsdb/index"
)

// A Block is a directory of Prometheus with the samples of some time.
type Block struct {
	Number   int
	From, To int64    // milliseconds; To is not part of the block
	Series   []Series // in the order of their labels
}

// A Series has its chunks in the order of their times.
type Series struct {
	Labels labels.Labels
	Chunks []chunks.Meta
}

// Write writes the block into a data directory. It does not use the block writer of Prometheus, which needs minutes because it
// appends each sample.
func (b Block) Write(ctx context.Context, data string) error {
	id := fmt.Sprintf("01J00000000000000000000%03d", b.Number)
	dir := filepath.Join(data, id)
	samples, err := chunks.NewWriter(filepath.Join(dir, "chunks"))
	if err != nil {
		return err
	}
	list, err := index.NewWriter(ctx, filepath.Join(dir, "index"))
	if err != nil {
		return err
	}

	symbols := map[string]bool{}
	for _, s := range b.Series {
		s.Labels.Range(func(l labels.Label) { symbols[l.Name], symbols[l.Value] = true, true })
	}
	for _, symbol := range slices.Sorted(maps.Keys(symbols)) {
		if err := list.AddSymbol(symbol); err != nil {
			return err
		}
	}

	for i, s := range b.Series {
		if err := errors.Join(samples.WriteChunks(s.Chunks...), list.AddSeries(storage.SeriesRef(i), s.Labels, s.Chunks...)); err != nil {
			return err
		}
	}

	meta := fmt.Sprintf(`{"version":1,"ulid":%q,"minTime":%d,"maxTime":%d,"compaction":{"level":1}}`, id, b.From, b.To)
	return errors.Join(samples.Close(), list.Close(), os.WriteFile(filepath.Join(dir, "meta.json"), []byte(meta), 0o644))
}
