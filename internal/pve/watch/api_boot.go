package watch

import (
	"cmp"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// pvestatdInterval is the time between two reports of a node, so an uptime in the API is on average half as old.
	pvestatdInterval = 10 * time.Second
	// maxUptimeAge is a little longer than the five minutes for which Proxmox VE repeats the last report of a node.
	maxUptimeAge = 6 * time.Minute
	// staleAfter is the highest age of a report while pvestatd works.
	staleAfter = 45 * time.Second
	// The boot that is calculated from an uptime is late by the age of that uptime. It is early by at most half of pvestatdInterval, and
	// by what we do not notice of a difference between the clocks.
	maxBootDelay = 90 * time.Second
	maxBootLead  = pvestatdInterval/2 + clockAccuracy + time.Second
)

// A bootClock finds the boots of a node from its uptime in /cluster/resources. That value stands still while pvestatd reports nothing.
type bootClock struct {
	boot       time.Time     // zero until an uptime was read; it changes with a boot, with our clock, or if it was far too late
	uptime     time.Duration // the last one
	changedAt  time.Time     // when that uptime was first read
	maxAge     time.Duration // of that uptime at changedAt
	readAt     time.Time     // when the node was last read as online
	seenBefore time.Time     // changedAt of the boot before this one; zero if that was not seen
	followedAt time.Time     // the last call of followClock

	id, idBefore string // of this boot and the one before it; "" while it is unknown
}

// observe takes the uptime of a node that is online.
func (c *bootClock) observe(seconds pve.Int, now time.Time) {
	// A new value has arrived since the last reading, which limits its age.
	maxAge := min(now.Sub(c.readAt), maxUptimeAge) + 2*pvestatdInterval
	c.readAt = now

	uptime := time.Duration(seconds.V) * time.Second
	if uptime <= 0 || uptime == c.uptime {
		return
	}

	boot := now.Add(-uptime - pvestatdInterval/2).Round(0)
	hasBooted := c.showsBoot(uptime, maxAge, now)
	wasTooLate := c.boot.Sub(boot) > staleAfter // the first uptime was old
	if c.boot.IsZero() || hasBooted || wasTooLate {
		c.boot = boot
	}
	if hasBooted {
		c.idBefore = cmp.Or(c.id, c.idBefore)
		c.id = ""
		c.seenBefore = now.Add(c.changedAt.Sub(now)).Round(0) // by our clock as it is now
	}
	c.uptime = uptime
	c.changedAt = now
	c.maxAge = maxAge
}

// showsBoot reports whether a new uptime is that of another boot. It is not enough that the uptime has risen too slowly: it also does so if
// the node was paused, or if an answer is repeated.
func (c *bootClock) showsBoot(uptime, maxAge time.Duration, now time.Time) bool {
	if uptime+maxUptimeAge < c.uptime { // no answer is that old; if our own machine was paused, the time since the last one is unknown
		return true
	}

	elapsed := now.Sub(c.changedAt)
	hasRisenTooSlowly := uptime+maxAge < c.uptime+elapsed
	beganAfterLastReport := uptime < elapsed+c.maxAge
	return hasRisenTooSlowly && beganAfterLastReport
}

// followClock moves the times of the wall clock if that was set since the last call.
func (c *bootClock) followClock(now time.Time) {
	if !c.boot.IsZero() && clockWasSet(c.followedAt, now) {
		step := wait.ClockStep(c.followedAt, now)
		c.boot = c.boot.Add(step)
		if !c.seenBefore.IsZero() {
			c.seenBefore = c.seenBefore.Add(step)
		}
	}
	c.followedAt = now
}

// exactBoot returns the time of a boot that was calculated from an uptime, as its task startall shows it: a UPID has the start of its
// process since the boot. Without that task, it returns the calculated time, which can be later than the first tasks of the boot.
// tasks are ordered by their start.
func exactBoot(calculated time.Time, tasks []NodeTask) time.Time {
	var exact time.Time
	for _, t := range tasks {
		if t.Type != pve.TaskStartAll {
			continue
		}

		id, _ := pve.ParseUPID(t.UPID) // readNodeTasks has checked it
		boot := t.Start.Add(-id.Uptime)
		fits := id.Uptime > 0 && calculated.Sub(boot) <= maxBootDelay && boot.Sub(calculated) <= maxBootLead
		// A bulk start is the same task, and gives the same boot but for the rounding of its start.
		if fits && (exact.IsZero() || boot.Sub(exact) > clockAccuracy) {
			exact = boot
		}
	}

	if exact.IsZero() {
		return calculated
	}
	return exact
}

// maxStartAllDelay is the latest time after a boot at which its task startall begins, with the longest startall-onboot-delay of 5 minutes.
const maxStartAllDelay = 7 * time.Minute

// identify sets the ID of the boot, unless it has one. The ID is the start time in the UPID of the boot's task startall. Unlike a
// calculated time, that is the same for each exporter, and after a step of a clock.
func (c *bootClock) identify(boot time.Time, startAll NodeTask) {
	if c.id != "" {
		return
	}

	id := "0"
	if startAll.UPID != "" {
		id = strconv.FormatInt(onNodeClock(startAll).Start.Unix(), 10)
	}

	// If no task has followed the boot in time, either the clock of the node was set after that task, or the node runs none.
	isOfThisBoot := !startAll.Start.Before(boot) && id != c.idBefore
	if isOfThisBoot || c.uptime > maxStartAllDelay {
		c.id = id
	}
}

// lastStartAllOfBoot returns the newest task startall with which a boot has started its guests, or the zero task. A bulk start has the
// same type, but comes later in its boot. tasks are ordered by their start.
func lastStartAllOfBoot(tasks []NodeTask) (last NodeTask) {
	var lastBoot time.Time
	for _, t := range tasks {
		if t.Type != pve.TaskStartAll {
			continue
		}

		id, _ := pve.ParseUPID(t.UPID) // readNodeTasks has checked it
		boot := id.Start.Add(-id.Uptime)
		if id.Uptime <= startAllWindow && boot.Sub(lastBoot).Abs() > clockAccuracy {
			last = t
			lastBoot = boot
		}
	}
	return last
}
