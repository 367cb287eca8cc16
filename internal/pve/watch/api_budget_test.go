package watch

import (
	"fmt"
	"testing"
	"time"
)

func TestTheBudgetGivesEachGuestItsTurn(t *testing.T) {
	for _, tt := range []struct {
		guests, nodes int
		longestGap    time.Duration
	}{
		{3, 20, 150 * time.Second},
		{40, 20, 150 * time.Second},
		{250, 20, 16 * time.Minute},
		{1000, 3, 63 * time.Minute},
	} {
		online := map[string]bool{}
		readAt := map[string][]time.Duration{} // of the guests of each node, the oldest first
		for i := range tt.nodes {
			online[fmt.Sprint("pve", i)] = true
		}
		for i := range tt.guests {
			node := fmt.Sprint("pve", i%tt.nodes)
			readAt[node] = append(readAt[node], 0)
		}

		const end = 3 * time.Hour
		b := refreshBudget{nodes: map[string]*nodeShare{}}
		reads := 0
		for now := time.Duration(0); now < end; now += roundInterval {
			b.addRound(online)
			for node := range online {
				granted, period := b.granted(node, len(readAt[node]))
				for range granted {
					readAt[node] = append(readAt[node][1:], now)
				}
				b.spend(node, granted)
				reads += granted

				if len(readAt[node]) > 0 && now-readAt[node][0] > min(tt.longestGap, period+roundInterval) {
					t.Fatalf("%+v: after %s, a guest was last read after %s", tt, now, readAt[node][0])
				}
			}
		}

		if most := 4 * int(end/(15*time.Second)); reads > most {
			t.Errorf("%+v: %d reads, want at most %d", tt, reads, most)
		}
	}
}

func TestAnOfflineNodeLeavesItsTurnToTheOthers(t *testing.T) {
	b := refreshBudget{nodes: map[string]*nodeShare{}}
	b.granted("pve1", 100)
	b.granted("pve2", 40)
	b.addRound(map[string]bool{"pve1": true, "pve2": true})

	for range needsInterval / roundInterval {
		b.addRound(map[string]bool{"pve2": true})
	}
	if reads, period := b.granted("pve2", 40); reads != 40 || period != needsInterval {
		t.Errorf("pve2 gets %d reads, and a turn every %s", reads, period)
	}
}
