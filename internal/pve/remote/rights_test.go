package remote

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheNextScrapeReportsALostPrivilege(t *testing.T) {
	for _, path := range []string{"/vms", "/storage", "/nodes"} {
		t.Run(path, func(t *testing.T) {
			sim, c := simulateWith(t, pvesim.Options{Nodes: 3, Guests: []pvesim.Guest{{VMID: 100}}})
			scrape := func() error {
				awaitFinal(t, c)
				_, err := c.Resources(t.Context())
				return err
			}
			if err := scrape(); err != nil {
				t.Fatal(err)
			}

			// The simulator has no role with only other privileges.
			held := fmt.Sprintf(`{"data":{"/":{"Sys.Audit":1,"VM.Audit":1,"Datastore.Audit":1},%q:{"Pool.Audit":1}}}`, path)
			sim.Inject(pvesim.Rule{Path: "/access/permissions", Status: http.StatusOK, Body: held})
			if err := sim.Grant(path, "monitor@pve", "NoAccess"); err != nil {
				t.Fatal(err)
			}
			if scrape() == nil {
				t.Error("the resources count as complete")
			}
		})
	}
}

func TestACheckOfTheRightsWithoutAnAnswerIsRepeatedAfterAMinute(t *testing.T) {
	sim, c := simulate(t, 1)
	sim.Inject(pvesim.Rule{Path: "/access/permissions", Hang: true})
	c.rights.completeAt.Store(new(time.Time))

	if err := c.rights.check(t.Context(), c.endpoints[0].client); err != nil {
		t.Fatal(err)
	}
	if pause := time.Until(c.rights.completeAt.Load().Add(rightsLifetime)); pause <= 0 || pause > time.Minute {
		t.Errorf("the next check is due after %s", pause)
	}
}
