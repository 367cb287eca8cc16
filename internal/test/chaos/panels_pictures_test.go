package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/dashboards"
)

// TestDashboardPictures draws the dashboards of the demo into the directory QUORATE_PICTURES: see make pictures.
func TestDashboardPictures(t *testing.T) {
	dir := os.Getenv("QUORATE_PICTURES")
	if dir == "" {
		t.Skip("QUORATE_PICTURES names no directory for the pictures")
	}

	d := playDemo(t)
	work := t.TempDir()
	d.must(os.CopyFS(work, os.DirFS("testdata/pictures")))
	d.must(os.CopyFS(work, dashboards.Files()))
	runIn(t, work, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	runIn(t, work, "node", "build.mjs")

	prometheus := httptest.NewServer(queryHandler(network{d.week.sequence.monitorOn(d.week.nodes[0])}))
	defer prometheus.Close()
	draw := func(name string, lines int) {
		runIn(t, work, "node", "draw.mjs", "--dashboard=quorate-"+name+".json", "--prometheus="+prometheus.URL, "--minutes=15",
			fmt.Sprint("--to=", d.clock.now.Unix()), fmt.Sprint("--lines=", lines), "--out="+filepath.Join(dir, "dashboard-"+name+".png"))
	}

	d.after(15*time.Minute, "lab: healthy")
	d.must(d.Inject("node-down", "3"))
	d.after(100 * time.Second)
	draw("cluster", 28)
	draw("quorum", 19)

	d.after(4 * time.Minute)
	draw("ha", 29)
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
