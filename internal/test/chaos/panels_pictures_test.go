package chaos

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/dashboards"
)

// TestDashboardPictures draws the dashboards of the demo into the directory QUORATE_PICTURES: see make pictures.
func TestDashboardPictures(t *testing.T) {
	dir := picturesDir(t, "QUORATE_PICTURES")
	d := playDemo(t)
	p := newPainter(t, network{d.week.sequence.monitorOn(d.week.nodes[0])})
	draw := func(name string, lines int) {
		p.draw(name, d.clock.now, filepath.Join(dir, "dashboard-"+name+".png"), fmt.Sprint("--lines=", lines))
	}

	d.after(15*time.Minute, "lab: healthy")
	d.must(d.Inject("node-down", "3"))
	d.after(100 * time.Second)
	draw("cluster", 28)
	draw("quorum", 18)

	d.after(4 * time.Minute)
	draw("ha", 29)
}

// TestDashboardPicturesWithAToken draws each whole dashboard into the directory QUORATE_TOKEN_PICTURES.
func TestDashboardPicturesWithAToken(t *testing.T) {
	dir := picturesDir(t, "QUORATE_TOKEN_PICTURES")
	p := newPainter(t, network{&monitor{prometheus: &prometheus{engine: playTokenDemo(t)}}})
	draw := func(name, state string, at time.Duration) {
		p.draw(name, epoch().Add(at), filepath.Join(dir, name+"-"+state+".png"))
	}

	for _, d := range dashboards.All() {
		name := strings.TrimPrefix(d.UID, "quorate-")
		draw(name, "healthy", tokenDemoHealthy)
		draw(name, "lost-node", tokenDemoLost)
	}
	draw("migration", "running", tokenDemoMigrating)
	draw("guests", "after-failover", tokenDemoForgotten)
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

// A painter runs the drawing script on a simulated Prometheus.
type painter struct {
	t          *testing.T
	work       string
	prometheus string // URL
}

func newPainter(t *testing.T, n network) painter {
	t.Helper()
	work := t.TempDir()
	if err := errors.Join(os.CopyFS(work, os.DirFS("testdata/pictures")), os.CopyFS(work, dashboards.Files())); err != nil {
		t.Fatal(err)
	}
	runIn(t, work, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	runIn(t, work, "node", "build.mjs")

	server := httptest.NewServer(queryHandler(n))
	t.Cleanup(server.Close)
	return painter{t, work, server.URL}
}

// draw draws the 15 minutes before a time.
func (p painter) draw(name string, to time.Time, file string, flags ...string) {
	p.t.Helper()
	args := []string{"draw.mjs", "--dashboard=quorate-" + name + ".json", "--prometheus=" + p.prometheus, "--minutes=15", fmt.Sprint("--to=", to.Unix()), "--out=" + file}
	runIn(p.t, p.work, "node", append(args, flags...)...)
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
