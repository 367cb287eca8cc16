package main

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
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

func TestConnectAsksThreeTimesForThePassword(t *testing.T) {
	c, err := pvesim.New(pvesim.Options{Nodes: 1, RootPassword: "correct"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.ServeSSH(); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", "") // without ssh, no configuration of this machine applies
	t.Setenv("SSH_AUTH_SOCK", "")

	for typed, isAccepted := range map[string]bool{"wrong\n\ncorrect\n": true, "wrong\nwrong\nwrong\ncorrect\n": false} {
		t.Setenv("HOME", t.TempDir())
		typeOnTerminal(t, typed)
		var screen strings.Builder
		logIn := sshLogin(&provision.Terminal{In: os.Stdin, Out: &screen}, &ui.Redactor{}, nil, true)

		fleet, err := logIn(t.Context(), c.Node(1).SSHAddr())
		if err == nil {
			_ = fleet.Close()
		}
		if _, isRefused := errors.AsType[*nodes.LoginError](err); (err == nil) != isAccepted || isRefused == isAccepted {
			t.Errorf("after %q: %v", typed, err)
		}
		for text, want := range map[string]int{"First connection": 1, "password of root for SSH: ": 3, "Try again.": 2} {
			if strings.Count(screen.String(), text) != want {
				t.Errorf("want %q %d times in:\n%s", text, want, &screen)
			}
		}
	}
}
