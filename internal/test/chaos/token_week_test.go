package chaos

import (
	"cmp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// playTokenWeek plays a site until a time, and checks that its work fires no alert. plan adds the work.
func playTokenWeek(t *testing.T, site sites.Site, end time.Duration, plan func(*week) error) (k *week) {
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k = newWeek(b, site, outsidePlain, *firstSeed, options{})
		if err := plan(k); err != nil {
			t.Fatal(err)
		}

		r := startTokenRun(t, b, k.world, k)
		step := func() {
			k.step()
			k.replicate()
			k.stepJournals(*firstSeed)
		}
		r.play(end, step, func() {})

		for _, a := range r.fired {
			t.Errorf("at %s (%s): %s %s fires", k.clock(a.at).Format("Mon 15:04:05"), a.at, a.severity, a.subject())
		}

		// Silence is no result of missing data.
		if headline, head := r.page(); headline == "NOT HEALTHY" {
			t.Errorf("at the end, the page says: %s", head)
		}
	})
	return k
}

func TestAnOrdinaryWeekWithATokenFiresNoAlert(t *testing.T) {
	testkit.ReleaseOnly(t)
	for _, site := range []sites.Site{sites.MiniPCs(), sites.OldServers()} {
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
