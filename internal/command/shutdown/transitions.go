package shutdown

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// publishRequest records a request that was made at r.At, unless an opposite one was made since.
func (s *session) publishRequest(ctx context.Context, r request) error {
	s.exchangeWithAll(ctx)
	if len(s.answering()) == 0 {
		s.exchange(ctx, s.Names, withholdDone) // the first connection can be slow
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

// overrules reports whether r is the opposite of o, and was made after it. A time in the future comes from a wrong clock.
func (r request) overrules(o request, now time.Time) bool {
	return r.Off != o.Off && r.At.After(o.At) && !r.At.After(now)
}

// following returns r as the successor of last. A shutdown that runs keeps its time limit, unless that has passed.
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
	r.At = laterThan(last.At, r.At)
	return r
}

// updateRequest changes the newest request on all nodes, if applies returns true for it. It stays older than any request that follows.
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

// setPhase changes the phase of a shutdown that runs, if applies returns true for its request.
func (s *session) setPhase(ctx context.Context, to phase, applies func(request) bool) {
	canChange := func(r request) bool { return r.isStopping() && applies(r) }
	s.updateRequest(ctx, canChange, func(r request) request {
		r.Phase = to
		return r
	})
}

// mergeOwnRequest adds what this process has asked for to a request that was made at the same time.
func (s *session) mergeOwnRequest(ctx context.Context, asked request) {
	lacksSomething := func(r request) bool {
		both := r.combinedWith(asked)
		differs := !both.End.Equal(r.End) || len(both.Stay) != len(r.Stay)
		return r.isStopping() && differs
	}
	s.updateRequest(ctx, lacksSomething, func(r request) request { return r.combinedWith(asked) })
}

// holdAfterInterrupt keeps the nodes from continuing the shutdown, if the process with this ID has made the newest request.
// They do continue if the signal came because the node of this process goes off.
func (s *session) holdAfterInterrupt(ctx context.Context, id string) {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	if s.here != "" && !s.staysUp(ctx, s.here) {
		return
	}
	s.exchange(ctx, s.answering(), withholdDone)
	s.setPhase(ctx, phaseHeld, func(r request) bool { return r.ID == id })
}

// holdAfterError stops a shutdown that has no time limit.
func (v *shutdownRun) holdAfterError(ctx context.Context) {
	v.setPhase(ctx, phaseHeld, func(r request) bool { return r.End.IsZero() })
}

// markDone tells the nodes to go off.
func (v *shutdownRun) markDone(ctx context.Context) {
	v.setPhase(ctx, phaseDone, func(request) bool { return true })
}

// requestOnAfterBoot replaces the request of a shutdown that is done, unless a newer one has come.
func (u *unit) requestOnAfterBoot(ctx context.Context, ended request) {
	isNewest := func(r request) bool { return r.At.Equal(ended.At) }
	u.updateRequest(ctx, isNewest, func(request) request { return request{ID: u.id, Off: false} })
}

// markLate saves that the cluster runs again.
func (v *startRun) markLate(ctx context.Context) error {
	v.state.OnlyLateNodesLeft = true
	v.state.HA = nil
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
