package main

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func TestCtrlCEndsTheQuestionForASecretAndRestoresTheTerminal(t *testing.T) {
	typeOnTerminal(t, "")
	echoes := func() bool {
		settings, err := unix.IoctlGetTermios(int(os.Stdin.Fd()), unix.TCGETS)
		return err == nil && settings.Lflag&unix.ECHO != 0
	}
	stop := make(chan struct{})
	terminal := &provision.Terminal{In: os.Stdin, Out: io.Discard, Stop: stop}

	// After a failed password, SSH asks again for its next method of login.
	results := make(chan error, 2)
	go func() {
		for range cap(results) {
			_, err := terminal.Prompt(t.Context(), "password")
			results <- err
		}
	}()
	poll := testkit.Poll{Every: time.Millisecond, Limit: 20 * time.Second}
	if !poll.Wait(func() bool { return !echoes() }) {
		t.Fatal("the terminal shows what the user types")
	}

	close(stop)
	if !poll.Wait(func() bool { return len(results) == cap(results) }) {
		t.Fatal("the question is still open")
	}
	for range cap(results) {
		if err := <-results; !errors.Is(err, operation.ErrInterrupted) || !echoes() {
			t.Errorf("got %v; the terminal echoes: %v", err, echoes())
		}
	}
}
