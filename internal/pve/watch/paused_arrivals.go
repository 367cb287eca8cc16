package watch

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// arrivalRetryInterval is the time after which the tasks are read again if they have not decided about a VM.
const arrivalRetryInterval = time.Minute

// PausedArrivals judges the paused VMs that migrated to this node before the exporter started. QEMU does not show whether such a VM has
// run since, or was paused before. So the tasks of the cluster decide, as they do for an exporter with only a token. It reads them once
// for each QEMU process, and is safe for concurrent use.
type PausedArrivals struct {
	api  pve.API
	node string
	now  func() time.Time
	log  *slog.Logger

	mu     sync.Mutex
	judged map[int]arrival // by VMID
	readAt time.Time
}

type arrival struct {
	process     time.Time
	pausedSince time.Time // zero if no migration has left the VM paused
}

// NewPausedArrivals returns the PausedArrivals of a node.
func NewPausedArrivals(api pve.API, node string, now func() time.Time, log *slog.Logger) *PausedArrivals {
	return &PausedArrivals{api: api, node: node, now: now, log: log, judged: map[int]arrival{}}
}

// Judge takes the start of the process of each such VM, and returns for how long those that a migration has left so have been paused.
// Both maps are by VMID.
func (p *PausedArrivals) Judge(ctx context.Context, processes map[int]time.Time) map[int]time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	now := p.now()
	maps.DeleteFunc(p.judged, func(vmid int, a arrival) bool { return !a.process.Equal(processes[vmid]) })
	if len(p.judged) < len(processes) && now.Sub(p.readAt).Abs() >= arrivalRetryInterval {
		p.readAt = now
		if err := p.read(ctx, processes, now); err != nil {
			p.log.Debug("paused VMs are not judged yet", "err", err)
		}
	}

	paused := map[int]time.Duration{}
	for vmid, a := range p.judged {
		if !a.pausedSince.IsZero() {
			paused[vmid] = max(now.Sub(a.pausedSince), 0)
		}
	}
	return paused
}

// read judges each VM whose migration has ended.
func (p *PausedArrivals) read(ctx context.Context, processes map[int]time.Time, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, clusterTasksTimeout)
	defer cancel()
	all, err := readNodeTasks(ctx, p.api, "/cluster/tasks")
	if err != nil {
		return fmt.Errorf("read the tasks of the cluster: %w", err)
	}
	slices.SortFunc(all, compareStarts)

	for vmid, process := range processes {
		vm := pve.Guest{Kind: pve.KindVM, VMID: vmid, Node: p.node, Status: pve.StatusPaused}
		tasks := NodeView{knownTasks: all}.tasksOf(vm)
		_, isJudged := p.judged[vmid]
		migrates := slices.ContainsFunc(tasks, func(t NodeTask) bool { return t.Type.MigratesGuest() && t.End.IsZero() })
		if isJudged || migrates {
			continue
		}

		m, found := vmHistory{pausedAt: now}.pausingMigration(vm, tasks)
		if found {
			if tasks, err = p.withOwnTasks(ctx, vm, tasks); err != nil {
				return err
			}
			m, found = vmHistory{pausedAt: now}.pausingMigration(vm, tasks)
		}

		a := arrival{process: process}
		if found && process.Sub(m.End) < staleAfter { // else the migration that has started the process is no longer listed
			a.pausedSince = m.End
		} else {
			p.log.Debug("paused VM is excused", "vmid", vmid, "reason", "no failed migration in the list of tasks has paused it")
		}
		p.judged[vmid] = a
	}
	return nil
}

// withOwnTasks adds all tasks of a VM on this node. The list of the cluster has only the last 25 of each node, so it can lack the one with
// which a person has paused the VM.
func (p *PausedArrivals) withOwnTasks(ctx context.Context, vm pve.Guest, tasks []NodeTask) ([]NodeTask, error) {
	query := fmt.Sprintf("tasks?source=all&vmid=%d&limit=%d", vm.VMID, maxNodeTasks) // the default is the last 50
	own, err := readNodeTasks(ctx, p.api, pve.NodePath(p.node, query))
	if err != nil {
		return nil, fmt.Errorf("read the tasks of VM %d: %w", vm.VMID, err)
	}

	tasks = slices.Concat(tasks, NodeView{knownTasks: own}.tasksOf(vm))
	slices.SortFunc(tasks, compareStarts)
	return tasks, nil
}
