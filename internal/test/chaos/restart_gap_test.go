package chaos

import (
	"slices"
	"time"
)

const (
	// A wait of at least longWait goes on for the first bridgedGap of a gap.
	longWait   = 5 * time.Minute
	bridgedGap = 90 * time.Second
)

func gapCases() (all []shapeCase) {
	for _, c := range restartCases() {
		// An exporter that is away for the long wait of another alert misses the failover. GuestDown then reports the guest.
		c.alerts = where(c.alerts, func(alert string) bool { return alert != "HAFailoverFailed" })
		all = append(all, shapeCase{restartCase: c, isInCI: slices.Contains(c.alerts, "GuestDown")})
	}

	failover := restartCaseNamed("a node loses power, and a failover fails", "NodeDown", "HAFailoverFailed")
	failover.name = "a failover fails"
	return append(all, shapeCase{restartCase: failover})
}

// checkGaps checks that a held value starts no alert. When an alert is pending, the exporters are away for longer than its wait.
func (r *restartRun) checkGaps(shapeCase) {
	if r.c.begin != nil {
		r.playFor(warmUp)
	}
	r.after(tick, r.begin)
	r.playUnscraped(r.c.unscraped)

	hadGap := map[string]bool{"ClusterUnreachable": true, "QuorateDown": true} // the gap is their fault
	var next *tokenAlert
	isPendingOrDone := func() bool {
		for _, a := range r.alerts.active {
			if a.at == 0 && !hadGap[a.name] {
				next = a
			}
		}
		return next != nil || r.missing(r.wanted) == nil
	}

	for r.playUntil(restartFiresWithin, isPendingOrDone) && next != nil {
		hadGap[next.name] = true
		r.playGap(r.waitOf(next) + usualInterval)
		next = nil
	}
	r.wantFiring(r.wanted, restartFiresWithin)
}

func (r *restartRun) waitOf(a *tokenAlert) time.Duration {
	return where(r.rules, func(rule *coreRule) bool { return rule.Alert == a.name })[0].hold
}

// playGap lets the exporters miss their scrapes for a time, in which no alert may begin to fire.
func (r *restartRun) playGap(length time.Duration) {
	start, firedBefore := r.now, len(r.alerts.fired)
	r.note("the exporters stop")
	r.exporters.stop()
	r.playFor(length)

	for _, a := range r.alerts.fired[firedBefore:] {
		switch wait := r.waitOf(a); {
		case a.name == "ClusterUnreachable", a.name == "QuorateDown":
		case a.at <= start+bridgedGap && (wait >= longWait || countsSamples(a)):
		case a.at <= start+usualInterval && wait == 0: // a subquery reads the last scrape one evaluation later
		default:
			r.t.Errorf("%s fires at %s, although there is no data since %s", a.subject(), a.at, start)
		}
	}
	r.note("the exporters start")
	r.exporters.start()
}

// countsSamples reports whether most of the wait of an alert is a count in its expression.
func countsSamples(a *tokenAlert) bool {
	return a.name == "CorosyncQdeviceLost" || a.name == "QuorateSourceDown"
}
