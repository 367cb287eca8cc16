package faults

import (
	"testing"
	"time"
)

// Each character is a scrape: x if the guest is off, and 1 if that is confirmed.
func TestAnOutageIsConfirmedByItsThirdScrape(t *testing.T) {
	for _, tt := range []struct {
		name      string
		age       time.Duration // of the exporter
		off, want string
	}{
		{"a crash", time.Hour, ".xxxx.", "...11."},
		{"single scrapes", time.Hour, "x..x..x", "......."},
		{"a second crash, or quorum is back", time.Hour, "xxx...x", "..1...1"},
		{"after a restart", 0, ".....xx", ".....11"},
	} {
		now := time.Unix(1e9, 0)
		w := NewOutageWatch(now.Add(-tt.age))
		got := ""
		for _, c := range tt.off {
			w.Observe(now, map[string]bool{"qemu/100": c == 'x'})
			if w.IsConfirmed("qemu/100") {
				got += "1"
			} else {
				got += "."
			}
			now = now.Add(15 * time.Second)
		}

		if got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
