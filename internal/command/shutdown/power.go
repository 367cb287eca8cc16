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

// lastNode returns the node that goes off last: the node of this process, or, if the process runs outside the cluster, the node that
// findReader has selected.
func (v *shutdownRun) lastNode() string { return cmp.Or(v.here, v.reader()) }

// offOrder returns the nodes in the order in which they go off: first those without a Ceph monitor, then those with one, then
// lastNode. The nodes in stay, which stay on, are at the end.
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

// flushMounts makes all nodes write the cached data of their network mounts, before a guest that may serve such a mount stops.
func (v *shutdownRun) flushMounts(ctx context.Context) {
	_ = parallel.Each(v.answering(), func(n string) error { // releaseMounts flushes again, and reports an error
		return v.run(ctx, n, nodes.FlushNetworkMounts())
	})
}

// releaseMounts flushes the network mounts of each node, and arranges that they are unmounted when the node goes off. Otherwise its
// power-off would wait for servers that are off already. A node that stays on keeps its mounts.
func (v *shutdownRun) releaseMounts(ctx context.Context) {
	force := len(v.report.Unstopped) == 0 // no guest can still use a mount
	// This command succeeds on a node as soon as its request asks for the cluster to be on, as after `quorate shutdown --undo`.
	isUndone := nodes.Query("grep", "-qs", `"off":false`, requestFile)
	unmount := nodes.UnmountAtPowerOff(force, isUndone)
	err := parallel.Each(v.answering(), func(n string) error { return v.run(ctx, n, unmount, nodes.FlushNetworkMounts()) })
	if ctx.Err() == nil {
		v.warn(err)
	}
}

// powerOff switches all nodes off, except the last one and those that stay on. From the first power-off on, the shutdown cannot be undone.
func (v *shutdownRun) powerOff(ctx context.Context) error {
	// Make refresh write the state and the files of the nodes again. A start that ran at the same time may have removed them.
	v.saved = ""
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

	v.releaseLock() // releasing the lock needs quorum, which ends when the nodes go off
	v.markDone(ctx)
	v.stopHAHere(ctx)

	others := slices.DeleteFunc(exclude(v.report.Nodes, stay), func(n string) bool { return n == v.lastNode() })
	for _, n := range others {
		v.log.Change(n, "power off")
	}
	v.warn(parallel.Each(others, func(n string) error { return v.switchOff(ctx, n) }))
	return v.awaitOff(ctx, others)
}

// switchOff runs `systemctl poweroff` on a node. If SSH does not answer, it uses the API instead, but only for the node of this
// process. Any other node without SSH is switched off by its own systemd unit. A node without that unit stays on, because it was not
// prepared for its next boot.
func (s *session) switchOff(ctx context.Context, node string) error {
	answered := s.peer(node).answers
	err := s.run(ctx, node, nodes.Change("systemctl", "poweroff"))
	if _, lost := errors.AsType[*nodes.LostError](err); lost && answered { // the power-off has closed the connection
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

// offSilenceTime is how long a node must not answer over SSH to count as off. One failed call is not enough: a node closes all SSH
// sessions as soon as it begins to shut down, but accepts new ones until its services have stopped.
const offSilenceTime = 10 * time.Second

// lastNodeAt returns the time at which the last node has to begin its power-off. That node gets the last third of powerOffReserve. r
// must have a time limit.
func (r request) lastNodeAt() time.Time { return r.End.Add(-powerOffReserve(r.Within) / 3) }

// awaitOff waits until each of the nodes is off or has booted again. With a time limit, it waits at most until lastNodeAt. A timeout
// is only a warning.
func (v *shutdownRun) awaitOff(ctx context.Context, names []string) error {
	w := progress.Wait{For: "the other nodes to go off", Until: v.Clock.Now().Add(powerOffTimeout * 2 / 3), End: "it cannot be ended"}
	// The first two thirds of the time for the power-off are for these nodes, and the last third is for the last node.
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

// powerOffLast switches the last node off, unless it has to stay on. If a start was requested meanwhile, it returns errUndone and
// leaves the node on, so that the node can wake the others.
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

// followPowerOff ends the shutdown on the node of this process while another worker switches the nodes off. Normally it switches
// this node off. If the node has to stay on, it waits until the others are off instead, because the caller then tells the UPS to cut
// the power.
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
