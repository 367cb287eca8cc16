package faults

import (
	"testing"
	"time"
)

// Each character is a scrape: x if the guest is off, 1 if that is confirmed, and 2 if it fails repeatedly.
func TestAnOutageIsConfirmedByItsThirdScrape(t *testing.T) {
	for _, tt := range []struct {
		name        string
		age, uptime time.Duration // of the exporter, and of the node
		off, want   string
	}{
		{"a crash", time.Hour, time.Hour, ".xxxx.", "...11."},
		{"single scrapes", time.Hour, time.Hour, "x..x..x", "......."},
		{"a second crash, or quorum is back", time.Hour, time.Hour, "xxx...x", "..1...1"},
		{"after a restart", 0, time.Hour, ".....xx", ".....11"},
		{"after a boot", 0, time.Minute, "xxx", "..1"},
		{"three crashes", time.Hour, time.Hour, "xxx...xxx...xxx...x.......", "..1...111...1112221222222."},
		{"it runs for long in between", time.Hour, time.Hour, "xxx...xxx.......xxx.", "..1...111.......111."},
	} {
		now := time.Unix(1e9, 0)
		w := NewOutageWatch(now.Add(-tt.age))
		boots := map[string]time.Time{"qemu/100": now.Add(-tt.uptime)}
		got := ""
		for _, c := range tt.off {
			w.Observe(now, map[string]bool{"qemu/100": c == 'x'}, boots)
			switch {
			case w.IsConfirmed("qemu/100"):
				got += "1"
			case w.FailsRepeatedly("qemu/100"):
				got += "2"
			default:
				got += "."
			}
			now = now.Add(15 * time.Second)
		}

		if got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
