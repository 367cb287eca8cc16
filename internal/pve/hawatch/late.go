package hawatch

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A LateFailover is a failover that has exceeded a time limit, but has then ended. Failovers that were stuck or ended in the state "error"
// are left out, because a Condition has reported them already.
type LateFailover struct {
	ID   string // of the guest
	Node string // the node that was lost
	End  time.Time
}

// haLateRetention is the time for which a LateFailover is reported.
const haLateRetention = 15 * time.Minute

// noteLate marks failover f as maybeStuck if it is stuck, or if a part of it was not observed. If f has just ended after exceeding a time
// limit, noteLate records it as a LateFailover, unless f has that mark or has ended in the state "error".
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

// isStuck reports whether the failover of guest id from node is stuck. It is stuck if one of its conditions, such as the unconfirmed
// fencing, has lasted longer than the limit of the matching phase.
func (s haSnapshot) isStuck(id, node string) bool {
	exceeds := func(subject Subject, p haPhase) bool { return s.conditions.lasted(subject) > p.limit() }
	return exceeds(Subject{Kind: KindUnfenced, ID: id, Node: node}, haLost) ||
		exceeds(Subject{Kind: KindFence, Node: node}, haFencing) ||
		exceeds(Subject{Kind: KindRecovery, ID: id, Node: node}, haRecovery) ||
		exceeds(Subject{Kind: KindDisarmed, ID: id}, haRecovery)
}
