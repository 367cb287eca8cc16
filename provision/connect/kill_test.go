package connect

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
)

// A stopper gets the progress of a run, and stops the run after some of its lines.
type stopper struct {
	lines int
	stop  chan struct{}
}

func (s *stopper) Write(b []byte) (int, error) {
	if s.lines--; s.lines == 0 {
		close(s.stop)
	}
	return len(b), nil
}

// A cut ends a run at its n-th point of one kind. It returns a function that repairs the world, and reports whether the run got that far.
type cut func(w *world, r *Run, n int) (repair func() (wasReached bool))

func afterChange(_ *world, r *Run, n int) func() bool {
	s := &stopper{lines: n, stop: make(chan struct{})}
	r.Err = s
	r.Stop = s.stop
	r.Verbose = true
	return func() bool { return s.lines <= 0 }
}

// atSystemctl cuts a change of a unit between its commands.
func atSystemctl(w *world, _ *Run, n int) func() bool {
	run := w.Run
	w.Run = func(ctx context.Context, argv ...string) (string, error) {
		if argv[1] != "show" {
			n--
		}
		if n <= 0 {
			return "", errors.New("killed")
		}
		return run(ctx, argv...)
	}
	return func() bool {
		w.Run = run
		return n <= 0
	}
}

// afterRequest lets the cluster make a change, and ends the run before it has the answer.
func afterRequest(w *world, _ *Run, n int) func() bool {
	w.intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		if c.Words[0] == "pvesh" && c.Words[1] != "get" && n > 0 {
			n--
			if reply := simulate(); n > 0 {
				return reply
			}
			w.kill()
			return pvesim.Reply{Exit: 1}
		}
		return simulate()
	}
	return func() bool {
		w.intercept = nil
		return n <= 0
	}
}

// eachCut runs a command once for each point at which it can be killed. prepare makes the world, and check gets it after the kill.
func eachCut(t *testing.T, command func(*Run, context.Context) (int, error), prepare func(*world) (check func())) {
	for name, cut := range map[string]cut{"change": afterChange, "systemctl": atSystemctl, "request": afterRequest} {
		for n, wasReached := 1, true; wasReached && !t.Failed(); n++ {
			wasReached = false
			t.Run(fmt.Sprint(name, n), func(t *testing.T) {
				w := newWorld(t)
				check := prepare(w)
				r := w.newRun(w.host(1))
				repair := cut(w, r, n)
				_, _ = w.try(r, command) // it fails if it was cut
				wasReached = repair()
				check()
			})
		}
	}
}

func TestARunAfterAKillConverges(t *testing.T) {
	testkit.Slow(t)
	for name, before := range map[string]func(*world){
		"new machine": func(*world) {},
		"by hand":     (*world).installByHand,
		"lost token": func(w *world) {
			w.connect(w.host(1))
			w.write("/etc/quorate/pve/token", strings.TrimSpace(w.read("/etc/quorate/pve/token"))+"0\n", 0o600)
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachCut(t, (*Run).Connect, func(w *world) func() {
				before(w)
				return func() {
					w.connect(w.host(1))
					w.wantWorking("pve", 3)
					if marks := w.files(machine.StateDir); len(marks) != 1 || strings.Count(w.tokens(), "tokenid") != 1 {
						w.t.Errorf("left are %d files with state, and the tokens %s", len(marks), w.tokens())
					}
				}
			})
		})
	}
}

func TestARemovalAfterAKillLeavesNothing(t *testing.T) {
	testkit.Slow(t)
	wantEmpty := func(w *world, empty map[string]string) func() {
		return func() {
			w.remove("")
			wantSameFiles(w.t, w.files("/"), empty)
			if users := w.pvesh("get /access/users"); strings.Contains(users, "monitor@pve") || len(w.loaded) > 0 {
				w.t.Errorf("the users are %s, and these units run: %v", users, w.loaded)
			}
		}
	}

	t.Run("of the setup", func(t *testing.T) {
		eachCut(t, (*Run).Connect, func(w *world) func() { return wantEmpty(w, w.files("/")) })
	})
	t.Run("of the removal", func(t *testing.T) {
		eachCut(t, (*Run).Remove, func(w *world) func() {
			empty := w.files("/")
			w.connect(w.host(1))
			return wantEmpty(w, empty)
		})
	})
}
