package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A MigrationBench moves a VM back and forth between two nodes, while the VM writes to its memory.
type MigrationBench struct {
	VMID   int
	Guest  string // instead of VMID, as in a Move
	Nodes  [2]string
	Rounds int   // round trips for each rate; one round trip is two migrations
	Rates  []int // the memory loads to measure, in MiB/s that the VM writes to its memory
	Probe  operation.Prober
	Accept []string
}

// loadLimit is the time after which the memory load in the VM ends by itself, in case this program cannot stop it.
const loadLimit = time.Hour

// Bench measures live migrations. Ceph must be healthy, because its recovery would change the result. At the end the
// VM is on its first node again.
func Bench(ctx context.Context, c *operation.Cluster, b MigrationBench) (*BenchReport, error) {
	hasInvalidRate := slices.ContainsFunc(b.Rates, func(r int) bool { return r < 0 || r > 10000 })
	if b.Rounds < 1 || b.Nodes[0] == b.Nodes[1] || hasInvalidRate {
		return nil, &operation.UsageError{Text: "--bench needs two different nodes, one round or more, and --writes from 0 to 10000 MiB/s"}
	}
	selector, err := guestSelector(b.Guest, b.VMID)
	if err != nil {
		return nil, err
	}

	between := fmt.Sprintf("repeatedly between %s and %s", b.Nodes[0], b.Nodes[1])
	what := fmt.Sprintf("migrate %s %s", selector, between)
	c, s, unlock, err := c.Begin(ctx, what, what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	g, reasons, err := benchReasons(ctx, c, s, b, selector)
	if g.VMID != 0 {
		what = fmt.Sprintf("migrate %s %s", g, between)
	}
	if err := cmp.Or(err, operation.Refuse(what, reasons)); err != nil {
		return nil, err
	}

	r := &BenchReport{Guest: g.SID(), name: g.Name}
	for _, rate := range b.Rates {
		if err = benchRate(ctx, c, b, rate, g, r); err != nil {
			break
		}
	}

	var unfinishedMove *operation.UnfinishedError
	failedAfterMoves := err != nil && len(r.Runs) > 0
	if failedAfterMoves || errors.As(err, &unfinishedMove) {
		all := 2 * b.Rounds * len(b.Rates)
		state := fmt.Sprintf("%d of %d migrations are done; %s was on %s before the first one", len(r.Runs), all, g, g.Node)
		err = operation.Unfinished(err, state, fmt.Sprintf("move the guest back with `quorate migrate %d %s`", g.VMID, g.Node))
	}
	return r, err
}

// benchRate runs all rounds with one memory load, and adds their migrations to r.
func benchRate(ctx context.Context, c *operation.Cluster, b MigrationBench, rate int, g pve.Guest, r *BenchReport) error {
	log := c.Log("bench")
	at := g.Node // the node that has the VM now
	if rate > 0 {
		if err := c.Run(ctx, at, nodes.WriteGuestMemory(g.VMID, rate, loadLimit)); err != nil {
			return fmt.Errorf("cannot start the memory load in %s: %w", g, err)
		}
		defer func() {
			ctx, cancel := operation.AfterEnd(ctx)
			defer cancel()
			if err := c.Run(ctx, at, nodes.StopWritingGuestMemory(g.VMID)); err != nil {
				log.Warning(at, "",
					fmt.Sprintf("cannot stop the memory load in %s, which ends within %s: %v", g, loadLimit, err), nil)
			}
		}()
	}

	for i := range 2 * b.Rounds {
		to := b.Nodes[0]
		if to == at {
			to = b.Nodes[1]
		}
		log.Progress(at, fmt.Sprintf("migration %d of %d with a memory load of %d MiB/s", i+1, 2*b.Rounds, rate))
		m, err := Run(ctx, c, Move{VMID: g.VMID, Target: to, Probe: b.Probe, Accept: b.Accept})
		if err != nil {
			return err
		}

		at = to
		run := MigrationRun{Rate: rate, To: to, MoveReport: m}
		if s := m.Duration.Duration().Seconds(); s > 0 {
			run.Throughput = float64(m.Transferred) / s
		}
		r.Runs = append(r.Runs, run)
	}
	return nil
}

// benchReasons finds the VM to measure, and returns it with the reasons why the benchmark cannot start.
func benchReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, b MigrationBench, selector pve.GuestSelector,
) (_ pve.Guest, reasons operation.Reasons, err error) {
	reasons = operation.ProblemReasons(s, b.Accept, operation.IsCeph)
	listed, notFound := selector.Find(s.Guests)
	g := operation.GuestStatus{Guest: listed}
	if listed.Kind == "qemu" {
		g, err = c.GuestStatus(ctx, listed)
	}

	switch {
	case notFound != nil:
		reasons.Add(operation.NoSuchGuest, "%v", notFound)
	case g.Kind != "qemu" || g.Activity() != pve.Running:
		reasons.Add(operation.GuestNotRunning,
			"%s is not a running VM, and only running VMs can move live; choose another guest, or start it", g.Guest)
	case !slices.Contains(b.Nodes[:], g.Node):
		reasons.Add(operation.GuestOnOtherNode, "%s is on %s; give this node as one of the two nodes", g.Guest, g.Node)
	case slices.ContainsFunc(b.Rates, func(r int) bool { return r > 0 }):
		if err := c.Run(ctx, g.Node, nodes.AskGuestAgent(g.VMID)); err != nil {
			reasons.Add(operation.GuestAgentSilent,
				"the guest agent of %s does not answer, and --writes needs it; "+
					"install qemu-guest-agent in the guest and enable it in the options of the VM, or omit --writes (%v)", g.Guest, err)
		}
	}
	return g.Guest, reasons, err
}
