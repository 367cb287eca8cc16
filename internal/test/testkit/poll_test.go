package testkit

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// fatalRecorder keeps the message that would end a test.
type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) { r.message = fmt.Sprintf(format, args...) }

func TestAPollChecksUntilSuccessOrItsLimit(t *testing.T) {
	poll := Poll{Every: 2 * time.Second, Limit: 5 * time.Second}
	for _, c := range []struct {
		trueAfter, took   time.Duration
		until, eventually string
	}{
		{0, 0, "", ""},
		{3 * time.Second, 4 * time.Second, "", ""},
		{6 * time.Second, 6 * time.Second, "", ""},
		{time.Minute, 6 * time.Second, "waited 5s for quorum", "after 5s: no quorum at 6s"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			got := &fatalRecorder{TB: t}
			poll.Until(got, "quorum", func() bool { return time.Since(began) >= c.trueAfter })
			if took := time.Since(began); took != c.took || got.message != c.until {
				t.Errorf("%+v: Until took %s and reported %q", c, took, got.message)
			}

			began = time.Now()
			got = &fatalRecorder{TB: t}
			poll.Eventually(got, func() error {
				if time.Since(began) < c.trueAfter {
					return fmt.Errorf("no quorum at %s", time.Since(began))
				}
				return nil
			})
			if took := time.Since(began); took != c.took || got.message != c.eventually {
				t.Errorf("%+v: Eventually took %s and reported %q", c, took, got.message)
			}
		})
	}
}
