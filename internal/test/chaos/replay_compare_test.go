package chaos

import (
	"fmt"
	"slices"
	"time"
)

type firingDeviation string

const (
	firesWrongly firingDeviation = "fires, but must not"
	firesTooFew  firingDeviation = "is missing"
	firesAgain   firingDeviation = "ends and fires again"
	firesLate    firingDeviation = "fires or ends late"
	firesEarly   firingDeviation = "fires or ends early"
)

// A firingDifference is a way in which an engine deviates from another one.
type firingDifference struct {
	incident, alert string
	deviation       firingDeviation
}

func (d firingDifference) String() string {
	return fmt.Sprintf("%s: %s %s", d.incident, d.alert, d.deviation)
}

// compareFiring returns each difference once, also if several alerts with the same name have it.
func compareFiring(want, got firingLog, tolerance time.Duration) (all []firingDifference) {
	for _, key := range firingKeys(want, got) {
		for _, deviation := range comparePeriods(want[key], got[key], tolerance) {
			if d := (firingDifference{key.incident, key.alert, deviation}); !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
	}
	return all
}

func comparePeriods(want, got []firingPeriod, tolerance time.Duration) (all []firingDeviation) {
	var delays []time.Duration
	switch {
	case len(want) == 0:
		return []firingDeviation{firesWrongly}
	case len(got) < len(want):
		return []firingDeviation{firesTooFew}
	case len(got) > len(want):
		all = append(all, firesAgain)
		delays = []time.Duration{got[0].from - want[0].from, got[len(got)-1].to - want[len(want)-1].to}
	default:
		for i := range want {
			delays = append(delays, got[i].from-want[i].from, got[i].to-want[i].to)
		}
	}
	if slices.Max(delays) > tolerance {
		all = append(all, firesLate)
	}
	if slices.Min(delays) < -tolerance {
		all = append(all, firesEarly)
	}
	return all
}

// A toleratedDifference is one that vmalert is known to have with the shipped rules.
type toleratedDifference struct {
	incident, alert string
	// always are the deviations of each run. sometimes are those that depend on the phases of the scrapes and of the rule groups.
	always, sometimes []firingDeviation
	harm              string
}

// checkDifferences returns an error for each difference that is not listed, and for each reliable one of the list that is gone.
func checkDifferences(found []firingDifference, tolerated []toleratedDifference) (errs []error) {
	var listed []firingDifference
	for _, entry := range tolerated {
		for _, deviation := range entry.sometimes {
			listed = append(listed, firingDifference{entry.incident, entry.alert, deviation})
		}
		for _, deviation := range entry.always {
			d := firingDifference{entry.incident, entry.alert, deviation}
			listed = append(listed, d)
			if !slices.Contains(found, d) {
				errs = append(errs, fmt.Errorf("%q is gone: remove it from the list (%s)", d, entry.harm))
			}
		}
	}
	for _, d := range found {
		if !slices.Contains(listed, d) {
			errs = append(errs, fmt.Errorf("%q is new", d))
		}
	}
	return errs
}
