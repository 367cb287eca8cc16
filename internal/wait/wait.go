// Package wait waits for conditions, and retries calls that have failed with a temporary error.
//
// Poll is for a state that takes time, such as quorum after a join. Retry is for errors that disappear by themselves.
// docs/dev/design.md says which part of the program retries what.
package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// A Clock gives the time and sleeps. In tests, its Sleep advances a simulated cluster instead of waiting.
type Clock interface {
	Now() time.Time
	// Sleep returns after d, or with the error of ctx.
	Sleep(ctx context.Context, d time.Duration) error
}

// WallClock is the real time.
type WallClock struct{}

// Now is time.Now.
func (WallClock) Now() time.Time { return time.Now() }

func (WallClock) Sleep(ctx context.Context, d time.Duration) error { return Sleep(ctx, d) }

// Sleep returns after d, or with the error of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C:
		return nil
	}
}

// A Poll checks a condition until it is true.
type Poll struct {
	Clock Clock         // default WallClock
	What  string        // the subject of the wait, as in "waited 1m for WHAT"
	Every time.Duration // default 2 s
	Limit time.Duration
	// Again reports whether an error of the check is temporary, so that the Poll continues. With nil, every error ends the Poll.
	Again func(error) bool
	// Show gets "waiting for WHAT: STATE" when the state changes, and again after ShowAgain. Only tests leave it nil.
	Show func(line string)
}

// ShowAgain is the time after which a wait is shown again, because other output may have replaced it.
const ShowAgain = 5 * time.Second

// Line describes a wait. state can be empty.
func Line(what, state string) string { return "waiting for " + what + withPrefix(": ", state) }

// withPrefix returns prefix + text, or "" if text is empty.
func withPrefix(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

// ErrTimeout says that the limit of a Poll has passed.
var ErrTimeout = errors.New("timed out")

// Until calls check until it returns done. check also returns a state, which names what is still missing, such as a guest, a node or an
// OSD. The state is shown during the wait, and is part of the error when the limit has passed or ctx has ended.
func (p Poll) Until(ctx context.Context, check func(context.Context) (done bool, state string, err error)) error {
	if p.Clock == nil {
		p.Clock = WallClock{}
	}
	if p.Every <= 0 {
		p.Every = 2 * time.Second
	}

	end := p.Clock.Now().Add(p.Limit)
	var (
		seen    string // the last state that could be read
		shown   string
		shownAt time.Time
	)

	for {
		done, state, err := check(ctx)
		switch {
		case err != nil && ctx.Err() != nil:
			return p.abortError(seen, err)
		case err != nil && !p.isTemporary(err):
			return p.abortError("", err)
		case err != nil:
			state = err.Error() + withPrefix("; last seen: ", seen)
		case done:
			return nil
		default:
			seen = state
		}

		now := p.Clock.Now()
		line := Line(p.What, state)
		isDue := line != shown || now.Sub(shownAt) >= ShowAgain
		if p.Show != nil && isDue {
			p.Show(line)
			shown = line
			shownAt = now
		}

		if !now.Before(end) {
			return fmt.Errorf("%w: waited %s for %s%s", ErrTimeout, p.Limit, p.What, withPrefix("; now: ", state))
		}
		if err := p.Clock.Sleep(ctx, p.Every); err != nil {
			return p.abortError(cmp.Or(seen, state), err)
		}
	}
}

// isTemporary reports whether the Poll continues after an error of the check.
func (p Poll) isTemporary(err error) bool { return p.Again != nil && p.Again(err) }

// abortError returns the error of a wait that fails before its limit. seen is the last state, or "".
func (p Poll) abortError(seen string, err error) error {
	if seen == "" {
		return fmt.Errorf("while waiting for %s: %w", p.What, err)
	}
	return fmt.Errorf("while waiting for %s (last seen: %s): %w", p.What, seen, err)
}

// A Policy says how often something is tried.
type Policy struct {
	Clock  Clock           // default WallClock
	Tries  int             // the maximum number of tries; 0 means 1
	Pauses []time.Duration // after the first try, after the second, and so on; the last pause is repeated
	// Again reports whether an error is temporary, so that another try is made. With nil, all errors are temporary.
	Again func(error) bool
	// Report, when not nil, gets each error that is followed by another try.
	Report func(error)
}

// Retry calls do until it succeeds, fails with a permanent error, or has used all tries. It returns the last error. It also gives up if the
// next pause would take more than half of the time that ctx has left.
func Retry(ctx context.Context, p Policy, do func(context.Context) error) error {
	if p.Clock == nil {
		p.Clock = WallClock{}
	}

	for try := 1; ; try++ {
		err := do(ctx)
		if err == nil || try >= p.Tries || ctx.Err() != nil {
			return err
		}
		if p.Again != nil && !p.Again(err) {
			return err
		}

		var pause time.Duration
		if n := len(p.Pauses); n > 0 {
			pause = p.Pauses[min(try, n)-1]
		}
		deadline, hasDeadline := ctx.Deadline()
		isRealTime := p.Clock == Clock(WallClock{}) // the pause of a simulated clock does not use up the time of ctx
		if hasDeadline && isRealTime && time.Until(deadline) < 2*pause {
			return err
		}

		if p.Report != nil {
			p.Report(err)
		}
		if p.Clock.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
