package guestwatch

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// suspicionDelay is how long a counter stands still before the agent is asked.
	suspicionDelay = 3 * time.Minute
	// hangDelay is how long all counters of a VM that hangs have stood still. It is longer than the quiet parts of a reboot.
	hangDelay = 5 * time.Minute
	// freezeDelay is longer than the freeze of a replication, which sets no lock.
	freezeDelay = time.Minute
	// A VM that has written without a pause for steadyTime may write nothing for stallDelay while it has a lock.
	steadyTime = 30 * time.Minute
	stallDelay = 15 * time.Minute
	// idleMemory is how long a VM counts as idle after a pause.
	idleMemory = 24 * time.Hour
	// reportDelay is how much later than the agent pvestatd can show the same moment.
	reportDelay = 30 * time.Second
	// busyCPU is the use of one CPU that runs an endless loop.
	busyCPU = 0.8
)

// A vm is what the Watch remembers about the process of a VM. A field of the type Duration is an uptime of that process, so neither
// old values of pvestatd nor a step of our clock look like a pause.
type vm struct {
	Started time.Time     `json:"started"`
	Uptime  time.Duration `json:"uptime,omitempty"` // 0 until the first reading
	Writes  counter       `json:"writes,omitzero"`
	Traffic counter       `json:"traffic,omitzero"`

	Stuck       pve.StuckReason `json:"stuck,omitempty"`
	HasAnswered bool            `json:"hasAnswered,omitempty"` // and the VM has not been seen to work without its agent since
	FrozenSince time.Duration   `json:"frozenSince,omitempty"` // 0 unless its agent has said so in its last answer
	Listing     listing         `json:"listing,omitzero"`
	Thaw        failedThaw      `json:"thaw,omitzero"`

	watchedFor  time.Duration // how long this exporter has seen it run
	pausedAt    time.Duration // when its writes last stood still, unless that was a stall
	mayStall    bool          // it had a lock, and wrote steadily, when its writes last moved
	askedAt     time.Duration // 0 if it was never asked
	silentSince time.Duration // 0 unless the last request was not answered
	balloon     int64         // the last update of the balloon driver, as read in this silence
	isBusy      bool
	backupAt    time.Time // when it last had the lock of a backup
	isInBackup  bool
	skipped     pve.NotSeen
}

// A counter follows a number of bytes that grows while a VM works.
type counter struct {
	Value    int64         `json:"value"`
	MovedAt  time.Duration `json:"movedAt"`
	HasMoved bool          `json:"hasMoved,omitempty"`
	RestedAt time.Duration `json:"restedAt,omitempty"` // when it last stood still for suspicionDelay in a VM that worked
}

// continued returns the memory for the current process of a VM. v can be nil. The file systems outlast a migration and a restart.
func (v *vm) continued(g Guest, now time.Time) *vm {
	const maxClockError = 10 * time.Minute
	started := now.Add(-g.Uptime).Round(0)
	switch {
	case v == nil:
		return &vm{Started: started}
	case v.Uptime == 0 && started.Sub(v.Started).Abs() < maxClockError:
		return v
	case v.Uptime > 0 && g.Uptime+reportDelay >= v.Uptime:
		return v
	}
	return &vm{Started: started, Listing: listing{FileSystems: v.Listing.FileSystems, ReadAt: v.Listing.ReadAt, Level: v.Listing.Level}}
}

// follow takes the counters of a reading.
func (v *vm) follow(g Guest, now time.Time) {
	v.followBackup(g.Lock.IsOfBackup(), now)
	v.isBusy = g.BusyCPUs >= busyCPU

	isFirst := v.Uptime == 0
	if g.Uptime <= v.Uptime {
		return
	}
	step := g.Uptime - v.Uptime
	v.Uptime = g.Uptime

	if isFirst || g.Status != pve.StatusRunning { // a paused VM has no reason to move
		v.Writes.restart(g.Written, v.Uptime)
		v.Traffic.restart(g.Traffic, v.Uptime)
		v.silentSince = 0
		return
	}

	v.watchedFor += min(step, suspicionDelay) // a longer gap between two readings can hide a pause
	wasWorking := v.Stuck == "" && v.silentSince == 0 && v.FrozenSince == 0
	if v.Writes.follow(g.Written, v.Uptime, wasWorking) {
		v.noteWrite(now)
	}
	if v.Traffic.follow(g.Traffic, v.Uptime, wasWorking) {
		v.noteTraffic()
	}
}

func (c *counter) restart(value int64, uptime time.Duration) {
	c.Value = value
	c.MovedAt = uptime
}

// follow reports whether the counter has moved.
func (c *counter) follow(value int64, uptime time.Duration, wasWorking bool) bool {
	if value == c.Value {
		return false
	}
	if wasWorking {
		c.noteRest(uptime)
	}
	c.restart(value, uptime)
	c.HasMoved = true
	return true
}

// noteRest takes a moment at which the VM works.
func (c *counter) noteRest(uptime time.Duration) {
	if c.standsStill(uptime) {
		c.RestedAt = uptime
	}
}

func (c counter) standsStill(uptime time.Duration) bool { return uptime-c.MovedAt >= suspicionDelay }

// isOftenStill reports whether a pause of this counter is nothing new.
func (c counter) isOftenStill(uptime time.Duration) bool {
	return !c.HasMoved || c.RestedAt > 0 && uptime-c.RestedAt < idleMemory
}

func (v *vm) noteTraffic() {
	if v.Stuck == pve.StuckHanging {
		v.Stuck = ""
		v.silentSince = 0
		v.Listing.retrySoon()
	}
	if v.silentSince > 0 && v.Uptime > v.silentSince+reportDelay {
		v.noteStoppedAgent()
	}
}

// noteStoppedAgent notes that the silence of the agent says nothing about the VM.
func (v *vm) noteStoppedAgent() {
	v.HasAnswered = false
	v.silentSince = 0
	v.FrozenSince = 0
}

// noteAnswer takes the state of an agent that has answered.
func (v *vm) noteAnswer(state pve.AgentState) {
	v.HasAnswered = true
	v.silentSince = 0
	if v.Stuck == pve.StuckHanging {
		v.Stuck = ""
	}

	switch {
	case state == pve.AgentSlow:
	case state != pve.AgentFrozen:
		v.Stuck = ""
		v.FrozenSince = 0
		v.Thaw.FoundAt = 0
		v.Writes.noteRest(v.Uptime)
		v.Traffic.noteRest(v.Uptime)
	case v.FrozenSince == 0:
		v.FrozenSince = v.Uptime
	case v.Uptime-v.FrozenSince >= freezeDelay:
		v.Stuck = pve.StuckFrozen
	}
}

// isSuspectedOfHanging reports whether a silence of the agent would be a witness.
func (v *vm) isSuspectedOfHanging() bool {
	return v.HasAnswered && v.Stuck == "" && v.Traffic.standsStill(v.Uptime)
}

// noteSilence takes a request that the agent has not answered. balloon is the result of pve.ReadBalloonUpdate, or 0. It returns why a VM
// under suspicion does not hang, or "".
func (v *vm) noteSilence(balloon int64, now time.Time) (excuse string) {
	isSecond := v.silentSince > 0
	balloonBefore := v.balloon
	v.balloon = balloon
	v.FrozenSince = 0
	if !isSecond {
		v.silentSince = v.Uptime
	}

	still := v.Uptime - v.Traffic.MovedAt
	if !v.isSuspectedOfHanging() || !isSecond || still < hangDelay || balloon > 0 && balloonBefore == 0 {
		return ""
	}

	// The driver of Windows updates its statistics only if a further service is installed.
	hasBalloonStopped := balloon > 0 && now.Sub(time.Unix(balloon, 0)) < still+hangDelay
	switch {
	case balloon > balloonBefore:
		excuse = "its balloon driver answers"
	case !hasBalloonStopped && !v.isBusy && v.Traffic.isOftenStill(v.Uptime):
		excuse = "it is often idle, and keeps no CPU busy"
	default:
		v.Stuck = pve.StuckHanging
		return ""
	}
	v.noteStoppedAgent()
	return excuse
}

// judgeStall limits the excuse of a lock, under which the agent is not asked. The writes of a VM wait for the target of its backup.
func (v *vm) judgeStall(isLocked bool) {
	if !isLocked {
		v.mayStall = false
		if v.Stuck == pve.StuckLocked {
			v.Stuck = ""
		}
	}

	switch {
	case !v.Writes.standsStill(v.Uptime):
		hasPaused := v.pausedAt > 0 && v.Uptime-v.pausedAt < idleMemory
		v.mayStall = isLocked && !hasPaused && v.watchedFor >= steadyTime
	case v.Stuck != "":
	case v.mayStall && v.Uptime-v.Writes.MovedAt >= stallDelay:
		v.Stuck = pve.StuckLocked
		v.pausedAt = 0 // one stall does not excuse the next
	default:
		v.pausedAt = v.Uptime
	}
}

// stuck describes a VM whose Stuck is set.
func (v *vm) stuck() pve.StuckGuest {
	since := v.Traffic.MovedAt
	switch v.Stuck {
	case pve.StuckLocked:
		since = v.Writes.MovedAt
	case pve.StuckFrozen:
		since = v.Uptime
		for _, at := range []time.Duration{v.FrozenSince, v.Thaw.FoundAt} {
			if at > 0 {
				since = min(since, at)
			}
		}
	}
	return pve.StuckGuest{Reason: v.Stuck, Lasted: v.Uptime - since}
}
