package statuspage

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
)

func TestWithoutAPagerTheTrackerSaysWhichGuestsAreMissing(t *testing.T) {
	off := collector.NewGauge("quorate_guest_off_timestamp_seconds", "Off since.", "id", "cause")
	tracker := collector.Spec{
		Name:     "tracker",
		Scope:    collector.Node,
		Families: []*collector.Family{off},
		Has:      func(collector.Sources) bool { return true },
		Collect: func(_ context.Context, _ collector.Sources, m *collector.Metrics) error {
			m.Add(off, 500, "qemu/100", string(faults.Killed))
			m.Add(off, 600, "qemu/101", string(faults.Interrupted))
			m.Add(off, 0, "qemu/102", string(faults.Killed)) // runs again
			return nil
		},
	}
	options := collector.Options{Clusters: collector.ScopeAll, Timeout: time.Minute, Log: slog.New(slog.DiscardHandler)}
	scraper, err := collector.NewExporter([]collector.Spec{tracker}, collector.Sources{}, options)
	if err != nil {
		t.Fatal(err)
	}

	state, _ := Config{Scraper: scraper}.readState(t.Context())
	slices.SortFunc(state.Missing, func(a, b cluster.GuestEnd) int { return a.VMID - b.VMID })
	want := []cluster.GuestEnd{{VMID: 100, At: time.Unix(500, 0)}, {VMID: 101, At: time.Unix(600, 0), IsInterrupted: true}}
	if !slices.Equal(state.Missing, want) {
		t.Errorf("the missing guests are %v, want %v", state.Missing, want)
	}
}
