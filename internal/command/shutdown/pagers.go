package shutdown

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
)

// beganAt returns when this shutdown began. If the start after an earlier shutdown has not ended, state has the time of that one. The
// pagers need the new time to report the new shutdown.
func (v *shutdownRun) beganAt(state savedState) time.Time {
	if since := v.wanted().Since; since.After(state.Began) {
		return since
	}
	return state.Began
}

// waitsForPagers reports whether the shutdown pauses, so that the pagers can report it. They need their nodes for that, and the router,
// which can be one of the running guests. Without the pause, they could also report the planned outage as a loss of quorum.
//
// With a time limit, the guests do not wait. The nodes then wait only if the guests are off, and there is time to spare.
func (v *shutdownRun) waitsForPagers(ctx context.Context, running []Guest) bool {
	if !v.Clock.Now().Before(v.pagersDoneAt) {
		return false
	}

	hasTimeToSpare := len(running) == 0 && v.timeLeft() > pager.ShutdownReportTime
	if v.hasTimeLimit() && !hasTimeToSpare {
		return false
	}
	return v.mayHavePager(ctx)
}

// mayHavePager reports whether a node that answers has a pager, or cannot be read.
func (v *shutdownRun) mayHavePager(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()

	found, _ := parallel.Map(v.answering(), func(n string) (bool, error) {
		_, err := nodes.Read(ctx, v.Nodes.Shell(n), pager.AlertmanagerUnitFile)
		return !errors.Is(err, fs.ErrNotExist), nil
	})
	return slices.Contains(found, true)
}
