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
