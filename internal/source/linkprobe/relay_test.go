package linkprobe

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// relay is a bad link between two nodes. It has the address front for the first node and back for the second one, whose real
// address is target. It delays the packets of the first node, and drops those for which lose returns true.
func relay(t *testing.T, front, target netip.AddrPort, back netip.Addr, delay time.Duration, lose func(n int) bool) {
	t.Helper()
	in, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(front))
	if err != nil {
		t.Fatal(err)
	}
	out, err := net.DialUDP("udp4", &net.UDPAddr{IP: back.AsSlice()}, net.UDPAddrFromAddrPort(target))
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	t.Cleanup(func() { _ = in.Close(); _ = out.Close(); wg.Wait() })
	var mu sync.Mutex
	var client netip.AddrPort
	wg.Go(func() {
		buf := make([]byte, 1500)
		for n := 1; ; n++ {
			size, from, err := in.ReadFromUDPAddrPort(buf)
			if err != nil {
				return
			}
			mu.Lock()
			client = from
			mu.Unlock()
			if lose(n) {
				continue
			}
			time.Sleep(delay) // the next packet arrives an interval later
			_, _ = out.Write(buf[:size])
		}
	})
	wg.Go(func() {
		buf := make([]byte, 1500)
		for {
			size, err := out.Read(buf)
			if err != nil {
				return
			}
			mu.Lock()
			to := client
			mu.Unlock()
			_, _ = in.WriteToUDPAddrPort(buf[:size], to)
		}
	})
}

func TestDelayAndLossAreMeasuredOnTheRightLink(t *testing.T) {
	port := uint16(testkit.Port(t))
	const delay = 20 * time.Millisecond
	// Link 0 uses the relay, link 1 does not.
	one, two := links("127.4.0.1", "127.4.1.1"), links("127.4.0.2", "127.4.1.2")
	front, back := addr("127.4.0.3"), addr("127.4.0.4")
	relay(t, netip.AddrPortFrom(front, port), netip.AddrPortFrom(two[0], port), back, delay,
		func(n int) bool { return n%5 == 0 })
	run(t, port, member(2, links(back.String(), one[1].String()), two))
	e := run(t, port, member(1, one, links(front.String(), two[1].String())))

	// Each fifth packet is lost. A busy machine loses and delays a few more.
	const rounds = 60
	poll.Until(t, "the results of both links are right", func() bool {
		sent, lost, rtts := e.of("pve2", 0)
		fine, ofFine, direct := e.of("pve2", 1)
		if sent < rounds || fine < rounds {
			return false
		}
		slow, fast := slices.Min(rtts), slices.Min(direct)
		return lost >= sent/5-1 && lost <= sent/5+sent/10 && ofFine <= fine/10 && slow >= delay && slow < delay+10*time.Millisecond && fast < delay/4
	})
}
