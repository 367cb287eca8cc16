package linkprobe

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/testkit"
)

// respond runs the responder of node 1. It returns a socket of the only peer, node 2, and a socket of a stranger.
func respond(t *testing.T) (peer, stranger *sock) {
	t.Helper()
	at := netip.AddrPortFrom(addr("127.1.0.1"), uint16(testkit.Port(t)))
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	r := newResponder(1, 0, at, []target{{id: 2, name: "pve2", remote: addr("127.1.0.2")}}, testKey, newProblems(log, source.NewStats("test", nil)))
	task := start(t.Context(), func(ctx context.Context) { r.run(ctx, time.Millisecond) })
	t.Cleanup(func() { task.cancel(); <-task.done })
	dial := func(from string) *sock {
		s, err := openSock(udpSock, netip.AddrPortFrom(addr(from), 0), at)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.close)
		return s
	}
	peer, stranger = dial("127.1.0.2"), dial("127.1.0.3")
	first := good
	first.nonce++
	poll.Until(t, "the responder answers", func() bool {
		first.seq++
		_, _ = peer.Write(first.seal(testKey))
		return replies(t, peer, 1) == 1
	})
	replies(t, peer, 100) // to the attempts before
	return peer, stranger
}

// replies reads up to limit valid replies, and returns their number.
func replies(t *testing.T, s *sock, limit int) int {
	t.Helper()
	var buf [2 * packetSize]byte
	n := 0
	for n < limit {
		_ = s.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
		d, err := s.recv(buf[:])
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return n
		case err != nil:
			return 0 // the responder does not listen yet
		}
		if p, ok := open(testKey, d.data); !ok || p.kind != reply || len(d.data) != packetSize {
			t.Errorf("got an invalid reply: %x", d.data)
		}
		n++
	}
	return n
}

var good = packet{kind: request, sender: 2, receiver: 1, nonce: 9, seq: 1}

func TestOnlyAuthenticRequestsOfPeersAreAnswered(t *testing.T) {
	peer, stranger := respond(t)
	with := func(change func(p *packet)) []byte {
		p := good
		change(&p)
		return p.seal(testKey)
	}
	for name, tt := range map[string]struct {
		from *sock
		b    []byte
		want int
	}{
		"a request of the peer":                       {peer, good.seal(testKey), 1},
		"from an address that is not in the nodelist": {stranger, good.seal(testKey), 0},
		"with another key":                            {peer, good.seal(DeriveKey([]byte("x"))), 0},
		"a reply, as if reflected":                    {peer, with(func(p *packet) { p.kind = reply }), 0},
		"our own request, reflected":                  {peer, with(func(p *packet) { p.sender, p.receiver = 1, 2 }), 0},
		"in the name of a third node":                 {peer, with(func(p *packet) { p.sender = 3 }), 0},
		"for a third node":                            {peer, with(func(p *packet) { p.receiver = 3 }), 0},
		"of another link":                             {peer, with(func(p *packet) { p.link = 1 }), 0},
		"cut short":                                   {peer, good.seal(testKey)[:packetSize-1], 0},
		"with bytes behind":                           {peer, append(good.seal(testKey), 0), 0},
		"with many bytes behind":                      {peer, append(good.seal(testKey), make([]byte, 1000)...), 0},
		"nothing at all":                              {peer, nil, 0},
		"with the kind changed but not the code":      {peer, flip(good.seal(testKey), 4), 0},
		"with the sequence changed but not the code":  {peer, flip(good.seal(testKey), 31), 0},
		"with a code of zeros":                        {peer, append(good.seal(testKey)[:macOffset:macOffset], make([]byte, macSize)...), 0},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := tt.from.Write(tt.b); err != nil {
				t.Fatal(err)
			}
			if n := replies(t, tt.from, 2); n != tt.want {
				t.Errorf("%d replies, want %d", n, tt.want)
			}
		})
	}
}

func flip(b []byte, i int) []byte {
	b[i] ^= 1
	return b
}

func TestRepliesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newResponder(1, 0, netip.AddrPort{}, []target{{id: 2, remote: addr("10.0.0.2")}}, testKey, nil)
		p := good
		replies := func() (n int) {
			for range 10 * maxReplies {
				p.seq++
				if r.reply(datagram{data: p.seal(testKey), from: netip.MustParseAddrPort("10.0.0.2:1")}) != nil {
					n++
				}
			}
			return n
		}
		if n := replies(); n != maxReplies {
			t.Errorf("%d replies at once, want %d", n, maxReplies)
		}
		time.Sleep(time.Second)
		if n := replies(); n != repliesPerSecond {
			t.Errorf("%d replies after a second, want %d", n, repliesPerSecond)
		}
	})
}

func TestResponderWaitsForItsPort(t *testing.T) {
	at := netip.AddrPortFrom(addr("127.1.1.1"), uint16(testkit.Port(t)))
	taken, err := openSock(udpSock, at, netip.AddrPort{})
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	problems := newProblems(slog.New(slog.NewTextHandler(&log, nil)), source.NewStats("test", nil))
	r := newResponder(1, 0, at, []target{{id: 2, name: "pve2", remote: addr("127.1.1.2")}}, testKey, problems)
	task := start(t.Context(), func(ctx context.Context) { r.run(ctx, time.Millisecond) })
	poll.Until(t, "the taken port is a fault", r.problems.any)
	time.Sleep(20 * time.Millisecond) // many attempts
	taken.close()
	poll.Until(t, "the fault ends", func() bool { return !r.problems.any() })
	peer, err := openSock(udpSock, netip.MustParseAddrPort("127.1.1.2:0"), at)
	if err != nil {
		t.Fatal(err)
	}
	defer peer.close()
	if _, err := peer.Write(good.seal(testKey)); err != nil {
		t.Fatal(err)
	}
	if n := replies(t, peer, 2); n != 1 {
		t.Errorf("%d replies after the port became free", n)
	}
	task.cancel()
	<-task.done
	if n := strings.Count(log.String(), "WARN"); n != 1 {
		t.Errorf("%d warnings: %s", n, log.String())
	}
}

func TestWrongKeyOfAPeerIsLoggedOnce(t *testing.T) {
	var out bytes.Buffer
	problems := newProblems(slog.New(slog.NewTextHandler(&out, nil)), source.NewStats("test", nil))
	r := newResponder(1, 0, netip.AddrPort{}, []target{{id: 2, name: "pve2", remote: addr("10.0.0.2")}}, testKey, problems)
	for range 3 {
		d := datagram{data: good.seal(DeriveKey([]byte("other"))), from: netip.MustParseAddrPort("10.0.0.2:1")}
		if b := r.reply(d); b != nil {
			t.Fatal("answered")
		}
	}
	if n := strings.Count(out.String(), "peer=pve2"); n != 1 {
		t.Errorf("logged %d times: %s", n, out.String())
	}
}

func TestHoldTimeInReplies(t *testing.T) {
	r := newResponder(1, 0, netip.AddrPort{}, []target{{id: 2, remote: addr("10.0.0.2")}}, testKey, nil)
	p := good
	for name, tt := range map[string]struct {
		received time.Time
		min, max time.Duration
	}{
		"received a while ago":         {time.Now().Add(-time.Hour), time.Hour, time.Hour + time.Minute},
		"the clock went back since":    {time.Now().Add(time.Hour), 0, 0},
		"the kernel gave no timestamp": {time.Time{}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			p.seq++
			b := r.reply(datagram{data: p.seal(testKey), from: netip.MustParseAddrPort("10.0.0.2:1"), at: tt.received})
			if p, ok := open(testKey, b); !ok || p.hold < tt.min || p.hold > tt.max {
				t.Errorf("hold %v, want %v to %v", p.hold, tt.min, tt.max)
			}
		})
	}
}

// BenchmarkEcho measures a round trip with both sides. A node has one per second for each peer and link.
func BenchmarkEcho(b *testing.B) {
	at := netip.AddrPortFrom(addr("127.1.2.1"), 0)
	c, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(at))
	if err != nil {
		b.Fatal(err)
	}
	at = c.LocalAddr().(*net.UDPAddr).AddrPort()
	_ = c.Close()
	log := slog.New(slog.DiscardHandler)
	r := newResponder(1, 0, at, []target{{id: 2, name: "pve2", remote: addr("127.1.2.2")}}, testKey, newProblems(log, source.NewStats("bench", nil)))
	tr, err := openUDP(target{id: 1, self: 2, local: addr("127.1.2.2"), remote: at.Addr()}, at.Port(), testKey)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(tr.close)
	r.clients[addr("127.1.2.2")].senders[tr.(*pinger).codec.(udpCodec).nonce] = &sender{limit: rate.NewLimiter(rate.Inf, 0)}
	task := start(b.Context(), func(ctx context.Context) { r.run(ctx, time.Millisecond) })
	b.Cleanup(func() { task.cancel(); <-task.done })
	for tr.probe(b.Context(), time.Second).outcome != answered {
		if b.Context().Err() != nil {
			return
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		if r := tr.probe(b.Context(), 10*time.Second); r.outcome != answered {
			b.Fatalf("%+v", r)
		}
	}
}
