package chaos

import (
	"testing"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A list that was not read must not count as empty: without that of the OSDs, no node seems to have one.
func TestATokenPromisesNothingWithoutTheStateOfTheCluster(t *testing.T) {
	testkit.Slow(t)
	for _, path := range []string{"/ceph/osd", "/ceph/pool", "/ceph/status", "/cluster/config/nodes", "/cluster/ha/status/manager_status"} {
		for how, err := range failedReads() {
			t.Run(path+" "+how, func(t *testing.T) {
				isRestarted := false
				playForecast(t, sites.Demo(3), 2*forecastIsRead, func(r *forecastRun) { r.failPath(path, err) }, func(r *forecastRun) {
					if !isRestarted { // the first exporter can have read the nodes of corosync.conf before the fault
						r.stopExporter()
						r.startExporter()
						isRestarted = true
					}
					r.wantNoYes(forecastOf(r.t, r.exporter))
				})
			})
		}
	}
}
