package chaos

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// factAnswer returns the answer to a request for the services, pools or disks of a node, or nil for another request. pvedaemon answers these.
func (a *tokenAPI) factAnswer(v viewpoint, what string) (any, error) {
	n := v.self
	name, isService := strings.CutPrefix(strings.TrimSuffix(what, "/state"), "services/")
	switch {
	case !isService && what != "hosts" && !strings.HasPrefix(what, "disks/"):
		return nil, nil
	case n.hangs(unitPvedaemon):
		return nil, errHangs
	case !n.apiAnswers():
		return nil, refusal(595, "Connection refused")
	case isService:
		return n.serviceAnswer(unit(name)), nil
	}

	pools := v.pools()
	switch what {
	case "hosts":
		return object{"data": ""}, nil
	case "disks/zfs":
		return a.zfsRows(v)
	case "disks/lvmthin":
		thin := pools.Thin[0]
		return []object{{"vg": "pve", "lv": "data", "lv_state": "a", "metadata_size": thin.MetadataTotal, "metadata_used": thin.MetadataUsed}}, nil
	case "disks/list":
		return a.diskRows(v), nil
	}
	return nil, nil
}

// zfsRows is `zpool list`. The last node of a site without a storage on ZFS lacks the programs.
func (a *tokenAPI) zfsRows(v viewpoint) (any, error) {
	if a.week != nil && a.week.lacksZFS(v.self) {
		return nil, refusal(500, "zfsutils-linux not installed")
	}
	pool := v.pools().ZFS[0]
	return []object{{"name": pool.Name, "health": strings.ToUpper(pool.State)}}, nil
}

// diskRows has the disks of a site, and a volume of a RAID controller, whose health is unknown.
func (a *tokenAPI) diskRows(v viewpoint) []object {
	rows := []object{{"devpath": "/dev/sdz", "model": "PERC_H730P", "serial": v.self.name + "-raid", "type": "unknown", "health": "UNKNOWN", "wearout": "N/A"}}
	if a.week == nil {
		return rows
	}

	for _, d := range a.week.machineOf(v.self).Disks {
		row := object{"devpath": "/dev/" + d.Device, "model": d.Model, "serial": v.self.name + "-" + d.Device, "type": "hdd", "health": "PASSED", "wearout": "N/A"}
		if strings.HasPrefix(d.Device, "nvme") {
			row["type"] = "nvme"
			row["wearout"] = 100 - d.PercentUsed
		}
		if d.Fails {
			row["health"] = "FAILED!"
		}
		rows = append(rows, row)
	}
	return rows
}

// delayOf returns the time that a request takes.
func (a *tokenAPI) delayOf(path string) time.Duration {
	if strings.Contains(path, "/services/") {
		return a.systemctlTime
	}
	return a.scrubDelay(path)
}

// scrubDelay returns the time that a request takes because ZFS scrubs its pools. Debian begins that on a Sunday at 00:24. The pools stay
// ONLINE, but zpool waits for their disks, here for longer than the exporter waits for other requests.
func (a *tokenAPI) scrubDelay(path string) time.Duration {
	at := a.world.clock(a.world.now)
	isScrubbed := a.week != nil && at.Weekday() == time.Sunday && at.Hour() < 4 && at.Hour()*60+at.Minute() >= 24
	if (isScrubbed || a.scrubs) && strings.HasSuffix(path, "/disks/zfs") {
		return 12 * time.Second
	}
	return 0
}

// A scrub, a disk whose health is unknown and a node without ZFS are in each ordinary week. This is their short form.
func TestOrdinaryPoolsAndDisksFireNoAlertWithAToken(t *testing.T) {
	testkit.Slow(t)
	for _, site := range sitesOfBothVersions() {
		t.Run(site.Name, func(t *testing.T) {
			b := coreAloneBundle(t)
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(epoch()))
				k := newWeek(b, site, outsidePlain, 2, options{})
				r := startTokenRun(t, b, k.world, k)
				r.api.step(func() { r.api.scrubs = true })
				r.play(20*time.Minute, k.step, func() {})

				for _, a := range r.active {
					t.Errorf("%s is pending or fires", a.subject())
				}

				state, facts := r.exporter.Scrape(r.t.Context(), collector.Filter{}).State(time.Now())
				pools := where(state.LocalPools, func(p cluster.LocalPool) bool { return p.ZFSState == "online" })
				withZFS := where(k.nodes, func(n *node) bool { return !k.lacksZFS(n) })
				unknown := where(state.Disks, func(d cluster.Disk) bool { return d.NoHealth })
				if up := facts.By(metricname.SourceUp, "source"); up["node_disks"] != 1 || len(pools) != len(withZFS) || len(unknown) != len(k.nodes) {
					t.Errorf("sources %v, pools %v, disks without health %v", up, pools, unknown)
				}
				wantSourcesInTheManual(t, facts.By(metricname.SourceUp, "source"))
			})
		})
	}
}

// People look up the label of QuorateSourceDown there.
func wantSourcesInTheManual(t *testing.T, up map[string]float64) {
	t.Helper()
	page, err := os.ReadFile("../../../docs/reference/exporter.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Sources\n")
	section, _, _ = strings.Cut(section, "\n## ")

	for source := range up {
		if !strings.Contains(section, "`"+source+"`") {
			t.Errorf("docs/reference/exporter.md does not list the source %s", source)
		}
	}
}

func TestATokenPromisesNoRestartWithoutAStandbyManager(t *testing.T) {
	testkit.Slow(t)
	const failsAt, end = 8 * time.Minute, 10 * time.Minute
	prepare := func(r *forecastRun) {
		r.after(2*time.Minute, func() {
			r.breakUnit(r.nodes[1], unitCRM, unitDead)
			r.breakUnit(r.nodes[2], unitCRM, unitDead)
		})
		r.after(failsAt+tick, func() { r.cutPower(r.nodes[0], never) })
	}

	playForecast(t, sites.Demo(3), end, prepare, func(r *forecastRun) {
		if r.now != time.Minute+usualInterval && r.now != failsAt && r.now != end {
			return
		}
		families, _ := r.exporter.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
		facts := collector.NewMetricSet(families)
		tolerated := facts.By("quorate_node_loss_tolerated", "node")
		outcomes := facts.By("quorate_guest_lost_info", "outcome")

		switch survives, isKnown := tolerated["pve1"]; {
		case r.now < failsAt && survives != 1, r.now == failsAt && (survives != 0 || !isKnown || tolerated["pve2"] != 1):
			r.t.Errorf("at %s, the losses that are tolerated: %v", r.now, tolerated)
		case r.now == end && (outcomes["starts"] > 0 || outcomes["stays-off"] == 0):
			r.t.Errorf("after the loss of the master, its guests have the outcomes %v", outcomes)
		}
		if _, head := r.page(); r.now == end && (strings.Contains(head, "becomes HA master") || !strings.Contains(head, "does not run on pve2, pve3")) {
			r.t.Errorf("the page says: %s", head)
		}
	})
}

func TestATokenPromisesARestartOnlyOfGuestsThatItHasRead(t *testing.T) {
	testkit.Slow(t)
	for want, failsAt := range map[string]time.Duration{"starts": 2 * forecastIsRead, "unknown": tick} {
		t.Run(want, func(t *testing.T) {
			end := failsAt + 5*usualInterval
			prepare := func(r *forecastRun) { r.after(failsAt, func() { r.cutPower(r.nodes[0], never) }) }

			got := ""
			playForecast(t, sites.Demo(3), end, prepare, func(r *forecastRun) {
				families, _ := r.exporter.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
				for s := range collector.NewMetricSet(families).Each("quorate_guest_lost_info") {
					if s.Label("id") == theGuest {
						got = s.Label("outcome")
					}
				}
			})
			if got != want {
				t.Errorf("the outcome of %s is %q", theGuest, got)
			}
		})
	}
}
