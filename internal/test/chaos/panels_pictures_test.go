package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/dashboards"
)

// TestDashboardPictures draws the dashboards of the demo into the directory QUORATE_PICTURES: see make pictures.
func TestDashboardPictures(t *testing.T) {
	dir := picturesDir(t, "QUORATE_PICTURES")
	script := buildScript(t)
	p := newPainter(t, script, playPackageDemo(t))
	draw := func(name string, at time.Duration, lines int) {
		p.draw(t, name, at, filepath.Join(dir, "dashboard-"+name+".png"), fmt.Sprint("--lines=", lines))
	}

	draw("cluster", tokenDemoLost+usualInterval, 33)
	draw("quorum", tokenDemoLost+usualInterval, 23)
	draw("ha", tokenDemoLost+usualInterval, 24)

	withToken := newPainter(t, script, playTokenDemo(t, 0))
	withToken.draw(t, "cluster", tokenDemoHealthy, filepath.Join(dir, "dashboard-cluster-healthy.png"), "--lines=33")
}

// TestAllDashboardPictures draws each dashboard in both ways into the directory QUORATE_ALL_PICTURES. The subtests are named
// WAY/DASHBOARD/STATE. QUORATE_DRAW has further options for the drawing script.
func TestAllDashboardPictures(t *testing.T) {
	dir := picturesDir(t, "QUORATE_ALL_PICTURES")
	script := buildScript(t)
	flags := append([]string{"--width=1920"}, strings.Fields(os.Getenv("QUORATE_DRAW"))...)
	states := map[string]time.Duration{
		"migrating": tokenDemoMigrating, "healthy": tokenDemoHealthy, "lost-node": tokenDemoLost, "after-failover": tokenDemoForgotten,
	}

	drawAll := func(t *testing.T, way string, e *engine) {
		p := newPainter(t, script, e)
		for _, d := range dashboards.All() {
			name := strings.TrimPrefix(d.UID, "quorate-")
			t.Run(name, func(t *testing.T) {
				for state, at := range states {
					file := filepath.Join(dir, name+"-"+way+"-"+state+".png")
					t.Run(state, func(t *testing.T) { p.draw(t, name, at, file, flags...) })
				}
			})
		}
	}

	t.Run("token", func(t *testing.T) { drawAll(t, "token", playTokenDemo(t, 1)) })
	t.Run("night", func(t *testing.T) {
		newPainter(t, script, playNight(t).engine).draw(t, "cluster", nightLasts, filepath.Join(dir, "cluster-token-morning.png"), flags...)
	})
	t.Run("package", func(t *testing.T) { drawAll(t, "package", playPackageDemo(t)) })
}

// TestNoTextIsCutWithFiveOrTwentyNodes draws each dashboard after the loss of a node into the directory QUORATE_ALL_PICTURES, with all rows
// open. The script fails if the browser cuts a text. The subtests are named NODES/DASHBOARD/SCREEN.
func TestNoTextIsCutWithFiveOrTwentyNodes(t *testing.T) {
	dir := picturesDir(t, "QUORATE_ALL_PICTURES")
	script := buildScript(t)
	widths := map[string]int{"desktop": 1200, "phone": 390}

	for _, nodes := range []int{5, 20} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			p := newPainter(t, script, playTokenDemoOf(t, nodes, 1))
			for _, d := range dashboards.All() {
				name := strings.TrimPrefix(d.UID, "quorate-")
				for screen, width := range widths {
					file := filepath.Join(dir, fmt.Sprintf("%s-%d-nodes-%s.png", name, nodes, screen))
					t.Run(name+"/"+screen, func(t *testing.T) {
						p.draw(t, name, tokenDemoLost+usualInterval, file, "--open", fmt.Sprint("--width=", width))
					})
				}
			}
		})
	}
}

// playPackageDemo is playTokenDemo with the package on each node. It returns the Prometheus of the first pager.
func playPackageDemo(t *testing.T) (e *engine) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch())) // the collectors drop facts that are old by the clock of the machine
		d := playDemo(t)
		k := d.week
		d.must(d.Advance(t.Context(), epoch().Add(rulesTime)))
		d.planEvents(t)
		e = k.sequence.monitorOn(k.nodes[0]).prometheus.engine

		for range tokenDemoForgotten/usualInterval + 1 {
			k.changes++ // so that each scrape reads a new load, and the rates of counters are smooth
			d.must(d.Advance(t.Context(), k.clock(k.now+usualInterval+rulesTime)))
			for _, n := range where(k.nodes, func(n *node) bool { return n.on }) {
				writeProcess(e.store, d.clock.now, "proxmox", n.name+":9921")
			}
			for _, one := range slices.Concat(e.store.byName["process_resident_memory_bytes"], e.store.byName["process_cpu_seconds_total"]) {
				if at := d.clock.now.UnixMilli(); one.written != at {
					e.store.markStale(one, at)
				}
			}
		}
		e.store.stop(d.clock.now.Add(tick).UnixMilli()) // else its series have samples in the future
	})
	return e
}

// picturesDir returns the directory that an environment variable names, and skips the test without one.
func picturesDir(t *testing.T, variable string) string {
	t.Helper()
	dir := os.Getenv(variable)
	if dir == "" {
		t.Skip(variable, "names no directory for the pictures")
	}
	return dir
}

// buildScript returns a directory with the built drawing script. QUORATE_DRAW_SCRIPT can name one that exists.
func buildScript(t *testing.T) string {
	t.Helper()
	if built := os.Getenv("QUORATE_DRAW_SCRIPT"); built != "" {
		return built
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/pictures")); err != nil {
		t.Fatal(err)
	}
	runIn(t, dir, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	runIn(t, dir, "node", "build.mjs")
	return dir
}

// A painter runs the drawing script on a simulated Prometheus.
type painter struct {
	script     string // its directory
	prometheus string // URL
}

func newPainter(t *testing.T, script string, e *engine) painter {
	server := httptest.NewServer(queryHandler(network{&monitor{prometheus: &prometheus{engine: e}}}))
	t.Cleanup(server.Close)
	return painter{script, server.URL}
}

// draw draws the 15 minutes before a moment of a demo. It reads the dashboard from the checkout, so a compiled test also draws later changes.
func (p painter) draw(t *testing.T, name string, at time.Duration, file string, flags ...string) {
	t.Helper()
	to := epoch().Add(at + rulesTime)
	args := []string{
		filepath.Join(p.script, "draw.mjs"), "--dashboard=../../../dashboards/json/quorate-" + name + ".json",
		"--prometheus=" + p.prometheus, "--minutes=15", fmt.Sprint("--to=", to.Unix()), "--out=" + file,
	}
	runIn(t, ".", "node", append(args, flags...)...)
}

// queryHandler answers queries from a simulated Prometheus, which can run only one at a time.
func queryHandler(n network) http.HandlerFunc {
	var mu sync.Mutex
	return func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()

		answer, err := n.query(r)
		if err == nil {
			err = json.NewEncoder(w).Encode(answer)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		}
	}
}
