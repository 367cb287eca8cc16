package prom

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/promql"
)

// ExporterIDMetric has a random number, by which a running exporter finds its own series in Prometheus.
const ExporterIDMetric = "quorate_exporter_id"

// ErrNotScraped means that Prometheus has no series of the running exporter.
var ErrNotScraped = errors.New("your Prometheus has not scraped this exporter yet; if that lasts, run `quorate check --prometheus URL`")

// WithClusterOf returns a Client that reads only the cluster of one exporter. exporterID is the value of its ExporterIDMetric.
//
// The user chooses the label "cluster", so only Prometheus has it. The name in Proxmox VE cannot replace the ID: two clusters can have
// the same, a single node has none, and it is unknown while no node answers.
func (p Client) WithClusterOf(ctx context.Context, exporterID uint32) (Client, error) {
	// After a change of the label, the current one counts.
	const query = `group by (cluster) (%[1]s == %[2]d or on () last_over_time(%[1]s[1d]) == %[2]d)`
	found, err := p.Query(ctx, fmt.Sprintf(query, ExporterIDMetric, exporterID), time.Time{})
	if err != nil {
		return p, fmt.Errorf("your Prometheus does not answer: %w", err)
	}

	var labels []string
	for _, s := range found {
		labels = append(labels, string(s.Metric["cluster"]))
	}
	if labels == nil {
		return p, ErrNotScraped
	}
	p.cluster = new(slices.Min(labels))
	return p, nil
}

// WithCluster returns a Client that reads only the series with this value of the label "cluster".
func (p Client) WithCluster(name string) Client {
	p.cluster = &name
	return p
}

// ValuesInCluster returns the values that a label has had in the series of a cluster, for as long as Prometheus keeps them.
func (p Client) ValuesInCluster(ctx context.Context, cluster, label string) ([]string, error) {
	query := url.Values{"match[]": {fmt.Sprintf("{cluster=%q}", cluster)}}
	return prometheusData[[]string](ctx, p, request{path: "/api/v1/label/" + url.PathEscape(label) + "/values", query: query})
}

// GuestsOnceNamed returns the guests that have no name now, and had this one in the last 30 days. Proxmox VE reports no name for a guest
// of a node that is down, and nothing if the whole cluster is.
func (p Client) GuestsOnceNamed(ctx context.Context, name string) ([]pve.Guest, error) {
	const query = `group by (id, name) (last_over_time(pve_guest_info{job=~".+", name=%q}[30d])) unless on (id) ` + namedGuests
	return p.queryGuests(ctx, fmt.Sprintf(query, name))
}

// withClusterLabel adds a matcher for the label "cluster" to each selector of a query.
func withClusterLabel(query, cluster string) string {
	return promql.ReplaceSelectors(query, func(s promql.Selector) string {
		matchers := strings.TrimSuffix(fmt.Sprintf("cluster=%q, %s", cluster, s.Matchers), ", ")
		return s.Name + "{" + matchers + "}"
	})
}
