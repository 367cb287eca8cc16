package op

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
)

// offlineTimeout is how long Connect waits for a node after the cluster has reported it offline.
const offlineTimeout = 2 * time.Second

// askAll asks each node whether it answers, and returns their errors in the order of the nodes. offline are the members that the cluster
// has lost. A machine without power refuses no connection, so its request ends as soon as another node has reported it offline.
func (o *Op) askAll(policy wait.Policy) (failed []error, offline []string) {
	names := o.Names()
	ops := map[string]*Op{}
	cancels := map[string]context.CancelFunc{}
	for _, node := range names {
		ctx, cancel := context.WithCancel(o.Ctx)
		defer cancel()
		ops[node] = &Op{Env: o.Env, Ctx: ctx}
		cancels[node] = cancel
	}

	var mu sync.Mutex
	var reported []string
	isKnown := o.RepairJoin // --repair-join is about a member that is offline

	// The error of each node is needed, but parallel.Map joins the errors of its function into one. So the function returns its error as
	// its value.
	failed, _ = parallel.Map(names, func(node string) (error, error) {
		var last error // says more than the end of the context
		err := wait.Retry(ops[node].Ctx, policy, func(context.Context) error {
			last = ops[node].Answers(node)
			return last
		})
		if err != nil {
			return cmp.Or(last, err), nil
		}

		mu.Lock()
		defer mu.Unlock()
		if !isKnown {
			reported, isKnown = o.reportedOffline(node)
			for _, name := range reported {
				time.AfterFunc(offlineTimeout, cancels[name])
			}
		}
		return nil, nil
	})

	for _, node := range reported {
		err := failed[slices.Index(names, node)]
		isSilent := err != nil && (ops[node].Ctx.Err() != nil || nodes.Passing(err))
		if isSilent || err == nil && o.isCutOff(node) {
			offline = append(offline, node)
		}
	}
	return failed, offline
}

// reportedOffline returns the nodes of the cluster file that a member reports offline, without one that is still joining. isKnown is false
// unless the member has quorum.
func (o *Op) reportedOffline(member string) (offline []string, isKnown bool) {
	m, err := o.ClusterAt(member)
	if err != nil || m.Name != o.Name() || !m.Quorate {
		return nil, false
	}
	for _, node := range o.Names() {
		if listed, online := m.Has(node); listed && !online {
			offline = append(offline, node)
		}
	}
	if len(offline) == 0 {
		return nil, true
	}

	// A node gets its certificate at the end of its join.
	joining, err := o.MemberWithoutCertificate(member)
	if err != nil {
		return nil, false
	}
	return slices.DeleteFunc(offline, func(node string) bool { return node == joining }), true
}

// isCutOff returns whether a node that answers is a member without quorum. A node that was installed again is none.
func (o *Op) isCutOff(node string) bool {
	own, err := o.ClusterAt(node)
	return err == nil && own.Name == o.Name() && !own.Quorate
}

// NeedsAllNodes returns the step s, whose changes are forbidden while a node is offline. If the user has selected the step, its plan fails.
func (e *Env) NeedsAllNodes(s engine.Step) engine.Step {
	plan := s.Plan
	s.Plan = func(ctx context.Context) ([]engine.Change, error) {
		if len(e.Offline) == 0 {
			return plan(ctx)
		}
		if slices.Contains(e.targets, s.Name) {
			return nil, fmt.Errorf("%w, and this step needs all nodes: start it, and run the command again", &nodes.OfflineError{Node: e.Offline[0]})
		}

		changes, err := plan(ctx)
		for i, c := range changes {
			if c.Writes() {
				changes[i] = Forbidden(c, "it needs all nodes; start "+strings.Join(e.Offline, ", ")+", or run other steps with --target")
			}
		}
		return changes, err
	}
	return s
}
