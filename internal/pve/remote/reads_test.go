package remote

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestARequestBetweenTwoScrapesNeedsNoNewChoice(t *testing.T) {
	sim, c := simulate(t, 3)
	awaitFinal(t, c)
	requestAfter := func(age time.Duration) (paths []string, err error) {
		c.mu.Lock()
		c.lastAt = time.Now().Add(-age)
		for _, e := range c.endpoints {
			e.status = knownStatus{} // so that a new choice reads /cluster/status
		}
		c.mu.Unlock()

		before := len(sim.Calls())
		_, err = pve.Read[pve.Version](t.Context(), c, "/version")
		for _, call := range sim.Calls()[before:] {
			paths = append(paths, call.Path)
		}
		return paths, err
	}

	if paths, err := requestAfter(time.Second); err != nil || slices.Index(paths, "/version") != 0 {
		t.Errorf("a second after a scrape: %v, %v", paths, err)
	}
	if paths, err := requestAfter(time.Minute); err != nil || slices.Index(paths, "/cluster/status") != 0 {
		t.Errorf("a minute after a scrape: %v, %v", paths, err)
	}

	sim.Inject(pvesim.Rule{Node: c.last.index + 1, Status: 403})
	if _, err := requestAfter(time.Second); err == nil {
		t.Error("the chosen node was not asked")
	}
	if paths, err := requestAfter(time.Second); err != nil {
		t.Errorf("after a failure, no other node is asked: %v, %v", paths, err)
	}
}

func TestARequestBetweenTwoScrapesSurvivesTheLossOfTheChosenNode(t *testing.T) {
	sim, c := simulate(t, 3)
	choice := awaitFinal(t, c)
	c.lastAt = time.Now().Add(-time.Second)
	if err := sim.SetNodeDown(choice.index+1, true); err != nil {
		t.Fatal(err)
	}

	if _, err := pve.Read[pve.Version](t.Context(), c, "/version"); err != nil {
		t.Error(err)
	}
}
