package bootwatch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
)

func TestOnlyAFailureDuringARequestedStopIsNoCrash(t *testing.T) {
	at := func(seconds time.Duration, message string) journal.Entry {
		return journal.Entry{Uptime: seconds * time.Second, Message: message}
	}
	stopping := at(100, "Stopping corosync.service...")
	killed := at(190, "corosync.service: Failed with result 'timeout'.")
	started := at(191, "Started corosync.service.")
	crashed := at(200, "corosync.service: Failed with result 'signal'.")

	for name, c := range map[string]struct {
		entries []journal.Entry
		want    time.Duration // uptime at the crash
	}{
		"killed during a stop":       {[]journal.Entry{stopping, killed}, 0},
		"killed during a restart":    {[]journal.Entry{stopping, killed, started}, 0},
		"the journal is read twice":  {[]journal.Entry{stopping, killed, started, stopping, killed, started}, 0},
		"crash soon after a restart": {[]journal.Entry{stopping, killed, started, crashed}, crashed.Uptime},
	} {
		var events daemonEvents
		for _, e := range c.entries {
			events = events.withEntry(e)
		}
		if events.failed != c.want {
			t.Errorf("%s: crash at %s, want %s", name, events.failed, c.want)
		}
	}
}
