package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	poll "github.com/quorate/quorate/internal/wait"
)

// Refusal is a reason for which a migration does not begin.
type Refusal string

const (
	RefusedByStorage     Refusal = "storage"     // the guest has a local disk
	RefusedByDestination Refusal = "destination" // the QEMU on the destination is dead before the source connects
)

// The exit statuses of Proxmox VE's migration tasks.
const (
	MigrationOK       = "OK"
	MigrationProblems = "migration problems" // it has begun and then failed
	MigrationAborted  = "migration aborted"  // it has not begun
)

// fullBandwidth is the limit of a migration for which none is set, in bytes per second.
const fullBandwidth int64 = 16 << 30

// MigrateOptions change a migration or make it fail. Without them it is like in Proxmox VE: no limit of the bandwidth,
// auto-converge and XBZRLE on, 100 ms of downtime.
type MigrateOptions struct {
	Bandwidth      int64         // bytes per second; 0: no limit
	DowntimeLimit  time.Duration // 0: 100 ms
	NoAutoConverge bool          // do not slow down a guest that writes faster than its memory is sent
	NoXBZRLE       bool          // send whole pages, not only their changes
	FixedDowntime  bool          // do not raise DowntimeLimit when the migration makes no progress
	Multifd        bool          // several connections
	Postcopy       bool          // the guest starts on the destination before its memory has arrived

	// Prepare is how long the configuration is locked before the transfer. In Proxmox VE that takes about 6 s.
	Prepare time.Duration

	CancelAfter          time.Duration // after the begin of the transfer
	KillDestinationAfter time.Duration // after the begin of the transfer
	Refuse               Refusal
	NoResume             bool // leave the guest paused on the destination
}

func (o MigrateOptions) check() error {
	switch {
	case o.Refuse != "" && o.Refuse != RefusedByStorage && o.Refuse != RefusedByDestination:
		return usageError{fmt.Errorf("refusal %q is unknown (%s or %s)", o.Refuse, RefusedByStorage, RefusedByDestination)}
	case o.Postcopy && (o.KillDestinationAfter > 0 || o.CancelAfter > 0 || o.NoResume || o.Multifd):
		return usageError{errors.New("a postcopy migration cannot be cancelled, lose its destination, stay paused or use multifd")}
	}
	return nil
}

// MigrationResult is how a migration has ended.
type MigrationResult struct {
	ID, From, To int
	UPID         string // of the task in the simulated Proxmox VE
	Status       string // exit status of the task, such as MigrationOK
	Error        string // why it has failed
	Began, Ended time.Time
	Transfer     time.Duration  // from the command to QEMU until its end
	Stats        MigrationStats // last answer of the source; after a failure, the last numbers before it
	GuestPause   time.Duration  // measured by the guest's heartbeat, if the migration has succeeded
	LostBeats    int
	Log          []string // of the task
}

// OK returns whether the guest runs on the destination.
func (r MigrationResult) OK() bool { return r.Status == MigrationOK }

// String describes the result in one line.
func (r MigrationResult) String() string {
	text := fmt.Sprintf("VM %d from %s to %s: %s after %s", r.ID, NodeName(r.From), NodeName(r.To), r.Status,
		r.Ended.Sub(r.Began).Round(10*time.Millisecond))
	if r.Transfer > 0 {
		text += fmt.Sprintf(", transfer %s, %s, %d passes", r.Transfer.Round(time.Millisecond), pvesim.RenderBytes(float64(r.Stats.RAM.Transferred)), r.Stats.RAM.DirtySyncs)
	}
	if r.OK() {
		text += fmt.Sprintf(", downtime %d ms by QEMU, %s by the guest", r.Stats.DowntimeMs, r.GuestPause.Round(time.Millisecond))
	}
	if r.Error != "" {
		text += ", " + r.Error
	}
	return text
}

// MigrationStats is the part of query-migrate that the lab needs.
type MigrationStats struct {
	Status      string   `json:"status"`
	ErrorDesc   string   `json:"error-desc"`
	TotalTimeMs int64    `json:"total-time"`
	DowntimeMs  int64    `json:"downtime"`
	RAM         RAMStats `json:"ram"`
	XBZRLE      struct {
		Bytes int64 `json:"bytes"`
		Pages int64 `json:"pages"`
	} `json:"xbzrle-cache"`
}

// RAMStats is the part about the memory.
type RAMStats struct {
	Transferred int64   `json:"transferred"` // bytes
	Remaining   int64   `json:"remaining"`   // bytes
	Total       int64   `json:"total"`       // bytes
	DirtySyncs  int     `json:"dirty-sync-count"`
	PageSize    float64 `json:"page-size"`
	PageRate    float64 `json:"pages-per-second"`
	DirtyRate   float64 `json:"dirty-pages-rate"` // pages per second
}

func (s MigrationStats) ended() bool {
	switch s.Status {
	case "", "none", "completed", "failed", "cancelled":
		return true
	}
	return false
}

// migration is a migration that runs.
type migration struct {
	l        *Lab
	vm       VM
	to       int
	o        MigrateOptions
	beats    heartbeat
	result   MigrationResult
	reported int // lines of the log that Proxmox VE has
}

// Migrate moves a running VM to another node with the steps of Proxmox VE's qemu-server: lock the configuration, start a
// paused QEMU on the destination, send the memory, move the configuration, continue on the destination, end the source.
// If that fails, the VM continues on the source. An error means that the migration could not be tried, or that the lab
// is broken.
func (l *Lab) Migrate(ctx context.Context, id, to int, o MigrateOptions) (MigrationResult, error) {
	return l.migrate(ctx, id, to, o, "")
}

// migrate belongs to the task upid if that is not empty.
func (l *Lab) migrate(ctx context.Context, id, to int, o MigrateOptions, upid string) (MigrationResult, error) {
	vm, unlock, err := l.lockForMigration(ctx, id, to, o)
	if err != nil {
		if upid != "" {
			_, end := l.callPVE(context.WithoutCancel(ctx), "end", pveCall{UPID: upid, Status: MigrationAborted})
			err = errors.Join(err, end)
		}
		return MigrationResult{}, err
	}
	defer unlock()
	if upid != "" && o.Bandwidth == 0 {
		o.Bandwidth = vm.MigrateSpeed << 20
	}
	if upid == "" {
		reply, err := l.callPVE(ctx, "begin", pveCall{VM: vm.VMOptions, Node: to})
		if err != nil {
			return MigrationResult{}, fmt.Errorf("migrate VM %d: %w", id, err)
		}
		upid = reply.UPID
	}
	m := &migration{l: l, vm: vm, to: to, o: o, result: MigrationResult{ID: id, From: vm.Node, To: to, UPID: upid, Began: time.Now()}}
	return m.run(ctx)
}

func (l *Lab) lockForMigration(ctx context.Context, id, to int, o MigrateOptions) (vm VM, unlock func(), err error) {
	if err := errors.Join(l.Has(to), o.check(), VMRequirements()); err != nil {
		return vm, nil, err
	}
	if unlock, err = l.lockVM(ctx, id); err != nil {
		return vm, nil, err
	}
	vm, err = l.runningVM([]string{fmt.Sprint(id)})
	if err == nil && vm.Node == to {
		err = fmt.Errorf("VM %d is on %s already", id, NodeName(to))
	}
	if err != nil {
		unlock()
	}
	return vm, unlock, err
}

func (m *migration) run(ctx context.Context) (MigrationResult, error) {
	r := &m.result
	if conn, err := net.Dial("unixgram", m.l.beatPath(m.vm.ID)); err == nil {
		m.beats.tee = conn
	}
	broken := m.beats.listen(ctx, r.From, m.l.vmFile(r.From, r.ID, "serial0"))
	r.Status = MigrationAborted
	if broken == nil {
		_ = poll.Sleep(ctx, m.o.Prepare)
		broken = m.phases(ctx)
	}
	if r.OK() && broken == nil {
		broken = m.beats.await(context.WithoutCancel(ctx), m.to)
	}
	beats := m.beats.stop()
	if r.OK() && broken == nil {
		r.GuestPause, r.LostBeats, broken = handover(beats, r.From, m.to)
	}
	if broken != nil {
		broken = fmt.Errorf("VM %d: %w", r.ID, broken)
	}
	r.Ended = time.Now()
	ctx = context.WithoutCancel(ctx)
	reported := m.report(ctx)
	if errors.Is(reported, pvesim.ErrInterrupted) {
		reported = nil
	}
	status := r.Status
	if r.OK() {
		status = ""
	}
	_, ended := m.l.callPVE(ctx, "end", pveCall{UPID: r.UPID, Status: status})
	return *r, errors.Join(broken, reported, ended)
}

// phases are those of PVE/QemuMigrate.pm. A failure in the first aborts the migration, one in the second is cleaned up.
// After the third, the guest is on the destination.
func (m *migration) phases(ctx context.Context) (broken error) {
	r := &m.result
	m.log("starting migration of VM %d to node '%s' (%s)", r.ID, NodeName(m.to), m.l.Addr(m.to, Storage))
	if m.o.Refuse == RefusedByStorage || m.vm.LocalDisk {
		m.log("can't migrate local disk 'local:%[1]d/vm-%[1]d-disk-0.raw': can't live migrate attached local disks without with-local-disks option", r.ID)
		m.log("aborting phase 1 - cleanup resources")
		r.Error = "Problem found while scanning volumes - can't migrate VM - check log"
		m.log("ERROR: migration aborted (duration %s): %s", m.duration(), r.Error)
		return nil
	}
	r.Status = MigrationProblems
	if err := m.transfer(ctx); err != nil {
		r.Error = err.Error()
		reason := r.Error
		if r.Stats.ended() && r.Stats.Status != "" {
			reason = "aborting" // the line before has the reason
		}
		m.log("ERROR: online migrate failure - %s", reason)
		m.log("aborting phase 2 - cleanup resources")
		m.log("migrate_cancel")
		ctx := context.WithoutCancel(ctx)
		_ = m.qmp(ctx, r.From, "migrate_cancel", nil, nil)
		broken = m.l.removeQEMU(ctx, m.to, r.ID)
		m.log("ERROR: migration finished with problems (duration %s)", m.duration())
		return broken
	}
	resumed, broken := m.finish(context.WithoutCancel(ctx))
	if resumed != nil {
		r.Error = resumed.Error()
		m.log("ERROR: migration finished with problems (duration %s)", m.duration())
		return broken
	}
	r.Status = MigrationOK
	m.log("migration finished successfully (duration %s)", m.duration())
	return broken
}

// finish moves the configuration, continues the guest on the destination and ends the source. resumed is the error of
// the continuation, broken means that the lab is broken.
func (m *migration) finish(ctx context.Context) (resumed, broken error) {
	from, vm := m.result.From, m.vm
	vm.Node = m.to
	_, err := m.l.callPVE(ctx, "move", pveCall{VM: vm.VMOptions, Node: m.to})
	if err := errors.Join(err, m.l.saveVM(vm)); err != nil {
		return err, err
	}
	if resumed = m.resume(ctx); resumed != nil {
		m.log("ERROR: tunnel replied 'ERR: resume failed - %s' to command 'resume %d'", resumed, vm.ID)
	}
	broken = m.l.reportProcess(ctx, vm)
	_ = poll.Sleep(ctx, time.Second) // qemu-server needs 1 to 2.4 s, most of it to close the tunnel
	_ = m.qmp(ctx, from, "quit", nil, nil)
	if err := m.l.removeQEMU(ctx, from, vm.ID); err != nil {
		return resumed, errors.Join(broken, err)
	}
	// From now on the process starts again with its node, as if it had been started there.
	r, err := m.l.record(vm.Node, vmDaemon(vm.ID))
	if err == nil {
		r.Argv, r.Stopped = vm.argv(), false
		err = m.l.saveRecord(r)
	}
	return resumed, errors.Join(broken, err)
}

func (m *migration) resume(ctx context.Context) error {
	if m.o.NoResume {
		return fmt.Errorf("VM %d qmp command 'cont' failed - got timeout", m.vm.ID)
	}
	var state struct{ Status string }
	if err := m.qmp(ctx, m.to, "query-status", nil, &state); err != nil || state.Status == "running" {
		return err
	}
	return m.qmp(ctx, m.to, "cont", nil, nil)
}

// removeQEMU ends a process of a VM that does not start again with its node.
func (l *Lab) removeQEMU(ctx context.Context, node, id int) error {
	err := l.StopDaemon(ctx, node, vmDaemon(id), syscall.SIGTERM)
	if err == nil {
		err = l.removeVMFiles(node, id)
	}
	if err == nil {
		err = os.Remove(l.recordPath(node, vmDaemon(id)))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (m *migration) qmp(ctx context.Context, node int, command string, arguments, answer any) error {
	return m.l.qmp(ctx, node, m.vm.ID, command, arguments, answer)
}

// transfer starts the destination and sends the memory.
func (m *migration) transfer(ctx context.Context) error {
	m.log("starting VM %d on remote node '%s'", m.vm.ID, NodeName(m.to))
	if err := m.startDestination(ctx); err != nil {
		return err
	}
	limit, bandwidth := 100*time.Millisecond, fullBandwidth
	if m.o.Bandwidth > 0 {
		bandwidth = m.o.Bandwidth
		m.log("migration speed limit: %s/s", pvesim.RenderBytes(float64(bandwidth)))
	}
	if m.o.DowntimeLimit > 0 {
		limit = m.o.DowntimeLimit
	}
	m.log("migration downtime limit: %d ms", limit.Milliseconds())
	err := m.configure(ctx, m.result.From, map[string]any{
		"max-bandwidth": bandwidth, "downtime-limit": limit.Milliseconds(),
		"max-postcopy-bandwidth": m.o.Bandwidth, // the value of an earlier migration would stay
	})
	if err != nil {
		return err
	}
	if m.o.Refuse == RefusedByDestination {
		if err := m.l.StopDaemon(ctx, m.to, vmDaemon(m.vm.ID), syscall.SIGKILL); err != nil {
			return err
		}
	}
	m.log("start migrate command to %s", m.uri())
	began := time.Now()
	if err := m.qmp(ctx, m.result.From, "migrate", map[string]any{"uri": m.uri()}, nil); err != nil {
		m.log("migrate uri => %s failed: %s", m.uri(), err)
	}
	defer m.disturb(ctx)()
	err = m.watch(ctx, began, limit)
	m.result.Transfer = time.Since(began)
	return err
}

// uri has one of 50 ports, as in Proxmox VE. Its own ones from 60000 on can be taken by a connection of Ceph, because Linux chooses
// source ports up to 60999.
func (m *migration) uri() string {
	return fmt.Sprintf("tcp:%s:%d", m.l.Addr(m.to, Storage), 61000+m.vm.ID%50)
}

// startDestination starts a paused QEMU that waits for the memory.
func (m *migration) startDestination(ctx context.Context) error {
	if err := m.l.startQEMU(ctx, m.vm, m.to, "-S", "-incoming", "defer"); err != nil {
		return err
	}
	// Until the guest is there, the process does not start again with its node.
	r, err := m.l.record(m.to, vmDaemon(m.vm.ID))
	r.Stopped = true
	if err := errors.Join(err, m.l.saveRecord(r)); err != nil {
		return err
	}
	if err := m.beats.listen(ctx, m.to, m.l.vmFile(m.to, m.vm.ID, "serial0")); err != nil {
		return err
	}
	if err := m.configure(ctx, m.to, map[string]any{}); err != nil {
		return err
	}
	if err := m.qmp(ctx, m.to, "migrate-incoming", map[string]any{"uri": m.uri()}, nil); err != nil {
		return err
	}
	m.log("starting online/live migration on %s", m.uri())
	return nil
}

// configure sets the capabilities and parameters of a process. Not every version of QEMU allows XBZRLE with multifd or
// postcopy.
func (m *migration) configure(ctx context.Context, node int, parameters map[string]any) error {
	var capabilities []map[string]any
	if err := m.qmp(ctx, node, "query-migrate-capabilities", nil, &capabilities); err != nil {
		return err
	}
	for _, c := range capabilities {
		switch c["capability"] {
		case "auto-converge":
			c["state"] = !m.o.NoAutoConverge
		case "xbzrle":
			c["state"] = !m.o.NoXBZRLE && !m.o.Multifd && !m.o.Postcopy
		case "multifd":
			c["state"] = m.o.Multifd
		default:
			c["state"] = m.o.Postcopy && c["capability"] == "postcopy-ram"
		}
	}
	if err := m.qmp(ctx, node, "migrate-set-capabilities", map[string]any{"capabilities": capabilities}, nil); err != nil {
		return err
	}
	if m.o.Multifd {
		parameters["multifd-channels"] = 2
	}
	return m.qmp(ctx, node, "migrate-set-parameters", parameters, nil)
}

// disturb cancels the migration or kills its destination after the time in the options. stop ends that.
func (m *migration) disturb(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	after := func(d time.Duration, do func()) {
		if d > 0 {
			wg.Go(func() {
				if poll.Sleep(ctx, d) == nil {
					do()
				}
			})
		}
	}
	after(m.o.CancelAfter, func() { _ = m.qmp(ctx, m.result.From, "migrate_cancel", nil, nil) })
	after(m.o.KillDestinationAfter, func() { _ = m.l.Signal(m.to, vmDaemon(m.vm.ID), syscall.SIGKILL) })
	return func() { cancel(); wg.Wait() }
}

// watch returns when the migration has ended. Like qemu-server it reads the progress once a second, and ten times a
// second near the end. After five reads without progress it allows twice the downtime.
func (m *migration) watch(ctx context.Context, began time.Time, limit time.Duration) error {
	interval, unanswered, stalled := time.Second, 0, 0
	if m.o.Postcopy {
		interval = 20 * time.Millisecond
	}
	var last MigrationStats
	var logged time.Time
	for reads := int64(1); ; reads++ {
		_ = poll.Sleep(ctx, interval)
		if err := errors.Join(ctx.Err(), m.report(ctx)); err != nil {
			return err
		}
		var s MigrationStats
		if err := m.qmp(ctx, m.result.From, "query-migrate", nil, &s); err != nil {
			m.log("query migrate failed: %s", err)
			if unanswered++; unanswered > 5 {
				return errors.New("too many query migrate failures - aborting")
			}
			continue
		}
		m.keep(s)
		var err error
		switch {
		case s.ended():
			return m.ended(s, began)
		case s.Status == "postcopy-active": // the rest of the memory follows only while the guest runs
			if err = m.resume(ctx); err != nil && strings.Contains(err.Error(), `"write" lock`) {
				continue // the source has this status a moment before it releases its disks
			}
		case m.o.Postcopy && time.Since(began) > 300*time.Millisecond:
			err = m.qmp(ctx, m.result.From, "migrate-start-postcopy", nil, nil)
		case !m.o.Postcopy && s.Status == "active":
			if time.Since(logged) > 900*time.Millisecond && s.RAM.Transferred != last.RAM.Transferred {
				logged = time.Now()
				m.logProgress(s)
			}
			if s.RAM.Remaining < last.RAM.Transferred/reads {
				interval = 100 * time.Millisecond
			}
			if s.RAM.Remaining == 0 || last.RAM.Total > 0 && s.RAM.Remaining > last.RAM.Remaining {
				stalled++
			}
			if stalled > 5 && !m.o.FixedDowntime {
				stalled, limit = 0, min(2*limit, 2000*time.Second)
				m.log("auto-increased downtime to continue migration: %d ms", limit.Milliseconds())
				err = m.qmp(ctx, m.result.From, "migrate-set-parameters", map[string]any{"downtime-limit": limit.Milliseconds()}, nil)
			}
			last = s
		}
		if err != nil {
			return err
		}
	}
}

// logProgress logs like qemu-server, whose rate counts pages and not the bytes on the network.
func (m *migration) logProgress(s MigrationStats) {
	ram := s.RAM
	dirty := ""
	if ram.DirtyRate > ram.PageRate {
		dirty = ", VM dirties lots of memory: " + pvesim.RenderBytes(ram.DirtyRate*ram.PageSize) + "/s"
	}
	m.log("migration active, transferred %s of %s VM-state, %s/s%s",
		pvesim.RenderBytes(float64(ram.Transferred)), pvesim.RenderBytes(float64(ram.Total)), pvesim.RenderBytes(ram.PageRate*ram.PageSize), dirty)
	if s.XBZRLE.Bytes > 0 || s.XBZRLE.Pages > 0 {
		m.log("xbzrle: send updates to %d pages in %s encoded memory", s.XBZRLE.Pages, pvesim.RenderBytes(float64(s.XBZRLE.Bytes)))
	}
}

// keep stores an answer. A failed migration has no numbers any more, so the last ones stay.
func (m *migration) keep(s MigrationStats) {
	if s.RAM.Total == 0 {
		s.RAM, s.TotalTimeMs, s.DowntimeMs = m.result.Stats.RAM, m.result.Stats.TotalTimeMs, m.result.Stats.DowntimeMs
	}
	m.result.Stats = s
}

// ended logs the end like qemu-server, and returns an error if the migration has failed.
func (m *migration) ended(s MigrationStats, began time.Time) error {
	if s.Status != "completed" {
		reason := s.Status
		if s.ErrorDesc != "" {
			reason += " - " + s.ErrorDesc
		}
		m.log("migration status error: %s", reason)
		return errors.New(reason)
	}
	if seconds := math.Floor(time.Since(began).Seconds()); seconds > 0 {
		m.log("average migration speed: %s/s - downtime %d ms", pvesim.RenderBytes(float64(s.RAM.Total)/seconds), s.DowntimeMs)
	}
	m.log("migration completed, transferred %s VM-state", pvesim.RenderBytes(float64(s.RAM.Transferred)))
	m.log("migration status: completed")
	return nil
}

func (m *migration) log(format string, args ...any) {
	m.result.Log = append(m.result.Log, time.Now().Format(time.DateTime)+" "+fmt.Sprintf(format, args...))
}

// report sends new lines of the log to Proxmox VE. It fails if the task was stopped.
func (m *migration) report(ctx context.Context) error {
	lines := m.result.Log[m.reported:]
	m.reported = len(m.result.Log)
	_, err := m.l.callPVE(ctx, "log", pveCall{UPID: m.result.UPID, Lines: lines})
	return err
}

func (m *migration) duration() string {
	return time.Unix(0, 0).UTC().Add(time.Since(m.result.Began)).Format(time.TimeOnly)
}
