package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestASpareExcusesNoGuestThatShouldRun(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		onBoot, isStoppedFirst bool
		more                   string
		ways                   []way
		isReported             bool
	}{
		"it has Start at boot":    {onBoot: true, ways: []way{tokenWay, packageWay}, isReported: true},
		"it lacks Start at boot":  {ways: []way{tokenWay, packageWay}},
		"it has an exception":     {onBoot: true, more: "alerts: {GuestDown: {except: {nodes: [NODE]}}}", ways: []way{tokenWay, packageWay}},
		"a person has stopped it": {onBoot: true, isStoppedFirst: true, ways: []way{tokenWay, packageWay}},
	} {
		for _, w := range c.ways {
			t.Run(name+" "+string(w), func(t *testing.T) {
				var g *guest
				var file string
				setup := restartCase{alerts: []string{"NodeNotBack"}, before: func(r *restartRun) {
					g = r.plainGuest()
					for _, other := range r.guestsOn(g.node) {
						other.ha = false
						other.onBoot = false
					}
					g.onBoot = c.onBoot
					file = strings.ReplaceAll("spareNodes: [NODE]\n"+c.more, "NODE", g.node.name)
				}}

				b := coreAloneBundle(t)
				b.plain.jobs[0].Name = metricname.DefaultNames().NodeJob
				setup.play(t, b, w, func(r *restartRun) {
					r.settings = settingsOf(t, file)
					if e, hasToken := r.exporters.(*tokenExporter); hasToken {
						e.token.settings = r.settings
					} else {
						full := coreAloneBundle(t)
						readFullSet(t, full, file)
						r.alerts.sharesStore = true
						r.fullSet = newPrometheus(full.groups, &b.plain, r.alerts.engine, plan{seed: 2}, func(sentAlert, time.Time) {})
					}

					r.playFor(warmUp)
					if c.isStoppedFirst {
						r.after(tick, func() { r.shutDown(g) })
					}
					r.after(2*time.Minute, func() { r.powerDown(g.node, func() {}) })
					r.playFor(22 * time.Minute)

					if got := slices.ContainsFunc(r.alerts.firing(), isAlert("NodeNotBack")); got != c.isReported {
						t.Errorf("NodeNotBack fires in the core: %t\n%s", got, r.alerts.story())
					}
					if r.fullSet != nil && r.fullSet.isActive("NodeNotBack") != c.isReported {
						t.Errorf("NodeNotBack fires in the full set: %t", !c.isReported)
					}
					if named := r.alerts.engine.store.byName["quorate_guest_off_with_node_info"]; (named != nil) != c.isReported {
						t.Errorf("%d series name a guest for the message", len(named))
					}
				})
			})
		}
	}
}
