package chaos

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// tokenRowLasts is longer than the delay of each alert in the table.
	tokenRowLasts = 22 * time.Minute
	// tokenAftermath is the time after the repair in which the alerts must end. The exporter asks a quorum device that hung again
	// only after 15 minutes.
	tokenAftermath = 17 * time.Minute
	// endLag is the time for which an alert may outlast its problem on the page: it bridges gaps in the data.
	endLag = 4 * time.Minute
)

const unexpectedBoot = "NodeRebootedUnexpectedly"

// TestSingleFaultsWithAToken plays each row of the table as the README sets Quorate up.
func TestSingleFaultsWithAToken(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := coreAloneBundle(t)
	for _, row := range singleFaults() {
		t.Run(row.name(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { playTokenRow(t, b, row) })
		})
	}
}

// A tokenRow is a row that is played with a token.
type tokenRow struct {
	*tokenRun
	row  singleFault
	want tokenResult

	wasReset bool // the faulty node went off without a shutdown

	troubledSince time.Duration // the page has said NOT HEALTHY since then, and no alert was pending or firing
	calmSince     time.Duration // it has said a plain "healthy" since then, while an alert fired
}

// startTokenRow plans the fault of a row, and starts the exporter.
func startTokenRow(t *testing.T, b *bundle, row singleFault) *tokenRow {
	time.Sleep(time.Until(epoch()))
	w := newWorld(row.cluster.shape(outsidePlain), 2)
	row.cluster.populate(w)
	w.after(warmUp, func() { row.begin(w) })
	return &tokenRow{tokenRun: startTokenRun(t, b, w, nil), row: row, want: row.withToken()}
}

func playTokenRow(t *testing.T, b *bundle, row singleFault) {
	r := startTokenRow(t, b, row)
	w := r.world
	repairAt := warmUp + row.onset + tokenRowLasts
	w.after(repairAt+tick, w.repairRow)
	defer func() { t.Log(r.story()) }()

	r.play(repairAt+tokenAftermath, r.stepWorld, func() {
		if w.now%time.Minute == 0 {
			r.compareWithPage(w.now <= repairAt)
		}
		if w.now == repairAt.Truncate(usualInterval) {
			r.checkAlerts()
			r.checkSeverity()
			r.guestViews().wantAgreement(t)
		}
	})
	r.checkEnds(repairAt)
}

func (r *tokenRow) stepWorld() {
	r.world.step()
	r.stepJournals(2)

	n := r.faultyNode()
	r.wasReset = r.wasReset || !n.on && !n.planned
}

// checkAlerts checks that exactly the alerts of the row have fired, in time and for their subjects.
func (r *tokenRow) checkAlerts() {
	for _, want := range r.want.alerts {
		fired := where(r.fired, func(a *tokenAlert) bool { return a.name == want.name && a.severity == want.severity })
		times := 1
		if want.isOfEachNode {
			times = len(r.nodes)
		}
		if len(fired) != times {
			r.t.Errorf("%s (%s) fires %d times, want %d", want.name, want.severity, len(fired), times)
			continue
		}

		if delay := fired[0].at - warmUp - r.row.onset; delay > want.within {
			r.t.Errorf("%s fires after %s, want at most %s", want.name, delay, want.within)
		}
		if len(want.names) > 0 && !fired[0].hasValue(want.names[0]) {
			r.t.Errorf("%s is not about %s", fired[0].subject(), want.names[0])
		}
	}

	for _, a := range r.fired {
		if a.name != unexpectedBoot && !slices.ContainsFunc(r.want.alerts, func(want wantedAlert) bool { return want.name == a.name }) {
			r.t.Errorf("%s fires, which the row does not list", a.subject())
		}
	}
}

// checkSeverity checks that a guest that is off or hangs has a critical alert, and that planned work has none.
func (r *tokenRow) checkSeverity() {
	isPaging := slices.ContainsFunc(r.firing(), (*tokenAlert).isCritical)
	if r.row.leavesGuestOff() && !isPaging && r.want.limit != bootIsUnseen {
		r.t.Error("a guest stays off or hangs without a critical alert")
	}
	if r.row.isPlanned && len(r.fired) > 0 {
		r.t.Errorf("planned work fires %s", r.fired[0].subject())
	}
}

// checkEnds checks that the repair has ended each alert and begun none, except the warning about a boot.
func (r *tokenRow) checkEnds(repairAt time.Duration) {
	boots := where(r.fired, func(a *tokenAlert) bool { return a.name == unexpectedBoot })
	if (len(boots) == 1) != r.wasReset || len(boots) > 1 {
		r.t.Errorf("%s fires %d times; the node was reset: %t", unexpectedBoot, len(boots), r.wasReset)
	}

	for _, a := range where(r.fired, func(a *tokenAlert) bool { return a.name != unexpectedBoot }) {
		if a.endedAt == 0 || a.at > repairAt {
			r.t.Errorf("%s fires after the repair", a.subject())
		}
	}
}

// compareWithPage checks that the page and the core agree. While the fault lasts, an alert must not fire beside a plain "healthy" at all.
func (r *tokenRow) compareWithPage(faultLasts bool) {
	headline, head := r.page()
	r.troubledSince = r.sinceIf(headline == "NOT HEALTHY" && len(r.active) == 0, r.troubledSince)
	r.calmSince = r.sinceIf(headline == "healthy" && len(r.firing()) > 0, r.calmSince)

	// Maintenance mode is a state that a person has chosen. The page shows it, so that the person ends it.
	isChosen := r.faultyNode().maintenance
	if r.troubledSince > 0 && r.now-r.troubledSince >= problemLasts && !isChosen {
		r.t.Errorf("at %s, no alert is pending or firing, but the page says: %s", r.now, head)
	}

	if r.calmSince > 0 && (faultLasts && r.row.leavesGuestOff() || r.now-r.calmSince >= endLag) {
		r.t.Errorf("at %s, the page says healthy while %s fires", r.now, r.firing()[0].subject())
	}
}

// sinceIf returns the start of a state that holds now, and 0 for one that does not.
func (r *tokenRun) sinceIf(holds bool, since time.Duration) time.Duration {
	switch {
	case !holds:
		return 0
	case since == 0:
		return r.now
	}
	return since
}
