package remote

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestOnlyAnErrorOfTheAPIMakesCephChangeTheURL(t *testing.T) {
	for reason, tt := range map[string]struct {
		status int
		next   string
	}{
		"Connection timed out":                    {596, "pve2"},
		"got timeout":                             {500, "pve1"},
		"binary not installed: /usr/bin/ceph-mon": {500, "pve1"},
	} {
		t.Run(reason, func(t *testing.T) {
			sim, c := simulate(t, 3)
			sim.Inject(pvesim.Rule{Node: 1, Path: "/nodes/*/ceph/status", Status: tt.status, Reason: reason})

			// A busy machine can make another URL win a choice, so this test sets the first one.
			api := &CephAPI{cluster: c, view: c.readView(0)}
			if _, err := api.Reply(t.Context(), "/nodes/pve1/ceph/status"); err == nil {
				t.Fatal("no error")
			}
			if next := c.readView(c.first).Members.Node; next != tt.next {
				t.Errorf("the next choice begins with %s, want %s", next, tt.next)
			}
		})
	}
}
