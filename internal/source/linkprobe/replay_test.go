package linkprobe

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestReplayedPacketsDoNotUseTheLimitOfRealOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newResponder(1, 0, netip.AddrPort{}, []target{{id: 2, remote: addr("10.0.0.2")}}, testKey, nil)
		answers := func(p packet) bool {
			return r.reply(datagram{data: p.seal(testKey), from: netip.MustParseAddrPort("10.0.0.2:1")}) != nil
		}
		probe := good
		probe.seq = 0
		for second := range 100 {
			time.Sleep(time.Second)
			for n := range uint64(200) {
				old := good // from an earlier socket of the peer
				old.nonce = 1000 + n%10
				old.seq = uint64(second)*200 + n
				answers(old)
			}
			probe.seq++
			if !answers(probe) {
				t.Fatalf("the real probe of second %d is not answered", second)
			}
			for n := range probe.seq {
				copied := probe
				copied.seq -= n
				if answers(copied) {
					t.Fatalf("a copy of probe %d is answered", copied.seq)
				}
			}
		}
	})
}

func TestTheOldestSenderIsForgotten(t *testing.T) {
	all := senders{}
	for nonce := range uint64(maxSenders + 1) {
		if !all.allow(packet{nonce: nonce}, time.Unix(int64(nonce), 0)) {
			t.Errorf("the first packet of socket %d is not answered", nonce)
		}
	}
	if len(all) != maxSenders || all[0] != nil {
		t.Errorf("%d senders are remembered, the oldest as %v", len(all), all[0])
	}
}

func TestPacketsOutOfOrderAreAnsweredOnce(t *testing.T) {
	var s sender
	for _, tt := range []struct {
		seq  uint64
		want bool
	}{
		{5, true}, {7, true}, {6, true}, {6, false}, {5, false}, {7, false},
		{200, true}, {199, true}, {100, false}, {7, false}, {1 << 63, true}, {201, false},
	} {
		if s.isNew(tt.seq) != tt.want {
			t.Errorf("%d: not %t", tt.seq, tt.want)
		}
	}
}
