package faults

import (
	"testing"
	"time"
)

// Each character is a scrape. The guest runs (.), has crashed (x), has failed to start (f), may start (m), waits for its turn (w), or is
// not listed (_). The result is 1 if its outage is confirmed, and 2 if it fails repeatedly.
func TestAnOutageWaitsAsLongAsItsEvidenceNeeds(t *testing.T) {
	for _, tt := range []struct {
		name        string
		age, uptime time.Duration // of the exporter, and of the node
		off, want   string
	}{
		{"a crash", time.Hour, time.Hour, ".xxxx.", "...11."},
		{"a failed start", time.Hour, time.Minute, "wff.", ".11."},
		{"it may still start", time.Hour, time.Hour, "mmmmmmmmmmmm", "..........11"},
		{"its turn comes late", time.Hour, time.Hour, "wwwwwwwwwwwwmmm.", "................"},
		{"a task begins after the crash", time.Hour, time.Hour, "xxxmm", "..111"},
		{"single scrapes", time.Hour, time.Hour, "x..x..x", "......."},
		{"a second crash", time.Hour, time.Hour, "xxx...x", "..1...1"},
		{"quorum is back", time.Hour, time.Hour, "xxx__________m", "..1..........1"},
		{"after a restart", 0, time.Hour, ".....mm", ".....11"},
		{"a crash after a restart", 0, time.Hour, ".xxx", "...1"},
		{"after a boot", 0, time.Minute, "mmm", "..."},
		{"four crashes", time.Hour, time.Hour, "x..x..x..x.......", "..........222222."},
		{"it runs for long in between", time.Hour, time.Hour, "xxx.......mmm.", "..1..........."},
	} {
		now := time.Unix(1e9, 0)
		w := NewOutageWatch(now.Add(-tt.age))
		boot := now.Add(-tt.uptime)
		got := ""
		for _, c := range tt.off {
			readings := map[rune]OutageReading{
				'.': {},
				'x': {Since: now, Stopped: now, Boot: boot, Evidence: HasCrashed},
				'f': {Since: now, Boot: boot, Evidence: StartFailed},
				'm': {Since: now, Boot: boot},
				'w': {Since: now, Boot: boot, AwaitsTurn: true},
			}
			outages := map[string]OutageReading{}
			if reading, isListed := readings[c]; isListed {
				outages["qemu/100"] = reading
			}

			w.Observe(now, outages)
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
