package provisionproof

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

// Each read of each step fails once, in each way: in the plan, in each change, and in the waits. The step must stop, or read again
// and do exactly what it does without the failure.
func TestAFailedReadIsNeverAnEmptyValue(t *testing.T) {
	testkit.Slow(t)
	only := func(names ...string) func(*steps.Env) []engine.Step {
		return func(e *steps.Env) []engine.Step {
			return slices.DeleteFunc(steps.All(e), func(s engine.Step) bool { return !slices.Contains(names, s.Name) })
		}
	}
	type stage struct {
		name   string
		steps  func(*steps.Env) []engine.Step
		flags  steps.Flags
		edit   func(*testing.T, *World)
		writes bool
	}
	for _, tt := range []struct {
		version pvesim.Version
		stages  []stage // one after the other, on the same machines
	}{
		{pvesim.V93, []stage{
			{name: "new machines", steps: steps.All, edit: withEveryStep, writes: true},
			{name: "finished cluster", steps: steps.All},
			{name: "repair of a healthy cluster", steps: only("join"), flags: steps.Flags{RepairJoin: true}},
			{name: "edited file", steps: steps.All, edit: withOtherValues, writes: true},
			{name: "pager with installed addresses", steps: only("pager"), edit: withHeartbeatAndLogin, writes: true},
			{name: "undo", steps: steps.Undo, writes: true},
			{name: "undo again", steps: steps.Undo},
		}},
		{pvesim.V84, []stage{
			{name: "new machines over SSH", steps: steps.All, flags: steps.Flags{BySSH: true}, writes: true},
			{name: "finished cluster", steps: steps.All},
			{name: "setup", steps: only("monitoring", "exporter"), edit: asSetup, writes: true},
			{name: "setup with a new token", steps: only("monitoring", "exporter"), flags: steps.Flags{RotateToken: true}, writes: true},
			{name: "setup again", steps: only("monitoring", "exporter")},
			{name: "undo", steps: steps.Undo, writes: true},
		}},
	} {
		t.Run(string(tt.version), func(t *testing.T) {
			w := newWorld(t, tt.version, func(o *pvesim.Options) { o.Real &^= pvesim.RealHiccups }) // no engine repeats a step here
			fleet, err := w.Fleet()
			if err != nil {
				t.Fatal(err)
			}
			defer fleet.Close()
			for _, s := range tt.stages {
				t.Run(s.name, func(t *testing.T) {
					if s.edit != nil {
						s.edit(t, w)
					}
					p := &readProof{t: t, w: w, fleet: fleet, steps: s.steps, flags: s.flags}
					before := len(w.Writes())
					p.allSteps()
					if wrote := len(w.Writes()) > before; wrote != s.writes || p.failures == 0 {
						t.Errorf("writes: %t, want %t; %d reads failed", wrote, s.writes, p.failures)
					}
					t.Logf("%d failures", p.failures)
				})
			}
		})
	}
}

// withEveryStep gives each step something to do.
func withEveryStep(_ *testing.T, w *World) {
	enrich(w.Spec, pvesim.V93)
	s := &w.Spec.Spec
	s.Corosync.QDevice = "10.0.10.5"
	s.Guests[0].Template.Import = "local:import/debian.qcow2"
	s.Monitoring.Pager.Nodes = []string{"pve1", "pve2"}
	s.Monitoring.Pager.Notify = []string{"me@example.com"}
	w.Fake.SetUpdates(2, pvesim.Update{Package: "chrony", From: "4.3", To: "4.4"})
}

// withOtherValues makes the steps change objects that exist.
func withOtherValues(_ *testing.T, w *World) {
	s := &w.Spec.Spec
	s.Guests[0].Memory = 4096
	s.Guests[0].Disks[0].Size *= 2
	s.Guests[0].HA.MaxRestart = 5
	s.Ceph.Pools[0].PGNum = 256
	s.Ceph.Config["osd"]["osd_scrub_end_hour"] = "7"
	s.Backup.Jobs[0].Schedule = "03:00"
	s.HA.Watchdog = "iTCO_wdt"
	s.HA.ShutdownPolicy = "failover"
}

// withHeartbeatAndLogin is `pager install --heartbeat URL`, on a cluster whose exporters require a login.
func withHeartbeatAndLogin(t *testing.T, w *World) {
	m := &w.Spec.Spec.Monitoring
	m.Exporter.Install = false
	m.Pager.Notify = nil
	m.Pager.Heartbeat = "https://hc.example/1"
	for path, text := range map[string]string{
		packaging.FlagsFile:    "ARGS=--web.listen-address=:9930 --web.config.file=/etc/quorate/web.yml\n",
		"/etc/quorate/web.yml": "basic_auth_users: {me: hash}\n",
	} {
		if code, _, stderr := w.Fake.RunCommand(2, "install -D -m 0644 /dev/stdin "+path, text); code != 0 {
			t.Fatal(stderr)
		}
	}
}

// asSetup is `quorate setup --package FILE`.
func asSetup(t *testing.T, w *World) {
	if err := w.Files.Write("./quorate.deb", pvesim.Deb("quorate", "1.0"), 0o644); err != nil {
		t.Fatal(err)
	}
	w.Spec.Spec.Monitoring = provision.Exporters("exporter.token", true)
	w.Spec.Spec.Monitoring.Exporter.Package = "./quorate.deb"
}

// A readProof runs steps on a World. It repeats each part from its recording, once for each read and each way to fail.
type readProof struct {
	t        *testing.T
	w        *World
	fleet    nodes.Set
	steps    func(*steps.Env) []engine.Step
	flags    steps.Flags
	failures int
}

// step returns a step with a new Env, so that it remembers nothing of earlier attempts.
func (p *readProof) step(i int, d *deck) engine.Step {
	e := p.w.env(d)
	e.Clock = d
	e.Files = d
	e.Flags = p.flags
	return p.steps(e)[i]
}

func (p *readProof) allSteps() {
	ctx := p.t.Context()
	report := operation.Reporter{Send: func(ui.Event) {}, Keep: func(string, []byte) error { return nil }}
	for i, s := range p.steps(p.w.env(p.fleet)) {
		if s.Unused {
			continue
		}
		if s.Resume != nil {
			p.prove(s.Name+", before the changes", func(t *tape) ([]engine.Change, error) { return nil, p.step(i, &deck{t}).Resume(ctx, report) })
		}
		plan, changes := p.prove(s.Name+", plan", func(t *tape) ([]engine.Change, error) { return p.step(i, &deck{t}).Plan(ctx) })
		for j, c := range changes {
			if c.Action == engine.Forbidden {
				p.t.Fatalf("%s: %s", s.Name, c)
			}
			// The changes of the network of a node share its timer, so they are one part, which ends with the activation.
			if !c.Writes() || s.Name == "network" && strings.HasPrefix(c.Path, "interface/") {
				continue
			}
			p.prove(s.Name+", "+c.String(), func(t *tape) ([]engine.Change, error) {
				d := &deck{plan.rewound()}
				again, err := p.step(i, d).Plan(ctx)
				if err != nil {
					p.t.Fatalf("%s: the plan differs from its recording: %v", s.Name, err)
				}
				d.tape = t
				for _, staged := range again[:j] {
					if s.Name == "network" && staged.Node == c.Node && staged.Writes() {
						if err := staged.Do(ctx, report); err != nil {
							return nil, err
						}
					}
				}
				return nil, again[j].Do(ctx, report)
			})
		}
		if s.Wait != nil {
			p.prove(s.Name+", wait", func(t *tape) ([]engine.Change, error) { return nil, p.step(i, &deck{t}).Wait(ctx, report) })
		}
	}
}

// prove runs one part of a step on the World, and then lets each of its reads fail.
func (p *readProof) prove(name string, part func(*tape) ([]engine.Change, error)) (*tape, []engine.Change) {
	recorded := newTape(p.w, p.fleet)
	want, err := part(recorded)
	if err != nil {
		p.t.Fatalf("%s: %v", name, err)
	}
	seen := map[use]int{}
	for _, u := range recorded.log {
		if u.write {
			continue
		}
		for _, failure := range failuresOf(u) {
			t := recorded.rewound()
			t.fail = u
			t.after = seen[u]
			t.failure = failure
			got, err := part(t)
			if t.failedAt < 0 {
				p.t.Errorf("%s: the read %s was not repeated from the recording", name, u)
				continue
			}
			p.failures++
			if fault := judge(recorded, t, want, got, err); fault != "" {
				p.t.Errorf("%s: read %d of %s fails with %q: %s", name, seen[u]+1, u, failure, fault)
			}
		}
		seen[u]++
	}
	return recorded, want
}

// failuresOf returns the errors of a read: a lost connection, a failure on the node, and a restart of pmxcfs.
func failuresOf(u use) []error {
	switch u.way {
	case "API":
		path := strings.TrimPrefix(u.what, "GET ")
		return []error{
			&pve.Error{Kind: pve.Timeout, Method: "GET", Path: path, Text: "no answer", Repeated: true},
			&pve.Error{Kind: pve.Server, Status: 500, Method: "GET", Path: path, Text: "Input/output error", Repeated: true},
		}
	case "SSH":
		code := 1
		if strings.HasPrefix(u.what, "ping ") {
			code = -1 // 1 is an answer: no reply
		}
		return append(restartFailures(u),
			&nodes.LostError{Node: u.node, What: u.what, Err: io.EOF},
			&nodes.CommandError{Node: u.node, Command: u.what, Code: code, Stderr: "Input/output error"},
		)
	}
	return []error{syscall.EIO}
}

// restartFailures returns the errors of a command while pmxcfs restarts: that of the check for the mount, and that of cat alone.
func restartFailures(u use) (failures []error) {
	if nodes.Query(strings.Fields(u.what)...).NeedsMount() {
		failures = append(failures, &nodes.CommandError{Node: u.node, Command: u.what, Code: nodes.NotMountedCode, Stderr: nodes.NotMountedText})
	}
	if strings.HasPrefix(u.what, "cat /etc/pve/") {
		failures = append(failures, &nodes.CommandError{Node: u.node, Command: u.what, Code: 1, Stderr: "cat: No such file or directory\n"})
	}
	return failures
}

// judge returns what a part of a step did wrong after a failed read, or "".
func judge(recorded, played *tape, want, got []engine.Change, err error) string {
	wanted := recorded.writes()
	writes := played.writes()
	if n := len(writes) - 1; err != nil && n >= 0 && undoesNetwork(writes[n]) {
		writes = writes[:n]
	}
	if len(writes) > len(wanted) || !slices.Equal(writes, wanted[:len(writes)]) {
		return fmt.Sprintf("the writes are %v, want %v with the same data", writes, wanted)
	}
	wroteOn := slices.ContainsFunc(played.log[played.failedAt:], func(u use) bool { return slices.Contains(writes, u) })
	postponed := slices.ContainsFunc(got, func(c engine.Change) bool { return c.To == steps.RunAgainLater })
	switch {
	case (wroteOn || err == nil && !postponed) && !readAgain(played):
		return "the step went on without this value"
	case err != nil:
		return ""
	case len(writes) != len(wanted):
		return fmt.Sprintf("no error, but only %d of %d writes", len(writes), len(wanted))
	case postponed:
		for _, line := range describe(engine.Of(got, engine.Update)) {
			if !slices.Contains(describe(want), line) {
				return "the plan has the new change " + line
			}
		}
	case !slices.Equal(describe(got), describe(want)):
		return fmt.Sprintf("the plan is %q, want %q", describe(got), describe(want))
	}
	return ""
}

// undoesNetwork returns whether a write discards an incomplete network configuration, or restores the old one.
func undoesNetwork(write use) bool {
	return write.what == "DELETE /nodes/"+write.node+"/network" || write.what == "systemctl start quorate-network-restore.service"
}

// readAgain returns whether the value of the failed read was read later, or is not needed.
func readAgain(t *tape) bool {
	failed := t.fail
	// These only add details to messages. The members of the cluster show whether a join is complete.
	isLog := strings.Contains(failed.what, "/log?")
	if isLog || strings.Contains(failed.what, ":clusterjoin:") {
		return true
	}
	// Another node can answer these.
	isPing := strings.HasPrefix(failed.what, "ping ")
	ofAnyNode := failed.what == "GET /cluster/status"
	return slices.ContainsFunc(t.log[t.failedAt:], func(u use) bool {
		return u == failed || ofAnyNode && u.what == failed.what || isPing && strings.HasPrefix(u.what, "ping ")
	})
}

func describe(changes []engine.Change) []string {
	var lines []string
	for _, c := range changes {
		lines = append(lines, fmt.Sprintf("%s %s: %s (%s → %s)", c.Action, c.Path, c, c.From, c.To))
	}
	return lines
}

// The steps of an undo skip what they cannot read. That must not end with success, also if it happens after the plan.
func TestUndoReportsWhatALostConnectionLeftBehind(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	w.Spec.Spec.Monitoring.Pager.Nodes = []string{"pve1"}
	w.Spec.Spec.Monitoring.Pager.Notify = []string{"me@example.com"}
	for nth := 1; nth <= 5; nth++ {
		apply(t, w)
		remove := w.Fake.Inject(pvesim.Rule{Command: "sha256sum " + pager.NotifyFile, Node: 1, CloseBefore: true, Nth: nth})
		s, _, _ := newSession(t, w, provision.FormatText)
		s.Undo = steps.UndoPager
		code, err := s.Apply(t.Context(), nil)
		remove()
		if _, _, left := w.Fake.FileOf(1, pager.NotifyFile); left && (code == operation.ExitOK || err == nil) {
			t.Errorf("read %d is lost: the pager is still installed, but the exit code is %d", nth, code)
		}
	}
}
