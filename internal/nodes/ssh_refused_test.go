package nodes

import (
	"testing"
	"time"
)

// A node that boots refuses each key until /etc/pve is mounted.
func TestARefusedKeyIsTriedAgainAfterAPause(t *testing.T) {
	key, _ := newSSHKey(t)
	_, other := newSSHKey(t)
	m := newMachines(t, other)
	now := time.Now()
	f := m.fleet(t, FleetConfig{SSH: SSHConfig{Key: key}, Confirm: func([]HostKey) error { return nil }, Now: func() time.Time { return now }})
	connectionsAfter := func(d time.Duration) int {
		now = now.Add(d)
		if _, err := f.Shell("pve1").Run(t.Context(), BootID()); !isError[*LoginError](err) {
			t.Fatalf("got %v", err)
		}
		return int(m.connections())
	}
	first := connectionsAfter(0)
	if during, after := connectionsAfter(sshRefusedPause-time.Second), connectionsAfter(time.Second); during != first || after != first+1 {
		t.Errorf("%d connections at first, %d during the pause, %d after it", first, during, after)
	}
}
