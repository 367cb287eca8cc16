package chaos

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithoutAccessToTheAPIOnlyOneAlertFiresAndEndsAfterTheRepair(t *testing.T) {
	testkit.Slow(t)
	b := coreAloneBundle(t)
	for name, fault := range map[string]error{
		"the token is rejected": &pve.Error{Status: http.StatusUnauthorized, Text: "Authentication failed!"},
		"no node answers":       errHangs,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(epoch()))
				cluster := rowCluster{ceph: true}
				w := newWorld(cluster.shape(outsidePlain), 2)
				cluster.populate(w)
				r := startTokenRun(t, b, w, nil)

				const repairedAt = warmUp + 12*time.Minute
				r.api.step(func() {
					r.api.fault = func(*node, string) error {
						if r.now >= warmUp && r.now < repairedAt {
							return fault
						}
						return nil
					}
				})
				r.play(repairedAt+10*time.Minute, w.step, func() {
					if r.now != repairedAt-time.Minute {
						return
					}
					if headline, head := r.page(); strings.Contains(headline, "NOT HEALTHY") != (fault == errHangs) {
						t.Errorf("the page says: %s", head)
					}
				})

				if len(r.fired) != 1 || r.fired[0].name != "ClusterUnreachable" || r.firing() != nil || r.fired[0].endedAt > repairedAt+time.Minute {
					t.Errorf("want only ClusterUnreachable, until the repair\n%s", r.story())
				}
			})
		})
	}
}
