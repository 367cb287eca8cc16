package shutdown

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestReturningPowerCancelsOnlyAShutdownOfTheUPS(t *testing.T) {
	for _, tt := range []struct {
		name      string
		byUPS     []bool // of each request to go off
		cancelled bool
	}{
		{"the UPS", []bool{true}, true},
		{"the UPS twice", []bool{true, true}, true},
		{"a person", []bool{false}, false},
		{"a person, then the UPS", []bool{false, true}, false},
		{"the UPS, then a person", []bool{true, false}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			for _, byUPS := range tt.byUPS {
				s := newSession(l.Cluster, "shutdown", "pve1")
				err := s.publishRequest(t.Context(), Shutdown{ByUPS: byUPS}.request(s, l.Cluster.Clock.Now()))
				s.close()
				if err != nil {
					t.Fatal(err)
				}
				l.Fake.Advance(time.Second)
			}

			_, err := Start(t.Context(), l.Cluster, StartOptions{ByUPS: true})
			if err != nil && !errors.Is(err, errNotByUPS) {
				t.Fatal(err)
			}
			c, readErr := readCopy(t.Context(), l.Cluster.Nodes.Shell("pve2"))
			if readErr != nil || c.Request.Off == tt.cancelled || (err == nil) != tt.cancelled {
				t.Errorf("the request is %+v (%v), and the error is %v", c.Request, readErr, err)
			}
		})
	}
}
