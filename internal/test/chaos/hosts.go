package chaos

import (
	"context"

	"github.com/quorate/quorate/collector"
)

// A host is a machine that can run an exporter.
type host struct {
	viewpoint
	exporter *exporter // nil while none runs
	saved    []byte    // the memory of its last exporter
}

// newNeighbour returns a second single node without faults. StandaloneNodeDown fires only if another node answers.
func newNeighbour(seed uint64) *host {
	w := newWorld(shape{nodes: 1}, seed)
	w.nodes[0].name = "spare"
	return &host{viewpoint: viewpoint{w, w.nodes[0]}}
}

func (s *sequence) hasNeighbour() bool {
	return s.plan.shape.setup == outsidePlain && s.plan.shape.nodes == 1
}

// hostOf returns the host of a node. It is nil until the node has one.
func (s *sequence) hostOf(n *node) *host {
	for _, h := range s.hosts {
		if h.self == n {
			return h
		}
	}
	return nil
}

// stepHosts starts and stops the exporters, and lets them do what they do between the scrapes.
func (s *sequence) stepHosts(ctx context.Context) (err error) {
	for _, n := range s.world.nodes {
		if s.hostOf(n) == nil {
			s.hosts = append(s.hosts, &host{viewpoint: viewpoint{s.world, n}})
		}
	}
	for _, h := range s.hosts {
		if h.world != s.world {
			h.now = s.world.now
			h.step()
			h.stepJournals(s.plan.seed)
		}
		if h.exporter != nil && (!h.self.exporterRuns || h.exporter.start != h.self.exporterStart) {
			if h.saved, err = h.exporter.kept.Bytes(); err != nil {
				return err
			}
			h.exporter.stop()
			h.exporter = nil
		}
		if !h.self.exporterRuns {
			continue
		}
		if h.exporter == nil {
			sent := func(context.Context) ([]collector.PagerMessage, error) { return s.monitorOn(h.self).sentMessages() }
			if h.exporter, err = s.newExporter(h.viewpoint, h.saved, sent); err != nil {
				return err
			}
		}
		if ring, err := h.ringOfCorosync(ctx); err == nil {
			h.exporter.faults.ObserveRing(h.clock(h.now), ring)
		}
		if h.master != nil && h.self.serves(unitPmxcfs) {
			h.exporter.tracker.Observe(h.haStatus())
		}
		if h.exporter.probes != nil {
			h.exporter.probeLinks()
		}
		if h.exporter.readJournal(ctx) {
			s.version++
		}
	}
	return nil
}

func (s *sequence) stopExporters() {
	for _, h := range s.hosts {
		if h.exporter != nil {
			h.exporter.stop()
		}
	}
}
