package simdemo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/wait"
)

const (
	startLimit = 10 * time.Minute
	pollEvery  = 100 * time.Millisecond
)

// Start runs a command that calls Serve, and returns when its demo answers. The process outlives this one.
func Start(ctx context.Context, dir Dir, serve *exec.Cmd) (State, error) {
	if err := dir.create(); err != nil {
		return State{}, err
	}
	log, err := os.OpenFile(dir.log(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return State{}, err
	}
	defer log.Close()
	serve.Stderr = log
	serve.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := serve.Start(); err != nil {
		return State{}, err
	}
	ended := make(chan error, 1)
	go func() { ended <- serve.Wait() }() // until one of the two processes ends
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	for {
		select {
		case err := <-ended:
			said, _ := os.ReadFile(dir.log()) // it is missing if the demo was removed
			return State{}, fmt.Errorf("the demo did not start (%v): %s", err, strings.TrimSpace(string(said)))
		case <-ctx.Done():
			return State{}, errors.Join(fmt.Errorf("the demo did not start: %w", ctx.Err()), serve.Process.Kill())
		case <-time.After(pollEvery):
		}
		if state, err := (Client{dir}).State(ctx); err == nil {
			return state, nil
		}
	}
}

// Remove ends the demo in a directory, deletes its files, and returns whether one was running. It can be repeated.
func Remove(ctx context.Context, dir Dir) (ran bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	for {
		lock, err := dir.lock()
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return ran, nil
		case err == nil:
			return ran, errors.Join(dir.remove(), lock.Close())
		case !errors.Is(err, errRuns):
			return ran, err
		}
		ran = true
		// A demo ends when its socket is gone.
		if err := os.Remove(dir.socket()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return ran, err
		}
		if err := wait.Sleep(ctx, pollEvery); err != nil {
			return ran, fmt.Errorf("the demo in %s has not ended: %w", dir, err)
		}
	}
}

// TerminalOwner returns the process that ends when the terminal of this one is closed, or 0 without a terminal.
func TerminalOwner() (int, error) {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return 0, nil
	}
	defer tty.Close()
	return unix.Getsid(0)
}
