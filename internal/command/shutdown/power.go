package shutdown

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// last is the node that goes off last: that of this process, or the reader.
func (v *shutdownRun) lastNode() string { return cmp.Or(v.here, v.reader()) }

// offOrder are the nodes in the order in which they go off: those without a monitor first, the one that runs the command last.
func (v *shutdownRun) offOrder(stay []string) []string {
	rank := func(n string) int { // nodes with a lower rank go off earlier
		switch {
		case slices.Contains(stay, n):
			return 3
		case n == v.lastNode():
			return 2
		case v.seen.Ceph != nil && slices.Contains(v.seen.Ceph.MonNodes, n):
			return 1
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(v.up), func(a, b string) int { return rank(a) - rank(b) })
}

// flushMounts writes the cached data of network mounts, before their servers stop.
func (v *shutdownRun) flushMounts(ctx context.Context) {
	_ = parallel.Each(v.answering(), func(n string) error { // releaseMounts tries it again, and reports the error
		return v.run(ctx, n, nodes.FlushNetworkMounts())
	})
}

// releaseMounts keeps the nodes from waiting for the servers of their network mounts when they go off. A node that stays on keeps
// its mounts.
func (v *shutdownRun) releaseMounts(ctx context.Context) {
	force := len(v.report.Unstopped) == 0 // no guest can still use a mount
	isUndone := nodes.Query("grep", "-qs", `"off":false`, requestFile)
	unmount := nodes.UnmountAtPowerOff(force, isUndone)
	err := parallel.Each(v.answering(), func(n string) error { return v.run(ctx, n, unmount, nodes.FlushNetworkMounts()) })
	if ctx.Err() == nil {
		v.warn(err)
	}
}

// powerOff switches the other nodes off. After the first one, the shutdown cannot be ended.
func (v *shutdownRun) powerOff(ctx context.Context) error {
	v.saved = "" // a start that ran at the same time can have removed the state and the files
	clear(v.prepared)
	if err := v.refresh(ctx); err != nil {
		return err
	}

	v.releaseMounts(ctx)
	v.endIdleLRMs(ctx)
	if err := v.confirmWorker(ctx); err != nil {
		return err
	}

	stay := v.wanted().Stay
	v.report.Nodes = v.offOrder(stay)
	v.report.StayOn = stay
	report := *v.report
	v.editWorker(func(w *worker) {
		w.PoweringOff = true
		w.Stop = &report
	})

	v.releaseLock() // as long as there is quorum
	v.markDone(ctx)
	v.stopHAHere(ctx)

	others := slices.DeleteFunc(exclude(v.report.Nodes, stay), func(n string) bool { return n == v.lastNode() })
	for _, n := range others {
		v.log.Change(n, "power off")
	}
	v.warn(parallel.Each(others, func(n string) error { return v.switchOff(ctx, n) }))
	return v.awaitOff(ctx, others)
}

// switchOff tells a node to go off. If its SSH does not answer, only a process on the node itself uses the API: a node without the
// unit has not been prepared for its next boot either.
func (s *session) switchOff(ctx context.Context, node string) error {
	answered := s.peer(node).answers
	err := s.run(ctx, node, nodes.Change("systemctl", "poweroff"))
	if _, lost := errors.AsType[*nodes.LostError](err); lost && answered { // sshd has ended
		return nil
	}
	if node == s.here && nodes.Unreachable(err) && ctx.Err() == nil {
		err = operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
			return s.Nodes.API(node).Do(ctx, "POST", pve.NodePath(node, "status"), pve.Params{"command": "shutdown"}, nil)
		})
	}
	if err != nil {
		return errors.Join(errors.New(node+" was not switched off"), err)
	}
	return nil
}

// offSilence is how long a node must not answer to count as off. It ends all SSH sessions as soon as it begins to shut down, but
// accepts new ones until its services have stopped.
const offSilenceTime = 10 * time.Second

// lastNodeAt is when the last node has to begin its power-off. It gets a third of the time for the nodes. r must have a time limit.
func (r request) lastNodeAt() time.Time { return r.End.Add(-powerOffReserve(r.Within) / 3) }

// awaitOff waits until nodes no longer answer, or until lastNodeAt.
func (v *shutdownRun) awaitOff(ctx context.Context, names []string) error {
	w := progress.Wait{For: "the other nodes to go off", Until: v.Clock.Now().Add(powerOffTimeout * 2 / 3), End: "it cannot be ended"}
	if r := v.asked.combinedWith(v.wanted()); !r.End.IsZero() {
		w.Until = r.lastNodeAt()
	}
	v.waitFor(w)

	limit := min(max(w.Until.Sub(v.Clock.Now()), 0), guestTimeout)
	poll := wait.Poll{Clock: v.Clock, What: w.For, Every: pollInterval, Limit: limit, Show: v.log.ShowWait("")}
	boots := map[string]string{}
	lastAnswer := map[string]time.Time{}
	for _, n := range names {
		boots[n] = v.peer(n).boot
		lastAnswer[n] = v.Clock.Now()
	}

	err := poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		v.exchange(ctx, union(v.answering(), names), withholdDone)
		for _, n := range names {
			if v.peer(n).answers {
				lastAnswer[n] = v.Clock.Now()
			}
		}
		names = slices.DeleteFunc(names, func(n string) bool {
			rebooted := boots[n] != "" && v.peer(n).boot != boots[n]
			return rebooted || v.Clock.Now().Sub(lastAnswer[n]) >= offSilenceTime
		})
		return len(names) == 0, strings.Join(names, ", ") + " on", nil
	})

	if errors.Is(err, wait.ErrTimeout) {
		v.warn(err)
		return nil
	}
	return err
}

// powerOffLast switches the last node off, unless it has to stay on. If the cluster is wanted on again by now, the node stays on
// and wakes the others.
func (v *shutdownRun) powerOffLast(ctx context.Context) error {
	last := v.lastNode()
	r := v.wanted()
	switch {
	case last == "" || slices.Contains(v.asked.combinedWith(r).Stay, last) || slices.Contains(v.report.StayOn, last):
		return nil
	case !r.Off:
		return errUndone
	}
	v.log.Change(last, "power off")
	return v.switchOff(ctx, last)
}

// followPowerOff waits while another worker switches the nodes off. A node that stays on tells the UPS to cut the power, so it
// must be the last one.
func (v *shutdownRun) followPowerOff(ctx context.Context) error {
	if v.here == "" {
		return nil
	}
	stay := union(v.asked.combinedWith(v.wanted()).Stay, v.report.StayOn)
	if !slices.Contains(stay, v.here) {
		return v.powerOffLast(ctx)
	}

	v.exchangeWithAll(ctx)
	goingOff := exclude(union(v.answering(), v.report.Nodes), stay)
	return v.awaitOff(ctx, goingOff)
}
