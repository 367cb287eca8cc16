package nodes

import (
	"net/netip"
	"strings"
	"testing"
)

func TestWithoutAnyAnswerToPingTheMTUAndTheLatencyAreUnknown(t *testing.T) {
	for entry, want := range map[string]string{
		"10.0.2.2 dev eno2 lladdr 02:00:00:00:00:02 REACHABLE \n": "a firewall blocks ping to 10.0.2.2",
		"10.0.2.2 dev eno2 lladdr 02:00:00:00:00:02 DELAY \n":     "or the network is down",
		"":                                "or the network is down",
		"10.0.2.2 dev eno2 INCOMPLETE \n": "no machine answers at 10.0.2.2",
		"10.0.2.2 dev eno2 FAILED \n":     "no machine answers at 10.0.2.2",
	} {
		s := shell{"ping": "2 packets transmitted, 0 received, 100% packet loss, time 1ms\n", "ip neighbor": entry}
		r := runProbe(t.Context(), s, Probe{Addr: netip.MustParseAddr("10.0.2.2"), MTU: 9000, Latency: true})
		for _, err := range []error{r.MTUPasses.Err(), r.RTT.Err()} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v, want %q", entry, err, want)
			}
		}
	}
}
