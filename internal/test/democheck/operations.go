package democheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// operationEntries are those of the commands that operate a cluster.
func operationEntries() []Entry {
	all := []Entry{
		{Command: "migrate", Run: checkMigrate},
		{Command: "operation check", Run: checkOperationCheck},
		{Command: "maintenance enable", Run: checkMaintenanceEnable},
		{Command: "maintenance disable", Run: checkMaintenanceDisable},
		{Command: "operation stop", Run: checkOperationStop},
		{Command: "operation run", Run: checkOperationRun, Indirect: true},
		{Command: "rolling-update", Run: checkRollingUpdate},
		{Command: "operation follow", Run: checkUpdateOfOwnNode},
		{Command: "shutdown", Lab: "TestLabShutdownAndStart"},
		{Command: "shutdown", Variant: "--undo", Run: checkShutdownUndo},
		{Command: "osd replace", Run: checkOSDReplace},
		{Command: "node add", Run: checkNodeAdd},
		{Command: "node remove", Run: checkNodeRemove, Last: true},
	}
	for i := range all {
		all[i].Flags = quickHA()
	}
	return all
}

// realVM is the quiet VM of the demo.
const realVM = 110

// bringVM starts the real VM on a node, or moves it there.
func (d *Demo) bringVM(t *testing.T, node int) {
	t.Helper()
	if d.vmNode(realVM) != node {
		d.Tool(t, "vm", "migrate", fmt.Sprint(realVM), fmt.Sprint(node)).Want(t, 0)
	}
}

func (d *Demo) wantVMAway(t *testing.T, node int) {
	t.Helper()
	if at := d.vmNode(realVM); at == 0 || at == node {
		t.Errorf("QEMU of VM %d runs on node %d, want another one than %d", realVM, at, node)
	}
}

func checkMigrate(t *testing.T, d *Demo) {
	d.bringVM(t, 1)
	d.Quorate(t, "migrate", fmt.Sprint(realVM), "pve2").Want(t, 0, "moved from pve1 to pve2", "measured by QEMU")
	d.waitStatusOn(t, 3, "from pve1 to pve2: migrated, downtime")
	if at := d.vmNode(realVM); at != 2 {
		t.Errorf("QEMU runs on node %d", at)
	}
}

func checkOperationCheck(t *testing.T, d *Demo) {
	d.Quorate(t, "operation", "check").Want(t, 0, "ready:")
}

func checkMaintenanceEnable(t *testing.T, d *Demo) {
	d.bringVM(t, 2)
	d.Quorate(t, "maintenance", "enable", "pve2").Want(t, 0, "pve2 is in maintenance mode")
	d.wantVMAway(t, 2)
	poll.Eventually(t, func() error { // it changes nothing until the unit has ended
		return Lacks(d.Tool(t, "heal").Want(t, 0).Text(), "quorate maintenance disable pve2")
	})
	d.WaitHealthy(t)
}

func checkMaintenanceDisable(t *testing.T, d *Demo) {
	d.Quorate(t, "maintenance", "enable", "pve2").Want(t, 0)
	d.Quorate(t, "maintenance", "disable", "pve2").Want(t, 0)
	d.Quorate(t, "migrate", fmt.Sprint(realVM), "pve2").Want(t, 0)
	if at := d.vmNode(realVM); at != 2 {
		t.Errorf("QEMU runs on node %d", at)
	}
	d.WaitHealthy(t)
}

// checkOperationStop stops a rolling update when it has set the flag noout, and lets heal take back the rest.
func checkOperationStop(t *testing.T, d *Demo) {
	running := d.background(t, 1, "rolling-update", "--yes", "--nodes", "pve2", "--reboot", "always")
	running.until(t, "the flag noout", func() bool { return strings.Contains(running.output(), "install ") })
	d.QuorateOn(t, 3, "operation", "stop").Want(t, 0, "was asked to stop")
	running.wait().Want(t, 130)
	d.wantCeph(t, "osd stat", "noout")
	poll.Eventually(t, func() error {
		d.Tool(t, "heal").Want(t, 0) // it changes nothing until the unit has ended
		return Lacks(d.wantCeph(t, "health"), "HEALTH_OK")
	})
	d.Quorate(t, "operation", "stop").Want(t, 0, "No operation runs")
	d.WaitHealthy(t)
}

// checkOperationRun kills the command of a maintenance, whose unit continues.
func checkOperationRun(t *testing.T, d *Demo) {
	d.bringVM(t, 3)
	running := d.background(t, 1, "maintenance", "enable", "pve3")
	running.until(t, "the unit", func() bool { return strings.Contains(running.output(), "put the node into maintenance mode") })
	running.kill(t, d)
	d.QuorateOn(t, 2, "operation", "follow").Want(t, 0, "pve3 is in maintenance mode")
	d.wantVMAway(t, 3)
	d.Quorate(t, "maintenance", "disable", "pve3").Want(t, 0)
}

func checkRollingUpdate(t *testing.T, d *Demo) {
	d.bringVM(t, 3)
	restarted := d.watchRestart(t, 3, "corosync", "mon.pve3", "osd.4", "osd.5")
	running := d.background(t, 1, "rolling-update", "--yes", "--nodes", "pve3")
	running.until(t, "the reboot", func() bool { return !d.Lab.Running(3, "corosync") })
	d.wantCeph(t, "osd stat", "4 up", "noout")
	running.wait().Want(t, 0, "6.14.11-1-pve")
	restarted()
	d.wantVMAway(t, 3)
	d.wantCeph(t, "health", "HEALTH_OK")
}

// checkUpdateOfOwnNode follows a rolling update whose unit continues after the reboot of its node.
func checkUpdateOfOwnNode(t *testing.T, d *Demo) {
	restarted := d.watchRestart(t, 1, "corosync", "mon.pve1", "osd.0")
	Contains(t, d.Quorate(t, "rolling-update", "--yes", "--nodes", "pve1").Text(), "continues after the boot")
	d.QuorateOn(t, 2, "operation", "follow").Want(t, 0, "6.14.11-1-pve")
	restarted()
	d.wantCeph(t, "health", "HEALTH_OK")
}

// waitStarted waits until the start after a shutdown has started the real VM and removed the flag noout.
func (d *Demo) waitStarted(t *testing.T) {
	t.Helper()
	poll.Eventually(t, func() error {
		if d.vmNode(realVM) == 0 {
			return errors.New("the real VM does not run")
		}
		return Lacks(d.wantCeph(t, "health"), "HEALTH_OK")
	})
	d.WaitHealthy(t)
}

// checkShutdownUndo takes back a shutdown that has stopped the real VM. Nodes that are off by then are woken.
func checkShutdownUndo(t *testing.T, d *Demo) {
	running := d.background(t, 1, "shutdown", "--yes", "--stay-on")
	running.until(t, "the real VM to stop", func() bool { return d.vmNode(realVM) == 0 })
	d.Quorate(t, "shutdown", "--undo").Want(t, 0)
	running.wait()
	d.waitStarted(t)
}

func checkOSDReplace(t *testing.T, d *Demo) {
	uuids := func() []string {
		var all []string
		for line := range strings.Lines(d.wantCeph(t, "osd dump")) {
			if words := strings.Fields(line); len(words) > 0 && strings.HasPrefix(words[0], "osd.") {
				all = append(all, words[len(words)-1])
			}
		}
		return all
	}
	before := uuids()
	replace := []string{"osd", "replace", "4", "--disk", "/dev/sdd", "--yes"}
	running := d.background(t, 1, replace...)
	running.until(t, "the unit", func() bool { return strings.Contains(running.output(), "%] ") })
	running.kill(t, d)
	d.waitStatusOn(t, 2, "`quorate osd replace 4 --disk /dev/sdd` runs on pve1")
	d.QuorateOn(t, 2, "operation", "stop").Want(t, 0, "was asked to stop")
	d.QuorateOn(t, 2, "operation", "follow").Want(t, 130, "run the same command again")
	d.Quorate(t, replace...).Want(t, 0)
	d.wantRanAsUnit(t)
	if now := uuids(); len(now) != len(before) || slices.Contains(now, before[4]) {
		t.Errorf("the UUIDs of the OSDs were %v, and are %v", before, now)
	}
	d.wantCeph(t, "osd stat", "6 up", "6 in")
	d.WaitHealthy(t)
}

// wantRanAsUnit reads the result of the last replacement again, which only a unit keeps.
func (d *Demo) wantRanAsUnit(t *testing.T) {
	t.Helper()
	d.QuorateOn(t, 2, "operation", "follow", "-o", "json").Want(t, 0, `"changed":`, `"verify": null`)
}

// addAgain installs pve3 again, and lets it join.
func (d *Demo) addAgain(t *testing.T) {
	t.Helper()
	d.Tool(t, "reinstall", "3").Want(t, 0, "quorate node add 10.77.0.3")
	d.Tool(t, "heal").Want(t, 1, "cannot repair that pve3 was installed again")
	poll.Eventually(t, func() error { return Lacks(d.wantCeph(t, "osd stat"), "4 up") })
	d.Quorate(t, "node", "add", "10.77.0.3", "--stays-off", "pve3", "--accept-new-host-keys", "--yes").Want(t, 0)
	d.wantRanAsUnit(t)
	d.wantMembers(t, 1, 2, 3)
	d.wantCeph(t, "mon stat", "quorum 0,1,2")
}

func checkNodeAdd(t *testing.T, d *Demo) {
	restarted := d.watchRestart(t, 3, "corosync", "mon.pve3", "osd.5")
	d.addAgain(t)
	restarted()
	d.wantCeph(t, "osd stat", "6 up")
	d.Tool(t, "heal").Want(t, 0)
}

func checkNodeRemove(t *testing.T, d *Demo) {
	d.Tool(t, "fault", "node-down", "3").Want(t, 0)
	poll.Eventually(t, func() error { return Lacks(d.wantCeph(t, "osd stat"), "4 up") })
	poll.Eventually(t, func() error { // it refuses until HA has moved the guests
		if r := d.Quorate(t, "node", "remove", "pve3", "--stays-off", "pve3", "--yes"); r.Exit != 0 {
			return errors.New(r.Text())
		}
		return nil
	})
	d.wantRanAsUnit(t)
	d.wantMembers(t, 1, 2)
	if answers := d.wantCeph(t, "osd tree") + d.wantCeph(t, "mon stat"); strings.Contains(answers, "pve3") {
		t.Errorf("Ceph still has pve3:\n%s", answers)
	}
	d.Tool(t, "heal").Want(t, 1, "cannot repair that pve3 was removed")
	d.wantOff(t, 3)
	d.addAgain(t)
	d.Tool(t, "heal").Want(t, 0)
	d.wantCeph(t, "osd stat", "6 up")
}
