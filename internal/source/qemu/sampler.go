package qemu

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/quorate/quorate/internal/source"
)

// A Querier reads the state of the VM whose monitor is at path. Client implements it.
type Querier interface {
	Query(ctx context.Context, path string, urgent bool) (Sample, error)
}

// SamplerConfig has the sources of a Sampler, and intervals that have defaults.
type SamplerConfig struct {
	Dir     string // the directory with the monitor sockets
	Querier Querier
	Took    func(time.Duration) // is called with the duration of each successful request
	Log     *slog.Logger

	// Tasks returns the start time of the running migration task of each VM, and the migration tasks that have ended since the last call.
	// Tasks is nil on a machine without Proxmox VE.
	Tasks func() (running map[int]time.Time, ended []Task, err error)
	// TaskDir is the directory with the task lists that Tasks reads. The Sampler calls Tasks whenever these lists change.
	TaskDir string

	// NewWatcher opens inotify; default fsnotify.NewWatcher. If it fails, the directories are only listed.
	NewWatcher func() (*fsnotify.Watcher, error)

	// The intervals. Each has a default, which is used if it is 0.
	Idle  time.Duration // between two samples of a VM that does not migrate; default 1 s
	Often time.Duration // between two samples of a VM that migrates or may be about to; default 200 ms
	Rest  time.Duration // replaces Idle for a running VM, if new tasks are noticed at once; default RestInterval
	List  time.Duration // between two listings of Dir while inotify does not watch it; default 250 ms
	Task  time.Duration // between two calls of Tasks while inotify does not watch TaskDir; default 2 s
}

// RestInterval is the time between two samples of a VM that runs and has no migration task. If the VM halts or hangs, that is
// noticed up to this time later.
const RestInterval = 15 * time.Second

const (
	// taskSamplingTime is how long after the start of its migration task a VM is sampled often, even if QEMU shows no migration yet. The
	// time is limited, because a task can copy local disks for hours before QEMU begins to migrate.
	taskSamplingTime = 10 * time.Minute
	// requestTimeout is the time after which a request is counted as a timeout. The request itself continues, because the Client must
	// wait for the reply.
	requestTimeout = 6 * time.Second
	// firstRetry is the first delay before another attempt on a socket that nothing listens on. It is short, because a starting QEMU
	// creates its socket before it listens, and a fast migration to that QEMU can be over a tenth of a second later. The delay doubles with
	// each attempt, up to SamplerConfig.Idle, because the socket can also be left over from a crash.
	firstRetry = 20 * time.Millisecond
	// backOff is how long a VM gets no request after two timeouts in a row. Each further timeout doubles this time, up to maxBackOff.
	backOff    = 30 * time.Second
	maxBackOff = 5 * time.Minute
)

// A Sampler follows the migrations of this node. Each VM has its own goroutine, so that a VM that hangs does not delay the others.
type Sampler struct {
	SamplerConfig
	stats *source.Stats

	mu        sync.Mutex
	tracker   *Tracker
	vms       map[int]*vm
	tasks     map[int]time.Time // start of the running migration task of each VM
	listed    bool              // Dir was listed at least once
	listErr   error
	announced bool // a new task is noticed at once: the task lists are readable, and inotify watches them
	tasksErr  error
}

// A vm is a VM with a monitor socket. Its goroutine ends when the socket is removed.
type vm struct {
	stop        context.CancelFunc
	woken       chan struct{} // a value in it makes the next sample due at once
	endedTasks  []Task        // tasks that have ended, and are counted after the next sample
	started     time.Time     // when its socket was created; set only while the VM does not answer
	isNew       bool          // no request has shown yet in which state the VM is, or that it has ended
	answered    bool          // the last request was successful
	timeouts    int           // the number of timeouts in a row
	notBefore   time.Time     // the end of the back-off after timeouts
	retry       time.Duration // the last delay while nothing listens on the socket
	failing     bool          // the last request failed
	silentSince time.Time     // when the first timeout since the last answer occurred; zero if there was none
	busySince   time.Time     // since when each request has found the listen queue full; zero if the last one did not
}

// noteBusy notes that the listen queue of the monitor was full. If the queue stays full for requestTimeout, the VM counts as silent, just
// as if a request had timed out.
//
// This is needed because a hung QEMU does not always cause a timeout. The connections of Proxmox VE stay in its listen queue, and can fill
// that queue between two samples. Each of our requests then fails at once.
func (vm *vm) noteBusy() {
	if vm.busySince.IsZero() {
		vm.busySince = time.Now()
	}
	if time.Since(vm.busySince) < requestTimeout {
		return
	}
	vm.answered, vm.failing = false, true
	if vm.silentSince.IsZero() {
		vm.silentSince = vm.busySince
	}
}

// wake makes the next sample of the VM due at once. If a sample is in progress, the next one follows right after it.
func (vm *vm) wake() {
	select {
	case vm.woken <- struct{}{}:
	default:
	}
}

// NewSampler returns a Sampler that counts migrations which end from now on.
func NewSampler(c SamplerConfig) *Sampler {
	c.Idle = cmp.Or(c.Idle, time.Second)
	c.Often = cmp.Or(c.Often, 200*time.Millisecond)
	c.Rest = cmp.Or(c.Rest, RestInterval)
	c.List = cmp.Or(c.List, 250*time.Millisecond)
	c.Task = cmp.Or(c.Task, 2*time.Second)
	if c.NewWatcher == nil {
		c.NewWatcher = fsnotify.NewWatcher
	}

	s := &Sampler{SamplerConfig: c, tracker: NewTracker(time.Now()), vms: map[int]*vm{}, stats: source.NewStats("qmp", nil, reasons...)}
	s.tracker.ended = s.logEnded
	s.tracker.countsTasks = c.Tasks != nil
	return s
}

// Migrations returns the current state. It does no I/O. It returns an error if the VMs cannot be listed.
func (s *Sampler) Migrations(context.Context) (View, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.tracker.Advance(now)
	v := s.tracker.View(now)
	v.IsUnlisted = !s.listed

	// Add how long each VM has been silent. This also adds the VMs that have never answered, which the Tracker does not have.
	// After a restart of the exporter, a VM without any value would look as if its fault had ended.
	for vmid, vm := range s.vms {
		if !v.HasAnswered[vmid] {
			v.Started[vmid] = vm.started
		}

		switch {
		case !vm.silentSince.IsZero():
			v.Silent[vmid] = now.Sub(vm.silentSince)
		case vm.isNew:
			v.Silent[vmid] = 0
		}
	}
	return v, s.listErr
}

// Status returns the state of the source "qmp". It is down if the sockets cannot be listed. It is also down if the last request to some VM
// has failed, unless another VM has answered its last request. So one hung VM among working ones does not make the source down.
func (s *Sampler) Status() source.Status {
	st := s.stats.Status()
	s.mu.Lock()
	defer s.mu.Unlock()
	var failing, answered bool
	for _, vm := range s.vms {
		failing = failing || vm.failing
		answered = answered || vm.answered
	}
	monitorsWork := answered || !failing
	st.Up = s.listErr == nil && monitorsWork
	return st
}

// Run samples the VMs until ctx ends. Then it waits for its goroutines.
func (s *Sampler) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	if s.Tasks != nil {
		all.Go(func() { s.followTasks(ctx) })
	}
	watcher := dirWatcher{
		dir:        s.Dir,
		interval:   s.List,
		log:        s.Log,
		newWatcher: s.NewWatcher,
		list:       func(bool) error { return s.list(ctx, &all) },
		changed: func(e fsnotify.Event) bool {
			s.socketChanged(ctx, &all, e)
			return false
		},
	}
	watcher.run(ctx)
}

// socketChanged adds or removes a VM as soon as inotify reports its socket. Listings alone would be too slow: when a small guest migrates
// here, its new QEMU process exists for only 100 ms before the transfer ends.
func (s *Sampler) socketChanged(ctx context.Context, all *sync.WaitGroup, e fsnotify.Event) {
	vmid, isSocket := vmidOf(e.Name)
	if !isSocket {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case e.Has(fsnotify.Remove), e.Has(fsnotify.Rename):
		s.remove(vmid)
	case e.Has(fsnotify.Create):
		s.add(ctx, all, vmid, 0)
	}
}

// list adds VMs that are new and removes those that have gone.
func (s *Sampler) list(ctx context.Context, all *sync.WaitGroup) error {
	vmids, err := listVMIDs(s.Dir)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && s.listErr == nil {
		s.Log.Warn("cannot read the VMs of this node", "err", err)
	}
	if s.listErr = err; err != nil {
		return err
	}

	for id := range s.vms {
		if !slices.Contains(vmids, id) {
			s.remove(id)
		}
	}
	for _, id := range vmids {
		var delay time.Duration
		if !s.listed {
			delay = rand.N(s.Often) // the first listing adds all VMs at once, so spread their first samples
		}
		s.add(ctx, all, id, delay)
	}

	s.listed = true
	return nil
}

// add starts to sample a VM after a delay, if it is new. The caller holds s.mu.
func (s *Sampler) add(ctx context.Context, all *sync.WaitGroup, vmid int, delay time.Duration) {
	if s.vms[vmid] != nil {
		return
	}
	ctx, stop := context.WithCancel(ctx)
	vm := &vm{stop: stop, woken: make(chan struct{}, 1), isNew: true}
	s.vms[vmid] = vm

	path := filepath.Join(s.Dir, fmt.Sprintf("%d.qmp", vmid))
	all.Go(func() {
		due := time.NewTimer(delay)
		defer due.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-due.C:
			case <-vm.woken:
			}
			due.Reset(s.sample(ctx, vmid, vm, path))
		}
	})
}

// remove ends the sampling of a VM whose socket was removed. The caller holds s.mu.
func (s *Sampler) remove(vmid int) {
	if vm := s.vms[vmid]; vm != nil {
		vm.stop()
		delete(s.vms, vmid)
		s.tracker.Gone(vmid)
		s.countTasks(vm)
	}
}

func (s *Sampler) logEnded(vmid int, o Outcome, numbers ...any) {
	s.Log.Info("migration ended", append([]any{"vmid", vmid, "direction", o.Direction, "result", o.Result}, numbers...)...)
}

// sample samples a VM once, and returns the time until the next sample.
func (s *Sampler) sample(ctx context.Context, vmid int, vm *vm, path string) time.Duration {
	begun := time.Now()
	s.mu.Lock()
	urgent := s.tracker.Migrating(vmid) && s.tracker.SampleOften(vmid, begun)
	isBackingOff := begun.Before(vm.notBefore) && !urgent
	endedBefore := len(vm.endedTasks)
	hasAnswered := vm.answered
	s.mu.Unlock()

	if !hasAnswered {
		s.noteSocket(vm, path)
	}

	var result Sample
	var err error = ErrBackingOff
	countedAsTimeout := false
	if !isBackingOff {
		// Query cannot be interrupted while it waits for a reply. So a timer reports the timeout while Query continues.
		timeout := time.AfterFunc(requestTimeout, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if ctx.Err() == nil {
				s.recordRequest(vm, path, ErrTimeout, 0, urgent)
				s.tracker.Silent(vmid)
				s.countTasks(vm)
			}
		})
		result, err = s.Querier.Query(ctx, path, urgent)
		countedAsTimeout = !timeout.Stop()
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() != nil {
		return 0 // the VM was removed or the Sampler stops, so the result is discarded
	}

	now := time.Now()
	if err == nil || !countedAsTimeout {
		s.recordRequest(vm, path, err, now.Sub(begun), urgent)
	}
	if errors.Is(err, ErrTimeout) {
		s.Log.Warn("QEMU has not sent an overdue reply; the next client of this monitor may receive it", "socket", path)
	}

	switch {
	case err == nil:
		s.tracker.Sampled(vmid, result)
	case errors.Is(err, ErrGone):
		s.tracker.Gone(vmid)
	case errors.Is(err, ErrBusy) && !vm.failing:
		return s.untilNext(vmid, vm, err, now) // the queue is full only briefly so far, so ended tasks wait for a real sample
	default:
		s.tracker.Silent(vmid)
	}

	// Count the ended tasks, unless one has ended while this sample was taken. The sample may then not show the result of that task. The
	// end of the task has made the next sample due at once, and that one counts the tasks.
	if len(vm.endedTasks) == endedBefore {
		s.countTasks(vm)
	}
	return s.untilNext(vmid, vm, err, now)
}

// noteSocket notes when the socket of a VM was created. A process that never answers has no sample with that time.
func (s *Sampler) noteSocket(vm *vm, path string) {
	info, err := os.Stat(path)
	if err != nil {
		return // the request reports it
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	vm.started = info.ModTime()
}

// untilNext returns the time until the next sample of a VM. err is the result of the last one. The caller holds s.mu.
func (s *Sampler) untilNext(vmid int, vm *vm, err error, now time.Time) time.Duration {
	if errors.Is(err, ErrGone) {
		vm.retry = min(max(2*vm.retry, firstRetry), s.Idle)
		return vm.retry
	}
	vm.retry = 0
	taskStart, hasTask := s.tasks[vmid]
	switch {
	case s.tracker.SampleOften(vmid, now), hasTask && now.Sub(taskStart) < taskSamplingTime:
		return jitter(s.Often)
	case err == nil && s.announced && !hasTask && s.tracker.Resting(vmid):
		return untilRestSample(vmid, now.Sub(s.tracker.began), s.Rest)
	}
	return untilIdleSample(now, s.Idle)
}

// recordRequest records the result of a request in the statistics and in the state of the VM. The caller holds s.mu.
func (s *Sampler) recordRequest(vm *vm, path string, err error, took time.Duration, urgent bool) {
	if errors.Is(err, ErrBackingOff) {
		s.stats.Fail(err)
		return
	}

	s.stats.Record(err)
	if !errors.Is(err, ErrBusy) {
		vm.busySince = time.Time{}
	}
	switch {
	case err == nil:
		s.Took(took)
		vm.isNew, vm.answered, vm.failing = false, true, false
		if vm.timeouts > 1 {
			s.Log.Info("QEMU monitor answers again", "socket", path)
		}
		vm.timeouts, vm.notBefore = 0, time.Time{}
		vm.silentSince = time.Time{}
	case errors.Is(err, ErrBusy):
		vm.noteBusy()
	case errors.Is(err, ErrGone):
		vm.isNew, vm.answered, vm.failing = false, false, false
		vm.timeouts = 0
		vm.silentSince = time.Time{}
	case errors.Is(err, ErrNoGreeting), errors.Is(err, ErrTimeout):
		s.noteTimeout(vm, path, urgent)
	case !errors.Is(err, ErrLost): // a lost connection is no fault: QEMU closes it when it ends
		vm.answered, vm.failing = false, true
	}
}

// noteTimeout marks a VM as silent, and backs off after repeated timeouts. urgent is true for a migrating VM, from which it never backs
// off. The caller holds s.mu.
func (s *Sampler) noteTimeout(vm *vm, path string, urgent bool) {
	vm.answered, vm.failing = false, true
	if vm.silentSince.IsZero() {
		vm.silentSince = time.Now()
	}
	if urgent {
		return
	}

	// One timeout is normal: when a migration ends, QEMU can hang for a moment.
	vm.timeouts++
	if vm.timeouts < 2 {
		return
	}

	doublings := min(vm.timeouts-2, 10) // limited, so that the shift cannot overflow
	pause := min(backOff<<doublings, maxBackOff)
	vm.notBefore = time.Now().Add(pause)
	if vm.timeouts == 2 {
		s.Log.Warn("QEMU monitor does not answer: the VM hangs, or another client uses the monitor; retrying less often",
			"socket", path, "again_in", pause)
	}
}

// jitter changes an interval by up to a tenth, so that VMs are not sampled at the same time.
func jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.9 + 0.2*rand.Float64()))
}

// untilIdleSample returns the time until the next sample of a VM that does not migrate. The due time is rounded to a tenth of the
// interval, so that several VMs are sampled in one wake-up of the process. A wake-up costs more CPU time than a sample.
func untilIdleSample(now time.Time, interval time.Duration) time.Duration {
	now = now.Round(0) // removes the monotonic reading, so that Sub compares wall-clock times
	return now.Add(jitter(interval)).Round(interval / 10).Sub(now)
}

// restGroups is the number of groups in which resting VMs are sampled. The group of a VM is its VMID modulo this number. The number is a
// prime, so that VMIDs in steps of 10 are spread evenly too.
const restGroups = 7

// untilRestSample returns the time until the next sample of a resting VM, which is at most interval. The groups of resting VMs take turns
// at even offsets within the interval. elapsed is the time since the start of the Tracker.
func untilRestSample(vmid int, elapsed, interval time.Duration) time.Duration {
	offset := interval / restGroups * time.Duration(vmid%restGroups)
	return interval - (elapsed+offset)%interval
}
