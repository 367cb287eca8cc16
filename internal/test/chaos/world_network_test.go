package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestANetworkFaultSendsOneMessageAndItsEnd(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := testBundle(t)
	const noCarrier = "CRITICAL Guests hang: The Ceph network of pve1 is down: eno1 has no carrier, eno2 has no carrier"
	for action, want := range map[string][]string{
		"ceph-cables-pulled": {noCarrier, "Solved: the network ceph-public of node pve1 works again"},
		"ceph-driver-hangs":  {"CRITICAL Guests hang: The Ceph network of pve1 is down: no other node answers", "Solved: the network ceph-public of node pve1 works again"},
		"ceph-switch-down":   {"CRITICAL Guests hang: The Ceph network is down on all nodes: probably its switch has failed", "Solved: the network ceph-public works again"},
		"bond-port-down":     {"bond0 of pve1 has lost its port eno2", "Solved: port eno2 of node pve1 works again"},
		"wrong-mtu":          {"The MTU of pve1 on the Ceph network is wrong: 1500 differs", "Solved: the MTU of node pve1"},
		"probes-blocked":     nil,
	} {
		t.Run(action, func(t *testing.T) {
			cluster := shape{nodes: 3, guestsPerNode: 1, osdsPerNode: 2, links: 2, ha: true, bootTime: time.Minute, watchesPorts: true}
			events := []event{{at: warmUp, lasts: 20 * time.Minute, action: action}}
			s := play(t, b, plan{seed: 1, shape: cluster, events: events, aftermath: 8 * time.Minute}, options{})
			if !slices.EqualFunc(s.messages, want, func(m entry, title string) bool { return strings.HasPrefix(m.text, title) }) {
				t.Errorf("the messages are not %q:\n%s", want, s.diary(s.world.now))
			}
			reportViolations(t, s)
		})
	}
}
