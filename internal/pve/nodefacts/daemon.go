package nodefacts

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// answerTimeout is longer than the 30 s for which pveproxy waits for pvedaemon.
	answerTimeout = 35 * time.Second
	// probeTimeout is the time in which a pvedaemon with a free worker answers.
	probeTimeout = 5 * time.Second
	// stopGrace is how long an exporter that stops waits for an answer. It is shorter than the time after which the program exits.
	stopGrace = 3 * time.Second
)

var errNoDaemon = errors.New("pvedaemon does not answer")

// daemonLanes returns the lanes of pvedaemon in the order of a round.
func daemonLanes() []Lane { return []Lane{OfSystemd, OfDisks, OfGuests} }

// askDaemon reads the due facts that take a worker of pvedaemon, one after the other.
func (r *Reader) askDaemon(ctx context.Context, n Node) {
	defer r.saveRound()

	r.lookForRestartTask(ctx, n.Name)

	hasAnswered := false
	var probeErr error
	for _, lane := range daemonLanes() {
		of := nodeLane{n.Name, lane}
		for _, t := range r.dueTasks(n, lane) {
			if !hasAnswered && probeErr == nil && r.needsProbe(of) {
				probeErr = probe(ctx, r.api, n.Name)
				hasAnswered = probeErr == nil
			}
			if ctx.Err() != nil {
				return
			}
			if probeErr != nil {
				r.fail(t, n, probeErr)
				continue
			}

			if isHeld := r.readGuarded(ctx, t, n); isHeld {
				r.logResult(ctx, of)
				return
			}
		}
		r.logResult(ctx, of)
	}
}

// needsProbe reports whether a request must follow a probe. Those about VMs are so many that their probe comes after a failure.
func (r *Reader) needsProbe(of nodeLane) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return of.lane != OfGuests || r.unanswered(of.node) != nil
}

// probe returns an error unless pvedaemon answers a request that runs no program. Without that test, a pvedaemon that others have blocked
// would look like a hang of our own request, and close its lane.
func probe(ctx context.Context, api API, node string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	err := api.GetOnce(ctx, pve.NodePath(node, "hosts"), nil)
	if err == nil || pve.IsKind(err, pve.NotImplemented) {
		return nil
	}
	return fmt.Errorf("%w: %w", errNoDaemon, err)
}

func (r *Reader) fail(t task, n Node, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.fail(n.Name, n.listedAt, err)
}

// readGuarded reads a fact while it has a hold in the Store, so that the hold stays if the exporter is killed. It reports whether the hold
// stays after the read.
func (r *Reader) readGuarded(ctx context.Context, t task, n Node) (isHeld bool) {
	h := &hold{Node: n.Name, Lane: t.lane(), Key: t.key(), Sent: moment{At: r.now(), Uptime: n.Uptime}, isAwaited: true}
	r.mu.Lock()
	repeated := r.dueRepeat(t, n)
	if repeated != nil {
		repeated.repeatedAt = n.listedAt
	}
	r.holds = append(r.holds, h)
	r.mu.Unlock()

	api := &guardedAPI{api: r.api}
	if t.isOfCluster() {
		api.api = r.nearestAPI(n)
	}

	// systemctl ends by itself when systemd does not answer, so a full disk of the exporter need not stop the reads of services.
	switch err := r.save(); {
	case err != nil && t.lane() == OfDisks:
		r.fail(t, n, fmt.Errorf("%w: %w", errNotSaved, err))
	case t.runsLVM() && r.findsLVMInactive(ctx, api, n):
		api.hasRun = false // this says nothing about an earlier request for the fact
	default:
		t.read(ctx, api, n, n.listedAt)
	}

	if api.unanswered != nil {
		r.keepHold(ctx, h, api.unanswered)
		return true
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropHold(h)
	if api.hasRun {
		r.endHolds(n.Name, "the same request was answered", func(other *hold) bool { return other == repeated })
	}
	if t.lane() == OfGuests { // no VM may be due now, so that nothing was sent
		r.endHolds(n.Name, "pvedaemon answers, and ends a request about a VM by itself", func(other *hold) bool { return other == repeated })
	}
	return false
}

// keepHold decides whether a request that has failed with err hangs, or was cut off.
//
// It hangs if pveproxy has waited in vain for pvedaemon. A node that forwards the request gives the same error if it cannot reach the
// target, so the pveproxy of the target must answer afterwards. If our own timeout ends first, the way to pveproxy was lost.
func (r *Reader) keepHold(ctx context.Context, h *hold, err error) {
	restarts, proxyErr := readRestarts(ctx, r.api, h.Node)
	if h.Lane == OfGuests && proxyErr == nil {
		proxyErr = probe(ctx, r.api, h.Node)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	h.isAwaited = false
	h.HasTimedOut = pve.IsTimeoutAtNode(err) && proxyErr == nil
	h.Restarts = restarts
	h.lookedAt = r.now()
	r.log.Debug("a request got no answer", "node", h.Node, "fact", r.hangOf(h).Fact, "hangs", h.HasTimedOut, "err", err)
}

// A guardedAPI sends the requests of one read, each only once. After one without an answer, it sends no more.
type guardedAPI struct {
	api        API
	unanswered error
	hasRun     bool // the program of the last request has run to its end
}

// Do implements pve.API for reads. If ctx ends during the request, it waits for stopGrace.
func (g *guardedAPI) Do(ctx context.Context, _, path string, _ pve.Params, out any) error {
	if g.unanswered != nil {
		return g.unanswered
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}

	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopGrace, cancel) })()

	err := g.api.GetOnce(limited, path, out)
	if errors.Is(err, pve.ErrMayStillRun) {
		g.unanswered = err
	}
	g.hasRun = err == nil || pve.IsKind(err, pve.Server) || pve.IsKind(err, pve.Type) || pve.IsKind(err, pve.NotImplemented)
	return err
}
