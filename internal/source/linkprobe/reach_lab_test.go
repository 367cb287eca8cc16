package linkprobe

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

const reachEnv = "QUORATE_TEST_LINKPROBE_REACH"

// TestHelperReachInANode is not a test, but a process of the next one. It probes a daemon that runs until the path has a state.
func TestHelperReachInANode(t *testing.T) {
	var local, daemon string
	var want Reach
	if _, err := fmt.Sscan(os.Getenv(reachEnv), &local, &daemon, &want); err != nil {
		t.Skip("started by the lab test only")
	}
	path := Path{Local: netip.MustParseAddr(local), Daemon: netip.MustParseAddrPort(daemon)}
	p := &ReachProber{Interval: 50 * time.Millisecond, RawICMP: RawICMP}
	defer p.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p.Measure(ctx, []Path{path})
	poll.Until(t, fmt.Sprint("state ", want), func() bool {
		p.NoteListening(ctx, []netip.AddrPort{path.Daemon}, time.Now().Add(cephDetectionTime))
		all, _ := p.Results()
		return len(all) == 1 && all[0].Reach == want
	})
}

// pve2 has the rules of nftables, and pve1 probes it with IPv4 and IPv6.
func TestLabReachBehindAFirewall(t *testing.T) {
	l := lab.New(t, lab.Options{Nodes: 2, Bare: true})
	on := func(node int, argv ...string) {
		t.Helper()
		if out, err := l.Command(t.Context(), node, argv...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", argv, err, out)
		}
	}
	for _, node := range l.Nodes() {
		on(node, "ip", "address", "add", fmt.Sprintf("fd00::%d/64", node), "dev", "eth2", "nodad")
		on(node, "sysctl", "net.ipv4.icmp_ratelimit=0", "net.ipv6.icmp.ratelimit=0") // the probes are faster than usual
	}
	// Without a delay, an ICMP error comes back while connect(2) still runs, and the kernel ignores it.
	if err := l.Inject(t.Context(), "link-delay", "2", "2", "2"); err != nil {
		t.Fatal(err)
	}
	daemon, err := l.Listen(t.Context(), 2, "tcp", ":6800")
	if err != nil {
		t.Fatal(err)
	}
	defer daemon.Close()
	const prohibit = "reject with icmpx admin-prohibited"
	for _, tt := range []struct {
		ping, port, mtu string
		want            Reach
	}{
		{"accept", "accept", "1500", FullSize},
		{"accept", "accept", "1400", OnlySmall},
		{"drop", "accept", "1400", OnlyTCP},
		{"reject", "accept", "1400", OnlyTCP},
		{"drop", "accept", "1500", OnlyTCP},
		{prohibit, "accept", "1500", OnlyTCP},
		{"drop", "drop", "1500", Unreachable},
		{"drop", "reject with tcp reset", "1500", Unreachable}, // the policy REJECT of Proxmox VE
		{"reject", "reject", "1400", Unreachable},
		{prohibit, prohibit, "1500", Unreachable},
	} {
		t.Logf("%+v", tt)
		on(2, "ip", "link", "set", "eth2", "mtu", tt.mtu)
		on(2, "nft", fmt.Sprintf("flush ruleset; table inet f { chain c { type filter hook input priority 0; "+
			"icmp type echo-request %s; icmpv6 type echo-request %[1]s; tcp dport 6800 %s; }; }", tt.ping, tt.port))
		for _, path := range []string{fmt.Sprint(l.Addr(1, lab.Storage), l.Addr(2, lab.Storage)), "fd00::1 [fd00::2]"} {
			on(1, "env", fmt.Sprintf("%s=%s:6800 %d", reachEnv, path, tt.want), os.Args[0], "-test.run=^TestHelperReachInANode$")
		}
	}
}
