package qemu

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// The directions of a migration, as seen from this node.
const (
	Outgoing = "outgoing"
	Incoming = "incoming"
)

// The results of a migration. The target often cannot see that a migration was cancelled, and then counts it as failed.
const (
	Completed = "completed"
	Failed    = "failed" // includes migrations that Proxmox VE refused
	Cancelled = "cancelled"
	Unknown   = "unknown" // neither QEMU nor the task log had a result
)

// An Outcome is the direction and the result of a migration.
type Outcome struct{ Direction, Result string }

// Outcomes returns all outcomes that a Tracker can count.
func Outcomes() []Outcome {
	return []Outcome{
		{Outgoing, Completed}, {Outgoing, Failed}, {Outgoing, Cancelled}, {Outgoing, Unknown},
		{Incoming, Completed}, {Incoming, Failed}, {Incoming, Cancelled},
	}
}

// Counts are the totals since the start of a Tracker.
type Counts struct {
	Results          map[Outcome]uint64 // the number of migrations, with an entry for each of Outcomes
	TransferredBytes float64            // sent by outgoing migrations, up to their last sample

	Durations []time.Duration // one for each completed outgoing migration, as reported by QEMU
	Downtimes []time.Duration // one for each completed outgoing migration, as reported by QEMU or the task log
	Pauses    []time.Duration // one for each incoming migration: from the end of the transfer until the guest ran
}

// A Running is a running migration from this node. Fields that QEMU did not report are not known.
type Running struct {
	VMID   int
	Status string // one of Statuses

	RAMTotal, RAMTransferred, RAMRemaining pve.Float // bytes
	DirtyRate, Throughput                  pve.Float // bytes per second
	ExpectedDowntime, Elapsed              pve.Float // seconds
	Iterations                             pve.Float // passes over the memory
	CPUThrottle                            pve.Float // 0 to 1
	Converging                             pve.Bool  // the migration will end
}

// A View is the state of the migrations of this node at one moment. The keys of its maps are VMIDs.
type View struct {
	Counts
	Running []Running // sorted by VMID
	// Arriving has the VMs that migrate to this node, and whose memory is not here yet.
	Arriving []int
	// Halted has the QEMU state of each VM whose guest is paused or has faulted, while its QEMU process still runs.
	Halted map[int]string
	// Silent has the VMs whose state is unknown, because there is no recent sample. The value is how long the monitor has not answered.
	// Only a Sampler measures that time: in the View of a Tracker, it is 0.
	Silent map[int]time.Duration
	// Stopped has the guests that a migration has paused and that are still paused, with the time since the pause began.
	Stopped map[int]time.Duration
	// ArrivedPaused has the VMs that migrated here before this exporter started, and have been paused for as long as it has seen them.
	// QEMU does not show why. The value is that of Started.
	ArrivedPaused map[int]time.Time
	// SourceStopped has the time when a guest stopped running here because of its migration. DestinationRunning has the time when a guest
	// started to run here after its migration. A time between two samples is estimated as their middle.
	SourceStopped, DestinationRunning map[int]time.Time
	// MovedPaused has the time when a guest left this node, if the guest was already paused before its migration. Such a guest stays
	// paused on the target on purpose.
	MovedPaused map[int]time.Time
	// LongestPause has the longest pause of each guest in the migrations of the last 10 minutes. It is only the part that this node has
	// measured: the downtime on the source, or the wait for the resume on the target.
	LongestPause map[int]time.Duration
	// ResumeWait has the time from the end of the transfer until the guest ran, for each QEMU process that a migration has started here
	// within watch.MigrationRetention. With the downtime on the source, it makes the whole pause.
	ResumeWait map[int]time.Duration

	// Started has the time at which each QEMU process has created its socket. It identifies the process, also for a later exporter.
	Started map[int]time.Time
	// HasAnswered has the VMs whose process has answered this exporter at least once.
	HasAnswered map[int]bool
	// IsUnlisted is true until a Sampler has looked for the VMs.
	IsUnlisted bool
}

// isHalted reports whether a QEMU state means that the guest is paused or has faulted, and stays so until it is resumed or restarted.
func isHalted(status string) bool {
	activity := pve.GuestStatus(status).Activity()
	return activity == pve.Paused || activity == pve.Faulted
}

// maxSampleAge is the age up to which the View shows a sample. A VM with an older sample counts as silent. For a resting VM, RestInterval
// is added.
const maxSampleAge = 5 * time.Second

// View returns the state at a time. The caller must not change its slices.
func (t *Tracker) View(at time.Time) View {
	v := View{
		Counts:             t.counts,
		Halted:             map[int]string{},
		Silent:             map[int]time.Duration{},
		Stopped:            map[int]time.Duration{},
		ArrivedPaused:      map[int]time.Time{},
		SourceStopped:      maps.Clone(t.stopped),
		DestinationRunning: maps.Clone(t.resumed),
		MovedPaused:        maps.Clone(t.movedPaused),
		ResumeWait:         map[int]time.Duration{},
		LongestPause:       map[int]time.Duration{},
		Started:            map[int]time.Time{},
		HasAnswered:        map[int]bool{},
	}
	for _, p := range t.pauses {
		v.LongestPause[p.vmid] = max(v.LongestPause[p.vmid], p.length)
	}

	// The Tracker only appends to these slices, so the View can share their elements.
	v.Durations = slices.Clip(v.Durations)
	v.Downtimes = slices.Clip(v.Downtimes)
	v.Pauses = slices.Clip(v.Pauses)
	v.Results = maps.Clone(v.Results)

	for _, id := range slices.Sorted(maps.Keys(t.processes)) {
		p := t.processes[id]
		v.Started[id] = p.last.Started
		v.HasAnswered[id] = true
		if p.target.pause != nil && at.Sub(p.target.resumedAt) <= watch.MigrationRetention {
			v.ResumeWait[id] = *p.target.pause
		}

		maxAge := maxSampleAge
		if t.Resting(id) {
			maxAge += RestInterval
		}
		if p.silent || at.Sub(p.last.At) > maxAge {
			v.Silent[id] = 0
			continue
		}

		if isHalted(p.last.VMState) {
			v.Halted[id] = p.last.VMState
		}
		if p.arrivedPaused {
			v.ArrivedPaused[id] = p.last.Started
		}
		if p.last.VMState == stateInmigrate {
			v.Arriving = append(v.Arriving, id)
		}
		if p.source.current != nil {
			v.Running = append(v.Running, p.source.current.view(p.last.At))
		}
		isStillPaused := p.last.VMState == statePaused || p.last.VMState == statePostmigrate
		if p.paused && isStillPaused {
			v.Stopped[id] = max(0, at.Sub(p.pausedSince))
		}
	}
	return v
}

// maxStall is the time without a sent byte after which a migration is shown with no throughput and as not converging. QEMU's own rates
// cannot be used for this: if the target has died, QEMU keeps reporting the last rates for minutes.
const maxStall = 30 * time.Second

// view returns the numbers of the migration. at is the time of the last sample.
func (m *outgoing) view(at time.Time) Running {
	status := m.last.Status
	if !slices.Contains(Statuses(), status) {
		status = StatusOther
	}

	r := Running{
		VMID: m.vmid, Status: status, Converging: m.passes.converging(m.last),
		ExpectedDowntime: scaled(m.last.ExpectedDowntime, 1e-3),
		Elapsed:          scaled(m.last.TotalTime, 1e-3),
		CPUThrottle:      scaled(m.last.CPUThrottlePercentage, 1e-2),
	}

	if ram := m.last.RAM; ram != nil {
		r.RAMTotal, r.RAMTransferred = scaled(&ram.Total, 1), scaled(&ram.Transferred, 1)
		r.RAMRemaining = scaled(&ram.Remaining, 1)
		r.DirtyRate = scaled(&ram.DirtyPagesRate, float64(ram.PageSize))
		r.Throughput = scaled(&ram.Mbps, bytesPerMegabit)
		r.Iterations = scaled(&ram.DirtySyncCount, 1)
		if at.Sub(m.sentAt) >= maxStall {
			r.Throughput.V = 0
			r.Converging = pve.Bool{Known: true}
		}
	}
	return r
}

// scaled returns *p * factor, if both are known.
func scaled[N int64 | float64](p *N, factor float64) pve.Float {
	if p == nil || *p == unknown || factor == unknown {
		return pve.Float{}
	}
	return pve.Float{V: float64(*p) * factor, Known: true}
}
