package relay

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/client"
)

// storyTimeout is the time for which a message waits for an exporter. After it, the message has the description of its alert.
const storyTimeout = 2 * time.Second

// withStory adds what an exporter says to a message. The message is sent also if none answers in time.
func (r *Relay) withStory(ctx context.Context, m Message) Message {
	var err error
	if m.story, err = r.readStory(ctx, m); err != nil {
		r.Log.Warn("the message has only the text of its alert", "err", err)
		m.lacksStory = true
	}
	return m
}

// readStory returns what an exporter says about the alert in the title of a message. It is zero if the message needs none.
func (r *Relay) readStory(ctx context.Context, m Message) (cluster.Story, error) {
	labels, needsStory := m.storyLabels()
	if !needsStory || r.Exporters == nil || r.Prometheus == "" {
		return cluster.Story{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storyTimeout)
	defer cancel()

	return r.askBestExporter(ctx, labels)
}

// storyLabels returns the labels of the alert in the title, or none for the end of a critical alert.
func (m Message) storyLabels() (labels map[string]string, needsStory bool) {
	firing, ended := m.split()
	if len(firing) > 0 && !m.onlyEndsAreNew() {
		return firing[0].Labels, firing[0].isAboutCluster()
	}
	return nil, slices.ContainsFunc(ended, func(a Alert) bool { return a.Labels["severity"] == "critical" && a.isAboutCluster() })
}

// isAboutCluster is false for a test, and for the notices of `quorate shutdown`, in which the cluster is down on purpose.
func (a Alert) isAboutCluster() bool {
	notices := []string{pager.TestAlert, pager.ShutdownAlert, pager.StartedAlert, pager.OffAlert}
	return !slices.Contains(notices, a.Labels["alertname"])
}

// completeViewQuery selects the exporters that have quorum and read the API. Only the API has the names of the guests on other nodes.
const completeViewQuery = `pve_cluster_quorum == 1 unless on (instance) quorate_source_up{source="pve"} == 0`

// askBestExporter prefers one that is well informed, and then that of the pager's node.
func (r *Relay) askBestExporter(ctx context.Context, labels map[string]string) (cluster.Story, error) {
	answering := slices.DeleteFunc(r.exporters(ctx), func(e exporter) bool { return !e.up })
	if len(answering) == 0 {
		return cluster.Story{}, errors.New("no exporter answers Prometheus")
	}
	informed, err := r.pager().Query(ctx, completeViewQuery, r.Now())
	if err != nil {
		return cluster.Story{}, err
	}

	rank := func(e exporter) (rank int) {
		if slices.ContainsFunc(informed, func(s *model.Sample) bool { return string(s.Metric["instance"]) == e.instance }) {
			rank += 2
		}
		if e.node == r.Node {
			rank++
		}
		return rank
	}
	best := slices.MaxFunc(answering, func(a, b exporter) int { return rank(a) - rank(b) })
	return client.ReadStory(ctx, r.Exporters, best.base, labels)
}
