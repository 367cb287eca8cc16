package guestwatch

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// HasWork reports whether Work would send a request to a node.
func (w *Watch) HasWork(node string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.hasWork(node)
}

func (w *Watch) hasWork(node string) bool {
	n := w.nodes[node]
	return n != nil && len(n.granted) > 0 && w.now().Sub(n.grantedAt) < grantLifetime
}

// Work sends the requests that are granted to a node, one after the other. It ends at the first that fails.
func (w *Watch) Work(ctx context.Context, api pve.API, node string) {
	api = chargedAPI{api, w}
	for {
		one, n := w.take(node)
		if n == nil {
			return
		}

		err := w.send(ctx, api, one, n)
		switch {
		case ctx.Err() != nil:
			return
		case pve.IsKind(err, pve.Forbidden), pve.IsKind(err, pve.NotImplemented), pve.Says(err, "not running", "does not exist"):
			w.log.Debug("a node has refused a request about its VMs", "node", node, "err", err)
		default:
			w.failures.Report(err)
			if err != nil {
				return
			}
		}
	}
}

// take returns the next request of a node. The second result is nil if there is none.
func (w *Watch) take(name string) (request, *node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.hasWork(name) {
		return request{}, nil
	}

	n := w.nodes[name]
	one := n.granted[0]
	n.granted = n.granted[1:]
	n.sentAt = w.now()
	n.hasSent = true
	w.markAsSent(one, n)
	return one, n
}

// markAsSent keeps a scrape from granting a request again while it runs.
func (w *Watch) markAsSent(one request, n *node) {
	v := w.vmOf(one.guest.VMID)
	switch {
	case one.kind == forServer:
		n.serverFailedAt = n.sentAt
	case one.kind == forPressures:
		n.pressuresAt = n.sentAt
	case one.kind == forLog:
		one.log.triedAt = n.sentAt
	case v != nil && one.kind == forFileSystems:
		v.askedAt = v.Uptime
		v.Listing.triedAt = n.sentAt
	case v != nil:
		v.askedAt = v.Uptime
	}
}

// vmOf returns the memory of a VM, or nil if it has no process. w.mu must be locked.
func (w *Watch) vmOf(vmid int) *vm {
	if known := w.guests[vmid]; known != nil {
		return known.VM
	}
	return nil
}

// A chargedAPI takes each request from the budget.
type chargedAPI struct {
	pve.API
	watch *Watch
}

func (c chargedAPI) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	c.watch.mu.Lock()
	c.watch.budget.left--
	c.watch.mu.Unlock()
	return c.API.Do(ctx, method, path, params, out)
}

func (w *Watch) send(ctx context.Context, api pve.API, one request, n *node) error {
	switch one.kind {
	case forServer:
		return w.readServer(ctx, api, one.node, n)
	case forPressures:
		return w.readPressures(ctx, api, one.node, n)
	case forLog:
		return w.readLog(ctx, api, one.node, one.log)
	}
	return w.askAgent(ctx, api, one)
}

func (w *Watch) readServer(ctx context.Context, api pve.API, name string, n *node) error {
	version, err := pve.ReadPackageVersion(ctx, api, name, "qemu-server")
	if err != nil {
		return err
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	n.QEMUServer = version
	n.QEMUServerAt = w.now()
	n.serverFailedAt = time.Time{}
	w.changes++
	return nil
}

func (w *Watch) readPressures(ctx context.Context, api pve.API, name string, n *node) error {
	pressures, err := pve.ReadVMPressures(ctx, api, name)

	w.mu.Lock()
	defer w.mu.Unlock()
	n.pressures = pressures
	n.lacksPressures = err == nil && len(pressures) == 0
	return err
}

func (w *Watch) readLog(ctx context.Context, api pve.API, node string, log *backupLog) error {
	w.mu.Lock()
	task, skip := log.task, log.lines
	w.mu.Unlock()
	lines, err := pve.ReadTaskLines(ctx, api, node, task.UPID, skip)

	w.mu.Lock()
	defer w.mu.Unlock()
	log.add(lines)
	log.isWhole = err == nil && !task.End.IsZero()
	return err
}

func (w *Watch) askAgent(ctx context.Context, api pve.API, one request) (err error) {
	w.mu.Lock()
	v := w.vmOf(one.guest.VMID)
	isSuspected := v != nil && v.isSuspectedOfHanging()
	w.mu.Unlock()
	if v == nil {
		return nil
	}

	var state pve.AgentState
	var all []pve.FileSystem
	if one.kind == forFileSystems {
		state, all, err = pve.ReadFileSystems(ctx, api, one.guest)
	} else {
		state, err = pve.ReadAgentState(ctx, api, one.guest)
	}
	var balloon int64
	if state == pve.AgentSilent && isSuspected {
		balloon, err = pve.ReadBalloonUpdate(ctx, api, one.guest)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case one.kind != forFileSystems:
	case pve.IsKind(err, pve.Forbidden):
		v.Listing.note(nil, pve.NotSeenForbidden, w.now())
	case state == "":
		v.Listing.note(nil, pve.NotSeenNodeFailed, w.now())
	default:
		v.Listing.note(all, failureOf(state), w.now())
	}

	switch {
	case state == pve.AgentNone, state == "" && pve.IsKind(err, pve.Forbidden):
		v.noteStoppedAgent()
	case err != nil:
	case state.Answers():
		v.noteAnswer(state)
	default:
		if excuse := v.noteSilence(balloon, w.now()); excuse != "" {
			w.log.Debug("a VM whose agent no longer answers does not count as hanging", "guest", one.guest.SID(), "reason", excuse)
		}
	}
	return err
}
