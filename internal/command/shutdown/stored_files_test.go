package shutdown

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredStateOfAShutdownOpensWhole(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	for _, file := range []string{"687bd9d4/quorate-shutdown.json", "b245259e/quorate-shutdown.json"} {
		text := stored.Read(t, file)
		l.Fake.SetFile(1, "/etc/pve/priv/quorate-shutdown.json", string(text))

		state, err := readStateFile(t.Context(), l.Cluster, "pve1", stateFile)
		if err != nil {
			t.Fatal(err)
		}
		stored.WantWhole(t, text, state)
	}
}

// The start that has saved this state has found each HA guest ignored. So the request to stop one comes from a person.
func TestAStoredStartKeepsALaterHARequest(t *testing.T) {
	l := newShutdownLab(t, pvesim.V84)
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.Fake.Advance(time.Minute)
	l.Fake.SetFile(1, stateFile, string(stored.Read(t, "b245259e/quorate-shutdown.json")))
	l.requestHA("vm:101", "stopped")

	l.timedStart(nil)
	l.Fake.Advance(time.Minute)
	l.WantRunning(101, false)
	l.WantRunning(100, true)
}
