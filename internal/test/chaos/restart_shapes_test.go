package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A faultShape is a course that real faults take, and for which each alert of the core must hold.
type faultShape struct {
	name    string
	cases   []shapeCase
	missing []missingCase // the alerts whose fault cannot take this course
	check   func(*restartRun, shapeCase)
}

func faultShapes() []faultShape {
	return []faultShape{
		{"it comes and goes", recurringCases(), alertsThatDoNotRecur(), (*restartRun).checkRecurringFault},
		{"it gets worse", worseningCases(), alertsThatDoNotWorsen(), (*restartRun).checkWorseningFault},
		{"two events between two readings", unseenCases(), nil, (*restartRun).checkUnseenEvents},
		{"one answer is lost", lostAnswerCases(), nil, (*restartRun).checkLostAnswers},
		{"the data has a gap", gapCases(), nil, (*restartRun).checkGaps},
	}
}

// A shapeCase is a restartCase with what its shape needs.
type shapeCase struct {
	restartCase
	isInCI bool

	present time.Duration // replaces usuallyPresent for a fault that comes and goes
	delay   time.Duration // replaces recurringDelay
	// standsFor are the alerts whose fault the case has, if another alert reports it in this shape.
	standsFor []string

	then       func(*restartRun) // what happens when the alerts fire
	thenAlerts []string          // what must fire after that, in each way that has alerts
}

func TestEachAlertOfTheCoreHoldsInEachShape(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()

	b := coreAloneBundle(t)
	for _, s := range faultShapes() {
		t.Run(s.name, func(t *testing.T) {
			for _, c := range where(s.cases, func(c shapeCase) bool { return c.isInCI || testkit.InReleaseCheck() }) {
				t.Run(c.name, func(t *testing.T) { s.run(t, b, c) })
			}
		})
	}
}

// run plays a case in each way that has alerts.
func (s faultShape) run(t *testing.T, b *bundle, c shapeCase) {
	for _, w := range []way{tokenWay, packageWay} {
		if len(c.alertsOf(w)) == 0 {
			continue
		}
		t.Run(string(w), func(t *testing.T) {
			c.play(t, b, w, func(r *restartRun) {
				r.watch(c.thenAlerts...)
				s.check(r, c)
			})
		})
	}
}

func TestEachAlertOfTheCoreHasACaseInEachShape(t *testing.T) {
	for _, s := range faultShapes() {
		t.Run(s.name, func(t *testing.T) {
			for _, w := range []way{tokenWay, packageWay} {
				var played []string
				for _, c := range where(s.cases, func(c shapeCase) bool { return len(c.alertsOf(w)) > 0 }) {
					played = slices.Concat(played, c.alertsOf(w), c.standsFor, c.thenAlerts)
				}
				wantCaseOrReason(t, w, played, slices.Concat(alertsWithoutCases(), s.missing))
			}
		})
	}
}
