package relay

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
)

// storyTimeout is how long a message waits for an exporter's list of current problems. After it, the message is sent with only the
// description of its alert.
const storyTimeout = 2 * time.Second

// withStory adds the current problems of the cluster (the story) to a message. If no exporter answers in time, it sets lacksStory instead.
func (r *Relay) withStory(ctx context.Context, m Message) Message {
	var err error
	if m.story, err = r.readStory(ctx, m); err != nil {
		r.Log.Warn("the message has only the text of its alert", "err", err)
		m.lacksStory = true
	}
	return m
}

// readStory asks an exporter for the problems that belong to the alert in the title of a message. The result is zero if the message needs
// no such list.
func (r *Relay) readStory(ctx context.Context, m Message) (verdict.Story, error) {
	labels, needsStory := m.storyLabels()
	if !needsStory || r.Exporters == nil || r.Prometheus == "" {
		return verdict.Story{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storyTimeout)
	defer cancel()

	return r.askBestExporter(ctx, labels)
}

// storyLabels returns whether a message needs a list of problems from an exporter, and the labels with which to ask for it. These are the
// labels of the firing alert in the title. For the end of a critical alert they are nil, which asks for all remaining problems.
func (m Message) storyLabels() (labels map[string]string, needsStory bool) {
	firing, ended := m.split()
	if len(firing) > 0 && !m.onlyEndsAreNew() {
		return firing[0].Labels, firing[0].isAboutCluster()
	}
	return nil, slices.ContainsFunc(ended, func(a Alert) bool { return a.Labels["severity"] == "critical" && a.isAboutCluster() })
}

// isAboutCluster returns whether an alert is about a fault. It is false for a test, and for the notices that the cluster was shut down or
// started on purpose.
func (a Alert) isAboutCluster() bool {
	notices := []string{pager.TestAlert, pager.ShutdownAlert, pager.StartedAlert, pager.OffAlert}
	return !slices.Contains(notices, a.Labels["alertname"])
}

// completeViewQuery selects the exporters that have quorum on their node and can read the Proxmox VE API. The API matters because it is the
// only source for the names of the guests on other nodes. An exporter that is cut off from Ceph knows only that its own guests hang. So it
// is left out while another one sees that Ceph blocks the guests of all nodes.
const completeViewQuery = `pve_cluster_quorum == 1 unless on (instance) quorate_source_up{source="pve"} == 0
	unless on (instance) (
		quorate_source_up{source="ceph"} == 0
		and on () (last_over_time(quorate_ceph_pgs_unavailable[30s]) > 0 and on (instance) pve_cluster_quorum == 1)
	)`

// askBestExporter reads the list of problems from one exporter. It prefers an exporter with quorum and a working API, and among equals the
// one on the pager's own node.
func (r *Relay) askBestExporter(ctx context.Context, labels map[string]string) (verdict.Story, error) {
	answering := slices.DeleteFunc(r.exporters(ctx), func(e exporter) bool { return !e.up })
	if len(answering) == 0 {
		return verdict.Story{}, errors.New("no exporter answers Prometheus")
	}
	informed, err := r.pager().Query(ctx, completeViewQuery, r.Now())
	if err != nil {
		return verdict.Story{}, err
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
	return prom.ReadStory(ctx, r.Exporters, best.base, labels)
}
