package pvesim

import (
	"regexp"
	"strings"
	"time"
)

// shutdownCommands are those with which nodes are switched off and started again.
func shutdownCommands() (all []command) {
	for _, c := range []struct {
		pattern string
		run     func(*shell)
	}{
		{`sync (.+)`, func(s *shell) {
			for _, name := range strings.Fields(s.args[1]) {
				refuseIf(!s.exists(name), 1, "sync: error opening '%s': No such file or directory", name)
			}
		}},
		{`systemctl start --no-block (quorate-shutdown\.service)`, func(s *shell) { s.needUnits() }}, // tests run its program
		{`systemctl start --no-block (pve.+)`, startUnits},
		{`systemctl stop --no-block (pve.+)`, stopUnits},
		{`systemctl kill --signal=KILL pve-ha-lrm`, func(s *shell) { s.killLRM() }},
		{`systemd-run --collect --quiet -- ((?:pvesh create|qm stop|pct stop) .+)`, runDetached},
		{`bash -c types=ceph,.* (flush|unmount)`, func(*shell) {}}, // no storage is mounted
		{`flock --nonblock /var/run/vzdump\.lock (?:qm|pct) unlock (\d+)`, unlockGuest},
		{`lxc-stop --name (\d+) --nokill --nowait`, func(s *shell) {
			g := s.c.guest(numberOr(s.args[1], 0))
			refuseIf(!g.lxc || !s.c.runsOn(g, s.node), 2, "lxc-stop: %d is not running", g.vmid)
			s.c.later(4*time.Second, func() {
				if !s.c.deaf[g.vmid] {
					delete(s.c.running, g.vmid)
				}
			})
		}},
		{`ceph osd down ([\d ]+)`, func(s *shell) {
			refuseIf(s.c.ceph == nil || s.c.ceph.quorum() == nil, 1, "monclient(hunting): authenticate timed out after 300")
			for _, id := range strings.Fields(s.args[1]) {
				if o := s.c.ceph.osd(numberOr(id, -1)); o != nil && !o.up() { // one that runs marks itself up again
					o.heldUp = false
					o.heldUntil = time.Time{}
				}
			}
		}},
		{`pvenode wakeonlan (\S+)`, func(s *shell) {
			n := s.mate(s.args[1])
			refuseIf(n == nil || !n.wakes, 255, "No wake on LAN MAC address defined for '%s'!", s.args[1])
			if n.up && s.c.opt.Outside != nil || n.switchMachine(Wake) {
				return
			}
			s.c.later(s.c.opt.BootTime, func() {
				if !n.up {
					n.powerOn()
				}
			})
		}},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), func(s *shell) string {
			c.run(s)
			return ""
		}})
	}
	return all
}

// runDetached runs a command as a unit. The caller gets no result, and does not wait for a task.
func runDetached(s *shell) {
	s.c.detached = true
	defer func() { s.c.detached = false }()
	s.execute(s.args[1], "")
}

// WakeOnLAN gives node i a MAC address in its configuration, so that other nodes can switch it on.
func (c *Cluster) WakeOnLAN(i int) { c.update(func() { c.node(i).wakes = true }) }

// ShutDownAfter makes a guest need this time to shut down.
func (c *Cluster) ShutDownAfter(vmid int, d time.Duration) { c.update(func() { c.slow[vmid] = d }) }

// guestMonitor knows only the power button; other commands print nothing. A VM that reacts to it does so without a task.
func guestMonitor(q *call) any {
	g := q.findGuest()
	if q.str("command") != "system_powerdown" {
		return ""
	}
	if _, slow := q.c.slow[g.vmid]; q.c.runsOn(g, q.n) && !slow && !q.c.deaf[g.vmid] && !q.c.isHalted(g) {
		q.c.endLater(g, 4*time.Second)
	}
	return ""
}

// HeedShutdown ends IgnoreShutdown, as for a VM that has finished booting. It does not react to earlier requests.
func (c *Cluster) HeedShutdown(vmid int) { c.update(func() { delete(c.deaf, vmid) }) }
