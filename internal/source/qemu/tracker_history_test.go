package qemu

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/digitalocean/go-qemu/qmp/raw"
)

// A history has random events of a VM on one node: starts and stops, all kinds of migrations, snapshots, and times when the
// monitor hangs. It returns the state of the monitor at each time, and the tasks in the log.
type history struct {
	*rand.Rand
	now        float64 // end of the last part, in seconds
	parts      []part
	tasks      []logEntry
	locks      [][2]float64
	silent     [][2]float64 // the monitor does not answer
	migrations []finished

	started time.Time // the current process
	left    Migration // reply of this process while it does not migrate
}

// A part is a time in which the state does not change, or as a function of the time. say is nil if there is no process.
type part struct {
	from, to float64
	started  time.Time // the process
	say      func(at float64) (state string, m Migration)
}

// A logEntry is a task, and the time when the exporter reads it.
type logEntry struct {
	task Task
	end  float64
	at   float64
}

// A finished is a finished migration.
type finished struct {
	result     string
	start, end float64 // of its task
	read       float64
}

func (h *history) between(lo, hi float64) float64 { return lo + (hi-lo)*h.Float64() }

// add adds a part of d seconds.
func (h *history) add(d float64, say func(at float64) (string, Migration)) {
	h.parts = append(h.parts, part{h.now, h.now + d, h.started, say})
	h.now += d
}

// idle lets the guest run without a migration.
func (h *history) idle(d float64) {
	left := h.left
	h.add(d, func(float64) (string, Migration) { return stateRunning, left })
}

func (h *history) stopped(d float64) { h.add(d, nil) }

func (h *history) boot() {
	h.started = moment(h.now)
	h.left = Migration{}
	h.idle(h.between(1, 20))
}

// arrive adds a migration to this node.
func (h *history) arrive() {
	h.started = moment(h.now)
	h.add(h.between(2, 6), always(stateInmigrate, Migration{}))
	h.add(h.between(0.1, 20), always(stateInmigrate, Migration{Status: "active"}))
	h.left = Migration{Status: statusCompleted}
	h.add(h.between(0.05, 1), always(statePaused, h.left))
	h.idle(h.between(8, 20))
}

func always(state string, m Migration) func(float64) (string, Migration) {
	return func(float64) (string, Migration) { return state, m }
}

// active adds d seconds of a running migration.
func (h *history) active(d float64, begun float64, status string) {
	h.add(d, func(at float64) (string, Migration) { return stateRunning, numbers(status, at-begun, at-begun) })
}

// numbers returns the reply about a migration that started age seconds ago.
func numbers(status string, age, sent float64) Migration {
	return Migration{Status: status, MigrationInfo: raw.MigrationInfo{
		TotalTime: ptr(int64(age * 1e3)),
		RAM:       &raw.MigrationStats{Transferred: int64(sent * 1e6), Remaining: 1e8, DirtySyncCount: 1 + int64(age)},
	}}
}

// A kind is a kind of migration. run adds what QEMU does.
type kind struct {
	name, result string
	run          func(h *history)
}

var migrationKinds = []kind{
	{"precopy", Completed, func(h *history) { h.complete(h.between(0.1, 20), h.between(0.5, 3), "active") }},
	{"short", Completed, func(h *history) { h.complete(h.between(0.02, 0.3), h.between(0.3, 1), "active") }},
	{"quits at once", Completed, func(h *history) { h.complete(h.between(0.1, 8), 0.02, "active") }},
	{"postcopy", Completed, func(h *history) {
		begun := h.now
		for _, status := range []string{"active", "device", "postcopy-active", "postcopy-paused", "postcopy-recover", "postcopy-active"} {
			h.active(h.between(0, 3), begun, status)
		}
		h.finish(begun, h.between(0.5, 2))
	}},
	{"cannot connect", Failed, func(h *history) { h.fail(0, "cannot connect to "+fmt.Sprint(h.now)) }},
	{"destination dies", Failed, func(h *history) { h.fail(h.between(0.1, 10), "broken pipe") }},
	{"cancelled", Cancelled, func(h *history) {
		h.active(h.between(0.5, 10), h.now, "active")
		h.left = Migration{Status: statusCancelled}
	}},
	{"refused", Failed, nil},
}

func (h *history) complete(d, after float64, status string) {
	begun := h.now
	h.active(d, begun, status)
	h.finish(begun, after)
}

func (h *history) finish(begun, after float64) {
	m := numbers(statusCompleted, h.now-begun, h.now-begun)
	m.Downtime = ptr(20)
	h.add(after, always(statePostmigrate, m))
	h.stopped(h.between(3, 5))
}

func (h *history) fail(d float64, why string) {
	if d > 0 {
		h.active(d, h.now, "active")
	}
	h.left = Migration{Status: statusFailed, ErrorDesc: why}
}

// migrate adds a migration by Proxmox VE, with its lock and task.
func (h *history) migrate() {
	k := migrationKinds[h.IntN(len(migrationKinds))]
	start := h.now
	h.idle(h.between(2, 6))
	if k.run != nil {
		k.run(h)
	}
	lastPart := h.parts[len(h.parts)-1]
	if lastPart.say != nil {
		h.idle(h.between(1, 6))
	}
	h.locks = append(h.locks, [2]float64{start + 0.5, h.now - 0.5})
	task := Task{VMID: 100, OK: k.result == Completed, Live: k.run != nil, Cancelled: k.result == Cancelled}
	if k.result == Completed {
		down := 20 * time.Millisecond
		task.Downtime = &down
	}
	at := h.now + h.between(0, 2)
	h.tasks = append(h.tasks, logEntry{task, h.now, at})
	h.migrations = append(h.migrations, finished{k.result, start, h.now, at})
	if lastPart.say == nil {
		h.stopped(h.between(0, 30))
		if h.IntN(2) == 0 {
			h.boot()
		} else {
			h.arrive()
		}
	}
}

// snapshot adds a snapshot with memory, for which QEMU has the status of a migration.
func (h *history) snapshot() {
	h.add(h.between(0, 10), always(stateRunning, Migration{Status: statusSetup}))
	h.left = Migration{Status: statusCompleted, MigrationInfo: raw.MigrationInfo{TotalTime: ptr(0), Downtime: ptr(0), RAM: &raw.MigrationStats{}}}
	h.idle(h.between(1, 10))
}

func moment(s float64) time.Time {
	return time.Unix(1795223600, 0).Add(time.Duration(s * float64(time.Second)))
}

func newHistory(seed uint64, length int) *history {
	h := &history{Rand: rand.New(rand.NewPCG(seed, 7))}
	h.boot()
	for range length {
		h.idle(h.between(2, 20))
		switch h.IntN(8) {
		case 0:
			h.snapshot()
		case 1:
			h.stopped(h.between(0, 10))
			h.boot()
		case 2:
			at := h.now + h.between(-5, 10)
			h.silent = append(h.silent, [2]float64{at, at + h.between(0.1, 40)})
			fallthrough
		default:
			h.migrate()
		}
	}
	h.idle(60)
	h.silent = slices.DeleteFunc(h.silent, func(m [2]float64) bool { return m[1] > h.now-50 })
	return h
}

func within(spans [][2]float64, at float64) bool {
	return slices.ContainsFunc(spans, func(s [2]float64) bool { return s[0] <= at && at < s[1] })
}

// sample gives tr the state at a time.
func (h *history) sample(tr *Tracker, at float64) {
	i, _ := slices.BinarySearchFunc(h.parts, at, func(p part, at float64) int {
		if p.to <= at {
			return -1
		}
		return 1
	})
	p := h.parts[min(i, len(h.parts)-1)]
	switch {
	case p.say == nil:
		tr.Gone(100)
	case within(h.silent, at):
		tr.Silent(100)
	default:
		state, m := p.say(at)
		tr.Sampled(100, Sample{At: moment(at), VMState: state, Migration: m, Started: p.started})
	}
}

// runs returns whether the VM has a process at a time.
func (h *history) runs(at float64) bool {
	return slices.ContainsFunc(h.parts, func(p part) bool { return p.from <= at && at < p.to && p.say != nil })
}

// watch returns the Tracker of an exporter that runs during a part of the history. It gets the tasks that end in this time.
func (h *history) watch(from, to float64) *Tracker {
	tr := NewTracker(moment(from))
	tr.countsTasks = true
	tasks := slices.DeleteFunc(slices.Clone(h.tasks), func(e logEntry) bool { return math.Floor(e.end) <= math.Floor(from) })
	for at := from + h.Float64(); at < to; {
		h.sample(tr, at)
		tr.Advance(moment(at))
		tasks = slices.DeleteFunc(tasks, func(e logEntry) bool {
			if e.at <= at {
				tr.TaskEnded(e.task, h.runs(e.at))
			}
			return e.at <= at
		})
		interval := 1.0
		if tr.SampleOften(100, moment(at)) || within(h.locks, at-2) {
			interval = 0.2
		}
		at += interval * h.between(0.9, 1.1)
	}
	return tr
}

func (tr *Tracker) outgoing() map[string]int {
	n := map[string]int{}
	for o, c := range tr.counts.Results {
		if o.Direction == Outgoing && c > 0 {
			n[o.Result] += int(c)
		}
	}
	return n
}

func TestEachMigrationCountsOnceInRandomHistories(t *testing.T) {
	var all, final, completed int
	for seed := range uint64(400) {
		h := newHistory(seed, 30)
		want := map[string]int{}
		for _, m := range h.migrations {
			want[m.result]++
		}
		tr := h.watch(0, h.now)
		if got := tr.outgoing(); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("history %d: counted %v, made %v", seed, got, want)
		}
		if n := len(tr.counts.Downtimes); n != want[Completed] || len(tr.counts.Durations) > n {
			t.Errorf("history %d: %d downtimes and %d durations of %d that completed", seed, n, len(tr.counts.Durations), want[Completed])
		}
		all += len(h.migrations)
		completed += want[Completed]
		final += len(tr.counts.Durations)
	}
	t.Logf("%d migrations; final statistics of %d of the %d that completed", all, final, completed)
}

// If the exporter is restarted during a migration, the migration may not be counted. But it must not count twice.
func TestNoMigrationCountsTwiceAfterARestart(t *testing.T) {
	var all, lost int
	for seed := range uint64(400) {
		h := newHistory(seed, 10)
		var cuts []float64
		for range 5 {
			cuts = append(cuts, h.between(0, h.now))
		}
		slices.Sort(cuts)
		sum := map[string]int{}
		from := 0.0
		for _, to := range append(cuts, h.now) {
			for r, n := range h.watch(from, to).outgoing() {
				sum[r] += n
			}
			from = to
		}
		most, least := map[string]int{}, map[string]int{}
		for _, m := range h.migrations {
			most[m.result]++
			if !slices.ContainsFunc(cuts, func(c float64) bool { return m.start-1 <= c && c <= m.read+1 }) {
				least[m.result]++
			}
		}
		for _, r := range []string{Completed, Failed, Cancelled, Unknown} {
			if sum[r] > most[r] || sum[r] < least[r] {
				t.Errorf("history %d: counted %d %s, made %d, %d of them without a restart", seed, sum[r], r, most[r], least[r])
			}
			all, lost = all+most[r], lost+most[r]-sum[r]
		}
	}
	t.Logf("%d migrations, %d lost by 2000 restarts", all, lost)
}
