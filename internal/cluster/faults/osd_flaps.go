package faults

import "time"

const (
	// flapFailures is the number of failures from which an OSD flaps. An update and a change of its settings can restart it twice.
	flapFailures = 3
	// flapQuietTime is how long an OSD must stay up until its failures no longer count.
	flapQuietTime = 15 * time.Minute
)

// A FlapWatch finds the OSDs that go down again and again. It needs only the OSD map, so it works with a token, and for the OSDs of all
// nodes. The zero value is ready for use. It is not saved, and not safe for concurrent use.
type FlapWatch struct{ osds map[string]*osdHistory }

type osdHistory struct {
	host       string
	wasUp      bool
	fellAt     time.Time // the start of a failure that is not counted yet, because a shutdown of the node can still explain it
	downAt     time.Time // of the last reading in which it was down
	failures   int
	hasFlapped bool
}

// An OSDReading is the state of an OSD in one reading.
type OSDReading struct {
	Name, Host string
	Up         bool
	NodeIsAway bool
}

// A Flap is an OSD that flaps, or has just stopped doing so.
type Flap struct {
	OSD, Host string
	Failures  int // 0 after the end
}

// Observe takes a reading of all OSDs.
func (w *FlapWatch) Observe(now time.Time, osds []OSDReading) (flaps []Flap) {
	if w.osds == nil {
		w.osds = map[string]*osdHistory{}
	}

	exists := make(map[string]bool, len(osds))
	for _, o := range osds {
		if w.osds[o.Name] == nil {
			w.osds[o.Name] = &osdHistory{}
		}
		w.osds[o.Name].observe(now, o)
		exists[o.Name] = true
	}

	for name, h := range w.osds {
		quiet := now.Sub(h.downAt).Abs()
		if quiet > flapQuietTime || !exists[name] {
			h.failures = 0
		}

		switch {
		case h.failures >= flapFailures:
			h.hasFlapped = true
			flaps = append(flaps, Flap{OSD: name, Host: h.host, Failures: h.failures})
		case h.hasFlapped && quiet < flapQuietTime+endedOutageRetention:
			flaps = append(flaps, Flap{OSD: name, Host: h.host})
		case exists[name]:
			h.hasFlapped = false
		default:
			delete(w.osds, name)
		}
	}
	return flaps
}

func (h *osdHistory) observe(now time.Time, o OSDReading) {
	if !o.Up {
		h.downAt = now
	}
	if !o.Up && h.wasUp {
		h.fellAt = now
	}
	h.wasUp = o.Up
	h.host = o.Host

	switch {
	case h.fellAt.IsZero():
	case o.NodeIsAway:
		h.fellAt = time.Time{}
	case o.Up, now.Sub(h.fellAt) > OSDDownDelay-scrapeJitter:
		h.fellAt = time.Time{}
		h.failures++
	}
}

// IsAway reports whether a node is outside of the cluster, or has just come back.
func (w *OSDWatch) IsAway(node string) bool {
	_, hasLeft := w.away[node]
	return hasLeft || w.offline[node]
}
