package shutdown

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// publishRequest makes r the newest request, and writes it to all nodes. The exception is a request for the opposite state that was
// made after r.At: it stays the newest, and r is dropped.
func (s *session) publishRequest(ctx context.Context, r request) error {
	s.exchangeWithAll(ctx)
	if len(s.answering()) == 0 {
		s.exchange(ctx, s.Names, withholdDone) // try all nodes once more, because a first SSH connection can be slow
	}
	if len(s.answering()) == 0 {
		return s.whyNoAnswer(ctx)
	}

	r.ID = s.id
	s.mu.Lock()
	last := s.known.Request
	now := s.Clock.Now()
	if !last.overrules(r, now) {
		s.known.Request = r.following(last, now)
	}
	s.mu.Unlock()

	s.exchangeWithAll(ctx)
	return ctx.Err()
}

// overrules reports whether r asks for the opposite of o, and was made after o. A request with a time in the future overrules
// nothing, because that time comes from a wrong clock. Between a person's shutdown and the return of the power, the times do not count.
func (r request) overrules(o request, now time.Time) bool {
	switch {
	case r.outlastsPower() && o.isPowerBack():
		return true
	case r.isPowerBack() && o.outlastsPower():
		return false
	}
	return r.Off != o.Off && r.At.After(o.At) && !r.At.After(now)
}

// following returns r, adjusted to replace the request last. If last is a running shutdown and r asks for a shutdown too, r takes over the
// time limit of last and its nodes that stay on. It takes over neither if that time limit has passed. The result is always newer than last.
func (r request) following(last request, now time.Time) request {
	switch {
	case r.Off && !last.Off:
		r.Since = r.At
	case r.Off && last.isStopping():
		r.Since = last.Since
		if last.End.IsZero() || last.End.After(now) {
			r = r.combinedWith(last)
		}
	}
	r.ByUPS = r.ByUPS && !last.outlastsPower()
	r.At = laterThan(last.At, r.At)
	return r
}

// updateRequest changes the newest request and writes it to the nodes, if applies returns true for it. The time of the request grows by
// only one nanosecond. That is enough to replace the old copies on the nodes, but a request that a person has made meanwhile stays newer.
func (s *session) updateRequest(ctx context.Context, applies func(request) bool, change func(request) request) {
	s.mu.Lock()
	last := s.known.Request
	if !applies(last) {
		s.mu.Unlock()
		return
	}
	s.known.Request = change(last)
	s.known.Request.At = last.At.Add(time.Nanosecond)
	s.mu.Unlock()
	s.exchange(ctx, s.answering(), announceDone)
}

// setPhase sets the phase of the newest request. It does so only if that request is a running shutdown, and applies returns true for it.
func (s *session) setPhase(ctx context.Context, to phase, applies func(request) bool) {
	canChange := func(r request) bool { return r.isStopping() && applies(r) }
	s.updateRequest(ctx, canChange, func(r request) request {
		r.Phase = to
		return r
	})
}

// mergeOwnRequest adds the time limit and the nodes that stay on from asked, the request of this process, to the newest request.
// They are missing there if another command has requested a shutdown at the same time, and its request has won.
func (s *session) mergeOwnRequest(ctx context.Context, asked request) {
	lacksSomething := func(r request) bool {
		both := r.combinedWith(asked)
		differs := !both.End.Equal(r.End) || len(both.Stay) != len(r.Stay) || both.ByUPS != r.ByUPS
		return r.isStopping() && differs
	}
	s.updateRequest(ctx, lacksSomething, func(r request) request { return r.combinedWith(asked) })
}

// holdAfterInterrupt puts the shutdown on hold after a signal such as Ctrl-C, so that the units of the nodes do not continue it. It
// does so only if the newest request has this ID. It does nothing if the node of this process is shutting down or does not answer,
// because the signal may then come from systemd and not from a person.
func (s *session) holdAfterInterrupt(ctx context.Context, id string) {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	if s.here != "" && !s.staysUp(ctx, s.here) {
		return
	}
	s.exchange(ctx, s.answering(), withholdDone)
	s.setPhase(ctx, phaseHeld, func(r request) bool { return r.ID == id })
}

// holdAfterError puts the shutdown on hold until the next request, unless it has a time limit.
func (v *shutdownRun) holdAfterError(ctx context.Context) {
	v.setPhase(ctx, phaseHeld, func(r request) bool { return r.End.IsZero() })
}

// markDone sets the phase done on all nodes. If the worker then fails, the unit of each node switches that node off.
func (v *shutdownRun) markDone(ctx context.Context) {
	v.setPhase(ctx, phaseDone, func(request) bool { return true })
}

// requestOnAfterBoot replaces ended, the request of a finished shutdown, with a request to start the cluster. It does nothing if a
// newer request has come meanwhile.
func (u *unit) requestOnAfterBoot(ctx context.Context, ended request) {
	isNewest := func(r request) bool { return r.At.Equal(ended.At) }
	u.updateRequest(ctx, isNewest, func(request) request { return request{ID: u.id, Off: false} })
}

// markLate saves that the cluster runs again, and that at most some late nodes are left to finish. The saved HA states are dropped,
// so that a later start does not restore them again.
func (v *startRun) markLate(ctx context.Context) error {
	v.state.OnlyLateNodesLeft = true
	v.state.HA = nil
	v.state.HAFound = nil
	v.state.HAResets = nil
	return v.save(ctx)
}

// removeState removes the saved state when no node has anything left to do.
func (v *startRun) removeState(ctx context.Context) error {
	if err := v.confirmWorker(ctx); err != nil {
		return err
	}
	return v.onCluster(ctx, nodes.RemoveFile(stateFile, oldUndoFile))
}
