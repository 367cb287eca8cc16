package faults

import "time"

const (
	// GuestDownDelay is how long a guest must have been seen off before that counts. A guest can look off for one scrape in the shutdown of
	// its node. If that is the last scrape, Prometheus keeps its value.
	GuestDownDelay = 30 * time.Second
	// takeoverTime is how long a new exporter needs to find the outages that the one before it has reported.
	takeoverTime = guestStartTimeout + statusSettleTime
	// firstAlertTime is the time after the boot of a node in which no alert about its guests fires.
	firstAlertTime = 3 * time.Minute
	// outageMemory is longer than the time for which the core keeps an alert without data, as during a loss of quorum.
	outageMemory = 40 * time.Minute
	// A guest fails repeatedly if it has had repeatedOutages, and has run for at most maxRunBetweenOutages after each.
	repeatedOutages      = 3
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

// A seenOutage has the recent outages of a guest, so that one that crashes again counts at once.
type seenOutage struct {
	isOngoing bool
	seenFor   time.Duration
	seenAt    time.Time
	ends      int // how often the guest was seen to run again, since it has last run for longer than maxRunBetweenOutages
}

// NewOutageWatch returns the OutageWatch of an exporter that starts at a time.
func NewOutageWatch(started time.Time) *OutageWatch {
	return &OutageWatch{started: started, guests: map[string]seenOutage{}}
}

// Observe takes the outages of a reading: whether each is ongoing, by the ID of its guest. boots has the boot of each guest's node, if
// that is known and may start the guest.
func (w *OutageWatch) Observe(now time.Time, ongoing map[string]bool, boots map[string]time.Time) {
	for id, o := range w.guests {
		switch {
		case ongoing[id]:
		case now.Sub(o.seenAt) > outageMemory:
			delete(w.guests, id)
		default:
			if _, runsAgain := ongoing[id]; runsAgain && o.isOngoing {
				o.ends++
			}
			if now.Sub(o.seenAt) > maxRunBetweenOutages {
				o.ends = 0
			}
			o.isOngoing = false
			w.guests[id] = o
		}
	}

	for id, isOngoing := range ongoing {
		if !isOngoing {
			continue
		}

		o := w.guests[id]
		mayBeReported := now.Sub(w.started) < takeoverTime && now.Sub(boots[id]) > firstAlertTime
		switch {
		case mayBeReported: // an alert may already fire for this outage, and a new wait would end it
			o.seenFor = GuestDownDelay
		case o.isOngoing:
			o.seenFor += max(now.Sub(o.seenAt), 0)
		}
		w.guests[id] = seenOutage{isOngoing: true, seenFor: o.seenFor, seenAt: now, ends: o.ends}
	}
}

// IsConfirmed reports whether a guest is off, and has been seen so for GuestDownDelay.
func (w *OutageWatch) IsConfirmed(id string) bool {
	o := w.guests[id]
	return o.isOngoing && o.seenFor >= GuestDownDelay-scrapeJitter
}

// FailsRepeatedly reports whether a guest runs now, but has been off again and again until a moment ago.
func (w *OutageWatch) FailsRepeatedly(id string) bool {
	o := w.guests[id]
	return !o.isOngoing && o.ends >= repeatedOutages
}
