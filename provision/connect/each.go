package connect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// connect sets up the cluster that the arguments name. If they name none, it sets up each cluster that is connected.
func (r *Run) connect(ctx context.Context) error {
	if err := r.checkAddresses(ctx); err != nil {
		return err
	}
	if err := checkPageAddress(r.PageAddress); err != nil {
		return err
	}

	all, err := r.readInstances()
	if err != nil {
		return err
	}
	ours := withRecord(all)
	if len(all) < 2 || len(ours) == 0 || r.isForOneCluster() {
		return r.connectOne(ctx)
	}

	for _, i := range all {
		if i.record == nil {
			r.report(i.unit() + " was set up by hand, and is left out. `quorate connect --name " + i.name + "` takes it over.")
		}
	}
	if ours, err = r.stoppedFirst(ctx, ours); err != nil {
		return err
	}
	r.isForAll = true
	return r.connectEach(ctx, ours)
}

// stoppedFirst sorts instances by their ports. Those that do not run come first, because the checks of each cluster fail for a dead exporter.
func (r *Run) stoppedFirst(ctx context.Context, all []instance) ([]instance, error) {
	slices.SortFunc(all, func(a, b instance) int { return a.record.Port - b.record.Port })
	var stopped, running []instance
	for _, i := range all {
		unit, err := r.Machine.Unit(ctx, i.unit())
		if err != nil {
			return nil, err
		}
		if unit.Active {
			running = append(running, i)
		} else {
			stopped = append(stopped, i)
		}
	}
	return append(stopped, running...), nil
}

// isForOneCluster reports whether an argument names a cluster, or can be right for only one.
func (r *Run) isForOneCluster() bool {
	hasToken := r.ReadToken != nil || r.AskPBSToken != nil || r.PBSTokenFile != ""
	return r.Node != "" || r.Name != "" || r.CAFile != "" || hasToken
}

// connectEach goes on after a cluster that fails, unless the user has stopped the run.
func (r *Run) connectEach(ctx context.Context, all []instance) error {
	var errs []error
	var done []string
	for k, i := range all {
		if k > 0 {
			r.println("")
		}
		r.println(fmt.Sprintf("Cluster %d of %d: %s", k+1, len(all), i.record.Cluster))
		r.Name = i.name
		err := r.connectOne(ctx)
		r.logOut()
		if err == nil {
			done = append(done, i.record.Cluster)
			continue
		}

		errs = append(errs, fmt.Errorf("%s: %w", i.record.Cluster, err))
		if r.isDeclined || r.isStopped() || ctx.Err() != nil {
			break
		}
		if cause, _, _ := strings.Cut(err.Error(), "\n"); k+1 < len(all) {
			r.report(cause + "\nThe run continues with the next cluster.")
		}
	}

	if errs != nil && done != nil {
		r.println("\nUp to date: " + human.ShortList(done) + ".")
	}
	return errors.Join(errs...)
}
