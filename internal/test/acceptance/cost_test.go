package acceptance

import (
	"fmt"
	"math"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/test/lab"
)

// TestLabCost prints what the last release and this checkout cost (docs/06-limits.md). A missed goal is no failure; a wrong
// result is. The names of the subtests are the values of ONLY in `make bench`.
func TestLabCost(t *testing.T) {
	if !benching() {
		t.Skip("a measurement: run make bench")
	}
	lab.Need(t, false)
	profile := os.Getenv("QUORATE_PROFILE")
	if profile == "only" {
		t.Run("pager-30", profileOnly(smallSize()))
		t.Run("pager-500", profileOnly(mediumSize()))
		t.Run("pager-5000", profileOnly(largeSize()))
		return
	}

	b := &bench{releases: pair[release]{release{name: lastVersion}, thisRelease(t)}, quick: os.Getenv("QUORATE_QUICK") != "", profile: profile != ""}
	for _, name := range []string{"GOGC", "GOMEMLIMIT", "GOMAXPROCS", "GODEBUG"} {
		t.Setenv(name, "") // the measured programs would inherit it
	}
	if b.quick {
		fmt.Println("This is a quick run: its figures are rough.")
	}
	fmt.Printf(rowFormat, "", b.releases.last.name, b.releases.now.name, "goal", "")

	// These need at most files of the last release, and so do not wait for its build.
	t.Run("core-token", b.coreWithAToken)
	t.Run("core-package", b.coreWithThePackage)
	t.Run("dashboards-token", b.dashboardsWithAToken)
	t.Run("pages-30", b.pages(3, 30))
	t.Run("pages-500", b.pages(20, 500))
	t.Run("pages-5000", b.pages(20, 5000))

	// These need a small part of the machine.
	together(t, subtests{"vms": b.built(b.idleVMs), "scrape": b.built(b.scrapes)})
	t.Run("pve", b.built(b.dropIn))
	t.Run("token", b.built(b.token))
	t.Run("delays", b.built(b.delays))
	t.Run("provision", b.built(b.provisioning))
	t.Run("node", b.built(b.pagerNode))
	t.Run("core-30", b.built(b.coreRules(smallSize())))
	t.Run("core-500", b.built(b.coreRules(mediumSize())))
	t.Run("pager-30", b.built(b.pager30))
	t.Run("pager-500", b.built(b.pager500))
	t.Run("pager-5000", b.built(b.pager5000))
	t.Run("dashboards", b.loadDashboards)
	// These count events and bytes, not time.
	together(t, subtests{"migrations": b.built(b.migrations), "ceph": b.built(b.ceph)})
	t.Run("history", b.built(b.history))
	t.Run("monitors", b.built(b.monitorWrites))
}

// A bench measures two releases.
type bench struct {
	releases pair[release]
	quick    bool
	profile  bool
	samples  pair[model.Vector] // that pager500 leaves for history
	building sync.Mutex
}

// built returns a measurement that first builds the last release, unless an earlier one has.
func (b *bench) built(measure func(*testing.T)) func(*testing.T) {
	build := func(t *testing.T) {
		b.building.Lock()
		defer b.building.Unlock()
		if b.releases.last.program == "" {
			b.releases.last = lastRelease(t)
		}
	}
	return func(t *testing.T) {
		build(t)
		measure(t)
	}
}

// span is how long a measurement takes. A quick run takes a quarter, in whole scrape intervals.
func (b *bench) span(full time.Duration) time.Duration {
	if b.quick {
		return max(scrapeInterval, (full / 4).Round(scrapeInterval))
	}
	return full
}

// A pair has a value for the last release, and one for this checkout.
type pair[T any] struct{ last, now T }

type subtests map[string]func(*testing.T)

// together runs subtests at the same time, and returns when all have ended.
func together(t *testing.T, tests subtests) {
	var all sync.WaitGroup
	for name, test := range tests {
		all.Go(func() { t.Run(name, test) })
	}
	all.Wait()
}

// sideBySide measures both releases at the same time, so that other load affects both alike.
func sideBySide[T any](t *testing.T, r pair[release], measure func(*testing.T, release) T) (result pair[T]) {
	together(t, subtests{
		r.last.name: func(t *testing.T) { result.last = measure(t, r.last) },
		r.now.name:  func(t *testing.T) { result.now = measure(t, r.now) },
	})
	stopIfFailed(t)
	return result
}

// inTurn measures one release after the other.
func inTurn[T any](t *testing.T, r pair[release], measure func(*testing.T, release) T) (result pair[T]) {
	t.Run(r.last.name, func(t *testing.T) { result.last = measure(t, r.last) })
	t.Run(r.now.name, func(t *testing.T) { result.now = measure(t, r.now) })
	stopIfFailed(t)
	return result
}

// stopIfFailed keeps the figures of a failed measurement out of the table.
func stopIfFailed(t *testing.T) {
	if t.Failed() {
		fmt.Printf("%s has failed: the reason follows the table\n", t.Name())
		t.FailNow()
	}
}

const rowFormat = "%-52s %14s %14s %22s  %s\n"

// A costRow is a line of the table.
type costRow struct {
	what      string
	format    string  // of a figure
	last, now float64 // last is NaN if it was not measured
}

// A limitedRow is a row whose goal is known to be out of reach, or only just in reach.
type limitedRow struct {
	costRow
	reason string // from a profile; it is printed if the goal is missed
}

func (r costRow) limitedBy(reason string) limitedRow { return limitedRow{r, reason} }

func (r limitedRow) printAtMost(goal float64) { r.explainUnless(r.costRow.printAtMost(goal)) }

func (r limitedRow) explainUnless(met bool) {
	if !met {
		fmt.Println("    From an earlier profile:\n    " + strings.ReplaceAll(r.reason, "\n", "\n    "))
	}
}

func (r costRow) print() { r.printWith("", "") }

func (r costRow) printAtMost(goal float64) (met bool) {
	return r.printGoal("at most ", goal, r.now <= goal)
}

func (r costRow) printAtLeast(goal float64) { r.printGoal("at least ", goal, r.now >= goal) }

func (r costRow) printGoal(prefix string, goal float64, met bool) bool {
	verdict := "missed"
	if met {
		verdict = "met"
	}
	r.printWith(prefix+fmt.Sprintf(r.format, goal), verdict)
	return met
}

func (r costRow) printWith(goal, verdict string) {
	last := fmt.Sprintf(r.format, r.last)
	if math.IsNaN(r.last) {
		last = ""
	}
	fmt.Printf(rowFormat, r.what, last, fmt.Sprintf(r.format, r.now), goal, verdict)
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
