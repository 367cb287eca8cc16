package drill

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/command/drill/rbdwriter"
	"github.com/quorate/quorate/internal/operation"
)

// Names in a Budget that are about the latency of writes.
const (
	BudgetPause = "pause" // the longest time that a write has waited
	budgetRest  = "rest"  // the 99th percentile at rest
	budgetLoad  = "load"  // the 99th percentile under load
)

// A Latency is a time in seconds, rounded to microseconds.
type Latency float64

func latencyOf(seconds float64) Latency { return Latency(Latency(seconds).Duration().Seconds()) }

// Duration returns l as a duration, rounded to microseconds.
func (l Latency) Duration() time.Duration {
	return time.Duration(float64(l) * float64(time.Second)).Round(time.Microsecond)
}

// String returns the latency with about three significant digits, such as "0.42ms" or "12.3ms".
func (l Latency) String() string {
	d := l.Duration()
	if d < time.Millisecond {
		return fmt.Sprintf("%.2fms", d.Seconds()*1000)
	}

	// Find the unit that leaves three digits: 10 µs for 1.23ms, 100 µs for 12.3ms, and so on up to a second.
	unit := 10 * time.Microsecond
	for d >= 1000*unit && unit < time.Second {
		unit *= 10
	}
	return d.Round(unit).String()
}

// Latencies describe how long writes have waited. For a write that still hangs, the latency is the time until the end of the drill.
type Latencies struct {
	Count  int     `json:"count"`
	Median Latency `json:"medianSeconds"`
	P99    Latency `json:"p99Seconds"`
	Pause  Latency `json:"pauseSeconds"` // the longest latency
}

func latenciesOf(s *rbdwriter.Series) *Latencies {
	if s == nil {
		return nil
	}
	return &Latencies{Count: s.Count, Median: latencyOf(s.Median), P99: latencyOf(s.P99), Pause: latencyOf(s.Longest)}
}

// Writes is the result of the test writes to Ceph during a drill. Exactly one of NotMeasured, Error and Latency is set.
type Writes struct {
	NotMeasured string `json:"notMeasured,omitempty"` // why no writer could start
	Error       string `json:"error,omitempty"`       // why the writer has no result; the drill has then failed

	Node        string `json:"node,omitempty"`
	Storage     string `json:"storage,omitempty"`
	Image       string `json:"image,omitempty"`
	PGs         int    `json:"pgs,omitempty"`         // the number of placement groups that hold the image
	AffectedPGs int    `json:"affectedPGs,omitempty"` // how many of PGs use the OSDs that failed

	Latency   *Latencies   `json:"latency,omitempty"`   // in a storage drill, only the writes at rest
	UnderLoad *Latencies   `json:"underLoad,omitempty"` // only in a storage drill
	Counts    *WriteCounts `json:"counts,omitempty"`
}

// WriteCounts say what became of the writes.
type WriteCounts struct {
	Acknowledged int `json:"acknowledged"` // includes the warm-up writes, whose latencies are not recorded
	Hanging      int `json:"hanging"`      // without an answer at the end
	Errors       int `json:"errors"`       // writes and reads that Ceph answered with an error
	Lost         int `json:"lost"`         // acknowledged, but a read returned other data
	Unread       int `json:"unread"`       // acknowledged, but could not be read back
}

// newWrites builds the Writes of a report from the last state of a writer. If the writer has no result, err must say why.
func newWrites(node string, s rbdwriter.State, err error) *Writes {
	w := &Writes{Node: node, Storage: s.Storage, Image: s.Image, PGs: s.PGs, AffectedPGs: s.AffectedPGs}
	switch r := s.Result; {
	case err != nil:
		w.Error = err.Error()
	case r.Rest == nil:
		w.Error = "the writer has measured no write"
	default:
		w.Latency = latenciesOf(r.Rest)
		w.UnderLoad = latenciesOf(r.Load)
		w.Counts = &WriteCounts{Acknowledged: r.Acknowledged, Hanging: r.Hanging, Errors: r.Errors, Lost: r.Lost, Unread: r.Unread}
	}
	return w
}

// failures returns a sentence for DrillReport.Failed for each kind of write that went wrong.
func (w *Writes) failures() (all []string) {
	if w.Error != "" {
		return []string{fmt.Sprintf("the writes from %s have no result: %s", w.Node, w.Error)}
	}
	add := func(count int, text string) {
		if count > 0 {
			all = append(all, fmt.Sprintf("%s: %d", text, count))
		}
	}
	add(w.Counts.Lost, "Ceph has lost data; check `ceph health detail` and the write caches of the disks. Acknowledged writes that were read back with other data")
	add(w.Counts.Hanging, "writes that still hang")
	add(w.Counts.Errors, "requests that Ceph answered with an error")
	add(w.Counts.Unread, "acknowledged writes that could not be read back")
	return all
}

// latencies returns the measured latencies, keyed by the name of the budget that limits each. w can be nil.
func (w *Writes) latencies() map[string]Latency {
	all := map[string]Latency{}
	if w == nil || w.Latency == nil {
		return all
	}
	all[budgetRest] = w.Latency.P99
	all[BudgetPause] = w.Latency.Pause
	if l := w.UnderLoad; l != nil {
		all[budgetLoad] = l.P99
		all[BudgetPause] = max(w.Latency.Pause, l.Pause)
	}
	return all
}

// exceeded returns a sentence for each limit of the budget that was exceeded or not measured. It compares the write latencies itself,
// because operation.Seconds would round them to milliseconds. It notes the names of the exceeded latency limits in r.slow. All other
// limits are passed to operation.Exceeded.
func (r *DrillReport) exceeded(b operation.Budget, measured map[string]*operation.Seconds) []string {
	latencies := r.Writes.latencies()
	others := operation.Budget{}
	var over []string
	for _, name := range slices.Sorted(maps.Keys(b)) {
		switch took, known := latencies[name]; {
		case !known:
			others[name] = b[name]
		case took.Duration() > b[name]:
			r.slow = append(r.slow, name)
			over = append(over, fmt.Sprintf("%s: %s, budget %s", name, took, b[name]))
		}
	}
	return append(operation.Exceeded(others, measured), over...)
}

func markOf(ok bool) string {
	if ok {
		return "ok"
	}
	return "FAIL"
}

// writeRows returns the lines of the report about the test writes.
func (r *DrillReport) writeRows() (rows []Row) {
	w := r.Writes
	switch {
	case w == nil:
		return nil
	case w.NotMeasured != "":
		return []Row{{Mark: "-", Name: "writes", Text: "not measured: " + w.NotMeasured, noTime: true}}
	case w.Latency == nil || w.Counts == nil:
		return []Row{{Mark: "FAIL", Name: "writes", Text: "no result: " + w.Error, noTime: true}}
	}

	counts := w.Counts
	latencyRow := func(name string, ok bool, l Latency, text string) {
		mark := markOf(ok && !slices.Contains(r.slow, name))
		rows = append(rows, Row{Mark: mark, Name: name, Took: operation.SecondsOf(l.Duration()), Text: text, latency: &l})
	}
	describe := func(l *Latencies) string {
		return fmt.Sprintf("99th percentile of %d writes of 4 KiB from %s, median %s", l.Count, w.Node, l.Median)
	}

	if r.Load == nil {
		latencyRow("writes", counts.Errors == 0, w.Latency.P99, describe(w.Latency))
	} else {
		latencyRow(budgetRest, counts.Errors == 0, w.Latency.P99, describe(w.Latency))
		if w.UnderLoad != nil {
			latencyRow(budgetLoad, counts.Errors == 0 && r.Load.Stopped == "", w.UnderLoad.P99, describe(w.UnderLoad))
		}
		rows = append(rows, r.Load.row())
	}

	pauseText := fmt.Sprintf("longest wait of a write; the test image on %s is in %d placement groups", w.Storage, w.PGs)
	if w.AffectedPGs > 0 {
		pauseText += fmt.Sprintf(", %d of them on the tested OSDs", w.AffectedPGs)
	}
	if counts.Hanging > 0 {
		pauseText = fmt.Sprintf("at least; writes that still hang: %d", counts.Hanging)
	}
	latencyRow(BudgetPause, counts.Hanging == 0, w.latencies()[BudgetPause], pauseText)

	isDamaged := counts.Lost > 0 || counts.Unread > 0
	readBackText := fmt.Sprintf("all %d acknowledged writes were read back unchanged", counts.Acknowledged)
	if isDamaged {
		readBackText = fmt.Sprintf("of %d acknowledged writes, %d were LOST and %d could not be read",
			counts.Acknowledged, counts.Lost, counts.Unread)
	}
	return append(rows, Row{Mark: markOf(!isDamaged), Name: "read-back", Text: readBackText, noTime: true})
}
