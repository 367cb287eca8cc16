package democheck

import (
	"strings"
	"testing"
)

// readBack is in the report of a drill whose writer has run on the real Ceph.
const readBack = "acknowledged writes were read back unchanged"

// moreDrillEntries are those of the drill of the storage, and of the rarer ways to lose a node.
func moreDrillEntries() []Entry {
	return []Entry{
		{Command: "drill storage", Run: checkDrillStorage},
		{Command: "drill node-down", Variant: "--way shutdown", Run: checkDrillShutdown},
		{Command: "drill node-down", Variant: "--way disconnect", Run: checkDrillDisconnect},
		{Command: "drill node-down", Variant: "--way migration", Run: checkDrillMigration},
	}
}

func checkDrillStorage(t *testing.T, d *Demo) {
	d.WaitHealthy(t)
	drill := []string{"drill", "storage", "--rate", "2", "--time", "5s"}
	exporter := d.Pages(t).Status[1] + "/metrics"
	d.Quorate(t, drill...).Want(t, 0, "ok rest", "ok load", "to an image of 256 MiB", readBack)
	d.waitStatusOn(t, 2, "storage passed")
	WaitPage(t, exporter, `quorate_drill_last_run_passed{drill="storage"} 1`)

	d.Quorate(t, append(drill, "--budget", "load=1us")...).Want(t, exitFinding, "FAIL load", "OVER BUDGET")
	d.waitStatusOn(t, 2, "storage FAILED", "last passed")
	WaitPage(t, exporter, `quorate_drill_last_run_passed{drill="storage"} 0`, `quorate_drill_last_passed_timestamp_seconds{drill="storage"}`)

	if left := d.Tool(t, "exec", "1", "rbd", "namespace", "ls", "rbd").Want(t, 0).Stdout; strings.Contains(left, "quorate-drill") {
		t.Error("the namespace of the test images still exists")
	}
}

// losePve3 runs a drill with a test VM, and returns its report.
func losePve3(t *testing.T, d *Demo, way string) Result {
	t.Helper()
	d.WaitHealthy(t)
	return d.Quorate(t, "drill", "node-down", "pve3", "--i-understand", "pve3", "--lose-guests", "--vm", "--way", way).Want(t, 0, readBack)
}

func checkDrillShutdown(t *testing.T, d *Demo) {
	losePve3(t, d, "shutdown").Want(t, 0, "the node has shut down", "NodeAway (pve3)", "NEXT STEP: turn on pve3")
	if d.Lab.Running(3, "corosync") {
		t.Error("corosync still runs on pve3")
	}
	d.Tool(t, "heal").Want(t, 0)
}

func checkDrillDisconnect(t *testing.T, d *Demo) {
	losePve3(t, d, "disconnect").Want(t, 0, "ok degraded", "ok back", "NodeDown (pve3)")
	if rules := d.Tool(t, "exec", "3", "nft", "list", "tables").Want(t, 0).Stdout; strings.Contains(rules, "quorate_drill") {
		t.Errorf("pve3 still has the rules of the drill: %s", rules)
	}
}

func checkDrillMigration(t *testing.T, d *Demo) {
	losePve3(t, d, "migration").Want(t, 0, "ok migration the loss interrupted the migration", "is no longer locked")
}
