package pvesim

import (
	"cmp"
	"fmt"
	"strconv"
	"time"
)

// A simulated VM starts on its target in migrationSetup. Without a limit of the bandwidth, its memory takes migrationTransfer.
const (
	migrationSetup    = time.Second
	migrationTransfer = 7 * time.Second
)

// migrationBandwidth is the option bwlimit of the datacenter in bytes per second, 0 without a limit.
func migrationBandwidth(options map[string]string) int64 {
	limits := properties(options["bwlimit"], "")
	kib, _ := strconv.ParseFloat(cmp.Or(limits["migration"], limits["default"]), 64)
	return int64(kib * 1024)
}

// logAt adds a line with its local time, as migrations do.
func (t *task) logAt(at time.Time, format string, args ...any) {
	t.logf(at.In(t.node.c.opt.Zone).Format(time.DateTime)+" "+format, args...)
}

// sendMemory makes a task log the transfer of a quiet VM, once a second like PVE::QemuMigrate. A task that is held longer logs
// nothing more, like one that sends nothing. It returns the rate.
func (c *Cluster) sendMemory(t *task, g *guestConf, to *node, bandwidth int64) (rate float64) {
	total := float64(g.maxMem())
	rate = total / migrationTransfer.Seconds()
	began := c.now.Add(migrationSetup)
	t.logAt(c.now, "starting VM %d on remote node '%s'", g.vmid, to.name)
	t.logAt(c.now, "starting online/live migration on unix:/run/qemu-server/%d.migrate", g.vmid)
	if bandwidth > 0 {
		t.logAt(c.now, "migration speed limit: %s/s", RenderBytes(float64(bandwidth)))
		rate = min(rate, float64(bandwidth))
	}
	t.logAt(c.now, "start migrate command to unix:/run/qemu-server/%d.migrate", g.vmid)
	end := began.Add(time.Duration(total / rate * float64(time.Second)).Round(time.Second))
	if !t.due.IsZero() {
		t.due = end
	}
	next := began.Add(time.Second)
	t.tick = func() {
		for ; next.Before(end) && !next.After(c.now) && to.running(); next = next.Add(time.Second) {
			sent := rate * next.Sub(began).Seconds()
			t.logAt(next, "migration active, transferred %s of %s VM-state, %s/s", RenderBytes(sent), RenderBytes(total), RenderBytes(rate))
		}
	}
	return rate
}

// RenderBytes returns a number of bytes as Proxmox VE writes it: 22.3 MiB.
func RenderBytes(n float64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for n >= 1024 && len(units) > 1 {
		n, units = n/1024, units[1:]
	}
	return fmt.Sprintf("%.1f %s", n, units[0])
}
