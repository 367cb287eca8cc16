package chaos

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/test/sites"
)

const (
	// exporterAway is the gap that the core promises to bridge.
	exporterAway = time.Minute
	// restartWatched is longer than the time for which an expression of the core keeps the last value of a lasting fault.
	restartWatched = 40 * time.Minute
	// restartFiresWithin is the time from the fault in which its alerts must fire.
	restartFiresWithin = 90 * time.Minute
	// restartEndsWithin is the time from the repair in which they must end, without their keep_firing_for. It is too short for an
	// end by missing data.
	restartEndsWithin = 10 * time.Minute
	// restartStaysEnded is longer than a new exporter needs to find a fault again.
	restartStaysEnded = 3 * time.Minute
)

// A restartCase is one or more faults that do not disturb each other, and the alerts that they fire.
type restartCase struct {
	name         string
	cluster      rowCluster
	site         func() sites.Site // if it is set, the cluster is that of its ordinary week, without the work
	hasThinPools bool              // the storage local is of the type lvmthin, so a token reads the thin pools

	// An alert is its name, and values of its labels if the case fires it for several objects, such as "VMStoppedByError 101".
	alerts      []string
	onlyPackage []string
	onlyToken   []string

	before func(*restartRun) // before the exporters start; it can be nil
	begin  func(*restartRun) // after the warm-up; it can be nil
	repair func(*restartRun) // what repairAll does not do; it can be nil

	// slowReads are the paths of the requests to pvedaemon that show the faults to a token, at most one for each node.
	slowReads []string

	unscraped  time.Duration // after begin, for a fault that needs days. The exporters run, but Prometheus does not
	readAfter  time.Duration // the same after the repair, for a fact that a token reads seldom
	lasts      time.Duration // replaces restartWatched for an event whose alert ends by itself
	endsWithin time.Duration // replaces restartEndsWithin
	needsState bool          // an alert ends without the saved state, so each sample has the case
}

func (c restartCase) alertsOf(w way) []string {
	if w == tokenWay {
		return slices.Concat(c.alerts, c.onlyToken)
	}
	return slices.Concat(c.alerts, c.onlyPackage)
}

func alertNameOf(alert string) string { return strings.Fields(alert)[0] }

// run plays the case in each way that has alerts.
func (c restartCase) run(t *testing.T, b *bundle) {
	for _, w := range []way{tokenWay, packageWay} {
		if len(c.alertsOf(w)) == 0 {
			continue
		}

		play := func(name string, check func(*restartRun)) {
			t.Run(string(w)+"/"+name, func(t *testing.T) {
				c.play(t, b, w, func(r *restartRun) {
					r.playUntilAllFire()
					check(r)
				})
			})
		}
		play("lasts", (*restartRun).checkAlertsLast)
		if c.lasts == 0 {
			play("is repaired meanwhile", (*restartRun).checkRepairWhileAway)
		}
	}
}

// play starts the exporters of one way, and calls check in simulated time.
func (c restartCase) play(t *testing.T, b *bundle, w way, check func(*restartRun)) {
	synctest.Test(t, func(t *testing.T) {
		r := c.start(t, b, w)
		defer func() { t.Log(r.alerts.story()) }()
		check(r)
	})
}

// A restartRun is a case that is played in one way. It must run in a bubble of testing/synctest.
type restartRun struct {
	t   *testing.T
	c   restartCase
	way way
	*world
	week *week // nil without a site

	wanted      []string
	rules       []*coreRule // all of the core
	exporters   restartExporters
	alerts      *coreStates // evaluates the rules of the wanted alerts
	next        time.Duration
	isUnscraped bool
	nextScrape  time.Duration // until then, the rules are evaluated on the last scrape

	settings normal.Settings // of the alerts file on the nodes
	fullSet  *prometheus     // evaluates the full set on the same scrapes; it can be nil

	lost     lostAnswers
	headroom headroom
	saveErr  error // of each write to the state directory

	backupServer *backupServer // nil unless the case adds one
}

func (c restartCase) start(t *testing.T, b *bundle, w way) *restartRun {
	time.Sleep(time.Until(epoch()))
	r := &restartRun{t: t, c: c, way: w, wanted: c.alertsOf(w)}

	var s *sequence
	if c.site != nil {
		r.week = newWeek(b, c.site(), outsidePlain, 2, options{})
		s = r.week.sequence
	} else {
		s = newSequence(b, plan{seed: 2, shape: c.cluster.shape(outsidePlain)}, options{prepare: c.cluster.populate})
	}
	r.world = s.world
	if c.before != nil {
		c.before(r)
	}

	if w == tokenWay {
		r.startWithToken(b)
	} else {
		r.startWithPackage(b, s)
	}
	r.rules = r.alerts.core.rules
	r.watch()
	return r
}

// watch selects the rules that are evaluated: those of the wanted alerts, and of some others. It must come before the first scrape.
func (r *restartRun) watch(others ...string) {
	r.alerts.core.rules = where(r.rules, func(rule *coreRule) bool {
		return slices.ContainsFunc(slices.Concat(r.wanted, others), func(alert string) bool { return alertNameOf(alert) == rule.Alert })
	})
}

// playUntil plays until isDone returns true after an evaluation of the core. It returns false if that has not happened within a time.
func (r *restartRun) playUntil(limit time.Duration, isDone func() bool) bool {
	for end := r.now + limit; r.next <= end; {
		now := r.next
		r.next += tick
		time.Sleep(time.Until(r.origin.Add(now)))
		r.exporters.step(func() {
			r.now = now
			r.world.step()
			if r.week != nil {
				r.week.replicate()
			}
			r.stepJournals(2)
		})

		if now%usualInterval == 0 && !r.isUnscraped {
			if now >= r.nextScrape {
				r.exporters.scrape()
			}
			r.alerts.evaluate()
			if isDone() {
				return true
			}
		}
		if r.fullSet != nil && !r.isUnscraped {
			if err := r.fullSet.evaluateGroups(r.t.Context(), now); err != nil {
				r.t.Fatal(err)
			}
		}
	}
	return false
}

func (r *restartRun) playFor(d time.Duration) { r.playUntil(d, func() bool { return false }) }

func (r *restartRun) playUnscraped(d time.Duration) {
	r.isUnscraped = true
	r.playFor(d)
	r.isUnscraped = false
}

func (r *restartRun) playUntilAllFire() {
	r.playFor(warmUp)
	r.after(tick, r.begin)
	r.playUnscraped(r.c.unscraped)
	r.wantFiring(r.wanted, restartFiresWithin)
}

func (r *restartRun) begin() {
	if r.c.begin != nil {
		r.c.begin(r)
	}
}

// missing returns those of some alerts that do not fire.
func (r *restartRun) missing(alerts []string) []string {
	return where(alerts, func(alert string) bool { return !slices.ContainsFunc(r.alerts.firing(), isAlert(alert)) })
}

// wantFiring plays until some alerts fire, and ends the test if they do not within a time.
func (r *restartRun) wantFiring(alerts []string, limit time.Duration) {
	if !r.playUntil(limit, func() bool { return r.missing(alerts) == nil }) {
		r.t.Fatalf("%q do not fire within %s", r.missing(alerts), limit)
	}
}

// isAlert returns whether an alert of the core is one of a case.
func isAlert(alert string) func(*tokenAlert) bool {
	words := strings.Fields(alert)
	return func(a *tokenAlert) bool {
		return a.name == words[0] && !slices.ContainsFunc(words[1:], func(value string) bool { return !a.hasValue(value) })
	}
}

// restart lets the exporters miss the scrapes of exporterAway.
func (r *restartRun) restart() {
	r.note("the exporters stop")
	r.exporters.stop()
	r.playFor(exporterAway)
	r.note("the exporters start")
	r.exporters.start()
}

func (r *restartRun) checkAlertsLast() {
	firing := r.alerts.firing()
	r.restart()
	r.wantLasting(firing)

	r.after(tick, r.repairAll)
	r.checkAlertsEnd()
}

// wantLasting plays on, and checks that some alerts stay true.
func (r *restartRun) wantLasting(firing []*tokenAlert) {
	r.playFor(cmp.Or(r.c.lasts, restartWatched))
	for _, a := range firing {
		switch {
		case a.endedAt > 0:
			r.t.Errorf("%s ends at %s, although its fault lasts", a.subject(), a.endedAt)
		case r.now-a.lastSeenAt > usualInterval:
			r.t.Errorf("%s fires only because of its keep_firing_for, since %s", a.subject(), a.lastSeenAt)
		}
	}
}

func (r *restartRun) checkRepairWhileAway() {
	r.after(2*tick, r.repairAll)
	r.restart()
	r.checkAlertsEnd()
}

// checkAlertsEnd checks that all alerts end, and that none is pending again soon.
func (r *restartRun) checkAlertsEnd() {
	if r.way == tokenWay {
		r.playUnscraped(r.c.readAfter)
	}

	limit := cmp.Or(r.c.endsWithin, restartEndsWithin)
	repairedAt, activeAt := r.now, r.now
	haveEnded := r.playUntil(limit+time.Hour, func() bool {
		for _, a := range r.alerts.active {
			activeAt = r.now
			if a.lastSeenAt > repairedAt+limit+endDelayOf(a.name) {
				r.t.Fatalf("%s is still true %s after the repair", a.subject(), limit)
			}
		}
		return r.now-activeAt >= restartStaysEnded
	})
	if !haveEnded {
		r.t.Error("an alert is kept for more than an hour after the repair")
	}
}

// endDelayOf returns for how long the expression of a warning stays true, so that a value near its limit is one alert.
func endDelayOf(alert string) time.Duration {
	switch alert {
	case "NodeMemoryLow", "ContainerMemoryLow", "ContainerDiskNearFull", "CephPoolNearFull", "ThinPoolMetadataNearFull", "GuestNotBackedUp":
		return 30 * time.Minute
	}
	return 0
}

// repairAll ends the faults that the world knows.
func (r *restartRun) repairAll() {
	r.note("all is repaired")
	r.headroom = headroom{}
	r.saveErr = nil
	r.conditions = where(r.conditions, func(s subject) bool { return s.kind.in(migrationFailed, migrationPaused) }) // these end by themselves
	for _, n := range r.nodes {
		n.linkOff = false
		n.unpowered = false
		if !n.on {
			r.boot(n)
		}
	}

	if r.week == nil {
		r.repairRow()
	}
	if r.c.repair != nil {
		r.c.repair(r)
	}
}

// beginCondition begins a condition that lasts until repairAll.
func (r *restartRun) beginCondition(s subject) {
	r.note("%s", s)
	r.conditions = append(r.conditions, s)
	r.changes++
}
