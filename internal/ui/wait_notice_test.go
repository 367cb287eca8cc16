package ui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// pass lets seconds pass in a bubble of synctest.
func pass(n *WaitNotice, seconds int) {
	for range seconds {
		time.Sleep(time.Second)
		n.refresh(time.Now())
	}
}

func TestAWaitNoticeOverwritesNeitherAQuestionNorTheResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		n := NewWaitNotice(&screen, true, 2*time.Second)
		pass(n, 2)
		fmt.Fprint(n, "Continue? ")
		pass(n, 5)
		n.Answered()
		n.Call("pve3")
		n.Call("pve2")()
		pass(n, 1)
		fmt.Fprintln(n.Result(&screen), "healthy")
		pass(n, 5)
		want := "|still reading after 2s|Continue? |still reading after 8s: waiting for pve3|healthy\n"
		if got := strings.ReplaceAll(screen.String(), "\r\x1b[K", "|"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAWaitNoticeInALogIsAPlainLineNowAndThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		pass(NewWaitNotice(&log, false, 5*time.Second), 60)
		if want := "still reading after 5s\nstill reading after 35s\n"; log.String() != want {
			t.Errorf("got %q, want %q", &log, want)
		}
	})
}

func TestAWorkNoticeFillsThePausesAroundThePlanAndTheProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		n := NewWorkNotice(&screen, true, 2*time.Second)
		pass(n, 2)
		fmt.Fprintln(n.Beside(&screen), "the plan")
		pass(n, 2)

		progress := &Printer{Out: n, Terminal: true}
		progress.Print(Event{Event: EventStart, Step: "token"})
		pass(n, 5)
		progress.Close()
		pass(n, 2)

		want := "|still working after 2s|the plan\n|still working after 4s||token: checking||still working after 11s"
		if got := strings.ReplaceAll(screen.String(), "\r\x1b[K", "|"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
