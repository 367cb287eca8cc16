package chaos

import (
	"cmp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// playTokenWeek plays a site until a time, and checks that its work fires no alert. plan adds the work.
func playTokenWeek(t *testing.T, site sites.Site, end time.Duration, plan func(*week) error) *week {
	return playTokenWeekThen(t, site, end, plan, func(r *tokenRun) {
		for _, a := range r.fired {
			t.Errorf("at %s (%s): %s %s fires", r.clock(a.at).Format("Mon 15:04:05"), a.at, a.severity, a.subject())
		}

		// Silence is no result of missing data.
		if headline, head := r.page(); headline == "NOT HEALTHY" {
			t.Errorf("at the end, the page says: %s", head)
		}
	})
}

// playTokenWeekThen plays a site until a time, and then calls check.
func playTokenWeekThen(t *testing.T, site sites.Site, end time.Duration, plan func(*week) error, check func(*tokenRun)) (k *week) {
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k = newWeek(b, site, outsidePlain, *firstSeed, options{})
		if err := plan(k); err != nil {
			t.Fatal(err)
		}

		r := startTokenRun(t, b, k.world, k)
		r.api.mu.Lock()
		r.api.amend = k.amendReplications
		r.api.mu.Unlock()

		step := func() {
			k.step()
			k.replicate()
			k.stepJournals(*firstSeed)
		}
		r.play(end, step, func() {})

		check(r)
		wantJobsRead(r, k)
	})
	return k
}

// amendReplications adds the replication jobs of the week to the answers of a tokenAPI.
func (k *week) amendReplications(path string, answer any) any {
	if !strings.HasSuffix(path, "/replication") {
		return answer
	}

	rows := []object{}
	for _, g := range where(k.guests, func(g *guest) bool { return k.replicas[g] != nil }) {
		if path == "/cluster/replication" || path == pve.NodePath(g.node.name, "replication") {
			rows = append(rows, siteAPI{week: k}.replicationRow(g))
		}
	}
	return rows
}

// wantJobsRead checks that the exporter has the backup jobs and the replication jobs of the week.
func wantJobsRead(r *tokenRun, k *week) {
	_, facts := r.exporter.Scrape(r.t.Context(), collector.Filter{}).State(time.Now())
	if up := facts.By(metricname.SourceUp, "source"); up["backup_jobs"] != 1 {
		r.t.Errorf("the backup jobs are not read: %v", up)
	}
	if jobs := facts.By(metricname.PVEReplicationInfo, "id"); len(jobs) != len(k.replicas) {
		r.t.Errorf("the replication jobs are %v, want %d", jobs, len(k.replicas))
	}
}

// sitesOfBothVersions has nodes with and without ZFS, each for Proxmox VE 8 and 9.
func sitesOfBothVersions() []sites.Site {
	older := sites.MiniPCs()
	older.Name, older.Version = "mini-pcs-8", "8.4"
	return []sites.Site{sites.MiniPCs(), older, sites.OldServers()}
}

func TestAnOrdinaryWeekWithATokenFiresNoAlert(t *testing.T) {
	testkit.ReleaseOnly(t)
	for _, site := range sitesOfBothVersions() {
		t.Run(site.Name, func(t *testing.T) {
			wantUpdates(t, playTokenWeek(t, site, cmp.Or(*until, wholeWeek), (*week).planWork), 2)
		})
	}
}

func TestAnUpdateWithATokenFiresNoAlert(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, site := range []sites.Site{sites.MiniPCs(), sites.OldServers()} {
		t.Run(site.Name, func(t *testing.T) {
			k := playTokenWeek(t, site, 110*time.Minute, func(k *week) error {
				k.after(10*time.Minute, func() { k.eachNode(k.updatePackages) })
				k.after(30*time.Minute, func() { k.eachNode(k.updateKernel) })
				k.schedules = false
				return k.planBackups()
			})
			wantUpdates(t, k, 2)
		})
	}
}
