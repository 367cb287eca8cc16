package prom

import (
	"context"
	"errors"
	"fmt"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
)

// Stored describes the data that the Prometheus of a pager has on its disk.
type Stored struct {
	Age       time.Duration // the age of the oldest sample
	Retention time.Duration
	Full      bool // Prometheus deletes data because of its size limit, or soon will
}

// ReadStored returns how much history Prometheus has, from its own metrics and flags.
func (p Client) ReadStored(ctx context.Context, now time.Time) (Stored, error) {
	prometheus, err := p.program("Prometheus", p.Prometheus, p.limits())
	if err != nil {
		return Stored{}, err
	}
	facts, err := prometheus.metrics(ctx)
	if err != nil {
		return Stored{}, err
	}
	oldest, known := facts.One("prometheus_tsdb_lowest_timestamp_seconds")
	if !known {
		return Stored{}, errors.New("it is still reading its data")
	}
	number := func(name string) float64 {
		v, _ := facts.One("prometheus_tsdb_" + name)
		return v
	}

	flags, err := v1.NewAPI(explainingClient{prometheus}).Flags(ctx)
	if err != nil {
		return Stored{}, err
	}
	retention, err := model.ParseDuration(flags["storage.tsdb.retention.time"])
	if err != nil {
		return Stored{}, fmt.Errorf("its retention: %w", err)
	}

	// Prometheus counts the deletions that its size limit causes, but a restart resets that counter. So the used space is checked too. 80 %
	// of the limit counts as full, because Prometheus deletes whole blocks, and one block holds up to a tenth of the retention.
	limit := number("retention_limit_bytes")
	used := number("storage_blocks_bytes") + number("wal_storage_size_bytes") + number("head_chunks_storage_size_bytes")
	hasDeletedForSize := number("size_retentions_total") > 0
	isNearLimit := limit > 0 && used > 0.8*limit
	return Stored{
		// Without any data, Prometheus reports an oldest sample far in the future. The age is then 0.
		Age:       time.Duration(max(float64(now.Unix())-oldest, 0)) * time.Second,
		Retention: time.Duration(retention),
		Full:      hasDeletedForSize || isNearLimit,
	}, nil
}

// ReadPagers returns the number of pagers whose Alertmanagers are connected, and the number that the cluster should have. want is 0 if
// Prometheus has no list of the nodes.
func (p Client) ReadPagers(ctx context.Context) (have, want int, err error) {
	status, err := p.Status(ctx)
	if err != nil {
		return 0, 0, fmt.Errorf("ask Alertmanager: %w", err)
	}
	nodes, err := p.Query(ctx, "quorate:node_up", time.Time{})
	if err != nil {
		return 0, 0, fmt.Errorf("ask Prometheus: %w", err)
	}
	return max(len(status.Cluster.Peers), 1), min(len(nodes), pager.Wanted), nil
}
