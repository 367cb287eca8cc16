package remote

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAFailedQuorumDeviceIsKnownAtTheFirstCheckAfterARestart(t *testing.T) {
	const path = "/cluster/config/qdevice"
	for name, tt := range map[string]struct {
		meanwhile          func(sim *pvesim.Cluster, saved []byte) []byte
		hasDevice, itVotes bool
	}{
		"it is repaired": {func(_ *pvesim.Cluster, saved []byte) []byte { return saved }, true, true},
		"it still fails": {func(sim *pvesim.Cluster, saved []byte) []byte {
			sim.Inject(pvesim.Rule{Path: path, Status: http.StatusInternalServerError})
			return saved
		}, true, false},
		"it hangs": {func(sim *pvesim.Cluster, saved []byte) []byte {
			sim.Inject(pvesim.Rule{Path: path, Hang: true})
			return saved
		}, true, false},
		"its daemon is dead": {func(sim *pvesim.Cluster, saved []byte) []byte { sim.SetQDevice(""); return saved }, true, false},
		"it is removed from corosync.conf": {func(sim *pvesim.Cluster, saved []byte) []byte {
			sim.SetQDevice("")
			return bytes.Replace(saved, []byte(`"configVersion":`), []byte(`"configVersion":1`), 1)
		}, false, false},
		"the state is that of another cluster": {func(sim *pvesim.Cluster, saved []byte) []byte {
			sim.SetQDevice("")
			return bytes.Replace(saved, []byte(`"cluster":"`), []byte(`"cluster":"other-`), 1)
		}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			sim, c := simulate(t, 2)
			sim.SetQDevice("192.0.2.9")
			both := []int{0, 1}
			c.check(t.Context(), both)

			repair := sim.Inject(pvesim.Rule{Path: path, Status: http.StatusInternalServerError})
			for range lastingFailures {
				c.check(t.Context(), both)
			}
			saved, err := c.Memory()
			if err != nil {
				t.Fatal(err)
			}
			repair()

			next := &Cluster{deviceFails: map[string]bool{}}
			for _, e := range c.endpoints {
				next.endpoints = append(next.endpoints, &endpoint{client: e.client})
			}
			if err := next.Restore(tt.meanwhile(sim, saved)); err != nil {
				t.Fatal(err)
			}

			votes := next.Votes(next.check(t.Context(), both)[0].Members)
			if votes == nil || votes.QDevice != tt.hasDevice || (votes.Device > 0) != tt.itVotes {
				t.Errorf("the votes are %+v", votes)
			}
		})
	}
}
