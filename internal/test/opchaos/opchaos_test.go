package opchaos

import (
	"flag"
	"maps"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/quorate/quorate/internal/test/testkit"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first sequence of TestChaos")
	runs      = flag.Int("runs", 0, "number of sequences of TestChaos")
	only      = flag.String("only", "", `report only violations whose "CHECK: CODE" matches this regular expression`)
	shrinks   = flag.Int("shrink", 3, "number of sorts of violations whose sequence is shortened")
	show      = flag.String("show", "", `"diary" prints each sequence, "calls" also the calls of the product`)
)

// playPlan plays a plan in simulated time.
func playPlan(t *testing.T, p plan) (w *world) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		w = newWorld(p, *show == "calls")
		w.playAll()
	})
	return w
}

func (w *world) violation(sort string) (violation, bool) {
	i := slices.IndexFunc(w.violations, func(v violation) bool { return v.sort() == sort })
	if i < 0 {
		return violation{}, false
	}
	return w.violations[i], true
}

// story is the plan and the first lines of the diary. A line that only repeats one of the last ones is left out.
func (w *world) story(lines int) string {
	var told, texts []string
	for _, line := range w.diary[:lines] {
		text := line[len("    "+w.clock()):]
		if !slices.Contains(texts[max(len(texts)-8, 0):], text) {
			told, texts = append(told, line), append(texts, text)
		}
	}
	return w.plan.String() + strings.Join(told, "\n")
}

// A tally has the seeds of sequences with something that is only counted.
type tally struct {
	known map[string][]uint64 // by sort
	waits []uint64            // nodes have waited for a person
}

// checkRates fails a run of random sequences in which a known fault has become more frequent.
func (c tally) checkRates(t *testing.T, sequences int) {
	for _, k := range knownViolations() {
		if seeds, limit := c.known[k.sort], k.rate.limit(sequences); len(seeds) > limit {
			t.Errorf("%d sequences have the known violation %q, and at most %d may: %v", len(seeds), k.sort, limit, seeds)
		}
	}
	if limit := waitRate.limit(sequences); len(c.waits) > limit {
		t.Errorf("nodes wait for a person in %d sequences, and may in at most %d: %v", len(c.waits), limit, c.waits)
	}
}

// checkSeeds fails a fixed sample unless exactly the stored seeds are counted.
func (c tally) checkSeeds(t *testing.T, stored tally) {
	t.Helper()
	if diff := cmp.Diff(stored, c, cmp.AllowUnexported(tally{}), cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("remove the seeds that are repaired (-), and repair those that are new (+):\n%s", diff)
	}
}

// explore plays sequences, and reports each sort of violation once, with its shortest sequence. A known one is only
// counted, unless -only selects it.
func explore(t *testing.T, all []uint64, planOf func(uint64) plan, counts func(violation) bool) tally {
	before := debug.SetGCPercent(1000) // a sequence keeps little memory, so the collector would run all the time
	defer debug.SetGCPercent(before)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // only one goroutine has work at a time, and a change of the thread is slow
	seeds := map[string][]uint64{}
	examples := map[string]*world{}
	exempted := map[string]int{}
	counted := tally{known: map[string][]uint64{}}
	off := map[offReason]int{}
	for _, seed := range all {
		w := playPlan(t, planOf(seed))
		if *show != "" && len(all) == 1 && *only == "" {
			t.Logf("seed %d\n%s", seed, w.story(len(w.diary)))
		}
		if w.waitedForPerson {
			counted.waits = append(counted.waits, seed)
		}
		for reason := range w.offReasons {
			off[reason]++
		}
		for name := range w.exempted {
			exempted[name]++
		}
		for _, v := range w.violations {
			if v.isKnown() && *only == "" {
				counted.known[v.sort()] = append(counted.known[v.sort()], seed)
				continue
			}
			if !counts(v) {
				continue
			}
			t.Logf("seed %d: %s", seed, v.sort())
			seeds[v.sort()] = append(seeds[v.sort()], seed)
			if e := examples[v.sort()]; e == nil || len(w.events) < len(e.events) {
				examples[v.sort()] = w
			}
		}
	}
	for _, e := range exemptions() {
		t.Logf("%4d sequences with the exemption %q: %s", exempted[e.name], e.name, e.reason)
	}
	for _, reason := range []offReason{offCannotRun, offAnyway} {
		t.Logf("%4d sequences in which a guest stays off: %s", off[reason], reason)
	}
	for _, k := range knownViolations() {
		t.Logf("%4d sequences with the known violation %q: %s", len(counted.known[k.sort]), k.sort, k.effect)
	}
	t.Logf("%4d sequences in which nodes wait for a person", len(counted.waits))
	for i, sort := range slices.Sorted(maps.Keys(seeds)) {
		w := examples[sort]
		v, _ := w.violation(sort)
		story := "    " + v.text
		if i < *shrinks {
			story = shortestStory(t, w, sort)
		}
		t.Errorf("%s\n    in %d of %d sequences, first %v; make chaos PART=operations SEED=%d RUNS=1 ONLY='%s'\n%s",
			sort, len(seeds[sort]), len(all), seeds[sort][:min(len(seeds[sort]), 12)], w.seed, regexp.QuoteMeta(sort), story)
	}

	return counted
}

func shortestStory(t *testing.T, w *world, sort string) string {
	shrink(w.plan, func(p plan) bool {
		shorter := playPlan(t, p)
		_, fails := shorter.violation(sort)
		if fails {
			w = shorter
		}
		return fails
	})
	v, _ := w.violation(sort)
	return w.story(v.line)
}

func seedsFrom(first uint64, n int) (all []uint64) {
	for i := range uint64(n) {
		all = append(all, first+i)
	}
	return all
}

// TestChaos is the part of `make chaos` with the operations.
func TestChaos(t *testing.T) {
	if *runs == 0 {
		t.Skip("run it with: make chaos PART=operations SEED=1 RUNS=100")
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("-only: %v", err)
	}
	counted := explore(t, seedsFrom(*firstSeed, *runs), newPlan, func(v violation) bool { return wanted.MatchString(v.sort()) })
	if *only == "" {
		counted.checkRates(t, *runs)
	}
}

func TestASampleOfSequencesHasNoViolation(t *testing.T) {
	haveFoundFaults := []uint64{
		34, 35, 37, 38, 41, 150, 169, 170, 210, 278, 420, 663, 936, 1102, 1295, 1714, 1930, 1993,
		10328, 10671, 10702, 10817, 10941, 11118, 11138, 11205, 11436, 11765, 11888, 11934, 12209, 12395,
		13504, 13642, 13750, 13768, 40180, 50068, 50240, 60249, 60271, 700478,
		800031, 800243, 800340, 800513, 860188, 900058, 900106, 900639, 900982, 901135, 920659, 930687,
		930900, 941852, 951099, 951163, 960125, 961115, 970361, 970956, 971183, 981646, 990228, 991521, 991768,
		1300034, 1300592,
	}
	all := func(violation) bool { return true }
	if testkit.Quick(t) {
		explore(t, seedsFrom(1, 4), newPlan, all)
		return
	}
	lostTime := []uint64{94, 267, 273, 312, 412, 658, 1300435, 1300602, 1300622, 1300687, 1300782, 1300966, 1301113, 1301420, 1301552, 8700714, 8701648, 8701871}
	leftGuestsOff := []uint64{1300011, 1300090, 1300098, 1300792, 8700384, 8700593, 8701061}
	loseTheUPSNode := []uint64{292, 1300492, 1300720, 8700598, 8701813, 8710047}
	startedAStoppedGuest := []uint64{8711981}
	sample := slices.Concat(seedsFrom(1, 20), haveFoundFaults, lostTime, leftGuestsOff, loseTheUPSNode, startedAStoppedGuest)
	const idle, upsNodeIsBack = "idle: " + string(idleForCrash), "off with mains on: the UPS node is back"
	explore(t, sample, newPlanWithRoom, all).checkSeeds(t, tally{
		known: map[string][]uint64{
			idle:          {10328, 12209, 1301420, 8701648},
			upsNodeIsBack: {11138, 292},
		},
		waits: []uint64{11138, 8701871, 292, 1300492, 1300720, 8700598, 8710047},
	})

	// A restart of pmxcfs changes the course of a sequence, so that it can miss the fault that it has found.
	withoutRestarts := func(seed uint64) plan {
		p := newPlanWithRoom(seed)
		p.events = slices.DeleteFunc(p.events, func(e event) bool { return e.action == pmxcfsRestarts })
		return p
	}
	explore(t, haveFoundFaults, withoutRestarts, all).checkSeeds(t, tally{
		known: map[string][]uint64{idle: {10328, 12209}, upsNodeIsBack: {11138}},
		waits: []uint64{11138},
	})
}

// Without this, a seed would not show its violation again, and a sequence could not be shortened.
func TestASeedHasTheSameCourseInEachRun(t *testing.T) {
	testkit.Slow(t)
	course := func(seed uint64) []string {
		ofProcess := func(line string) bool { return strings.Contains(line, "[") } // their texts have random IDs
		return slices.DeleteFunc(playPlan(t, newPlan(seed)).diary, ofProcess)
	}
	for _, seed := range []uint64{6, 16} {
		if diff := cmp.Diff(course(seed), course(seed)); diff != "" {
			t.Errorf("seed %d (-first +second):\n%s", seed, diff)
		}
	}
}

func TestShrinkKeepsOnlyWhatIsNeeded(t *testing.T) {
	p := newPlan(1)
	p.events = []event{{action: "backup"}, {action: "ctrl-c"}, {action: "power-cut"}}
	guest := p.shape.guests[1]
	got := shrink(p, func(q plan) bool {
		return slices.Contains(q.events, p.events[1]) && slices.Contains(q.shape.guests, guest)
	})
	if !slices.Equal(got.events, p.events[1:2]) || !slices.Equal(got.shape.guests, []guestShape{guest}) {
		t.Errorf("the plan is\n%s", got)
	}
}

// The node with the guest crashes as the shutdown begins, and boots before Ceph works.
func TestTheStartTriesTheGuestsOfANodeThatHasMissedTheShutdown(t *testing.T) {
	w := playPlan(t, newPlan(931447))
	_, late := w.violation("late: start")
	if late || slices.ContainsFunc(w.guestsOff(), func(g *guest) bool { return g.onBoot || g.ha || g.ofQuorate }) {
		t.Errorf("a guest is late or off:\n%s", w.story(len(w.diary)))
	}
}

// HA stays armed in a shutdown without quorum, and uses up its tries while Ceph has no monitors.
func TestTheStartEndsAnHAErrorWhenTheStorageWorks(t *testing.T) {
	explore(t, []uint64{941467}, newPlan, func(v violation) bool { return v.check != "idle" })
}

// A rolling update stops vm:100 for a reboot, and the power fails while it stops the next guest. HA ignores vm:100 after the start too.
func TestAnUpdateStartsTheGuestThatItStoppedBeforeAPowerCut(t *testing.T) {
	testkit.Slow(t)
	p := newPlanWithRoom(7200177)
	p.shape.guests[2].passthrough = true
	p.events[0].at += 10 * time.Second
	w := playPlan(t, p)
	story := w.story(len(w.diary))
	_, afterStart, _ := strings.Cut(story, "runs again")
	if !strings.Contains(afterStart, "let HA manage vm:100") || len(w.guestsOff()) > 0 {
		t.Errorf("the update does not start the guest:\n%s", story)
	}
	if !strings.Contains(afterStart, "! vm:100 (guest100) does not run on pve2, and waits for the end") || len(w.violations) > 0 {
		t.Errorf("the start does not name the guest, or the sequence has a violation:\n%s", story)
	}
}

func TestNoGuestIsLostOrForgotten(t *testing.T) {
	testkit.Slow(t)
	for name, p := range map[string]plan{
		"a guest cannot start after a shutdown, and the next operation succeeds":  newPlan(5148),
		"a second shutdown comes while the scripts of the nodes start the guests": newPlan(8730278),
		"a shutdown begins on the node of the UPS as an update reboots it":        newPlanWithRoom(7200177),
	} {
		if w := playPlan(t, p); len(w.violations) > 0 {
			t.Errorf("%s:\n%s", name, w.story(len(w.diary)))
		}
	}
}
