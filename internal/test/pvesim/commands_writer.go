package pvesim

import (
	"encoding/json"
	"slices"
	"time"
)

// The writer of a drill is a Python script that writes to a real Ceph. This is a model of what it reports. Its latencies are made
// up; its pauses follow the simulated Ceph.
const (
	writeMedian  = 0.0012 // seconds
	writeP99     = 0.0034
	loadFactor   = 3                // of latencies under load
	peeringPause = time.Second      // after an OSD has stopped or started
	gracePause   = 22 * time.Second // until the other OSDs report one that has died
	warmUp       = 5 * time.Second
)

type writerPlan struct {
	Pools           []struct{ Storage, Name string }
	OSDs            []int
	Objects, Rate   int
	Lease, Lifetime float64
	Load            *struct{ BytesPerSecond, Seconds, Lease float64 }
}

// drillWriter is the process on a node.
type drillWriter struct {
	n       *node
	name    string
	plan    writerPlan
	pool    *cephPool
	state   obj
	began   time.Time
	order   string
	ordered time.Time
	running bool

	upOSDs           map[int]bool
	blocked, longest time.Duration
	lost             int
	loadStage        string
	atRest, loaded   time.Duration
}

func startWriter(s *shell) string {
	if s.real {
		return ""
	}
	c := s.c
	w := &drillWriter{n: s.node, name: "quorate-drill-" + s.args[1], began: c.now, ordered: c.now, order: "write", loadStage: "waiting"}
	refuseIf(s.stdin == "" || json.Unmarshal([]byte(s.args[2]), &w.plan) != nil || len(w.plan.Pools) == 0, 1, "ValueError: wrong plan")
	c.writers = append(c.writers, w)
	w.state = obj{"stage": "done"}
	storage := w.plan.Pools[0]
	switch {
	case c.opt.AskCeph != nil:
		w.state["unavailable"] = "the simulated node cannot write to the real Ceph"
	case c.ceph == nil || c.ceph.quorum() == nil:
		w.state["unavailable"] = "[errno 110] RADOS timed out (error connecting to the cluster)"
	case c.ceph.pool(storage.Name) == nil:
		w.state["unavailable"] = "storage " + storage.Storage + ": Ceph has no pool " + storage.Name
	default:
		w.pool, w.running, w.upOSDs = c.ceph.pool(storage.Name), true, c.ceph.upOSDs()
		c.testImages = slices.DeleteFunc(c.testImages, func(owner *drillWriter) bool { return !owner.running })
		c.testImages = append(c.testImages, w)
		pgs := min(w.pool.pgs, w.plan.Objects) * 7 / 8
		w.state = obj{
			"stage": "starting", "storage": storage.Storage, "image": storage.Name + "/quorate-drill/" + w.name,
			"pgs": pgs, "affectedPGs": min(pgs, pgs*w.pool.size*len(w.plan.OSDs)/len(c.ceph.osds)),
		}
		c.later(time.Second, w.tick)
	}
	return ""
}

func (s *cephState) upOSDs() map[int]bool {
	up := map[int]bool{}
	for _, o := range s.osds {
		up[o.id] = o.up()
	}
	return up
}

// tick is one second of the writer.
func (w *drillWriter) tick() {
	c := w.n.c
	if w.running = w.running && w.n.up; !w.running {
		return
	}
	c.later(time.Second, w.tick)
	w.blocked = choose(c.ceph.serves(c.now), 0, w.blocked+time.Second)
	w.longest = max(w.longest, w.blocked)
	up := c.ceph.upOSDs()
	for _, o := range c.ceph.osds {
		if up[o.id] != w.upOSDs[o.id] {
			w.longest = max(w.longest, choose(up[o.id] || o.stopped || o.n.stopping, peeringPause, gracePause))
		}
	}
	w.upOSDs = up
	switch stage := w.state["stage"]; {
	case stage == "removing" && w.blocked == 0:
		c.testImages = slices.DeleteFunc(c.testImages, func(owner *drillWriter) bool { return owner == w })
		w.state["stage"], w.running = "done", false
	case stage == "removing":
	case w.order == "abort":
		w.end("error", "the writer was stopped")
	case c.since(w.ordered).Seconds() > w.plan.Lease || c.since(w.began).Seconds() > w.plan.Lifetime:
		w.end("error", "the writer has ended, because it got no order")
	case w.order == "finish":
		w.end("result", w.result())
	case stage == "starting":
		w.state["stage"] = choose(c.since(w.began) >= warmUp && w.blocked == 0, "writing", "starting")
	default:
		w.write()
	}
}

func (w *drillWriter) write() {
	load := w.plan.Load
	wanted := load != nil && w.order == "load" && w.n.c.since(w.ordered).Seconds() < load.Lease
	switch {
	case w.loadStage == "waiting" && !wanted:
		w.atRest += time.Second
	case w.loadStage == "done" || w.loadStage == "stopped":
	case wanted:
		w.loaded += time.Second
		w.loadStage = choose(w.loaded.Seconds() >= load.Seconds, "done", "running")
	default:
		w.loadStage = "stopped"
	}
}

func (w *drillWriter) end(key string, value any) {
	w.state["stage"], w.state[key] = "removing", value
	if w.loadStage == "running" {
		w.loadStage = "stopped"
	}
}

func (w *drillWriter) result() obj {
	writes := func(d time.Duration) int { return int(d.Seconds()) * w.plan.Rate }
	series := func(d time.Duration, factor float64) any {
		p99 := factor * writeP99
		if w.longest > d/100 {
			p99 = max(p99, (w.longest - d/100).Seconds())
		}
		return choose[any](d == 0, nil, obj{"count": writes(d), "median": factor * writeMedian, "p99": p99, "longest": max(2*factor*writeP99, w.longest.Seconds())})
	}
	hanging := writes(w.blocked)
	return obj{
		"rest": series(w.atRest, 1), "load": series(w.loaded, loadFactor), "acknowledged": writes(warmUp+w.atRest+w.loaded) - hanging,
		"hanging": hanging, "errors": 0, "lost": w.lost, "unread": min(hanging, w.plan.Objects),
	}
}

func tellWriter(s *shell) string {
	if s.real {
		return ""
	}
	w := first(s.c.writers, func(w *drillWriter) bool { return w.name == "quorate-drill-"+s.args[1] && w.n == s.node })
	if w == nil || s.booted.After(w.began) {
		return `{"stage": "unknown", "running": false}` + "\n"
	}
	w.order, w.ordered = s.args[2], s.c.now
	w.state["running"] = w.running
	if load := w.plan.Load; load != nil {
		w.state["load"] = obj{"stage": w.loadStage, "bytes": int64(w.loaded.Seconds() * load.BytesPerSecond), "seconds": w.loaded.Seconds(), "errors": 0}
	}
	return string(must(json.Marshal(w.state))) + "\n"
}

// DrillImages counts the test images of drills.
func (c *Cluster) DrillImages() int { return read(c, func() int { return len(c.testImages) }) }

// DrillLoadTime is for how long the writers of drills have written a load.
func (c *Cluster) DrillLoadTime() (sum time.Duration) {
	c.update(func() {
		for _, w := range c.writers {
			sum += w.loaded
		}
	})
	return sum
}

// KillWriters kills the writers of drills. Their images stay.
func (c *Cluster) KillWriters() {
	c.update(func() {
		for _, w := range c.writers {
			w.running = false
		}
	})
}

// LoseWrites makes each writer of a drill find other data for so many acknowledged writes.
func (c *Cluster) LoseWrites(count int) {
	c.update(func() {
		for _, w := range c.writers {
			w.lost = count
		}
	})
}
