package pvesim

import (
	"slices"
	"testing"
	"time"
)

func systemctlOn(t *testing.T, c *Cluster, node int, args string) {
	t.Helper()
	if exit, _, stderr := c.RunCommand(node, "systemctl "+args, ""); exit != 0 {
		t.Fatalf("systemctl %s: exit code %d: %s", args, exit, stderr)
	}
}

func TestKillingAnActiveLRMResetsItsNodeAfterTenSeconds(t *testing.T) {
	c := haLab(t, Options{})
	systemctlOn(t, c, 2, "kill --signal=KILL pve-ha-lrm")

	c.Advance(9 * time.Second)
	if down := c.DownNodes(); len(down) > 0 {
		t.Errorf("after 9 s, %v are down, want none", down)
	}

	c.Advance(2 * time.Second)
	if down := c.DownNodes(); !slices.Equal(down, []string{"pve2"}) {
		t.Errorf("after 11 s, %v are down, want pve2", down)
	}
}

func TestAStoppedLRMFreezesItsGuestsAndReleasesItsWatchdog(t *testing.T) {
	c := haLab(t, Options{Watchdog: true})
	systemctlOn(t, c, 2, "stop pve-ha-lrm")
	c.Partition([]int{2})
	c.Advance(5 * time.Minute)

	state, node := c.ServiceState("vm:102")
	if _, runs := c.GuestNode(102); state != "freeze" || node != "pve2" || !runs {
		t.Fatalf("vm:102 is in state %s on %s (running: %t), want it frozen and running on pve2", state, node, runs)
	}

	c.Partition()
	systemctlOn(t, c, 2, "start pve-ha-lrm")
	until(t, c, time.Minute, "vm:102 is managed again", func() bool {
		state, _ := c.ServiceState("vm:102")
		return state == "started"
	})
}

func TestOnlyARunningCRMIsMaster(t *testing.T) {
	c := haLab(t, Options{})
	systemctlOn(t, c, 1, "stop pve-ha-crm")
	until(t, c, 20*time.Second, "pve2 is master", func() bool { return c.live.ha.master == "pve2" })

	systemctlOn(t, c, 3, "stop pve-ha-crm")
	systemctlOn(t, c, 2, "stop pve-ha-crm")
	lastRound := c.live.ha.timestamp
	c.Advance(time.Minute)
	if c.live.ha.timestamp != lastRound {
		t.Error("the manager has written its status although no CRM runs")
	}

	systemctlOn(t, c, 3, "start pve-ha-crm")
	until(t, c, 20*time.Second, "pve3 is master", func() bool { return c.live.ha.master == "pve3" })
}
