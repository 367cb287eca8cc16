package incidents

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// The command of both demos that waits for a failover.
const (
	FailoverCommand = "wait-for-failover"
	FailoverHelp    = "Wait until HA has restarted a guest of a lost node, and show the history since the fault."
)

// failoverLimit is long, because the machine can be busy. A failover takes up to 4 minutes.
const failoverLimit = 10 * time.Minute

// A HistoryReader returns the output of `quorate history` from a time on.
type HistoryReader func(ctx context.Context, since time.Time) (string, error)

// WaitForFailover returns the history as soon as it has a restart by HA. faults are the starts of the active faults, the oldest first.
// note gets one line for the user before the wait.
func WaitForFailover(ctx context.Context, faults []time.Time, read HistoryReader, note func(string)) (history string, err error) {
	if len(faults) == 0 {
		return "", errors.New("no fault is active: run `bin/quorate-lab fault node-down 3` first")
	}
	note("waiting for the failover, which takes 2 to 3 minutes, or one more if the HA master was lost; Ctrl-C ends the wait")

	since := faults[0].Add(-time.Minute) // the history needs the state before the fault
	poll := wait.Poll{What: "HA to restart a guest", Every: 5 * time.Second, Limit: failoverLimit, Show: func(string) {}}
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		text, err := read(ctx, since)
		history = text
		return strings.Contains(text, "HA restarted "), "`bin/quorate-lab exec 1 quorate status` shows what happens next", err
	})
	return history, err
}
