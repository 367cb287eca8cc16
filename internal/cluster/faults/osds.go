package faults

import (
	"cmp"
	"maps"
	"time"
)

const (
	// OSDDownDelay is how long an OSD may be down before that counts. A shutdown stops the OSDs before their node leaves the cluster.
	OSDDownDelay = time.Minute
	// OSDFailureDelay follows OSDDownDelay if nothing shows planned work, and osdWorkDelay otherwise. An upgrade can keep an OSD on a
	// hard disk down for minutes.
	OSDFailureDelay = 30 * time.Second
	osdWorkDelay    = 270 * time.Second
	// osdRebootTime is how long after its node has left the cluster an OSD may be down. With osdWorkDelay, that is 15 minutes.
	osdRebootTime = 630 * time.Second
	// osdStartTime is how long the OSDs of a node may need to start after its return.
	osdStartTime = 2 * time.Minute
	// scrapeJitter is subtracted from a wait that is a multiple of the usual scrape interval, so that it does not take one more scrape.
	scrapeJitter = 5 * time.Second
)

// An OSDWatch decides whether a reboot of its node can explain that an OSD is down. It is not saved, and not safe for concurrent use.
type OSDWatch struct {
	started    time.Time
	notUpSince map[string]time.Time // of each OSD that was seen up; zero while it is up
	downAt     map[string]time.Time // when each OSD was last seen down; only recent times
	waits      map[string]osdWait   // of the OSDs that are down
	away       map[string]awayNode
	offline    map[string]bool // in the last reading with quorum; nil before that
}

// An osdWait is the time for which an OSD is down without the excuse of a reboot.
type osdWait struct {
	since     time.Time // zero while it has that excuse
	mayBeWork bool
}

// An awayNode is a node that is known to have failed or shut down, or that has just come back.
type awayNode struct{ left, lastAbsent time.Time }

// NewOSDWatch returns the OSDWatch of an exporter that starts at a time.
func NewOSDWatch(started time.Time) *OSDWatch {
	return &OSDWatch{
		started:    started,
		notUpSince: map[string]time.Time{},
		downAt:     map[string]time.Time{},
		waits:      map[string]osdWait{},
		away:       map[string]awayNode{},
	}
}

// ObserveNodes takes the nodes of a reading. offline is nil if they are unknown. left has each node that is known to have failed or shut
// down, with the time of that, or zero.
func (w *OSDWatch) ObserveNodes(now time.Time, offline map[string]bool, left map[string]time.Time) {
	if offline != nil {
		w.offline = offline
	}

	maps.DeleteFunc(w.away, func(_ string, n awayNode) bool { return now.Sub(n.lastAbsent).Abs() > osdStartTime+scrapeJitter })
	for node, at := range left { // a node that leaves again at once keeps its time, so that no excuse is endless
		w.away[node] = awayNode{left: cmp.Or(w.away[node].left, at, now), lastAbsent: now}
	}
}

// ObserveOSDs takes a reading of Ceph: whether each OSD is up, by name. The map is empty if the OSDs could not be read.
func (w *OSDWatch) ObserveOSDs(now time.Time, up map[string]bool) {
	for osd, since := range w.notUpSince {
		if _, exists := up[osd]; !exists && len(up) > 0 {
			delete(w.notUpSince, osd)
		} else if since.IsZero() {
			w.notUpSince[osd] = now
		}
	}

	for osd, isUp := range up {
		if isUp {
			w.notUpSince[osd] = time.Time{}
		} else {
			w.downAt[osd] = now
		}
	}
	maps.DeleteFunc(w.downAt, func(_ string, at time.Time) bool { return now.Sub(at) > endedOutageRetention })
	maps.DeleteFunc(w.waits, func(osd string, _ osdWait) bool { return len(up) > 0 && !w.downAt[osd].Equal(now) })
}

// ObserveDown takes an OSD that is down in the last reading, and reports whether that has lasted too long for planned work. node is "" if it
// is unknown. isPrepared is true if somebody may have prepared its stop: a flag such as noout is set, or the OSD is out.
func (w *OSDWatch) ObserveDown(now time.Time, osd, node string, isPrepared bool) (hasFailed bool) {
	wait, wasDown := w.waits[osd]
	_, wasUp := w.notUpSince[osd]
	if !wasDown {
		wait.mayBeWork = isPrepared || !wasUp // a new OSD is down until its first start
	}
	wait.mayBeWork = wait.mayBeWork || node == "" || w.IsAway(node)

	if w.MayReboot(now, osd, node) {
		wait.since = time.Time{}
	} else {
		wait.since = cmp.Or(wait.since, now)
	}
	w.waits[osd] = wait

	delay := OSDFailureDelay
	if wait.mayBeWork {
		delay = osdWorkDelay
	}
	return !wait.since.IsZero() && now.Sub(wait.since) >= delay-scrapeJitter
}

// WasDown reports whether an OSD was seen down in the last minutes.
func (w *OSDWatch) WasDown(osd string) bool { return !w.downAt[osd].IsZero() }

// MayReboot reports whether an OSD can be down only because its node reboots. node is "" if it is unknown.
func (w *OSDWatch) MayReboot(now time.Time, osd, node string) bool {
	if since, wasUp := w.notUpSince[osd]; wasUp && now.Sub(since) < OSDDownDelay-scrapeJitter {
		return true
	}
	if n, isAway := w.away[node]; isAway {
		return now.Sub(n.left).Abs() < osdRebootTime-scrapeJitter
	}

	// An exporter that starts during the reboot can read Ceph before the nodes, and needs some scrapes to find out how a node has left.
	hasJustStarted := now.Sub(w.started) < osdStartTime
	return hasJustStarted && (w.offline == nil || w.offline[node])
}

// lastSigns returns when each absent node was last known to run. It estimates the time of a departure that the tracker has not seen.
func (r Reading) lastSigns(absent map[string]departure) map[string]time.Time {
	signs := map[string]time.Time{}
	for node := range absent {
		signs[node] = r.Nodes[node].Signs.LastTask
	}

	for _, agent := range r.Agents {
		if task, isAbsent := signs[agent.Node]; isAbsent {
			signs[agent.Node] = latest(task, agent.Updated)
		}
	}
	return signs
}
