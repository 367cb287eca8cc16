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
func daemonLanes() []Lane { return []Lane{OfSystemd, OfDisks} }

// askDaemon reads the due facts that take a worker of pvedaemon, one after the other.
func (r *Reader) askDaemon(ctx context.Context, n Node) {
	defer func() { _ = r.save() }() // if a hold stays in the Store, that is safe, and the next request reports the error

	hasAnswered := false
	var probeErr error
	for _, lane := range daemonLanes() {
		of := nodeLane{n.Name, lane}
		r.lookForRestart(ctx, of)

		for _, t := range r.dueTasks(n, lane) {
			if !hasAnswered && probeErr == nil {
				probeErr = r.probe(ctx, n.Name)
				hasAnswered = probeErr == nil
			}
			if ctx.Err() != nil {
				return
			}
			if probeErr != nil {
				r.fail(t, n, probeErr)
				continue
			}

			if hangs := r.readGuarded(ctx, t, n); hangs {
				r.lookForRestart(ctx, of)
				r.logResult(ctx, of)
				return
			}
		}
		r.logResult(ctx, of)
	}
}

// probe returns an error unless pvedaemon answers a request that runs no program. Without that test, a pvedaemon that others have blocked
// would look like a hang of our own request, and close its lane.
func (r *Reader) probe(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	err := r.api.GetOnce(ctx, pve.NodePath(node, "hosts"), nil)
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

// readGuarded reads a fact while its lane is closed in the Store, so that it stays closed if the exporter is killed.
func (r *Reader) readGuarded(ctx context.Context, t task, n Node) (hangs bool) {
	of := nodeLane{n.Name, t.lane()}
	h := &hold{Node: n.Name, Lane: t.lane(), Key: t.key(), Sent: moment{At: r.now(), Uptime: n.Uptime}, isAwaited: true}
	r.setHold(of, h)

	// systemctl ends by itself when systemd does not answer, so a full disk of the exporter need not stop the reads of services.
	if err := r.save(); err != nil && t.lane() == OfDisks {
		r.setHold(of, nil)
		r.fail(t, n, fmt.Errorf("not read, because the state directory cannot be written: %w", err))
		return false
	}

	api := &guardedAPI{api: r.api}
	t.read(ctx, api, n, n.listedAt)

	r.mu.Lock()
	h.isAwaited = false
	if api.unanswered == nil {
		delete(r.holds, of)
	}
	r.mu.Unlock()
	return api.unanswered != nil
}

// A guardedAPI sends the requests of one read, each only once. After one without an answer, it sends no more.
type guardedAPI struct {
	api        API
	unanswered error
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
	return err
}
