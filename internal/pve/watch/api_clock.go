package watch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// clockInterval is the time between two comparisons of the clock of a node with ours, if they agree.
	clockInterval = time.Hour
	// clockAccuracy is the difference of two clocks that counts as none, because a request can take that long.
	clockAccuracy = nodeRequestTimeout
)

// clockWasSet reports whether our clock was set between two of its readings.
func clockWasSet(earlier, now time.Time) bool {
	return wait.ClockStep(earlier, now).Abs() > clockAccuracy
}

// A nodeClock has the time zone of a node, and the difference between its clock and ours. It is safe for concurrent use.
type nodeClock struct {
	node    string
	api     pve.API
	now     func() time.Time
	changes *source.ChangeLog

	mu   sync.Mutex
	last clockReading
}

// A clockReading is the result of the requests for the time of a node. After an error, the last values stay.
type clockReading struct {
	askedAt    time.Time // zero before the first request
	hasFailed  bool      // the last request
	comparedAt time.Time // zero before the first answer
	ahead      time.Duration
	zone       *time.Location // nil while it is unknown
}

// offset returns how far the clock of the node is ahead of ours. While that is unknown, the clocks count as equal.
func (r clockReading) offset(now time.Time) (ahead time.Duration, isKnown bool) {
	if r.comparedAt.IsZero() || clockWasSet(r.comparedAt, now) {
		return 0, false
	}
	return r.ahead, true
}

func (c *nodeClock) reading() clockReading {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

func (c *nodeClock) zone() *time.Location { return c.reading().zone }

// nodeTime returns the time that the clock of the node shows now. It is in UTC while the zone of the node is unknown.
func (c *nodeClock) nodeTime() time.Time {
	r, now := c.reading(), c.now()
	ahead, _ := r.offset(now)
	if r.zone == nil {
		return now.Add(ahead).UTC()
	}
	return now.Add(ahead).In(r.zone)
}

// refresh repeats the request if that is due. The first one belongs to the first read of the tasks.
func (c *nodeClock) refresh(ctx context.Context) {
	r, now := c.reading(), c.now()
	interval := clockInterval
	if ahead, isKnown := r.offset(now); r.hasFailed || !isKnown || ahead != 0 { // a wrong clock can be corrected at any time
		interval = factRetry
	}

	if !r.askedAt.IsZero() && now.Sub(r.askedAt) >= interval {
		c.read(ctx)
	}
}

// read asks the node for its time.
func (c *nodeClock) read(ctx context.Context) {
	c.mu.Lock()
	c.last.askedAt = c.now()
	c.mu.Unlock()

	limited, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	clock, err := pve.ReadNodeClock(limited, c.api, c.node)

	c.mu.Lock()
	defer c.mu.Unlock()
	if ctx.Err() == nil {
		c.changes.Report(err)
	}
	c.last.hasFailed = err != nil
	if err != nil {
		return
	}

	now := c.now()
	ahead := clock.Time.Sub(now).Round(time.Second)
	switch {
	case ahead.Abs() <= clockAccuracy:
		c.last.ahead = 0
	case (ahead - c.last.ahead).Abs() > clockAccuracy: // a timestamp that has not changed on the node must not change here
		c.last.ahead = ahead
	}
	c.last.comparedAt = now
	c.last.zone = clock.Zone
}

// OnOurClock returns a function that reads the HA state, and moves its timestamps from the clocks of the nodes to ours. They are compared
// with the time of the read, and with the times of tasks and boots.
func (c *ClusterWatch) OnOurClock(read pve.HAReadFunc) pve.HAReadFunc {
	return func(ctx context.Context) (pve.HA, error) {
		h, err := read(ctx)
		if err != nil {
			return h, err
		}

		h.Updated = c.ourTime(h.Master, h.Updated)
		h.LRMs = slices.Clone(h.LRMs)
		for i, agent := range h.LRMs {
			h.LRMs[i].Updated = c.ourTime(agent.Node, agent.Updated)
		}
		return h, nil
	}
}

// ourTime converts a time from the clock of a node.
func (c *ClusterWatch) ourTime(node string, at time.Time) time.Time {
	c.mu.Lock()
	n := c.nodes[node]
	c.mu.Unlock()
	if n == nil || at.IsZero() {
		return at
	}

	ahead, _ := n.reader.clock.reading().offset(c.now())
	return at.Add(-ahead)
}

// onNodeClock returns a task with the times that its node has recorded. apiTasks has moved them to our clock.
func onNodeClock(t NodeTask) NodeTask {
	id, err := pve.ParseUPID(t.UPID)
	if err != nil {
		return t
	}
	return t.movedBy(id.Start.Sub(t.Start))
}

func (t NodeTask) movedBy(d time.Duration) NodeTask {
	t.Start = t.Start.Add(d)
	if !t.End.IsZero() {
		t.End = t.End.Add(d)
	}
	return t
}

// followClock sets a.ahead for the current listing. The order of a node's tasks and its boot depends on that, because we calculate the boot
// from an uptime. So the read waits for the node's time if the last one cannot be right, unless the last request for it has failed.
func (a *apiTasks) followClock() {
	now := a.now()
	last := a.clock.reading()
	ahead, isKnown := last.offset(now)
	if a.current.online && !last.hasFailed && (!isKnown || a.hasMistimedTask(ahead, now)) {
		a.clock.read(context.Background())
		ahead, isKnown = a.clock.reading().offset(a.now())
	}

	wasSet := !a.listedAt.IsZero() && clockWasSet(a.listedAt, now)
	wasAssumed := isKnown && !a.knowsAhead && ahead != a.ahead
	moved := a.ahead - ahead
	a.ahead = ahead
	a.knowsAhead = isKnown
	a.listedAt = now

	if wasSet || wasAssumed {
		a.convertAgain()
		a.onConversion(moved)
	}
}

// hasMistimedTask reports whether a task that has begun or ended since the last listing has a time that is far from now. One of the two
// clocks was probably set then.
func (a *apiTasks) hasMistimedTask(ahead time.Duration, now time.Time) bool {
	var newest time.Time
	for _, t := range a.current.tasks {
		if a.isNews(t) {
			newest = later(newest, later(t.Start, t.End).Add(-ahead))
		}
	}
	if newest.IsZero() {
		return false
	}
	return newest.After(now.Add(clockTolerance)) || newest.Before(a.listedAt.Add(-clockTolerance))
}

// convertAgain moves the times of all known tasks to our clock as it is now.
func (a *apiTasks) convertAgain() {
	var tasks []NodeTask
	for _, t := range a.sorted {
		tasks = append(tasks, onNodeClock(t))
	}

	clear(a.byUPID)
	a.merge(tasks)
}

// followConversion adapts the last result to tasks whose times have moved by d. It must be called within a read.
func (w *TaskWatch) followConversion(d time.Duration) {
	moved := func(times map[string]time.Time) map[string]time.Time {
		all := make(map[string]time.Time, len(times))
		for key, at := range times {
			all[key] = at.Add(d)
		}
		return all
	}

	c := *w.last.Load()
	c.NotMoved = moved(c.NotMoved)
	c.FailedMigrations = moved(c.FailedMigrations)

	// The read finds these again. An old value would win against a new one that is earlier.
	c.Started = map[string]time.Time{}
	c.Stopped = map[string]time.Time{}
	c.LastStop = map[string]pve.GuestTask{}
	w.last.Store(&c)
}
