package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/digitalocean/go-qemu/qmp/raw"
	"github.com/fsnotify/fsnotify"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/qemu"
)

// qemuHangs is a QEMU process that does not answer on its monitor.
const qemuHangs kind = "QEMU hangs"

// qemuMonitors are the monitors of the VMs of one node, for the real qemu.Sampler. Each has an empty file in place of its socket.
type qemuMonitors struct {
	t   *testing.T
	dir string

	mu        sync.Mutex             // the sampler asks while the world steps
	processes map[string]qemuProcess // by the path of the socket
}

type qemuProcess struct {
	started        time.Time
	state          string
	wasTarget      bool      // a migration has started it
	migratingSince time.Time // zero unless it is the source of a migration
	stalls         bool      // the guest changes its memory as fast as that migration sends it
	hangs          bool
}

// follow takes the VMs of a node after a step of the world.
func (m *qemuMonitors) follow(v viewpoint) {
	m.mu.Lock()
	defer m.mu.Unlock()

	before := m.processes
	m.processes = map[string]qemuProcess{}
	for _, g := range where(v.guestsOn(v.self), func(g *guest) bool { return g.running && g.kind == pve.KindVM }) {
		path := filepath.Join(m.dir, fmt.Sprintf("%d.qmp", g.vmid))
		p, exists := before[path]
		if !exists {
			p = newQEMUProcess(v, g)
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, p.started, p.started)); err != nil {
				m.t.Fatal(err)
			}
		}
		p.follow(v, g)
		m.processes[path] = p
		delete(before, path)
	}

	for path := range before {
		if err := os.Remove(path); err != nil {
			m.t.Fatal(err)
		}
	}
}

func newQEMUProcess(v viewpoint, g *guest) qemuProcess {
	if ranElsewhere := v.now > 0 && g.startedAt < v.now; ranElsewhere {
		return qemuProcess{started: v.clock(v.now), wasTarget: true}
	}
	return qemuProcess{started: v.clock(g.startedAt)}
}

func (p *qemuProcess) follow(v viewpoint, g *guest) {
	p.hangs = v.hasFor(g, qemuHangs)
	p.stalls = v.hasFor(g, migrationStalls)
	p.state = cmp.Or(g.halted, "running")
	if g.halted == pausedByMigration {
		p.state = "paused"
	}

	switch {
	case g.lock != "migrate":
		p.migratingSince = time.Time{}
	case p.migratingSince.IsZero():
		p.migratingSince = v.clock(v.now)
	}
}

// Query implements qemu.Querier.
func (m *qemuMonitors) Query(_ context.Context, path string, _ bool) (qemu.Sample, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	p, exists := m.processes[path]
	switch {
	case !exists:
		return qemu.Sample{}, qemu.ErrGone
	case p.hangs:
		return qemu.Sample{}, qemu.ErrNoGreeting
	}
	return qemu.Sample{At: time.Now(), VMState: p.state, Started: p.started, Migration: p.migration()}, nil
}

// migration returns the reply to query-migrate. The target keeps the status "completed", and has no numbers. On the source, a pass over
// the memory takes 20 s.
func (p qemuProcess) migration() qemu.Migration {
	const memory, pageSize, bytesPerSecond = 2 << 30, 4096, 100 << 20
	switch {
	case !p.migratingSince.IsZero():
		elapsed := time.Since(p.migratingSince)
		ram := raw.MigrationStats{
			Total: memory, Remaining: memory, Transferred: int64(elapsed.Seconds() * bytesPerSecond),
			DirtySyncCount: 1 + int64(elapsed/migrationTime), PageSize: pageSize,
			DirtyPagesRate: bytesPerSecond / pageSize / 2, Mbps: bytesPerSecond * 8 / 1e6,
		}
		if p.stalls {
			ram.DirtyPagesRate *= 2
		}
		return qemu.Migration{Status: "active", MigrationInfo: raw.MigrationInfo{TotalTime: new(elapsed.Milliseconds()), RAM: &ram}}
	case p.wasTarget:
		return qemu.Migration{Status: "completed"}
	}
	return qemu.Migration{}
}

// equip gives an exporter a sampler that ends with it.
func (m *qemuMonitors) equip(e *exporter, all *collector.Sources) {
	sampler := qemu.NewSampler(qemu.SamplerConfig{
		Dir: m.dir, Querier: m, Took: func(time.Duration) {}, Log: slog.New(slog.DiscardHandler),
		Idle: 4 * time.Second, Often: time.Second, List: tick,
		// The clock of testing/synctest stands still while a goroutine waits for the kernel.
		NewWatcher: func() (*fsnotify.Watcher, error) { return nil, errors.ErrUnsupported },
	})
	all.Migrations = func(ctx context.Context) (collector.Migrations, error) {
		view, err := sampler.Migrations(ctx)
		return collector.Migrations{View: view}, err
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { sampler.Run(ctx) })
	stopOthers := e.stop
	e.stop = func() {
		cancel()
		running.Wait()
		stopOthers()
	}
}
