package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	tokenSequences = 30 // unless -runs has another number
	// outageLimit is the longest time of an outage without a critical alert. A lost storage needs the longest.
	outageLimit = 10 * time.Minute
	// alertLag is the time after the end of a trouble in which its alert can still begin to fire.
	alertLag = 2 * time.Minute
	// holdsFor is the time for which some alerts must outlast the loss of their data.
	holdsFor = 30 * time.Minute
)

// isOutage returns whether guests are off or hang because of a trouble.
func (t *trouble) isOutage() bool {
	return t.kind.in(allOff, quorumLost, guestLost, guestOff, guestHalted, dataBlocked, monsLost, haError, recoveryStuck, notRecovered,
		storageAway, cephPaused, osdFull)
}

// coreReasons returns the troubles that make a critical alert of the core true. The core has one alert where the full set has several.
func coreReasons(alert string) []kind {
	more := map[string][]kind{
		"GuestStorageLost": {monsLost, cephSwitchDown},
		"CephHealthError":  {osdFull, poolFull, monDiskFull, pgsDamaged, repairFailed, unfound},
		"HAManagerDead":    {noMaster},
		"HAFailoverFailed": {haError, recoveryStuck, notRecovered},
	}
	return slices.Concat(claims[alert].kinds, more[alert])
}

// TestRandomFaultsWithAToken plays the sequences of the first seeds as the README sets Quorate up.
func TestRandomFaultsWithAToken(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	b := coreAloneBundle(t)
	for seed := *firstSeed; seed < *firstSeed+uint64(cmp.Or(*runs, tokenSequences)); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { playTokenSequence(t, b, newPlan(seed)) })
		})
	}
}

// A tokenSequence is a plan that is played with a token.
type tokenSequence struct {
	*tokenRun
	truth    *truth
	pagedAt  time.Duration     // the last time at which a critical alert fired
	reported map[*trouble]bool // silent outages
	calmAt   time.Duration     // the last time at which the cluster had quorum and its monitors
}

func playTokenSequence(t *testing.T, b *bundle, p plan) {
	time.Sleep(time.Until(epoch()))
	w := newWorld(p.shape, p.seed)
	s := &tokenSequence{tokenRun: startTokenRun(t, b, w, nil), truth: newTruth(w), reported: map[*trouble]bool{}}
	defer func() { t.Log(s.story()) }()

	events := p.events
	step := func() {
		for ; len(events) > 0 && events[0].at <= w.now; events = events[1:] {
			w.begin(events[0])
		}
		w.step()
		w.stepJournals(p.seed)
		s.truth.observe()
	}
	s.play(p.end(), step, func() {
		s.checkOutages()
		s.checkNewAlerts()
		s.checkEnds()
	})
}

func (s *tokenSequence) checkOutages() {
	if slices.ContainsFunc(s.firing(), (*tokenAlert).isCritical) {
		s.pagedAt = s.now
	}

	for _, one := range s.truth.open {
		if one.isOutage() && s.now-max(one.since, s.pagedAt) >= outageLimit && !s.reported[one] {
			s.reported[one] = true
			s.t.Errorf("at %s, no critical alert fires for: %s", s.now, one)
		}
	}
}

// isAbout returns whether a trouble is of a kind that an alert claims, and of its node, guest or daemon.
func (a *tokenAlert) isAbout(one *trouble) bool {
	label := claims[a.name].label
	fits := one.label(label) == "" || !a.labels.Has(label) || one.label(label) == a.labels.Get(label)
	return fits && one.kind.in(coreReasons(a.name)...)
}

// checkNewAlerts checks that each critical alert that begins now has a reason.
func (s *tokenSequence) checkNewAlerts() {
	for _, a := range where(s.fired, func(a *tokenAlert) bool { return a.at == s.now && a.isCritical() }) {
		if !slices.ContainsFunc(s.truth.all, func(one *trouble) bool { return a.isAbout(one) && s.now-one.until <= alertLag }) {
			s.t.Errorf("at %s, %s fires without a reason", s.now, a.subject())
		}
	}
}

// checkEnds checks that no main alert ends while the trouble for which it has fired lasts. The text of GuestDown says that it can end
// with the node of its guest.
func (s *tokenSequence) checkEnds() {
	if !slices.ContainsFunc(s.truth.open, func(one *trouble) bool { return one.kind.in(allOff, quorumLost, monsLost, noManager) }) {
		s.calmAt = s.now
	}

	// A user's request ends an alert at once, and HA follows it in its next round. So look at the ends of the last scrape.
	ended := s.now - usualInterval
	held := []string{"NodeDown", "HAFailoverFailed", "GuestDown", "CephOSDDown", "CephPGsDegraded"}
	for _, a := range where(s.fired, func(a *tokenAlert) bool { return a.endedAt == ended && ended > 0 && slices.Contains(held, a.name) }) {
		for _, one := range where(s.truth.open, func(one *trouble) bool { return a.isAbout(one) && one.since < a.at }) {
			hasLostNode := a.name == "GuestDown" && !one.guest.node.reachable()
			if s.now-s.calmAt < holdsFor && !hasLostNode {
				s.t.Errorf("at %s, %s ends despite: %s", s.now, a.subject(), one)
			}
		}
	}
}
