package watch

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A LateFailover is a failover that missed a time limit, and then ended. One that was stuck or ended in the state error is not
// among them: an HACondition has shown it.
type LateFailover struct {
	ID   string // of the guest
	Node string // that was lost
	End  time.Time
}

// haLateRetention is the time for which a LateFailover is reported.
const haLateRetention = 15 * time.Minute

// noteLate reports a failover that has ended with this snapshot, if it was late.
func (s haSnapshot) noteLate(f *haFailover, current pve.HAService, ended bool) {
	id := current.ID()
	if f.phaseStartUnseen || s.gap > haMaxTimingGap || s.isStuck(id, f.node) {
		f.maybeStuck = true
	}
	if ended && f.failed && !f.maybeStuck && current.State != pve.HAServiceError {
		s.counts.Late = slices.DeleteFunc(s.counts.Late, func(l LateFailover) bool { return l.ID == id && l.Node == f.node })
		s.counts.Late = append(s.counts.Late, LateFailover{ID: id, Node: f.node, End: s.ha.At})
	}
}

func (s haSnapshot) isStuck(id, node string) bool {
	exceeds := func(subject HASubject, p haPhase) bool { return s.conditions.lasted(subject) > p.limit() }
	return exceeds(HASubject{Kind: HAUnfenced, ID: id, Node: node}, haLost) ||
		exceeds(HASubject{Kind: HAFence, Node: node}, haFencing) ||
		exceeds(HASubject{Kind: HARecovery, ID: id, Node: node}, haRecovery) ||
		exceeds(HASubject{Kind: HADisarmed, ID: id}, haRecovery)
}
