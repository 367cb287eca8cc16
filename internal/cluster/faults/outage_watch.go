package faults

import "time"

const (
	// GuestDownDelay is how long a guest that has stopped without a task must have been seen off before that counts. A container that
	// reboots looks like that for up to 20 s, and so does a guest that HA restarts.
	GuestDownDelay = 30 * time.Second
	// GuestDoubtDelay is the same for a guest that may still start: after a boot, or while a task runs. An HA agent alone can need 2 minutes
	// for its lock.
	GuestDoubtDelay = 150 * time.Second
	// takeoverTime is how long a new exporter needs to find the outages that the one before it has reported.
	takeoverTime = guestStartTimeout + statusSettleTime
	// firstAlertTime is the time after the boot of a node in which its guests may still start.
	firstAlertTime = 3 * time.Minute
	// outageMemory is longer than the time for which the core keeps an alert without data, as during a loss of quorum.
	outageMemory = 40 * time.Minute
	// A guest fails repeatedly if it has had repeatedOutages, and has run for at most maxRunBetweenOutages after each.
	repeatedOutages      = 4
	maxRunBetweenOutages = 90 * time.Second
)

// IsFault reports whether an outage with this cause needs an alert for the guest. A guest without "Start at boot" may have been shut down
// from inside, and the guests of a lost node belong to the alert about that node.
func (c Cause) IsFault() bool {
	return c == UnderHA || c == StartsAtBoot || c == Killed || c == Interrupted
}

// An OutageWatch measures for how long the outages of guests have been seen. It is not saved, and not safe for concurrent use.
type OutageWatch struct {
	started time.Time
	guests  map[string]seenOutage
}

// An OutageEvidence says how certain it is that nobody has asked for the outage of a guest.
type OutageEvidence int

// The kinds of evidence.
const (
	MayStart    OutageEvidence = iota // routine work can explain that it is off
	HasCrashed                        // it ran, and has stopped without a task
	StartFailed                       // its last start has failed, and nothing tries again
)

func (e OutageEvidence) delay() time.Duration {
	switch e {
	case StartFailed:
		return 0
	case HasCrashed:
		return GuestDownDelay
	}
	return GuestDoubtDelay
}

// An OutageReading is what one scrape shows about the outage of a guest.
type OutageReading struct {
	Since      time.Time // zero if the guest runs again
	Stopped    time.Time // of the first reading in which it no longer ran; zero if it was not seen running
	Boot       time.Time // of its node, if that is known and may start the guest
	Evidence   OutageEvidence
	AwaitsTurn bool // in "Start all". That time does not count.
}

// A seenOutage has the recent outages of a guest, so that one that crashes again soon counts at once.
type seenOutage struct {
	isOngoing   bool
	isConfirmed bool
	seenFor     time.Duration
	seenAt      time.Time
	ends        int // how often the guest was seen to run again, since it has last run for longer than maxRunBetweenOutages
}

// NewOutageWatch returns the OutageWatch of an exporter that starts at a time.
func NewOutageWatch(started time.Time) *OutageWatch {
	return &OutageWatch{started: started, guests: map[string]seenOutage{}}
}

// Observe takes the outages of a reading, by the ID of their guest.
func (w *OutageWatch) Observe(now time.Time, outages map[string]OutageReading) {
	for id, o := range w.guests {
		reading, isListed := outages[id]
		runsAgain := isListed && reading.Since.IsZero()
		switch quietFor := now.Sub(o.seenAt); {
		case isListed && !runsAgain:
		case quietFor > outageMemory, runsAgain && quietFor > maxRunBetweenOutages:
			delete(w.guests, id)
		default:
			if runsAgain && o.isOngoing {
				o.ends++
			}
			if quietFor > maxRunBetweenOutages {
				o.ends = 0
			}
			o.isOngoing = false
			w.guests[id] = o
		}
	}

	for id, reading := range outages {
		if reading.Since.IsZero() {
			continue
		}

		o := w.guests[id]
		if o.isOngoing && !reading.AwaitsTurn {
			o.seenFor += max(now.Sub(o.seenAt), 0)
		}
		o.isOngoing = true
		o.seenAt = now
		o.isConfirmed = o.isConfirmed || w.mayBeReported(now, reading) || o.seenFor >= reading.Evidence.delay()-scrapeJitter
		w.guests[id] = o
	}
}

// mayBeReported reports whether an alert may already fire for an outage that a new exporter finds. A new wait would end that alert.
func (w *OutageWatch) mayBeReported(now time.Time, r OutageReading) bool {
	// A guest that only a person starts after a boot needs no wait, whenever it was found off.
	isNew := r.Stopped.After(w.started) && !r.Boot.IsZero()
	return now.Sub(w.started) < takeoverTime && now.Sub(r.Boot) > firstAlertTime && !isNew
}

// IsConfirmed reports whether a guest is off, and has been seen so for as long as its evidence needs.
func (w *OutageWatch) IsConfirmed(id string) bool {
	o := w.guests[id]
	return o.isOngoing && o.isConfirmed
}

// FailsRepeatedly reports whether a guest runs now, but has been off again and again until a moment ago.
func (w *OutageWatch) FailsRepeatedly(id string) bool {
	o := w.guests[id]
	return !o.isOngoing && o.ends >= repeatedOutages
}
