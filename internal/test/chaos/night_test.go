package chaos

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A night has faults in a rowCluster. In the morning, the page alone must say which guests were off, and for how long.
type night struct {
	name    string
	cluster rowCluster
	prepare func(*world) // can be nil
	begin   func(*world)
	lasts   time.Duration
	// blind is a time after the begin in which no exporter runs. It is played only with a token.
	blind span

	want        []string // the lines about guests with the core, in alphabetical order
	withFullSet []string // the lines with the full set; nil if the night is not played with it
}

func nights() []night {
	const minute = time.Minute
	crashesAfterStart := func(w *world) {
		g := w.plainGuest()
		w.cutPower(w.faultyNode(), 2*minute)
		w.when(func() bool { return g.running }, func() { w.after(70*time.Second, func() { w.endProcess(g, false) }) })
	}

	return []night{
		{
			name: "a lost node, a failed failover and a crash",
			prepare: func(w *world) {
				rowCluster{}.addGuest(w, w.faultyNode(), true)
				rowCluster{}.addGuest(w, w.nodes[2], false)
			},
			begin: func(w *world) {
				failing, crashing := w.guests[3], w.guests[4]
				failing.broken = true
				w.cutPower(w.faultyNode(), 10*minute)
				w.after(17*minute, func() {
					failing.broken = false
					w.startByHand(failing)
				})
				w.after(22*minute, func() { w.endProcess(crashing, false) })
				w.after(29*minute, func() { w.startByHand(crashing) })
			},
			lasts: 33 * minute,
			want: []string{
				"guests off or unreachable with pve2: vm:100 (srv-aa); started again on pve3",
				"guests off or unreachable with pve2: vm:101 (srv-ab); started again on pve2",
				"guests off or unreachable with pve2: vm:103 (srv-ad); the failover failed; started again on pve3",
				"vm:104 (srv-ae) on pve3 ended without a task, as in a crash; started again on pve3",
			},
			withFullSet: []string{
				"HA moved vm:103 (srv-ad) away from pve2, but the start failed or was late",
				"HA restarted vm:100 (srv-aa) on pve3",
				"guests off: vm:100 (srv-aa) (under HA)",
				"guests off: vm:101 (srv-ab) (not under HA)",
				"guests off: vm:103 (srv-ad) (under HA)",
				"vm:103 (srv-ad) ran again on pve3",
				"vm:104 (srv-ae) on pve3 did not run, and no task had stopped it",
			},
		},
		{
			name:  "a crash 70 s after the return of the node",
			begin: crashesAfterStart,
			lasts: 12 * minute,
			want: []string{
				"guests off or unreachable with pve2: vm:100 (srv-aa); started again on pve3",
				"guests off or unreachable with pve2: vm:101 (srv-ab); started again on pve2",
				"vm:101 (srv-ab) on pve2 ended without a task, as in a crash",
			},
			withFullSet: []string{
				"HA restarted vm:100 (srv-aa) on pve3",
				"guests off: vm:100 (srv-aa) (under HA)",
				"guests off: vm:101 (srv-ab) (not under HA)",
				"vm:101 (srv-ab) on pve2 did not run",
			},
		},
		{
			name:    "a reset that is over in 45 s",
			cluster: rowCluster{quickBoot: true},
			begin:   func(w *world) { w.cutPower(w.faultyNode(), tick) },
			lasts:   6 * minute,
			want:    []string{"guests off or unreachable with pve2: vm:100 (srv-aa), vm:101 (srv-ab); started again on pve2"},
		},
		{
			name: "all nodes lose power",
			begin: func(w *world) {
				for _, n := range w.nodes {
					w.cutPower(n, 5*minute)
				}
			},
			lasts: 14 * minute,
			want: []string{
				"guests off with pve1, for all or a part of this time: vm:102 (srv-ac); started again on pve1",
				"guests off with pve2, for all or a part of this time: vm:100 (srv-aa), vm:101 (srv-ab); started again on pve2",
			},
		},
		{
			name:    "the node is cut off, and its guests keep running",
			cluster: rowCluster{withoutHA: true},
			begin:   func(w *world) { w.cutOffNode(event{pick: w.faultyNode().id - 1, lasts: 7 * minute}) },
			lasts:   12 * minute,
			want:    []string{"guests that kept running while pve2 was not in the cluster: vm:100 (srv-aa), vm:101 (srv-ab)"},
		},
		{
			name:    "a reboot, and a stop by a task",
			prepare: func(w *world) { rowCluster{}.addGuest(w, w.nodes[2], false) },
			begin: func(w *world) {
				w.stopByHand(w.guests[3])
				w.after(minute, w.rebootFaultyNode)
			},
			lasts: 12 * minute,
			want:  []string{"guests off after the shutdown of pve2: vm:100 (srv-aa), vm:101 (srv-ab); started again on pve2"},
		},
		{
			name:    "the quorum is lost while a guest is off",
			cluster: rowCluster{withoutHA: true},
			begin: func(w *world) {
				w.endProcess(w.plainGuest(), false)
				w.after(3*minute, func() {
					w.cutOffNode(event{pick: 0, lasts: 5 * minute})
					w.cutOffNode(event{pick: 1, lasts: 5 * minute})
				})
			},
			lasts: 12 * minute,
			want:  []string{"vm:101 (srv-ab) on pve2 ended without a task, as in a crash"},
		},
		{
			name: "a guest starts again while no exporter runs",
			begin: func(w *world) {
				w.endProcess(w.plainGuest(), false)
				w.after(8*minute, func() { w.startByHand(w.plainGuest()) })
			},
			blind: span{3 * minute, 12 * minute},
			lasts: 15 * minute,
			want:  []string{"vm:101 (srv-ab) on pve2 ended without a task, as in a crash; started again on pve2"},
		},
		{
			name:  "a VM is halted by an I/O error",
			begin: func(w *world) { w.halt(event{lasts: 5 * minute}, w.plainGuest(), "io-error") },
			lasts: 9 * minute,
			want:  []string{"vm:101 (srv-ab) on pve2 hung, or was stopped by an error"},
		},
	}
}

func (n night) populate(w *world) {
	n.cluster.populate(w)
	if n.prepare != nil {
		n.prepare(w)
	}
	w.after(warmUp, func() { n.begin(w) })
}

func TestInTheMorningThePageHasTheOutageOfEachGuest(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	core, fullSet := coreAloneBundle(t), testBundle(t)

	for _, n := range nights() {
		play := func(name string, f func(*testing.T)) {
			t.Run(n.name+"/"+name, func(t *testing.T) { synctest.Test(t, f) })
		}
		play("token", func(t *testing.T) { n.playWithToken(t, core) })
		if n.blind == (span{}) {
			play("package", func(t *testing.T) { n.playWithPackage(t, core, outsidePlain) })
		}
		if n.withFullSet != nil {
			play("full set", func(t *testing.T) { n.playWithPackage(t, fullSet, outsideWithRelay) })
		}
	}
}

func (n night) playWithToken(t *testing.T, b *bundle) {
	time.Sleep(time.Until(epoch()))
	w := newWorld(n.cluster.shape(outsidePlain), 2)
	n.populate(w)
	facts := newTruth(w)
	r := startTokenRun(t, b, w, nil)
	prometheus := newOwnPrometheus(w, r.core)

	for now := time.Duration(0); now <= warmUp+n.lasts; now += tick {
		time.Sleep(time.Until(r.origin.Add(now)))
		r.api.step(func() {
			w.now = now
			w.step()
			w.stepJournals(2)
			facts.observe()
		})

		switch since := now - warmUp; {
		case now%usualInterval != 0:
		case since > n.blind.from && since < n.blind.to:
			for _, one := range r.target.last {
				r.engine.store.markStale(one, r.origin.Add(now).UnixMilli())
			}
		case since == n.blind.to && since > 0:
			r.restartExporter()
			r.scrape()
		default:
			r.scrape()
		}
	}

	config := server.Config{Scraper: r.exporter}
	prometheus.connect(&config, true)
	page := wholePage(t, config)
	n.check(t, page, facts, n.want)
	wantAllParts(t, page)
}

func (n night) playWithPackage(t *testing.T, b *bundle, rules setup) {
	time.Sleep(time.Until(epoch()))
	p := plan{seed: 2, shape: n.cluster.shape(rules), aftermath: warmUp + n.lasts}
	s := newSequence(b, p, options{prepare: n.populate, skipViews: true, core: rules == outsidePlain, until: warmUp + n.lasts})
	if err := s.run(t.Context()); err != nil {
		t.Fatal(err)
	}

	config := simulatedViews{s}.serverConfig(s.hostOf(s.world.nodes[0]))
	if rules != outsidePlain {
		n.check(t, wholePage(t, config), s.truth, n.withFullSet)
		return
	}

	newOwnPrometheus(s.world, s.monitors[0].coreWatch).connect(&config, false)
	page := wholePage(t, config)
	n.check(t, page, s.truth, n.want)
	wantAllParts(t, page)
}

// wantAllParts checks that a page with the core has a chart and the tab Alerts, and no value of another cluster or job.
func wantAllParts(t *testing.T, page string) {
	t.Helper()
	for _, want := range []string{"<polyline", "<b>25 %</b>", "No alert fires.", "Events of the last 24 hours", "only outages of nodes and guests"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(page, "<b>99 %</b>") {
		t.Error("a chart has the values of another cluster or job")
	}
}

// check compares the lines about guests with want, and their times with the model.
func (n night) check(t *testing.T, page string, facts *truth, want []string) {
	t.Helper()
	lines := historyLines(t, page)
	var got []string
	for _, l := range lines {
		t.Logf("%s %8s %s", l.clock, l.lasted, l.text)
		isAlertOrTask := strings.HasPrefix(l.text, "alert ") || strings.HasPrefix(l.text, "the start of ")
		if strings.Contains(l.text, "srv-") && !isAlertOrTask {
			got = append(got, l.text)
		}
	}
	slices.Sort(got)
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the lines about guests differ: %s", d)
	}

	for _, g := range facts.world.guests {
		shown := where(lines, func(l historyLine) bool {
			isOutage := l.lasted > 0 && !strings.HasPrefix(l.text, "alert ") && !strings.Contains(l.text, "kept running")
			return isOutage && strings.Contains(l.text, "("+g.name+")")
		})
		slices.SortStableFunc(shown, func(a, b historyLine) int { return strings.Compare(a.clock, b.clock) })

		outages := facts.outagesOf(g)
		if !g.wanted { // a task has stopped it
			outages = nil
		}
		if len(shown) != len(outages) {
			t.Errorf("%s was off %v, but the page has %v", g.name, outages, shown)
			continue
		}
		for i, off := range outages {
			wantTimes(t, facts.world, shown[i], off)
		}
	}
}

// outagesOf returns the times in which a guest did not work.
func (t *truth) outagesOf(g *guest) (all []span) {
	runs := t.states[subject{kind: guestRuns, guest: g}]
	for i, run := range runs {
		switch {
		case i+1 < len(runs):
			all = append(all, span{run.to + tick, runs[i+1].from})
		case run.to < t.world.now:
			all = append(all, span{run.to + tick, t.world.now})
		}
	}
	return all
}

func wantTimes(t *testing.T, w *world, shown historyLine, off span) {
	t.Helper()
	clock := func(at time.Duration) string { return w.origin.Add(at).Local().Format("15:04") }
	t.Logf("off at %s for %s; shown at %s for %s", clock(off.from), off.to-off.from, shown.clock, shown.lasted)

	beginsInTime := slices.Contains([]string{clock(off.from - usualInterval), clock(off.from), clock(off.from + historyLag)}, shown.clock)
	if !beginsInTime || (shown.lasted-(off.to-off.from)).Abs() > historyLag || shown.lasts != (off.to == w.now) {
		t.Errorf("the page has %+v, but the guest was off at %s for %s", shown, clock(off.from), off.to-off.from)
	}
}
