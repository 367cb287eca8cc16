package runner

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// A machine is the node pve1 with its files and its systemd, for tests in a synctest bubble. The files below /etc/pve stay
// readable through other while it is off.
type machine struct {
	t    *testing.T
	work Work

	mu       sync.Mutex
	files    map[string]string
	state    string // of systemd; "" while the node is off
	noQuorum bool
	check    func() (string, int) // the result of `quorate operation check`
	refuse   string               // commands that contain it fail
	process  *process
	all      sync.WaitGroup
	events   []string // that the follower has shown
}

// A process is one start of the unit.
type process struct {
	m         *machine
	terminate context.CancelFunc
	killed    bool
	kill      context.CancelFunc
	ended     chan struct{}
}

func newMachine(t *testing.T, work Work) *machine {
	m := &machine{t: t, work: work, state: "running", files: map[string]string{runtimeUnitDir: "", "/usr/bin/quorate": "program"}}
	m.check = func() (string, int) { return ReadyText("1.0"), 0 }
	t.Cleanup(func() {
		m.killUnit()
		m.all.Wait()
	})
	return m
}

func (m *machine) with(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

func (m *machine) API(string) pve.API       { return nil }
func (m *machine) Shell(string) nodes.Shell { return m }

var errOff = &nodes.LostError{Node: "pve1", What: "connect", Err: errors.New("no route to host")}

func (m *machine) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == "" {
		return nodes.Output{}, errOff
	}
	return m.execute(ctx, c)
}

// Run of a process fails after it was killed, so that it leaves no more traces.
func (p *process) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	p.m.mu.Lock()
	defer p.m.mu.Unlock()
	if p.killed {
		return nodes.Output{}, errOff
	}
	return p.m.execute(ctx, c)
}

// other is another node of the cluster.
type other struct{ m *machine }

func (o other) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	o.m.mu.Lock()
	defer o.m.mu.Unlock()
	return o.m.execute(ctx, c)
}

func (m *machine) execute(ctx context.Context, c nodes.Command) (out nodes.Output, err error) {
	fail := func(code int, text string) error {
		return &nodes.CommandError{Node: "pve1", Command: c.String(), Code: code, Stderr: text}
	}
	argv, last := c.Argv, c.Argv[len(c.Argv)-1]
	read := func(name string) string {
		text, found := m.files[name]
		if !found {
			stderr := name + ": No such file or directory\n"
			if c.NeedsMount() {
				stderr += nodes.MountedMark
			}
			err = fail(1, stderr)
		}
		return text
	}
	switch line := strings.Join(argv, " "); {
	case ctx.Err() != nil:
		return out, &nodes.LostError{Node: "pve1", What: line, Err: ctx.Err()}
	case m.refuse != "" && strings.Contains(line, m.refuse):
		return out, fail(1, "No space left on device")
	case m.noQuorum && !c.Reads() && strings.HasPrefix(last, "/etc/pve/"):
		return out, fail(1, "Permission denied")
	case argv[0] == "cat":
		for _, name := range argv[1:] {
			out.Stdout += read(name)
		}
	case argv[0] == "tail":
		from, _ := strconv.Atoi(argv[2])
		text := read(last)
		out.Stdout = text[min(from-1, len(text)):]
	case argv[0] == "tee" && argv[1] == "-a":
		m.files[last] += string(c.Stdin)
	case argv[0] == "tee", argv[0] == "install":
		m.files[last] = string(c.Stdin)
	case argv[0] == "cp":
		m.files[last] = read(argv[2])
	case argv[0] == "mv":
		m.files[last] = read(argv[2])
		delete(m.files, argv[2])
	case argv[0] == "rm":
		for _, gone := range argv[2:] {
			maps.DeleteFunc(m.files, func(name, _ string) bool { return name == gone || strings.HasPrefix(name, gone+"/") })
		}
	case argv[0] == "date":
		out.Stdout = fmt.Sprintf("%d.%09d\n", time.Now().Unix(), time.Now().Nanosecond())
	case argv[0] == "bash": // nodes.PathsExist
		for _, name := range argv[4:] {
			if _, found := m.files[name]; found {
				out.Stdout += "yes\n"
			} else {
				out.Stdout += "no\n"
			}
		}
	case strings.HasSuffix(line, "quorate operation check"):
		if text, code := m.check(); code == 0 {
			out.Stdout = text
		} else {
			err = fail(code, text)
		}
	case line == "systemctl is-system-running":
		out.Stdout = m.state + "\n"
	case strings.HasPrefix(line, "systemctl is-active"):
		out.Stdout = "active\n"
		if m.process == nil {
			out.Stdout, err = "inactive\n", fail(3, "")
		}
	case strings.HasPrefix(line, "systemctl enable"):
		m.files[wantsDir+"/"+last] = "link"
	case strings.HasPrefix(line, "systemctl start"):
		m.startUnit(last)
	case argv[0] == "sync", argv[0] == "find", line == "systemctl daemon-reload":
	default:
		m.t.Errorf("unknown command: %s", line)
	}
	return out, err
}

const wantsDir = "/etc/systemd/system/multi-user.target.wants"

// startUnit runs the ExecStart of a unit file. m.mu is held.
func (m *machine) startUnit(unit string) {
	_, command, _ := strings.Cut(m.files["/etc/systemd/system/"+unit]+m.files[runtimeUnitDir+"/"+unit], "\nExecStart=")
	words := strings.Fields(command)
	if len(words) < 4 || m.files[words[0]] != "program" {
		m.t.Errorf("%s cannot start: %q", unit, command)
		return
	}
	ctx, terminate := context.WithCancel(context.Background())
	alive, kill := context.WithCancel(context.Background())
	p := &process{m: m, terminate: terminate, kill: kill, ended: make(chan struct{})}
	m.process = p
	redact := &ui.Redactor{}
	redact.Add("canary-secret")
	u := Unit{ID: words[3], Node: "pve1", Shell: p, Redact: redact, OnEvent: func(ui.Event) {}, Work: func(Request) Work { return mortal(alive, m.work) }}
	m.all.Go(func() {
		defer close(p.ended)
		err := u.Serve(ctx)
		m.with(func() {
			if err != nil && !p.killed {
				m.t.Errorf("the unit failed: %v", err)
			}
			if m.process == p {
				m.process = nil
			}
		})
	})
}

// killUnit ends the process at once.
func (m *machine) killUnit() {
	m.with(func() {
		if p := m.process; p != nil {
			p.killed = true
			p.kill()
			p.terminate()
			m.process = nil
		}
	})
}

// stopUnit is `systemctl stop`.
func (m *machine) stopUnit() {
	var p *process
	if m.with(func() { p = m.process }); p != nil {
		p.terminate()
		<-p.ended
	}
}

func (m *machine) powerCut() {
	m.killUnit()
	m.with(func() { m.state = "" })
}

func (m *machine) shutDown() {
	m.with(func() { m.state = "stopping" })
	m.stopUnit()
	m.powerCut()
}

// boot empties /run and /tmp, and starts the enabled units after the other services.
func (m *machine) boot() {
	m.with(func() {
		m.state = "starting"
		maps.DeleteFunc(m.files, func(name, _ string) bool {
			return strings.HasPrefix(name, runtimeUnitDir+"/") || strings.HasPrefix(name, "/tmp/")
		})
	})
	time.Sleep(time.Minute)
	m.with(func() {
		for name := range maps.Clone(m.files) {
			if unit, enabled := strings.CutPrefix(name, wantsDir+"/"); enabled {
				m.startUnit(unit)
			}
		}
		m.state = "running"
	})
}

func request(id string) Request {
	return Request{ID: id, Kind: progress.RollingUpdate, Command: "rolling-update", AtBoot: true, Timeout: 12 * time.Hour}
}

func (m *machine) start(r Request) {
	m.t.Helper()
	if err := Start(m.t.Context(), Host{Node: "pve1", Shell: m, Program: "/usr/bin/quorate"}, r); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) follower(r Request) Follower {
	return Follower{ID: r.ID, Kind: r.Kind, AtBoot: r.AtBoot, Node: "pve1", Shell: m, Cluster: other{m}, OnEvent: func(e ui.Event) {
		if e.Event != ui.EventProgress {
			m.with(func() { m.events = append(m.events, e.Text) })
		}
	}}
}

// follow follows in the background. The returned function waits for the result.
func (m *machine) follow(ctx context.Context, f Follower) func() (Result, error) {
	var result Result
	var err error
	var wg sync.WaitGroup
	wg.Go(func() { result, err = f.Follow(ctx) })
	return func() (Result, error) {
		wg.Wait()
		time.Sleep(2 * seenLimit) // until the unit has ended
		return result, err
	}
}

func (m *machine) records() ([]progress.Record, time.Time) {
	m.t.Helper()
	records, now, err := ReadRecords(m.t.Context(), other{m})
	if err != nil {
		m.t.Fatal(err)
	}
	return records, now
}

// wantShown checks what `quorate status` shows. Without words, it must show nothing.
func (m *machine) wantShown(state progress.State, words ...string) {
	m.t.Helper()
	shown := progress.Show(m.records())
	if len(shown) != min(len(words), 1) || len(shown) == 1 && shown[0].State != state {
		m.t.Fatalf("status shows %+v, want %q", shown, state)
	}
	for _, w := range words {
		if text := shown[0].Text + "\n" + strings.Join(shown[0].Details, "\n"); !strings.Contains(text, w) {
			m.t.Errorf("%q is missing in\n%s", w, text)
		}
	}
}

// wantNoUnit checks that nothing is left that runs now or at the next boot.
func (m *machine) wantNoUnit() {
	m.t.Helper()
	m.with(func() {
		for _, name := range slices.Sorted(maps.Keys(m.files)) {
			if strings.HasSuffix(name, ".service") || strings.HasPrefix(name, operationsDir) && strings.HasSuffix(name, "/quorate") {
				m.t.Errorf("%s is left", name)
			}
		}
		if m.process != nil {
			m.t.Error("the unit still runs")
		}
	})
}
