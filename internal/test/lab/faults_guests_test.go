package lab

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestGuestsWhoseStartHasFailedAreStartedAgain(t *testing.T) {
	c, err := pvesim.New(pvesim.Options{Nodes: 3, ClusterName: clusterName})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s := &pveServer{l: &Lab{o: Options{Nodes: 3}}, c: c}
	if err := populate(c, s.l.o); err != nil {
		t.Fatal(err)
	}
	c.Advance(pvePast)

	c.FailStart("vm:102", true)
	c.KillGuest(102) // under HA
	c.KillGuest(104)
	c.Advance(5 * time.Minute)
	c.FailStart("vm:102", false)
	if state, _ := c.ServiceState("vm:102"); state != "error" {
		t.Fatalf("the HA state of vm:102 is %q", state)
	}

	if err := s.startGuests(); err == nil || err.Error() != "vm:102 does not run\nvm:104 does not run" {
		t.Fatalf("before the starts, the error is %v", err)
	}
	c.Advance(time.Minute)
	if err := s.makeFaults(nil); err != nil {
		t.Fatal(err)
	}
	c.Advance(time.Minute)

	if err := s.startGuests(); err != nil {
		t.Error(err)
	}
}
