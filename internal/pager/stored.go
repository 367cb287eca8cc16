package pager

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
)

// Stored is what the Prometheus of a pager has on its disk.
type Stored struct {
	Age       time.Duration // of the oldest sample
	Retention time.Duration
	Full      bool // the limit of the size deletes data
}

// ReadStored asks the Prometheus of the chain.
func (c Chain) ReadStored(ctx context.Context, now time.Time) (Stored, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.Prometheus+"/metrics", nil)
	if err != nil {
		return Stored{}, err
	}
	answer, err := c.Client.Do(request)
	if err != nil {
		return Stored{}, withoutURL(err)
	}
	defer func() { _ = answer.Body.Close() }()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(io.LimitReader(answer.Body, 16*mebibyte))
	if err != nil {
		return Stored{}, fmt.Errorf("its metrics: %w", err)
	}
	facts := collector.Facts(families)
	oldest, known := facts.One("prometheus_tsdb_lowest_timestamp_seconds")
	if !known {
		return Stored{}, errors.New("it is still reading its data")
	}
	number := func(name string) float64 {
		v, _ := facts.One("prometheus_tsdb_" + name)
		return v
	}
	var flags struct{ Data map[string]string }
	if err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/status/flags", &flags); err != nil {
		return Stored{}, err
	}
	retention, err := model.ParseDuration(flags.Data["storage.tsdb.retention.time"])
	if err != nil {
		return Stored{}, fmt.Errorf("its retention: %w", err)
	}
	// The counter begins again with each start. Prometheus deletes whole blocks, of up to a tenth of the retention.
	limit := number("retention_limit_bytes")
	used := number("storage_blocks_bytes") + number("wal_storage_size_bytes") + number("head_chunks_storage_size_bytes")
	return Stored{
		Age:       time.Duration(max(float64(now.Unix())-oldest, 0)) * time.Second, // without data, the time is far in the future
		Retention: time.Duration(retention),
		Full:      number("size_retentions_total") > 0 || limit > 0 && used > 0.8*limit,
	}, nil
}

// Lacking returns the alerts that need more history than some time.
func Lacking(history time.Duration) (alerts []string) {
	for _, n := range HistoryNeeds() {
		if n.Needs > history {
			alerts = append(alerts, n.Alert)
		}
	}
	return alerts
}

// ReadPagers returns the number of pagers that work together, and the number that the cluster should have. That one is 0 if the
// nodes are unknown.
func (c Chain) ReadPagers(ctx context.Context) (have, want int, err error) {
	var status struct {
		Cluster struct{ Peers []struct{ Name string } }
	}
	if err := c.call(ctx, http.MethodGet, c.Alertmanager+"/api/v2/status", &status); err != nil {
		return 0, 0, fmt.Errorf("ask Alertmanager: %w", err)
	}
	var nodes struct{ Data struct{ Result []struct{} } }
	if err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/query?query=quorate:node_up", &nodes); err != nil {
		return 0, 0, fmt.Errorf("ask Prometheus: %w", err)
	}
	return max(len(status.Cluster.Peers), 1), min(len(nodes.Data.Result), Wanted), nil
}
