package steps

import (
	"context"
	"net/netip"
)

// Problems returns a function that lists the problems of the checks that f selects. f is a function such as DifferentViews, or
// calls some of them.
func (e *Env) Problems(f func(*Op)) func(context.Context) ([]string, error) {
	return func(ctx context.Context) ([]string, error) {
		o := &Op{Env: e, Ctx: ctx}
		f(o)
		var all []string
		for _, find := range o.checks {
			problems, err := find(o)
			if err != nil {
				return nil, err
			}
			all = append(all, problems...)
		}
		return all, nil
	}
}

// DifferentViews makes Problems list the nodes that have no quorum or see other nodes offline.
func DifferentViews(o *Op) { o.checks = append(o.checks, differentViews) }

// InactiveStorages makes Problems list the storages of the file that are not active.
func InactiveStorages(o *Op) { o.checks = append(o.checks, inactiveStorages) }

// MisplacedDisks makes Problems list the disks of the file that are missing or on another storage.
func MisplacedDisks(o *Op) { o.checks = append(o.checks, misplacedDisks) }

// HANotStarted makes Problems list the guests that the HA manager should have started.
func HANotStarted(o *Op) { o.checks = append(o.checks, haNotStarted) }

// JobsOff makes Problems list the backup jobs of the file that are missing, disabled, or without a next run.
func JobsOff(o *Op) { o.checks = append(o.checks, jobsOff) }

// ExportersDown makes Problems list the nodes on which the exporter does not run.
func ExportersDown(o *Op) { o.checks = append(o.checks, exportersDown) }

// AnswerAt returns how a machine at an address answers a node, such as "a ping", or "" if there is none.
func (e *Env) AnswerAt(ctx context.Context, node string, address netip.Addr) (string, error) {
	return AnswerAt(&Op{Env: e, Ctx: ctx}, node, address)
}

// WaitForOldNetwork waits for the timers of an interrupted run, which restore the old network of a node. A plan that was made
// before would be wrong.
func (e *Env) WaitForOldNetwork(ctx context.Context, report func(text string)) error {
	return WaitForOldNetwork(ctx, e, report)
}

// IsSecure reports whether the exporters require TLS and a login after this run.
func (e *Env) IsSecure(ctx context.Context) (bool, error) { return IsSecure(ctx, e) }
