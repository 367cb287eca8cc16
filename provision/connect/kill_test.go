package connect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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

// afterRequest lets the cluster make a change, and ends the run before it has the answer. The run gets no ticket, so it uses pvesh.
func afterRequest(w *world, _ *Run, n int) func() bool {
	w.intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		if c.Words[0] == "perl" {
			return pvesim.Reply{Exit: 1}
		}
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

// eachCut runs a command once for each point at which it can be killed. prepare makes the world, and returns the check after the kill.
// Only the release check tries all points.
func eachCut(t *testing.T, command func(*Run, context.Context) (int, error), prepare func(*world) (check func())) {
	for _, kind := range []struct {
		name         string
		cut          cut
		most, sample int // more points than any run has; how many of them CI tries
	}{{"change", afterChange, 45, 4}, {"systemctl", atSystemctl, 6, 2}, {"request", afterRequest, 5, 2}} {
		var points []int
		for n := range kind.most {
			points = append(points, n+1)
		}
		if !testkit.InReleaseCheck() {
			points = testkit.Sample(t, points, kind.sample)
		}

		for _, n := range points {
			wasReached := true
			t.Run(fmt.Sprint(kind.name, n), func(t *testing.T) {
				w := newWorld(t)
				check := prepare(w)
				r := w.newRun(w.host(1))
				repair := kind.cut(w, r, n)
				_, _ = w.try(r, command) // it fails if it was cut
				if wasReached = repair(); wasReached && n == kind.most {
					t.Error("the run has further points: raise their number")
				}
				check()
			})
			if !wasReached {
				break
			}
		}
	}
}

func TestTheTemporaryFilesOfAKilledWriteAreRemoved(t *testing.T) {
	w := newWorld(t)
	empty := w.files("/")
	killInWrites := func() {
		for _, dir := range []string{"/usr/local/bin", "/usr/local/lib/systemd/system", "/etc/quorate/pve", machine.StateDir} {
			must(t, w.MakeDir(dir))
			must(t, os.WriteFile(w.Path(dir+"/.quorate-1.tmp"), []byte("a secret"), 0o600))
		}
	}

	killInWrites()
	w.connect(w.host(1))
	for path := range w.files("/") {
		if strings.HasSuffix(path, ".tmp") {
			t.Errorf("the next run has left %s", path)
		}
	}

	killInWrites()
	w.remove("")
	wantSameFiles(t, w.files("/"), empty)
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
					if marks, _ := filepath.Glob(w.Path(machine.StateDir + "/pending-*")); marks != nil || strings.Count(w.tokens(), "tokenid") != 1 {
						w.t.Errorf("left are the marks %v, and the tokens %s", marks, w.tokens())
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

func TestAKillCostsNoOtherClusterItsLoginOrItsCA(t *testing.T) {
	testkit.Slow(t)
	t.Run("in the upgrade", func(t *testing.T) {
		eachCut(t, (*Run).Connect, func(w *world) func() {
			w.connect(w.host(1))
			w.connectAnother("north")
			ca := w.asReleased("north")
			return func() {
				w.connect("")
				w.wantLinks("north", w.read("/etc/quorate/pve/password"), "lab1")
				w.wantTrusted(ca, w.portOf("north"))
				w.wantTrusted(w.read("/etc/quorate/pve/page-ca.pem"), w.port, w.portOf("north"))
			}
		})
	})
	t.Run("in the removal of the first", func(t *testing.T) {
		eachCut(t, (*Run).Remove, func(w *world) func() {
			w.connect(w.host(1))
			w.connectAnother("north")
			password, ca := w.read("/etc/quorate/pve/password"), w.read("/etc/quorate/pve/page-ca.pem")
			return func() {
				if w.Exists(instance{name: "pve"}.recordFile()) {
					w.remove(w.host(1))
				}
				w.wantLinks("north", password)
				w.wantTrusted(ca, w.portOf("north"))
			}
		})
	})
}
