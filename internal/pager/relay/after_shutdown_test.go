package relay

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// On Proxmox VE's own daemons, the rule about quorum fired 13 s before ClusterOff in the boot after a shutdown.
func TestTheBootAfterAShutdownIsNoLossOfQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		state       string
		after       func(*resetLab)
		first, then []string
	}{
		"the inhibition comes":      {"off", func(l *resetLab) { l.alerts[0].Status = "suppressed" }, nil, nil},
		"the alert ends before it":  {"off", func(l *resetLab) { l.alerts = nil }, nil, nil},
		"no inhibition comes":       {"off", func(*resetLab) {}, nil, toBoth(quorumStart)},
		"the last shutdown is over": {"back", func(*resetLab) {}, toBoth(quorumStart), nil},
	} {
		l := newResetLab(t)
		l.relay.Shutdown = filepath.Join(t.TempDir(), "shutdown.prom")
		metric := `quorate_shutdown_timestamp_seconds{state="` + c.state + `",missing=""} 1` + "\n"
		if err := os.WriteFile(l.relay.Shutdown, []byte(metric), 0o600); err != nil {
			t.Fatal(err)
		}

		l.webhook(l.fire(pager.QuorumAlert, "active"), "firing")
		l.pass(15 * time.Second)
		l.want(name+", at first", c.first...)

		c.after(l)
		l.pass(10 * time.Minute)
		l.want(name+", later", c.then...)
	}
}
