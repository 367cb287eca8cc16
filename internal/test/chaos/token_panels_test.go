package chaos

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/test/paneltext"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestDashboardsWithAToken(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	e := playTokenDemo(t, 1)
	at := func(since time.Duration) panelReader {
		return panelReader{engine: e, now: epoch().Add(since + 2*time.Second), span: since}
	}

	t.Run("only rows that name the package are empty", func(t *testing.T) { at(tokenDemoHealthy).checkRowsWithAToken(t) })
	t.Run("healthy", func(t *testing.T) {
		at(tokenDemoHealthy).checkTexts(t, usualInterval, paneltext.Texts{
			"cluster: Can lose a node":         "yes (green)",
			"cluster: Guests down":             "0 (green)",
			"cluster: State and load of nodes": "CPU pve1 = +; …Guests pve1 = +; …Memory pve1 = +; …State pve3 = online (green)",
			"cluster: Alerts":                  "1; State GuestNotBackedUp warning - = pending (text)",
			"ha: Guests that are down":         "State No guest is down; some are stopped or paused = OK (green)",
			"cluster: Oldest backups":          "…Task OK qemu/100 = +;…",
			"ha: If its node fails":            "Forecast lxc/105 = HA would restart it (green); …Forecast qemu/100 = HA would restart it (green); …qemu/100 probably on pve2 = 1…",
			"quorum: Last boot":                "Booted …pve1 …",
			"quorum: Votes":                    "3; of 3",
			"quorum: Links down":               "- (transparent)",
			"migration: Without progress":      "0 (green)",
			"migration: Completed":             "2",
			"migration: Failed":                "0",
			"ceph: Can write":                  "yes (transparent)",
			"ceph: Free for guests":            "+",
			"ceph: Full in":                    "too little data (transparent)",
			"cluster: Fullest storages":        "Full in … = too little data (text); …Limit … = below (transparent); …",
			"ceph: Throughput now":             "+",
			"ceph: Guest IOPS":                 "read = +; write = +",
		})
	})
	t.Run("migration", func(t *testing.T) {
		at(tokenDemoMigrating).checkTexts(t, usualInterval, paneltext.Texts{
			"migration: Migrations":          "1",
			"migration: Running now":         "Copied 100 = sends changes (blue); Duration 100 = +; Sent 100 = +; Size 100 = +; State 100 = likely to finish (blue); Transfer 100 = +; mail 100 = 1; pve2 pve1 100 = 1",
			"migration: Transfer rate":       "qemu/100 mail = +",
			"migration: Longest pause":       "at least = 0.048",
			"migration: Finished migrations": "Duration …; Pause, at least qemu/100 … = 0.048; Started qemu/100 pve1 completed pve2 …",
		})
	})
	t.Run("lost node", func(t *testing.T) {
		at(tokenDemoLost).checkTexts(t, usualInterval, paneltext.Texts{
			"cluster: Can lose a node": "NO (orange)",
			"cluster: Nodes down":      "1 (red); of 3",
			"cluster: Guests down":     "+ (red)",
			"cluster: HA guests":       "recovering (orange)",
			"ha: Guests that are down": "State lxc/106 dns2 pve3 = to be restarted by HA (orange); State qemu/103 db1 pve3 = to be restarted by HA (orange); " +
				"State qemu/104 ci-runner pve3 = stays off (red)",
			"quorum: Votes":               "2; of 3",
			"quorum: Nodes":               "…Guests pve3 = +; Last contact pve1 = now (text); …Last contact pve3 = +; …State pve3 = down (red)",
			"migration: Without progress": "0 (green)",
			"ceph: OSDs":                  "…Up osd.4 = down (orange); Up osd.5 = down (orange); …Write time osd.3 = +; osd.0 …",
		})
	})
}

// checkRowsWithAToken checks that the panels of a healthy cluster have data, except in the rows whose title names the package.
func (r panelReader) checkRowsWithAToken(t *testing.T) {
	t.Helper()
	for _, d := range dashboards.All() {
		text, err := d.JSON()
		if err != nil {
			t.Fatal(err)
		}

		for _, row := range d.Rows {
			if strings.Contains(row.Title, "need the full set") {
				continue
			}

			needsPackage := regexp.MustCompile(`"` + row.Title + `(: \$cluster)? \$package"`).Match(text)
			empty := where(row.Panels, func(p dashboards.Panel) bool { return !r.hasData(t, p) })
			if needsPackage && len(empty) == 0 {
				t.Errorf("%s: the row %q names the package, but has all its data", d.UID, row.Title)
			}
			for _, p := range empty {
				if !needsPackage && p.Shows == dashboards.Always {
					t.Errorf("%s: the %s %q has no data", d.UID, p.Kind, p.Title)
				}
			}
		}
	}
}

// hasData returns whether the first query of a panel has a value. A negative value of a tile stands for none.
func (r panelReader) hasData(t *testing.T, p dashboards.Panel) bool {
	t.Helper()
	result, err := r.engine.instant(t.Context(), r.fill(p.Queries[0].Expr), r.now)
	if err != nil {
		t.Fatal(err)
	}
	return len(result) > 0 && (p.Kind != dashboards.Tile || result[0].F >= 0)
}
