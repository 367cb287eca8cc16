package opchaos

import (
	"iter"
	"slices"
	"time"
)

// An activity is something that takes time, such as a daemon, a task or a boot. It is a coroutine: it runs only while the world
// is locked, and until it waits.
type activity struct {
	w     *world
	node  *node // it ends when this node loses power; may be nil
	ended bool

	wakeAt time.Duration
	ready  func() bool // ends the wait before wakeAt; may be nil
	yield  func(struct{}) bool
	resume func() (struct{}, bool)
	free   func()
}

// killed unwinds the coroutine of an activity.
type killed struct{}

// spawn runs an activity until it waits for the first time.
func (w *world) spawn(n *node, run func(*activity)) *activity {
	a := &activity{w: w, node: n}
	a.resume, a.free = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			a.ended = true
			if r := recover(); r != nil && r != (killed{}) {
				panic(r)
			}
		}()
		a.yield = yield
		run(a)
	})
	w.activities = append(w.activities, a)
	a.resume()
	return a
}

// after calls do later, unless the node loses power before.
func (w *world) after(n *node, d time.Duration, do func()) {
	w.spawn(n, func(a *activity) {
		a.sleep(d)
		do()
	})
}

// runActivities resumes those whose wait is over.
func (w *world) runActivities() {
	for i := 0; i < len(w.activities); i++ {
		if a := w.activities[i]; !a.ended && (w.now >= a.wakeAt || a.ready != nil && a.ready()) {
			a.resume()
		}
	}
	w.activities = slices.DeleteFunc(w.activities, func(a *activity) bool {
		if a.ended {
			a.free()
		}
		return a.ended
	})
}

// endActivities frees all coroutines.
func (w *world) endActivities() {
	for _, a := range w.activities {
		a.kill()
	}
	w.runActivities()
}

func (a *activity) kill() {
	if a != nil {
		a.ended = true
	}
}

func (a *activity) runs() bool { return a != nil && !a.ended }

func (a *activity) wait(d time.Duration, ready func() bool) {
	a.wakeAt = a.w.now + d
	a.ready = ready
	if a.ended || !a.yield(struct{}{}) {
		panic(killed{})
	}
}

func (a *activity) sleep(d time.Duration) { a.wait(d, nil) }

// within waits for a condition, and reports whether it is true in time.
func (a *activity) within(limit time.Duration, ready func() bool) bool {
	if !ready() {
		a.wait(limit, ready)
	}
	return ready()
}

func (a *activity) until(ready func() bool) { a.within(never, ready) }
