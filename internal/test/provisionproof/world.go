// Package provisionproof has a World: a simulated Proxmox VE with a cluster file, the files of the operator's machine, and a
// clock that moves the simulator instead of waiting. Its tests apply the file, also when the run is killed or the cluster fails.
package provisionproof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Secrets of the file. They are long and odd, so that one that leaks is found.
const (
	RootPassword = "canary-root-9f31c2"
	PBSPassword  = "canary-pbs-77ab04"
)

// A World is a fake cluster and the operator's machine beside it. A run that is killed leaves both as
// they are.
type World struct {
	Fake  *pvesim.Cluster
	Spec  *spec.Cluster
	Files *MemFiles
	// Program is what the nodes get as their exporter; NewWorld has a small one that says of itself what a
	// real one says.
	Program      steps.ProgramSource
	Certificates *nodes.Certificates

	engine.Options // Target and Parallel
	// BySSH uses pvesh instead of the API.
	BySSH   bool
	Tickets bool // log in to the API as a unit does
	// Timeout of one request; default 20 s.
	Timeout time.Duration
	// Log is of the connections; nil is nowhere.
	Log *slog.Logger
	// Change, when not nil, alters what the steps are given.
	Change func(*steps.Env)
	// Idle, when not nil, returns when nobody works for the fake any more (pvesim.Options.Perform): before
	// that its clock stands still, for such work takes real time.
	Idle func(context.Context) error

	mu    sync.Mutex
	wrote []string
}

// Now implements wait.Clock.
func (w *World) Now() time.Time { return w.Fake.Now() }

// Sleep implements wait.Clock. It moves the fake instead of waiting.
func (w *World) Sleep(ctx context.Context, d time.Duration) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if w.Idle != nil {
		if err := w.Idle(ctx); err != nil {
			return err
		}
	}
	w.Fake.Advance(max(d, time.Second).Round(time.Second))
	return ctx.Err()
}

// Secrets has the secrets of the file, which are all in the environment.
type Secrets struct{ spec.Resolver }

// Env implements spec.Resolver.
func (Secrets) Env(name string) (string, bool) {
	v, ok := map[string]string{"PVE_ROOT_PASSWORD": RootPassword, "PBS_PASSWORD": PBSPassword}[name]
	return v, ok
}

// standIn is a program that can be copied in no time.
func standIn() (steps.Program, error) {
	return steps.Program{Path: "/root/quorate", OS: "linux", Arch: "amd64", Cgo: true, Data: []byte("\x7fELF of quorate")}, nil
}

// Nodes are connections to the fake's nodes, whose writes their World notes.
type Nodes struct {
	*nodes.Fleet
	w *World
}

// API implements pve.Set.
func (n *Nodes) API(node string) pve.API { return notedAPI{n.Fleet.API(node), n.w} }

// Shell implements pve.Set.
func (n *Nodes) Shell(node string) nodes.Shell { return notedShell{n.Fleet.Shell(node), n.w} }

type notedAPI struct {
	pve.API
	w *World
}

func (a notedAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if method != "GET" {
		a.w.note(method + " " + path)
	}
	return a.API.Do(ctx, method, path, p, out)
}

type notedShell struct {
	nodes.Shell
	w *World
}

func (s notedShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !c.Reads() && !c.OfLock() {
		s.w.note("SSH " + c.String())
	}
	return s.Shell.Run(ctx, c)
}

func (w *World) note(write string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wrote = append(w.wrote, write)
}

// Writes are the requests and commands that were sent and were not reads, those of the lock left out.
func (w *World) Writes() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.wrote)
}

// Fleet connects to the fake's nodes as a program that was just started.
func (w *World) Fleet() (*Nodes, error) {
	var hosts []nodes.Host
	for i, n := range w.Spec.Spec.Nodes {
		f := w.Fake.Node(i + 1)
		hosts = append(hosts, nodes.Host{Name: n.Name, API: f.Addr(), SSH: f.SSHAddr(), HostKey: f.SSHHostKey()})
	}
	via := nodes.ViaAPI
	if w.BySSH {
		via = nodes.ViaSSH
	}
	fleet, err := nodes.NewFleet(nodes.FleetConfig{
		Hosts: hosts, Via: via, User: "root@pam", Password: pve.NewSecret(RootPassword), Pin: nodes.PinFirstUse, Certificates: w.Certificates,
		Tickets: w.Tickets,
		SSH:     nodes.SSHConfig{User: "root", Password: RootPassword}, Now: w.Fake.Now, Timeout: cmp.Or(w.Timeout, 20*time.Second), Log: w.Log,
	})
	return &Nodes{fleet, w}, err
}

// env is what the steps of one run share.
func (w *World) env(nodes nodes.Set) *steps.Env {
	e := &steps.Env{
		Spec: w.Spec, Nodes: nodes, Clock: w, Resolver: Secrets{}, Redact: &ui.Redactor{}, Files: w.Files, Program: w.Program, Flags: steps.Flags{BySSH: w.BySSH},
	}
	if w.Change != nil {
		w.Change(e)
	}
	return e
}

// A Run is what one start of the program did.
type Run struct {
	Result   *engine.Result
	Writes   int // requests that were not reads, logins not counted
	Requests int
}

// Apply runs `apply` once, as a new process would, and counts.
func (w *World) Apply(ctx context.Context, tell func(ui.Event)) (run Run, err error) {
	fleet, err := w.Fleet()
	if err != nil {
		return run, err
	}
	defer func() { err = errors.Join(err, fleet.Close()) }()
	before, writes := w.Fake.Requests(), len(w.Writes())
	e := w.env(fleet)
	if err = e.Connect(ctx, true); err == nil {
		run.Result, err = engine.Apply(ctx, steps.All(e), nil, w.options(tell))
	}
	run.Requests, run.Writes = w.Fake.Requests()-before, len(w.Writes())-writes
	return run, err
}

func (w *World) options(tell func(ui.Event)) engine.Options {
	o := w.Options
	o.Cluster, o.Clock, o.OnEvent, o.Keep = w.Spec.Metadata.Name, w, tell, func(string, []byte) error { return nil }
	if tell == nil {
		o.OnEvent = func(ui.Event) {}
	}
	return o
}

// Plan plans on a transport that can only read.
func (w *World) Plan(ctx context.Context) (p *engine.Plan, err error) {
	e, fleet, err := w.Env()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, fleet.Close()) }()
	if err := e.Connect(ctx, true); err != nil {
		return nil, err
	}
	return engine.MakePlan(ctx, steps.All(e), w.options(nil))
}

// Env gives direct access to the steps' view, for verify. close ends its connections.
func (w *World) Env() (e *steps.Env, closer io.Closer, err error) {
	fleet, err := w.Fleet()
	if err != nil {
		return nil, nil, err
	}
	return w.env(nodes.ReadOnly(fleet)), fleet, nil
}

// MemFiles are the files of the operator's machine.
type MemFiles struct{ all sync.Map }

// Exists implements steps.Files.
func (f *MemFiles) Exists(path string) (bool, error) {
	data, _ := f.Read(path)
	return len(data) > 0, nil
}

// Read implements steps.Files.
func (f *MemFiles) Read(path string) ([]byte, error) {
	data, ok := f.all.Load(path)
	if !ok {
		return nil, fmt.Errorf("%s: %w", path, fs.ErrNotExist)
	}
	return data.([]byte), nil
}

// Write implements steps.Files.
func (f *MemFiles) Write(path string, data []byte, _ uint32) error {
	f.all.Store(path, data)
	return nil
}

// Remove implements steps.Files.
func (f *MemFiles) Remove(path string) error {
	f.all.Delete(path)
	return nil
}
