package chaos

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

// runQuietCluster plays a cluster without a fault. It calls look after each scrape.
func runQuietCluster(t *testing.T, cluster rowCluster, end time.Duration, look func(*tokenRun)) {
	testkit.Slow(t)
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		w := newWorld(cluster.shape(outsidePlain), 2)
		cluster.populate(w)

		r := startTokenRun(t, b, w, nil)
		r.play(end, w.step, func() { look(r) })
	})
}

// countRequests returns the requests of ten quiet minutes, which have 40 scrapes. Their paths have no name of a node.
func countRequests(t *testing.T, cluster rowCluster) map[string]int {
	var mu sync.Mutex
	requests := map[string]int{}
	count := func(_ *node, path string) error {
		if rest, isOfNode := strings.CutPrefix(path, "/nodes/"); isOfNode {
			_, path, _ = strings.Cut(rest, "/")
		}
		mu.Lock()
		defer mu.Unlock()
		requests[path]++
		return nil
	}

	runQuietCluster(t, cluster, warmUp+10*time.Minute, func(r *tokenRun) {
		synctest.Wait() // otherwise, chance decides whether a background read at the first or last instant counts

		switch r.now {
		case warmUp:
			r.api.step(func() { r.api.fault = count })
		case warmUp + 10*time.Minute:
			r.api.step(func() { r.api.fault = nil })
		}
	})
	t.Log(requests)
	return requests
}

func TestAQuietClusterCostsATokenFewRequests(t *testing.T) {
	requests := countRequests(t, rowCluster{ceph: true})

	// The model's Ceph has no I/O, so only the list of OSDs shows that its manager works.
	for path, want := range map[string]struct{ least, most int }{
		"/cluster/status":                   {8, 18},
		"/cluster/config/qdevice":           {0, 3},
		"/cluster/resources":                {40, 40},
		"/cluster/ha/status/current":        {40, 50},
		"/cluster/ha/status/manager_status": {40, 40},
		"/access/permissions":               {1, 4}, // a check and a scrape at the same instant can both read it
		"/cluster/tasks":                    {40, 40},
		"/cluster/backup":                   {12, 12}, // each minute for the guests without a job, and every 5 for the schedules
		"/version":                          {6, 6},   // every 5 minutes for its metric, and every 150 s for the forecast
		"ceph/status":                       {40, 40},
		"ceph/osd":                          {10, 10},
		"ceph/pool":                         {2, 2},
	} {
		if got := requests[path]; got < want.least || got > want.most {
			t.Errorf("%s is read %d times, want %d to %d", path, got, want.least, want.most)
		}
		delete(requests, path)
	}

	for path, got := range requests {
		if got > 11 { // one can be at each end of the ten minutes
			t.Errorf("%s is read %d times, want at most once a minute", path, got)
		}
	}
}

func TestATokenAsksEachNodeForItsQuorumDeviceEachMinute(t *testing.T) {
	// One more request in a minute is for pve_qdevice_*.
	if got := countRequests(t, rowCluster{qdevice: true})["/cluster/config/qdevice"]; got < 27 { // each of the three can lose one at the end
		t.Errorf("two nodes are asked %d times in ten minutes", got)
	}
}

func TestAPvedaemonThatHangsCostsATokenNoScrapeOfCeph(t *testing.T) {
	hangs := func(via *node, path string) error {
		if via.name == "pve1" && (path == "/cluster/status" || strings.HasPrefix(path, "/nodes/")) || strings.HasPrefix(path, "/nodes/pve1/ceph/") {
			return errHangs
		}
		return nil
	}

	// At some of these times, /cluster/status is not due.
	for end := time.Minute; end < 2*time.Minute; end += usualInterval {
		runQuietCluster(t, rowCluster{ceph: true}, end, func(r *tokenRun) {
			if r.now != end {
				return
			}
			r.api.step(func() { r.api.fault = hangs })
			time.Sleep(time.Second)

			families, _ := r.exporter.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
			if _, has := collector.NewMetricSet(families).One("ceph_health_status"); !has {
				r.t.Errorf("pvedaemon hangs after %s, and the next scrape lacks the health of Ceph", end)
			}
		})
	}
}
