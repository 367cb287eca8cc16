package testkit

import (
	"testing"
	"time"
)

// A Poll repeats a check until it succeeds. The first check is made at once, on the caller's goroutine. The Poll gives up after the
// first check that fails when Limit has passed. Choose a long Limit, because the machine may be busy.
type Poll struct {
	Every time.Duration // the pause between two checks
	Limit time.Duration
}

// Until ends the test if the condition does not become true. what completes the sentence "waited 1m0s for".
func (p Poll) Until(t testing.TB, what string, condition func() bool) {
	t.Helper()
	if !p.Wait(condition) {
		t.Fatalf("waited %s for %s", p.Limit, what)
	}
}

// Eventually ends the test with the last error of check, unless check returns nil in time.
func (p Poll) Eventually(t testing.TB, check func() error) {
	t.Helper()
	var err error
	succeeds := func() bool {
		err = check()
		return err == nil
	}
	if !p.Wait(succeeds) {
		t.Fatalf("after %s: %v", p.Limit, err)
	}
}

// Wait reports whether the condition has become true. It is for a caller that handles the timeout itself.
func (p Poll) Wait(condition func() bool) bool {
	deadline := time.Now().Add(p.Limit)
	for !condition() {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(p.Every)
	}
	return true
}
