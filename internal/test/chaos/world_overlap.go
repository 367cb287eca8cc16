package chaos

import (
	"slices"
	"time"
)

// A faultCounter finds how many faults last at the same time. A fault lasts from its event until all that it has scheduled is done,
// such as the repair and the boot after it. Normal work is no fault, and one cause with many effects is one.
type faultCounter struct {
	faultsBegun  int
	currentFault int   // number of the fault that schedules jobs now; 0 for none
	newFaults    []int // that have begun in this tick
	mostFaults   int
}

// begin plays the start of an event.
func (w *world) begin(e event) {
	a := actionNamed(e.action)
	if a.work {
		a.do(w, e)
		return
	}
	w.asFault(func() { a.do(w, e) })
}

// asFault counts what a function does and schedules as one more fault.
func (w *world) asFault(do func()) {
	outer := w.currentFault
	w.faultsBegun++
	w.currentFault = w.faultsBegun
	w.newFaults = append(w.newFaults, w.currentFault)

	do()
	w.currentFault = outer
}

// repairAfter is after for the repair of something that can also end earlier, as a crashed service does with a boot.
func (w *world) repairAfter(d time.Duration, isBroken func() bool, repair func()) {
	w.jobs = append(w.jobs, job{at: w.now + d, do: repair, fault: w.currentFault, isBroken: isBroken})
}

// countFaults is the last part of each step.
func (w *world) countFaults() {
	lasting := w.newFaults
	w.newFaults = nil
	for i := range w.jobs {
		j := &w.jobs[i]
		if j.isBroken != nil && !j.isBroken() {
			j.fault = 0
		}
		if j.fault != 0 && !slices.Contains(lasting, j.fault) {
			lasting = append(lasting, j.fault)
		}
	}

	w.mostFaults = max(w.mostFaults, len(lasting))
}
