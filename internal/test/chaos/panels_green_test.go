package chaos

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A greenSpot is a tile, a cell or the end of a bar that is green.
type greenSpot struct {
	panel  dashboards.Panel
	labels map[string]string
}

func (r panelReader) greenSpots(ctx context.Context) (all []greenSpot, err error) {
	for _, d := range dashboards.All() {
		for _, p := range d.Panels() {
			for i, q := range p.Queries {
				result, err := r.engine.instant(ctx, r.fill(q.Expr), r.now)
				if err != nil {
					return nil, err
				}
				for _, sample := range result {
					if isGreen(p, i, sample.F) {
						all = append(all, greenSpot{p, sample.Metric.Map()})
					}
				}
			}
		}
	}
	return all, nil
}

func isGreen(p dashboards.Panel, query int, value float64) bool {
	if p.Kind == dashboards.Tile && query > 0 { // a total has no colour
		return false
	}

	words := p.Words
	if p.Kind == dashboards.Table {
		words = p.Columns[query].Words
	}
	for _, w := range words {
		if float64(w.Value) == value {
			return w.Colour == "green"
		}
	}
	return p.Kind == dashboards.Tile && len(p.Steps) > 0 && value < p.Steps[0].From
}

// isAbout returns whether a label names the node, one of its guests, or all nodes.
func (s greenSpot) isAbout(w *world, n *node) bool {
	names := []string{n.name, "all nodes"}
	for _, g := range w.guestsOn(n) {
		names = append(names, g.id(), strings.NewReplacer("qemu/", "vm:", "lxc/", "ct:").Replace(g.id()))
	}
	text := strings.Join(slices.Collect(maps.Values(s.labels)), " ")
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(text, name) })
}

// isAboutCluster returns whether the spot stands for more than one node, guest or daemon.
func (s greenSpot) isAboutCluster() bool {
	return s.labels["node"]+s.labels["id"]+s.labels["what"]+s.labels["ceph_daemon"]+s.labels["hostname"]+s.labels["peer"]+s.labels["instance"] == ""
}

func TestNoPanelIsGreenForADeadNodeOrWithoutData(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	// The nodes with quorum know these facts of the whole cluster. Each other summary needs the dead node.
	knownWithQuorum := []string{
		"Quorum", "Quorum of the cluster", "Split brain", "Manager", "Guests in error", "HA armed", "PGs inactive", "Failed failovers",
	}
	b := testBundle(t)
	for _, si := range situations() {
		t.Run(si.name, func(t *testing.T) {
			si.play(t, b, func(t *testing.T, r panelReader) error {
				r.checkTexts(t, usualInterval, wantedTexts()[si.name])

				spots, err := r.greenSpots(t.Context())
				dead := where(r.world.nodes, func(n *node) bool { return !n.on })
				if len(dead) == 0 && len(spots) < 50 {
					t.Errorf("all nodes run, but only %d spots are green", len(spots))
				}
				for _, s := range spots {
					known := r.world.quorate && slices.Contains(knownWithQuorum, s.panel.Title)
					recovered := si.name == "failover" && (s.panel.Title == "HA guests" || s.panel.Title == "Worst guest")
					switch {
					case slices.ContainsFunc(dead, func(n *node) bool { return s.isAbout(r.world, n) }):
						t.Errorf("%s %q is green for a dead node: %v", s.panel.Kind, s.panel.Title, s.labels)
					case len(dead) == len(r.world.nodes), len(dead) > 0 && s.isAboutCluster() && !known && !recovered:
						t.Errorf("%s %q is green, although data is missing: %v", s.panel.Kind, s.panel.Title, s.labels)
					}
				}
				return err
			})
		})
	}
}
