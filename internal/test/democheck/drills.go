package democheck

import (
	"slices"
	"strings"
	"testing"
)

// drillEntries are those of the drills.
func drillEntries() []Entry {
	all := []Entry{
		{Command: "drill osd", Run: checkDrillOSD},
		{Command: "drill osd", Variant: "killed", Run: checkKilledDrill},
		{Command: "drill network", Lab: "TestLabOperateDrillNetworkCutsARealLink"},
		{Command: "drill golden-path", Lab: "TestLabTheGoldenPath"},
		{Command: "drill node-down", Variant: "hard", Lab: "TestLabOperateDrillNodeDownSeesARealNodeGo"},
		{Command: "drill node-down", Variant: "isolate", Lab: "TestLabOperateDrillIsolateCutsARealNodeOff"},
	}
	for _, way := range []string{"poweroff", "manual"} {
		run := func(t *testing.T, d *Demo) { checkNodeDown(t, d, way) }
		all = append(all, Entry{Command: "drill node-down", Variant: way, Run: run, Flags: quickHA()})
	}
	return all
}

// quickHA are the flags of a demo whose HA manager needs less time than the real one.
func quickHA() []string { return []string{"--ha-pace=5"} }

func checkDrillOSD(t *testing.T, d *Demo) {
	restarted := d.watchRestart(t, 3, "osd.4")
	d.Quorate(t, "drill", "osd", "4").Want(t, 0, "Ceph marks the OSD down", readBack)
	restarted()
	d.wantCeph(t, "health", "HEALTH_OK")
}

// checkKilledDrill kills a drill while its OSD is stopped.
func checkKilledDrill(t *testing.T, d *Demo) {
	running := d.background(t, 1, "drill", "osd", "4")
	running.until(t, "osd.4 to stop", func() bool { return !d.Lab.Running(3, "osd.4") })
	running.kill(t, d)
	d.Tool(t, "heal").Want(t, 0)
	d.wantCeph(t, "osd stat", "6 up")
	d.WaitHealthy(t)

	// The writer outlives the drill. It removes its image after 5 minutes without an order.
	poll.Until(t, "the removal of the test image", func() bool {
		return !strings.Contains(d.onNode(t, 1, "rbd", "namespace", "ls", "rbd"), "quorate-drill")
	})
}

// checkNodeDown is for the ways that leave the node off. It uses a test VM, because an earlier drill may have moved all HA guests away.
func checkNodeDown(t *testing.T, d *Demo, way string) {
	restarted := d.watchRestart(t, 3, "corosync", "osd.4")
	running := d.background(t, 1, "drill", "node-down", "pve3", "--i-understand", "pve3", "--lose-guests", "--vm", "--way", way)
	if way == "manual" {
		running.until(t, "the request to pull the plug", func() bool { return strings.Contains(running.output(), "pull the power plug") })
		d.Tool(t, "fault", "node-down", "3").Want(t, 0)
	}
	running.until(t, "corosync to lose pve3", func() bool {
		q, err := d.Lab.Quorum(t.Context(), 1)
		return err == nil && slices.Equal(q.Members, []int{1, 2})
	})
	running.wait().Want(t, 0, "all HA guests of the node run again")
	d.wantOff(t, 3)
	d.Tool(t, "heal").Want(t, 0)
	restarted()
	d.wantMembers(t, 1, 2, 3)
	d.WaitHealthy(t)
}
