package linkprobe

import (
	"context"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestAPeerChangesItsStateOnlyAfterSeveralRounds(t *testing.T) {
	const letters = "-FTs" // by Reach
	for _, tt := range []struct {
		name, rounds, states string
		losses               Losses
	}{
		{"single packets are lost", "FsFssF-F", "FFFFFFFF", Losses{Sent: 8, Lost: 4}},
		{"a node reboots", "F-----F", "FFF---F", Losses{Sent: 2}},
		{"a firewall is switched on and off", "FTTTTF", "FFFTTF", Losses{Sent: 2}},
		{"a node comes back behind a firewall", "---TTT", "??-??T", Losses{}},
		{"full-size packets are lost", "FssssssF", "FFFFFssF", Losses{Sent: 2}},
		{"this node cannot send", "F??F", "F??F", Losses{Sent: 2}},
	} {
		var s reachState
		var states strings.Builder
		var sum Losses
		for _, round := range tt.rounds {
			counted := s.update(Reach(strings.IndexRune(letters, round)), round != '?')
			sum.Sent += counted.Sent
			sum.Lost += counted.Lost
			if s.known {
				states.WriteByte(letters[s.reach])
			} else {
				states.WriteByte('?')
			}
		}
		if states.String() != tt.states || sum != tt.losses {
			t.Errorf("%s: states %s with %+v, want %s with %+v", tt.name, &states, sum, tt.states, tt.losses)
		}
	}
}

func TestAFullSizePacketIsAnsweredOnLoopback(t *testing.T) {
	file, err := RawICMP(true)
	if err != nil || runtime.GOOS != "linux" {
		t.Skipf("needs a raw socket: %v", err)
	}
	file.Close()
	for _, text := range []string{"127.0.0.1", "::1"} {
		addr := netip.MustParseAddr(text)
		if l, err := net.Listen("tcp", netip.AddrPortFrom(addr, 0).String()); err != nil {
			continue // this machine has no IPv6
		} else {
			l.Close()
		}
		codec := &paddedCodec{icmpCodec: newICMPCodec(addr.Is4()), full: true}
		icmp, err := openPadded(target{local: addr, remote: addr}, codec, RawICMP)
		if err != nil {
			t.Fatal(err)
		}
		if r := icmp.probe(t.Context(), time.Minute); r.outcome != answered || len(codec.request(1)) < 16000 {
			t.Errorf("%s: %+v for %d bytes", addr, r, len(codec.request(1)))
		}
		icmp.close()
	}
}

func TestWithoutICMPThePortOfADaemonShowsThatAPeerWorks(t *testing.T) {
	daemon, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := netip.MustParseAddrPort(daemon.Addr().String())
	p := &ReachProber{Interval: time.Minute}
	noICMP := &connection{open: func() (transport, error) { return nil, os.ErrPermission }}
	for _, want := range []Reach{OnlyTCP, onlyReset} {
		if reach, known := p.round(t.Context(), Path{Local: addr.Addr(), Daemon: addr}, noICMP, &paddedCodec{}); reach != want || !known {
			t.Errorf("result %d, known %t, want %d", reach, known, want)
		}
		daemon.Close()
	}
}

func TestAPathThatIsRemovedHasNoResult(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	p := &ReachProber{Interval: time.Hour}
	defer p.Wait()
	defer cancel()
	loopback := netip.MustParseAddrPort("127.0.0.1:9")
	p.Measure(ctx, []Path{{Network: "a", Peer: "pve2", Local: loopback.Addr(), Daemon: loopback}})
	if reached, losses := p.Results(); reached != nil || len(losses) != 1 {
		t.Errorf("before the first probe: %v, %v", reached, losses)
	}
	p.Measure(ctx, nil)
	if reached, losses := p.Results(); reached != nil || len(losses) != 0 {
		t.Errorf("after the removal: %v, %v", reached, losses)
	}
}

func TestARefusedConnectionIsAFirewallOnlyIfTheDaemonRuns(t *testing.T) {
	daemon := netip.MustParseAddrPort("127.0.0.1:6801")
	r := &reachPath{Path: Path{Daemon: daemon}}
	p := &ReachProber{running: map[Path]*reachPath{r.Path: r}}
	now := time.Unix(1000, 0)
	check := func(when string, result, want Reach, wantKnown bool, listening ...netip.AddrPort) {
		t.Helper()
		now = now.Add(30 * time.Second)
		p.NoteListening(t.Context(), listening, now)
		if reach, known := r.refusal.interpret(result, true, now); reach != want || known != wantKnown {
			t.Errorf("%s: state %d, known %t", when, reach, known)
		}
	}
	check("the first refusal", onlyReset, Unreachable, false, daemon)
	check("Ceph may not have noticed an end", onlyReset, Unreachable, false, daemon)
	check("the daemon is down", onlyReset, Unreachable, false)
	check("the daemon runs", onlyReset, Unreachable, true, daemon)
	old := r
	r = &reachPath{Path: Path{Daemon: netip.AddrPortFrom(daemon.Addr(), 6805)}}
	r.inherit([]*reachPath{old})
	check("it is marked as down, and has a new port", onlyReset, Unreachable, true)
	check("the port is allowed", OnlyTCP, OnlyTCP, true)
	check("the daemon ends", onlyReset, Unreachable, false)
}

func TestOSDsThatEndTogetherAreNoFirewall(t *testing.T) {
	osd, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	own := netip.MustParseAddrPort(osd.Addr().String())
	path := Path{Local: own.Addr(), Daemon: netip.MustParseAddrPort("127.0.0.2:6800")}
	for _, ownRuns := range []bool{true, false} {
		r := &reachPath{Path: path, refusal: refusal{since: time.Unix(1000, 0)}}
		p := &ReachProber{Interval: time.Minute, running: map[Path]*reachPath{path: r}}
		p.NoteListening(t.Context(), []netip.AddrPort{own, path.Daemon}, time.Unix(1060, 0))
		if r.refusal.byFirewall != ownRuns {
			t.Errorf("the own OSD runs: %t, firewall: %t", ownRuns, r.refusal.byFirewall)
		}
		osd.Close()
	}
}

func TestAPeerKeepsItsStateIfOnlyItsPortChanges(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // no probe is sent
	path := Path{Peer: "pve3", Daemon: netip.MustParseAddrPort("127.0.0.1:6800")}
	dead := &reachPath{Path: path, stop: cancel, reachState: reachState{reach: Unreachable, known: true}}
	p := &ReachProber{Interval: time.Hour, running: map[Path]*reachPath{path: dead}}
	defer p.Wait()
	path.Daemon = netip.MustParseAddrPort("127.0.0.1:3300")
	p.Measure(ctx, []Path{path})
	if all, _ := p.Results(); len(all) != 1 || all[0].Reach != Unreachable {
		t.Errorf("the results are %+v", all)
	}
}
