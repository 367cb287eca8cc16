package nodefacts_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAChronyThatStaysStoppedHasFailedUnlessItIsDisabled(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.run("systemctl stop chrony")
	for _, state := range []pve.ServiceState{pve.ServiceStopped, pve.ServiceFailed, pve.ServiceFailed} {
		s.scrape(time.Minute)
		want(t, "chrony", s.Services.Recent()[pve.UnitChrony]["pve2"], state)
	}

	s.run("systemctl disable chrony")
	s.scrape(time.Minute)
	want(t, "chrony after it was disabled", s.Services.Recent()[pve.UnitChrony]["pve2"], pve.ServiceDisabled)
}
