package lab

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// A child is another process that starts a lab and owns it.
type child struct {
	l  *Lab
	up *exec.Cmd
	// says has a line when the lab is up, and is closed when the child has ended.
	says chan string
}

func startChild(t *testing.T) child {
	t.Helper()
	o := labOptions(t, Options{Nodes: 2})
	c := child{l: newLab(o), up: exec.Command(o.Self, "lab-up", o.Dir), says: make(chan string, 1)}
	out, err := c.up.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.up.Stderr = os.Stderr // says why no lab was started
	if err := c.up.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.up.Process.Kill(); _ = c.up.Wait() })
	go func() {
		defer close(c.says)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			c.says <- lines.Text()
		}
	}()
	return c
}

func (c child) kill(t *testing.T) {
	t.Helper()
	if err := c.up.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = c.up.Wait()
}

// gone returns when the registry has forgotten the lab and the keeper, which saw to that, has ended.
func (c child) gone(t *testing.T) {
	t.Helper()
	eventually(t, func(context.Context) error {
		if _, err := c.l.registered(); !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(errors.New("the lab is there"), err)
		}
		if left := serving(t, c.l); len(left) > 0 {
			return fmt.Errorf("processes left: %s", left)
		}
		return nil
	})
}

func TestLabEndsWithWhoeverStartedIt(t *testing.T) {
	onItsTurn(t)
	t.Parallel()
	c := startChild(t)
	if said := <-c.says; said != "up" {
		t.Fatalf("no lab was started: %s %v", said, c.up.Wait())
	}
	ids := everything(t, c.l)
	if len(ids) < 4 {
		t.Fatalf("%d processes run", len(ids))
	}
	c.kill(t)
	c.gone(t)
	assertGone(t, c.l, ids)
}

// The program that starts a lab may be killed at any moment of it.
func TestLabEndsWithWhoeverWasStartingIt(t *testing.T) {
	onItsTurn(t)
	t.Parallel()
	for name, begun := range map[string]string{
		"at the first file":   "lab.json",
		"at the first node":   "1/hosts",
		"at the first daemon": "1/procs/holder.json",
		"at corosync's start": "2/procs/corosync.json",
	} {
		t.Run(name, func(t *testing.T) {
			c := startChild(t)
			eventually(t, func(context.Context) error {
				_, err := os.Stat(filepath.Join(c.l.Dir(), begun))
				return err
			})
			c.kill(t)
			ids := everything(t, c.l)
			t.Logf("%d processes were running", len(ids))
			if len(ids) == 0 { // not even the keeper, so the next start of a lab removes the files
				if err := Sweep(t.Context(), nil); err != nil {
					t.Fatal(err)
				}
			}

			c.gone(t)
			assertGone(t, c.l, ids)
		})
	}
}

func TestLabIsRemovedByTheNextStartWhenItsKeeperWasKilledToo(t *testing.T) {
	onItsTurn(t)
	t.Parallel()
	c := startChild(t)
	if said := <-c.says; said != "up" {
		t.Fatalf("no lab was started: %s %v", said, c.up.Wait())
	}
	ids := everything(t, c.l)
	e, err := c.l.registered()
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Keeper.signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	c.kill(t)
	other := startLab(t, Options{Nodes: 1})
	assertGone(t, c.l, ids)
	if err := sees(1, true, 1, 1)(t.Context(), other); err != nil {
		t.Error(err)
	}
}
