package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

type report struct {
	Words  string `json:"words"`
	broken bool
}

func (r report) Text() string { return r.Words + "\n" }
func (r report) OK() bool     { return !r.broken }

// mortal ends an operation when its process is killed.
func mortal(alive context.Context, work Work) Work {
	return func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(alive, cancel)()
		return work(ctx, job, onEvent)
	}
}

// tenMinutes is an operation that gets the lock, changes something, and waits for ten minutes.
func tenMinutes(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
	if err := job.Announce(ctx); err != nil {
		return nil, err
	}
	onEvent(ui.Event{Event: ui.EventChange, Node: "pve2", Text: fmt.Sprintf("reboot (resumed: %v)", job.Resumed)})
	defer job.Waiting(progress.Wait{For: "pve2 to reboot", Until: time.Now().Add(20 * time.Minute)})()
	if err := wait.Sleep(ctx, 10*time.Minute); err != nil {
		return nil, operation.Unfinished(err, "pve2 is in maintenance mode", operation.RunAgain)
	}
	return report{Words: "a < b"}, nil
}

func inBubble(t *testing.T, work Work, do func(t *testing.T, m *machine)) {
	synctest.Test(t, func(t *testing.T) { do(t, newMachine(t, work)) })
}

func wantResult(t *testing.T, end func() (Result, error), exit int, words string) {
	t.Helper()
	r, err := end()
	synctest.Wait() // the unit writes its record after its result
	if err != nil || r.Exit != exit || !strings.Contains(r.Text+r.Error, words) {
		t.Errorf("got %+v, %v; want exit code %d and %q", r, err, exit, words)
	}
}

func TestTheCommandShowsTheEventsAndTheResultOfTheUnit(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		m.start(r)
		end := m.follow(t.Context(), m.follower(r))
		time.Sleep(5 * time.Minute)
		m.wantShown(progress.Running, "`quorate rolling-update` runs on pve1 since ", "last step: pve2: reboot",
			"waits for pve2 to reboot, until ", "(15m 0s left)", "to end the wait: `quorate operation stop`")
		got, err := end()
		want := Result{Text: "a < b\n", JSON: "{\n  \"words\": \"a < b\"\n}\n", JSONLine: `{"words":"a \u003c b"}` + "\n"}
		if got != want || err != nil || !slices.Equal(m.events, []string{"reboot (resumed: false)"}) {
			t.Errorf("got %+v, %v, events %q", got, err, m.events)
		}
		m.wantShown("")
		m.wantNoUnit()
	})
}

func TestExitCodesAreThoseOfTheOperation(t *testing.T) {
	for _, tt := range []struct {
		report Report
		err    error
		exit   int
		words  string
	}{
		{report{Words: "vm:1 is off", broken: true}, nil, 6, "vm:1 is off"},
		{nil, operation.Refuse("update", operation.Because("", "pve3 is offline")), 4, "nothing was changed"},
		{report{}, operation.Unfinished(errors.New("login with canary-secret failed"), "noout is set", "repeat"), 5, "Current state: noout"},
		{nil, errOff, 3, "no route"},
	} {
		work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
			_ = job.Announce(ctx)
			onEvent(ui.Event{Event: ui.EventChange, Text: "use canary-secret"})
			return tt.report, tt.err
		}
		inBubble(t, work, func(t *testing.T, m *machine) {
			m.start(request("a"))
			wantResult(t, m.follow(t.Context(), m.follower(request("a"))), tt.exit, tt.words)
			for name, text := range m.files {
				if strings.Contains(text, "canary") {
					t.Errorf("%s has a secret: %s", name, text)
				}
			}
		})
	}
}

func TestTheOperationSurvivesItsCommand(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		m.start(r)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Minute, cancel)
		_, err := m.follow(ctx, m.follower(r))()
		if operation.ExitCode(err, nil) != 130 || !strings.Contains(err.Error(), "the operation continues on pve1") {
			t.Errorf("got %v", err)
		}
		time.Sleep(time.Hour)
		m.wantShown(progress.Done, "finished at", "`quorate operation follow` shows the result")
		m.wantNoUnit()
		wantResult(t, m.follow(t.Context(), m.follower(r)), 0, "a < b")
		time.Sleep(24 * time.Hour)
		m.wantShown("")
	})
}

func TestTheOperationSurvivesTheRebootOfItsNode(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		m.files["/tmp/quorate"] = "program"
		if err := Start(t.Context(), Host{Node: "pve1", Shell: m, Program: "/tmp/quorate"}, r); err != nil {
			t.Fatal(err)
		}
		end := m.follow(t.Context(), m.follower(r))
		time.Sleep(time.Minute)
		m.shutDown()
		time.Sleep(10 * time.Minute)
		m.wantShown(progress.Rebooting, "is paused while pve1 reboots", "waits for pve1 to boot")
		m.boot()
		time.Sleep(time.Minute)
		m.wantShown(progress.Running, "reboot (resumed: true)")
		wantResult(t, end, 0, "a < b")
		if len(m.events) != 3 || m.events[2] != "reboot (resumed: true)" {
			t.Errorf("events %q", m.events)
		}
		m.wantNoUnit()
	})
}

func TestAnErrorWhileTheNodeShutsDownIsNoResult(t *testing.T) {
	work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		if job.Resumed {
			return tenMinutes(ctx, job, onEvent)
		}
		return nil, errors.Join(job.Announce(ctx), wait.Sleep(ctx, time.Minute), errOff)
	}
	inBubble(t, work, func(t *testing.T, m *machine) {
		m.start(request("a"))
		m.with(func() { m.state = "stopping" })
		time.Sleep(2 * time.Minute)
		m.powerCut()
		m.boot()
		wantResult(t, m.follow(t.Context(), m.follower(request("a"))), 0, "a < b")
	})
}

func TestADeadOperationIsNeitherRunningNorDone(t *testing.T) {
	for name, die := range map[string]func(*machine){"killed": (*machine).killUnit, "power cut": (*machine).powerCut, "no boot": (*machine).shutDown} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
				m.start(request("a"))
				end := m.follow(t.Context(), m.follower(request("a")))
				time.Sleep(time.Minute)
				die(m)
				if name == "no boot" {
					time.Sleep(rebootLimit)
				}
				time.Sleep(progress.Silence + time.Second)
				m.wantShown(progress.Silent, "is not finished, and has not reported since", "run the command again")
				if _, err := end(); operation.ExitCode(err, nil) != 5 {
					t.Errorf("the command ends with %v", err)
				}
			})
		})
	}
}

func TestWaysToStopAnOperation(t *testing.T) {
	stopCommand := func(m *machine, _ chan struct{}) {
		records, now := m.records()
		r, _ := Choose(records, now)
		if err := Stop(m.t.Context(), m, other{m}, r, now); err != nil {
			m.t.Error(err)
		}
	}
	for name, stop := range map[string]func(m *machine, ctrlC chan struct{}){
		"Ctrl-C":         func(_ *machine, ctrlC chan struct{}) { close(ctrlC) },
		"systemctl stop": func(m *machine, _ chan struct{}) { m.stopUnit() },
		"operation stop": stopCommand,
		"operation stop without quorum": func(m *machine, _ chan struct{}) {
			m.with(func() { m.noQuorum = true })
			stopCommand(m, nil)
		},
		"Ctrl-C while the node reboots": func(m *machine, ctrlC chan struct{}) {
			m.shutDown()
			close(ctrlC)
			time.Sleep(time.Minute)
			m.boot()
		},
		"operation stop while the node is off": func(m *machine, _ chan struct{}) {
			m.powerCut()
			time.Sleep(time.Minute)
			stopCommand(m, nil)
			m.wantShown("")
			m.boot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
				m.start(request("a"))
				ctrlC := make(chan struct{})
				f := m.follower(request("a"))
				f.Stop = ctrlC
				end := m.follow(t.Context(), f)
				time.Sleep(time.Minute)
				stop(m, ctrlC)
				wantResult(t, end, 130, "interrupted\n  Current state: ")
				if slices.Contains(m.events, "reboot (resumed: true)") {
					t.Error("it has made another change")
				}
				m.wantNoUnit()
			})
		})
	}
}

func TestWhenAnOperationDoesNotContinueAfterABoot(t *testing.T) {
	runAttached := func(m *machine, err error) {
		Attached{Host: "laptop", Cluster: other{m}, Redact: &ui.Redactor{}, OnEvent: func(ui.Event) {}}.Run(m.t.Context(), request("b"),
			func(ctx context.Context, job operation.Job, _ func(ui.Event)) (Report, error) {
				return nil, errors.Join(job.Announce(ctx), err)
			})
	}
	for _, tt := range []struct {
		name    string
		disturb func(m *machine)
		exit    int
		words   string
	}{
		{"a newer command has run", func(m *machine) { runAttached(m, nil) }, 5, "a newer command has replaced this operation"},
		{"a refused command does not count", func(m *machine) { runAttached(m, &operation.RefusedError{}) }, 0, "a < b"},
		{"its time is over", func(*machine) { time.Sleep(13 * time.Hour) }, 5, "has reached its --timeout of 12h"},
		{"the node crashes again and again", func(m *machine) {
			for range maxStarts - 1 {
				m.boot()
				time.Sleep(time.Second)
				m.powerCut()
			}
		}, 5, "was started 10 times"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
				m.start(request("a"))
				time.Sleep(time.Minute)
				m.powerCut()
				tt.disturb(m)
				m.boot()
				wantResult(t, m.follow(t.Context(), m.follower(request("a"))), tt.exit, tt.words)
				m.wantShown("")
				m.wantNoUnit()
			})
		})
	}
}

func TestABootDoesNotBeginAnOldRequest(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		r.Made = time.Now()
		d := directory{m, r.ID}
		_, err := run(t.Context(), m, d.installCommands("/usr/bin/quorate", r)...) // the command is killed before `systemctl start`
		if err := errors.Join(err, d.write(t.Context(), requestFile, r)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		m.boot()
		wantResult(t, m.follow(t.Context(), m.follower(r)), 1, "did not start in time")
		m.wantNoUnit()
	})
}

func TestAnOperationWithoutAtBootEndsWithItsNode(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		r.AtBoot = false
		m.start(r)
		time.Sleep(time.Minute)
		m.powerCut()
		m.boot()
		m.wantNoUnit()
		m.wantShown(progress.Silent, "is not finished")
	})
}

func TestAnOperationContinuesWhenItGetsTheLockAgain(t *testing.T) {
	var calls atomic.Int32
	work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		switch calls.Add(1) {
		case 1:
			return nil, operation.Unfinished(errors.Join(job.Announce(ctx), nodes.ErrLockLost), "noout is set", operation.RunAgain)
		case 2, 3:
			return nil, operation.Refuse("update", operation.Because("", "no quorum"))
		}
		return tenMinutes(ctx, job, onEvent)
	}
	inBubble(t, work, func(t *testing.T, m *machine) {
		m.start(request("a"))
		wantResult(t, m.follow(t.Context(), m.follower(request("a"))), 0, "a < b")
	})
}

func TestAResumedOperationShowsItsWaitForTheLockAndNeverSaysThatNothingWasChanged(t *testing.T) {
	work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		if !job.Resumed {
			return tenMinutes(ctx, job, onEvent)
		}
		defer job.Waiting(progress.Wait{For: "the start of the cluster"})()
		return nil, errors.Join(wait.Sleep(ctx, time.Hour), &operation.RefusedError{What: "update", Reasons: []string{"no quorum"}})
	}
	inBubble(t, work, func(t *testing.T, m *machine) {
		m.start(request("a"))
		time.Sleep(time.Minute)
		m.powerCut()
		m.boot()
		time.Sleep(30 * time.Minute)
		m.wantShown(progress.Running, "waits for the start of the cluster, without a time limit")
		time.Sleep(time.Hour)
		m.wantShown(progress.Failed, "with exit code 5", "cannot update: no quorum", "the operation is not finished")
	})
}

func TestAnOperationWorksWithoutQuorum(t *testing.T) {
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		m.noQuorum = true
		m.start(request("a"))
		time.Sleep(time.Minute)
		m.with(func() { m.noQuorum = false })
		time.Sleep(progress.Heartbeat)
		m.wantShown(progress.Running, "waits for pve2")
		wantResult(t, m.follow(t.Context(), m.follower(request("a"))), 0, "a < b")
	})
}

func TestAFailedStartLeavesNothing(t *testing.T) {
	for _, command := range []string{"request.json", "systemctl enable", "systemctl start"} {
		inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
			m.refuse = command
			err := Start(t.Context(), Host{Node: "pve1", Shell: m, Program: "/usr/bin/quorate"}, request("a"))
			if err == nil || !strings.Contains(err.Error(), "No space left") || len(m.files) != 2 {
				t.Errorf("%s fails: got %v, files %q", command, err, m.files)
			}
		})
	}
}

func TestFindHostNamesWhyANodeCannotRunTheUnit(t *testing.T) {
	answer := func(text string, code int) func(*machine) {
		return func(m *machine) { m.check = func() (string, int) { return text, code } }
	}
	for want, change := range map[string]func(*machine){
		"":                                     func(*machine) {},
		"systemd does not run on pve1":         func(m *machine) { delete(m.files, runtimeUnitDir) },
		"quorate is not installed on pve1":     func(m *machine) { delete(m.files, "/usr/bin/quorate") },
		"pve1 has another version of quorate":  answer(ReadyText("1.1"), 0),
		"pve1 has another version":             answer("quorate: expected command but got \"operation\"", 2),
		"cannot log in to the nodes: pve2: no": answer("quorate: pve2: no key", ExitNotReady),
	} {
		m := newMachine(t, nil)
		change(m)
		h, err := FindHost(t.Context(), m, []string{"pve1"}, nodes.ProgramPaths(), "1.0")
		if want == "" && (err != nil || h.Program != "/usr/bin/quorate") || want != "" && !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %+v, %v; want %q", h, err, want)
		}
	}
}

func TestAnAttachedOperationIsShownAndCanBeStopped(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, m *machine) {
		time.AfterFunc(time.Minute, func() {
			m.wantShown(progress.Running, "runs on laptop")
			records, now := m.records()
			if err := Stop(t.Context(), m, m, records[0], now); err != nil {
				t.Error(err)
			}
		})
		a := Attached{Host: "laptop", Cluster: AnyNode(m, []string{"pve1"}), Redact: &ui.Redactor{}, OnEvent: func(ui.Event) {}}
		if r := a.Run(t.Context(), request("a"), tenMinutes); r.Exit != 130 {
			t.Errorf("got %+v", r)
		}
		m.wantShown("")
	})
}

func TestTheEndOfAnAttachedOperationIsShownIfItsTerminalWasClosed(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, m *machine) {
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Minute, func() { cancel(ErrHangup) })
		Attached{Host: "laptop", Cluster: m, Redact: &ui.Redactor{}, OnEvent: func(ui.Event) {}}.Run(ctx, request("a"), tenMinutes)
		m.wantShown(progress.Failed, "on laptop ended at", "with exit code 130", "Current state: pve2 is in maintenance mode")
	})
}

func TestLocalShell(t *testing.T) {
	shell := LocalShell{Node: "pve1"}
	file := filepath.Join(t.TempDir(), "new", "file")
	text, err := run(t.Context(), shell, nodes.WriteFile(file, "0600", []byte("one\n")), nodes.AppendFile(file, []byte("two\n")),
		nodes.Query("tail", "-c", "+5", file))
	if text != "two\n" || err != nil {
		t.Errorf("got %q, %v", text, err)
	}
	if _, err := run(t.Context(), shell, nodes.Query("cat", file, file+".missing")); !nodes.IsMissing(err, file+".missing") {
		t.Errorf("a missing file: %v", err)
	}
	if _, err := run(t.Context(), shell, nodes.Query("cat", filepath.Dir(file), file+".missing")); err == nil || nodes.IsMissing(err, filepath.Dir(file)) {
		t.Errorf("another error beside a missing file: %v", err)
	}
	if now, err := nodeTime(t.Context(), shell); err != nil || now.Year() != time.Now().Year() {
		t.Errorf("got %v, %v", now, err)
	}
}

func TestSystemdAcceptsTheUnit(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip(err)
	}
	file := filepath.Join(t.TempDir(), directory{id: NewID(time.Now())}.unit())
	if err := os.WriteFile(file, fmt.Appendf(nil, unitText, progress.RollingUpdate, "/bin/true", "a"), 0o644); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", "verify", file).CombinedOutput()
	if err != nil || strings.Contains(string(out), "quorate-operation") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestAFailedReadIsNotAMissingFile(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if found, err := (directory{LocalShell{Node: "pve1"}, "a"}).has(ctx, resultFile); found || err == nil {
		t.Errorf("got %t, %v; want an error", found, err)
	}
}

func TestTheAdviceForALostNodeEndsWithItsBoot(t *testing.T) {
	const advice = "if pve1 does not come back"
	work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		if !job.Resumed {
			onEvent(ui.Event{Event: ui.EventChange, IfLost: advice})
		}
		return tenMinutes(ctx, job, onEvent)
	}
	inBubble(t, work, func(t *testing.T, m *machine) {
		r := request("a")
		wantAdvice := func(want bool) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if _, err := m.follower(r).Follow(ctx); err == nil || strings.Contains(err.Error(), advice) != want {
				t.Errorf("want the advice: %t; got %v", want, err)
			}
		}
		m.start(r)
		wantAdvice(true)
		m.shutDown()
		m.boot()
		wantAdvice(false)
		wantResult(t, m.follow(t.Context(), m.follower(r)), 0, "a < b")
	})
}

func TestAnOperationThatRunsOutOfTimeNamesTheFlag(t *testing.T) {
	const want = "the operation has reached its --timeout: interrupted\n  Current state: pve2"
	inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
		r := request("a")
		r.Timeout = 5 * time.Minute
		m.start(r)
		wantResult(t, m.follow(t.Context(), m.follower(r)), 5, want)

		ctx, cancel := context.WithTimeout(t.Context(), r.Timeout)
		defer cancel()
		attached := Attached{Cluster: m, Redact: &ui.Redactor{}, OnEvent: func(ui.Event) {}}
		if got := attached.Run(ctx, request("b"), tenMinutes); got.Exit != 5 || !strings.Contains(got.Error, want) {
			t.Errorf("without a unit: %+v", got)
		}
	})
}
