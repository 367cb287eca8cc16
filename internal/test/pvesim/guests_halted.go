package pvesim

import (
	"cmp"
	"slices"
	"time"
)

// Halt gives a running VM a status of QEMU, such as paused or io-error. With "", it runs again.
func (c *Cluster) Halt(vmid int, status string) {
	c.update(func() {
		p := c.running[vmid]
		refuseIf(p == nil || c.guest(vmid).lxc, 500, "VM %d not running", vmid)
		p.halted = status
	})
}

// PowerCuts returns the VMs that a shutdown has stopped at once, because they were paused.
func (c *Cluster) PowerCuts() (vmids []int) {
	c.update(func() { vmids = slices.Clone(c.powerCuts) })
	return vmids
}

// StartForBackup starts a paused QEMU for a VM that is off, and locks it, as vzdump does (PVE::VZDump::QemuServer).
func (c *Cluster) StartForBackup(vmid int) {
	c.update(func() {
		g := c.guest(vmid)
		c.startProcess(g)
		c.running[vmid].halted = "prelaunch"
		g.change("lock", "backup")
	})
}

// qemuStatus is the status of a guest as QEMU reports it. pvestatd sends this one, so /cluster/resources has it too.
func (c *Cluster) qemuStatus(g *guestConf, n *node) string {
	if !c.runsOn(g, n) {
		return "stopped"
	}

	return cmp.Or(c.running[g.vmid].halted, "running")
}

// isPaused reports whether Proxmox VE refuses to ask a VM to shut down (vm_is_paused in PVE::QemuServer).
func (c *Cluster) isPaused(g *guestConf, n *node) bool {
	return slices.Contains([]string{"paused", "prelaunch", "suspended"}, c.qemuStatus(g, n))
}

// isHalted reports whether a VM has a process that does not react to the power button.
func (c *Cluster) isHalted(g *guestConf) bool {
	p := c.running[g.vmid]
	return p != nil && p.halted != ""
}

// guestResume continues a VM. Of the locks, only that of a backup allows it (vm_resume in PVE::QemuServer::RunState).
func guestResume(q *call) any {
	g := q.findGuest()
	invalidIf(q.flag("skiplock") && q.id.name() != rootUser, "skiplock", "Only root may use this option.")
	refuseIf(!q.c.runsOn(g, q.n), 500, "VM %d not running", g.vmid)

	return q.perform("qmresume", q.str("vmid"), time.Second, func(*task) {
		if !q.flag("skiplock") && g.conf["lock"] != "backup" {
			g.refuseLocked()
		}
		if p := q.c.running[g.vmid]; p != nil {
			p.halted = ""
		}
	}).upid()
}
