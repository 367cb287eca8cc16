package chaos

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A bothCase is an event that is played twice with the core: with the package on each node, and with a token.
type bothCase struct {
	name    string
	cluster rowCluster
	before  func(*world) // before the exporters start; it can be nil
	begin   func(*world) // after the warm-up; it can be nil
	lasts   time.Duration

	// restartsAt is the time after begin at which all exporters are back from a restart, or 0. That with a token loses its state.
	restartsAt time.Duration

	want        []string // the alerts of both ways
	onlyPackage []string
	onlyToken   []string
	because     string // why the two ways differ
}

// restartTime is how long the exporters of a bothCase are down.
const restartTime = 2 * usualInterval

func playBothWays(t *testing.T, cases []bothCase) {
	testkit.Slow(t)
	b := coreAloneBundle(t)
	for _, c := range cases {
		if differs := c.onlyPackage != nil || c.onlyToken != nil; differs != (c.because != "") {
			t.Errorf("%s: a case needs a reason if the two ways differ, and only then", c.name)
		}

		t.Run(c.name+" with the package", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { c.playWithPackage(t, b) }) })
		t.Run(c.name+" with a token", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { c.playWithToken(t, b) }) })
	}
}

func (c bothCase) prepare(w *world) {
	c.cluster.populate(w)
	if c.before != nil {
		c.before(w)
	}
	if c.begin != nil {
		w.after(warmUp, func() { c.begin(w) })
	}
}

func (c bothCase) playWithPackage(t *testing.T, b *bundle) {
	time.Sleep(time.Until(epoch()))
	end := warmUp + c.lasts
	p := plan{seed: 2, shape: c.cluster.shape(outsidePlain), aftermath: end}
	s := newSequence(b, p, options{prepare: c.prepare, equip: c.cluster.equip, skipViews: true, core: true, until: end})
	if w := s.world; c.restartsAt > 0 {
		w.after(warmUp+c.restartsAt-restartTime, func() { w.setExportersOff(true) })
		w.after(warmUp+c.restartsAt, func() { w.setExportersOff(false) })
	}

	if err := s.play(t.Context(), s.stepMonitors); err != nil {
		t.Fatal(err)
	}
	checkFired(t, s.coreAlerts, slices.Concat(c.want, c.onlyPackage), s.diary(end))
}

func (w *world) setExportersOff(off bool) {
	for _, n := range w.nodes {
		n.exporterOff = off
	}
}

func (c bothCase) playWithToken(t *testing.T, b *bundle) {
	time.Sleep(time.Until(epoch()))
	w := newWorld(c.cluster.shape(outsidePlain), 2)
	c.prepare(w)

	r := startTokenRun(t, b, w, nil)
	step := func() {
		w.step()
		w.stepJournals(2)
	}
	r.play(warmUp+c.lasts, step, func() {
		if c.restartsAt > 0 && r.now == warmUp+c.restartsAt {
			r.restartExporter()
		}
	})

	var fired []coreAlert
	for _, a := range r.fired {
		fired = append(fired, a.coreAlert)
	}
	checkFired(t, fired, slices.Concat(c.want, c.onlyToken), r.story())
}

// checkFired compares alerts by their names and the labels that both ways have, such as "NodeDown pve2". Each boot counts once.
func checkFired(t *testing.T, fired []coreAlert, want []string, story string) {
	t.Helper()
	var got []string
	seen := map[string]bool{}
	for _, a := range fired {
		words := []string{a.name, a.labels.Get("node"), a.labels.Get("id"), a.labels.Get("vmid")}
		subject := strings.Join(where(words, func(word string) bool { return word != "" }), " ")
		if key := subject + " " + a.labels.Get("boot"); !seen[key] {
			seen[key] = true
			got = append(got, subject)
		}
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the core fires %q, want %q\n%s", fired, want, story)
	}
}
