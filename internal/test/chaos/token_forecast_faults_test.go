package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The API answers nothing about a lost node, so what was read before its loss must still count.
func TestATokenPromisesNoRestartThatItsForecastHasDenied(t *testing.T) {
	testkit.Slow(t)
	for _, o := range where(obstacles(), func(o obstacle) bool { return !o.isUnknown && strings.HasPrefix(o.onNode, "stays-off") }) {
		t.Run(o.name, func(t *testing.T) {
			const end = forecastIsRead + 90*time.Second
			fails := func(r *forecastRun) { r.after(forecastIsRead+tick, func() { r.cutPower(r.nodes[0], never) }) }

			playForecast(t, o.site(), end, fails, func(r *forecastRun) {
				if r.now < end {
					return
				}
				if _, head := r.page(); !strings.Contains(head, "HA cannot start it on another node") {
					r.t.Errorf("the page says: %s", head)
				}
			})
		})
	}
}

// A NAS can be mounted below /var/lib/vz. If it hangs, pvestatd hangs, and each listing blocks one of the three workers of pvedaemon.
func TestATokenListsNoImagesOfANodeWhosePvestatdHangs(t *testing.T) {
	testkit.Slow(t)
	const hangsAt, isSeenAt = 2 * time.Minute, 8 * time.Minute
	hangs := func(r *forecastRun) { r.after(hangsAt, func() { r.breakUnit(r.nodes[2], unitPvestatd, unitDead) }) }

	site := obstacle{setting: "ide2: local:iso/a.iso,media=cdrom"}.site()
	playForecast(t, site, 12*time.Minute, hangs, func(r *forecastRun) {
		if r.now != isSeenAt {
			return
		}
		r.api.step(func() {
			r.api.fault = func(_ *node, path string) error {
				if strings.Contains(path, "/nodes/pve3/storage") {
					r.t.Errorf("the exporter asks for %s", path)
				}
				return nil
			}
		})
	})
}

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
