package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAVeryLongPeriodShowsAShortEvent(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Now().Add(-5 * time.Hour).Truncate(time.Minute)}
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, at(0, 1))
	n.add(`quorate:node_up{cluster="home",node="pve3"}`, at(0, 1), at(13, 0), at(23, 1))
	url := n.serve(t)
	lost := func(e Event) bool {
		return e.Kind == "node" && e.Start.Equal(n.begin.Add(13*time.Minute)) && e.End != nil && e.End.Sub(e.Start) == 10*time.Minute
	}
	for _, years := range []int{10, 290} {
		events, err := eventsOf(t.Context(), prom.Direct(url, ""), time.Now().AddDate(-years, 0, 0), time.Now())
		if err != nil || !slices.ContainsFunc(events, lost) {
			t.Errorf("%d years: %v, %+v", years, err, events)
		}
	}
}

func TestAnEventIsOneLine(t *testing.T) {
	var b strings.Builder
	now := time.Now()
	err := Write(&b, []Event{{Start: now, Text: "VM 100 (a\x1b[2J\nb) is off"}}, now, now)
	if err != nil || !strings.HasSuffix(b.String(), `VM 100 (a\x1b[2J b) is off`+"\n") {
		t.Errorf("%v, %q", err, b.String())
	}
}
