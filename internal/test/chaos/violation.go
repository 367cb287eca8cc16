package chaos

import (
	"fmt"
	"slices"
	"time"
)

// A class says how bad a violation is for the user.
type class string

const (
	testFault class = "test" // the model or a check is wrong, so the sequence proves nothing
	harm      class = "harm"
	wrong     class = "wrong"
	noise     class = "noise"
)

// classes returns all classes, the worst first.
func classes() []class { return []class{testFault, harm, wrong, noise} }

// An effect is what the user suffers. The check that finds a violation takes it from the facts of the model.
type effect string

const (
	unplayable  effect = "unplayable"   // the product or the model has returned an error
	unknownForm effect = "unknown form" // the test cannot read a sentence

	silentOutage  effect = "silence about an outage"
	falseAllClear effect = "false all-clear"
	falseCritical effect = "false critical message"
	unwitnessed   effect = "down without a witness" // a node or a guest that runs is called down or off
	omittedGuests effect = "omitted guests"         // they are off or hang

	falseSentence  effect = "false sentence" // in a message; also a false warning
	falseView      effect = "false view"
	lateMessage    effect = "late message"
	missingWarning effect = "missing warning" // about a trouble that is no outage
	missingFact    effect = "missing fact"    // a message lacks a node or a reason
	missingEnd     effect = "missing end"

	incompleteView  effect = "incomplete view"       // all that it shows is true
	needlessMessage effect = "needless true message" // about a trouble that the reader knows, or has caused
	allowedRepeat   effect = "allowed repeat"        // its sender could not know of the first message
	needlessRepeat  effect = "repeat without a reason"
)

// effects returns all effects of a class.
func (c class) effects() []effect {
	switch c {
	case testFault:
		return []effect{unplayable, unknownForm}
	case harm:
		return []effect{silentOutage, falseAllClear, falseCritical, unwitnessed, omittedGuests}
	case wrong:
		return []effect{falseSentence, falseView, lateMessage, missingWarning, missingFact, missingEnd}
	}
	return []effect{incompleteView, needlessMessage, allowedRepeat, needlessRepeat}
}

func (e effect) class() class {
	for _, c := range classes() {
		if slices.Contains(c.effects(), e) {
			return c
		}
	}
	return testFault
}

// isOutage returns whether a trouble stops guests or their disks, destroys data, or leaves the cluster unable to start a guest.
func (k kind) isOutage() bool {
	ofCluster := k.in(allOff, quorumLost, twoQuorums, noExporter, nodeLost, nodeOverdue, managerDead, noMaster)
	ofGuest := k.in(guestLost, guestOff, guestHalted, haError, recoveryStuck, fenceStuck, frozen, notRecovered)
	ofData := k.in(badPath, unfound, storageFull, zfsSuspended, thinPoolFull)
	return ofCluster || ofGuest || ofData || k.blocksDisks()
}

// blocksDisks returns whether a trouble can let guests hang on their shared storage.
func (k kind) blocksDisks() bool {
	return k.in(dataBlocked, pgsPeering, monsLost, cephPaused, osdFull, poolFull, firewalled, cephNetworkDown, cephSwitchDown, storageAway)
}

// ofSilence returns the effect of a message that does not come.
func ofSilence(t *trouble) effect {
	if t.kind.isOutage() {
		return silentOutage
	}
	return missingWarning
}

// ofFalseAlert returns the effect of a message about an alert whose trouble does not exist.
func ofFalseAlert(labels map[string]string) effect {
	if isCritical(labels) {
		return falseCritical
	}
	return falseSentence
}

func isCritical(labels map[string]string) bool { return labels["severity"] == "critical" }

// A violation is a broken promise.
type violation struct {
	effect effect
	code   string // the same for violations of the same sort. Nothing is decided by it.
	by     string // the circumstance of who has said it, if that can be the cause
	onView bool   // only a look at the views finds it
	at     time.Duration
	faults int // the most that have lasted at the same time until then
	text   string
}

func (v violation) class() class { return v.effect.class() }

func (v violation) sort() string {
	sort := fmt.Sprintf("%s: %s: %s", v.class(), v.effect, v.code)
	if v.by != "" {
		sort += " [" + v.by + "]"
	}
	return sort
}

// isLike returns whether two violations differ only in their circumstances.
func (v violation) isLike(other violation) bool {
	return v.effect == other.effect && v.code == other.code
}

func (s *sequence) report(e effect, code, format string, args ...any) {
	s.add(violation{effect: e, code: code, at: s.world.now, text: fmt.Sprintf(format, args...)})
}

// add keeps the first violation of each sort. It also keeps harm that occurs again much later, because that can need fewer faults.
func (s *sequence) add(v violation) {
	const sameIncident = 10 * time.Minute
	isRepeated := func(earlier violation) bool {
		return earlier.sort() == v.sort() && (v.class() != harm || v.at-earlier.at < sameIncident)
	}

	v.faults = s.world.mostFaults
	if !slices.ContainsFunc(s.violations, isRepeated) {
		s.violations = append(s.violations, v)
	}
}
