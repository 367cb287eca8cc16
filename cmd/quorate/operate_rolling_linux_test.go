package main

import (
	"bytes"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
)

// typeOnTerminal makes the standard input a terminal with this input.
func typeOnTerminal(t *testing.T, input string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { keyboard.Close() })
	must(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	must(err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	stdin := os.Stdin
	os.Stdin = terminal
	t.Cleanup(func() {
		os.Stdin = stdin
		terminal.Close()
	})
	_, err = keyboard.WriteString(input)
	must(err)
}

// A questionWatcher calls do when the rolling update asks for confirmation.
type questionWatcher struct {
	text bytes.Buffer
	do   func()
}

func (w *questionWatcher) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("Update these nodes?")) {
		w.do()
	}
	return w.text.Write(p)
}

// advanceInRealTime runs the clock of the simulator until the test ends.
func advanceInRealTime(t *testing.T, fake *pvesim.Cluster) {
	var clock sync.WaitGroup
	clock.Go(func() {
		for wait.Sleep(t.Context(), time.Second) == nil {
			fake.Advance(time.Second)
		}
	})
	t.Cleanup(clock.Wait)
}

func TestRollingUpdateKeepsToTheConfirmedPlan(t *testing.T) {
	testkit.Slow(t)
	file, fake := livingFile(t)
	advanceInRealTime(t, fake)
	typeOnTerminal(t, "yes\n")
	stderr := &questionWatcher{do: func() {
		fake.SetUpdates(2, pvesim.Update{Package: "proxmox-kernel-6.14.11-3-pve-signed", To: "6.14.11-3"})
	}}
	var stdout bytes.Buffer
	if code := run([]string{"rolling-update", "-f", file, "--nodes=pve2"}, &stdout, stderr); code != 0 {
		t.Errorf("exit %d\n%s", code, &stderr.text)
	}
	operatelab.WantWords(t, stderr.text.String(), "(plan)\nPlan of", "1. pve2: 1 update, no reboot", "The package lists are up to date")
	operatelab.WantWords(t, stdout.String(), "1. pve2: 1 update, no reboot", "the confirmed plan had no reboot")
}

func TestTheFirstInterruptEndsAConfirmation(t *testing.T) {
	testkit.Slow(t)
	file, fake := livingFile(t)
	advanceInRealTime(t, fake)
	typeOnTerminal(t, "yes") // without Enter
	stderr := &questionWatcher{do: func() {
		if err := unix.Kill(os.Getpid(), unix.SIGINT); err != nil {
			t.Error(err)
		}
	}}
	if code := run([]string{"rolling-update", "-f", file, "--nodes=pve2"}, new(bytes.Buffer), stderr); code == 0 {
		t.Error("the exit code is 0")
	}
	operatelab.WantWords(t, stderr.text.String(), "not confirmed")
}
