package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql"
)

const (
	// replayFaultAt leaves the rules the 3 minutes of data that they need for a lost node.
	replayFaultAt = 3*time.Minute + 30*time.Second
	// replayLength ends some minutes after the last change of an alert, so that a late change is not taken for a missing one.
	replayLength = 13 * time.Minute
)

// replayedIncidents returns the event of each cluster, by its label.
func replayedIncidents() map[string]event {
	return map[string]event{
		"reboot":      {action: "reboot", pick: 1},
		"power-loss":  {action: "power-loss", pick: 1, lasts: 3 * time.Minute},
		"quorum-loss": {action: "blackout", pick: 1, lasts: 3 * time.Minute}, // of all nodes but pve1
		"ha-error":    {action: "start-fails", lasts: never},
		"osd-down":    {action: "osd-fails", lasts: 6*time.Minute + 30*time.Second},
	}
}

// simulateIncident returns the series with the wanted names at each tick, and the time of the first tick.
func simulateIncident(t *testing.T, e event, interval time.Duration, wanted func(name string) bool) (ticks []promql.Vector, start time.Time) {
	t.Helper()
	cluster := shape{nodes: 3, guestsPerNode: 2, links: 2, ha: true, bootTime: time.Minute, setup: outsidePlain}
	switch e.action {
	case "osd-fails":
		cluster.osdsPerNode = 2
	case "reboot":
		cluster.bootTime = 3 * time.Minute // longer than NodeDown waits
	}
	e.at = replayFaultAt
	p := plan{seed: 1, shape: cluster, events: []event{e}, aftermath: replayLength}
	ticks = make([]promql.Vector, replayLength/tick)
	o := options{skipViews: true, scrape: interval, prepare: oneHAGuestPerNode}
	playThen(t, testBundle(t), p, o, func(t *testing.T, s *sequence) error {
		start = s.start
		server := s.monitors[0].prometheus
		for name := range server.store.byName {
			if !wanted(name) {
				continue
			}
			// The scrapes and the evaluations of a tick are in its first two seconds.
			results, err := server.steps(t.Context(), name, start.Add(2*time.Second), tick, len(ticks))
			if err != nil {
				t.Fatal(err)
			}
			for i, result := range results {
				ticks[i] = append(ticks[i], result...)
			}
		}
		return nil
	})
	if start.IsZero() {
		t.Fatalf("the simulation of %s failed: run make chaos for the cause", e.action)
	}
	return ticks, start
}

// oneHAGuestPerNode gives each node a guest with HA, and one that starts at boot.
func oneHAGuestPerNode(w *world) {
	w.master = w.nodes[0]
	for i, g := range w.guests {
		g.wanted = true
		g.running = true
		g.ha = i%2 == 0
		g.onBoot = !g.ha
		g.haState = ""
		if g.ha {
			g.haState = "started"
		}
		g.haRequested = g.haState
	}
}

// recordIncidents returns a replay of all incidents. The model is scraped at each tick. With the usual interval, its delay would add
// to that of the real scrapes.
func recordIncidents(t *testing.T) *exporterReplay {
	t.Helper()
	isScraped := func(name string) bool { return !strings.Contains(name, ":") && !strings.HasPrefix(name, "ALERTS") }
	r := &exporterReplay{answers: map[replayTarget][]promql.Vector{}}
	for cluster, e := range replayedIncidents() {
		ticks, start := simulateIncident(t, e, tick, isScraped)
		r.modelStart = start
		r.add(cluster, ticks)
	}
	return r
}

// simulatedAlerts returns the alerts of all incidents in the simulation.
func simulatedAlerts(t *testing.T) firingLog {
	t.Helper()
	log := firingLog{}
	for cluster, e := range replayedIncidents() {
		ticks, _ := simulateIncident(t, e, usualInterval, func(name string) bool { return name == "ALERTS" })
		for i, active := range ticks {
			now := time.Duration(i) * tick
			for _, sample := range active {
				if all := sample.Metric.Map(); all["alertstate"] == "firing" {
					all["cluster"] = cluster
					log.note(newFiringKey(all), now, now+tick)
				}
			}
		}
	}
	return log
}
