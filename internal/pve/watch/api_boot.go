package watch

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// pvestatdInterval is the time between two reports of a node, so an uptime in the API is on average half as old.
	pvestatdInterval = 10 * time.Second
	// maxUptimeAge is a little longer than the five minutes for which Proxmox VE repeats the last report of a node.
	maxUptimeAge = 6 * time.Minute
	// staleAfter is the time without a report after which the status of the guests of a node is not trusted.
	staleAfter = 45 * time.Second
)

// A bootClock finds the boots of a node from its uptime in /cluster/resources. That value stands still while pvestatd reports nothing.
type bootClock struct {
	boot       time.Time     // zero until an uptime was read; it changes only with a boot, or if it was far too late
	uptime     time.Duration // the last one
	changedAt  time.Time     // when that uptime was first read
	readAt     time.Time     // when the node was last read as online
	seenBefore time.Time     // changedAt of the boot before this one; zero if that was not seen
	staleAt    time.Time     // since when the node is online without a new uptime
}

// observe takes the uptime of a node that is online.
func (c *bootClock) observe(seconds pve.Int, now time.Time) {
	// A new value has arrived since the last reading, which limits its age.
	maxAge := min(now.Sub(c.readAt), maxUptimeAge) + 2*pvestatdInterval
	c.readAt = now
	if c.staleAt.IsZero() {
		c.staleAt = now
	}

	uptime := time.Duration(seconds.V) * time.Second
	if uptime <= 0 || uptime == c.uptime {
		return
	}

	boot := now.Add(-uptime - pvestatdInterval/2).Round(0)
	hasBooted := uptime+maxAge < c.uptime+now.Sub(c.changedAt)
	wasTooLate := c.boot.Sub(boot) > staleAfter // the first uptime was old
	if c.boot.IsZero() || hasBooted || wasTooLate {
		c.boot = boot
	}
	if hasBooted {
		c.seenBefore = c.changedAt
	}
	c.uptime = uptime
	c.changedAt = now
	c.staleAt = now
}

// observeOffline notes that the node is offline, so that its silence counts anew after its return.
func (c *bootClock) observeOffline() { c.staleAt = time.Time{} }

// isStale reports whether the node was online at the last reading, and its pvestatd had sent nothing for a while.
func (c *bootClock) isStale() bool {
	return !c.staleAt.IsZero() && c.readAt.Sub(c.staleAt) >= staleAfter
}
