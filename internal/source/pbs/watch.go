package pbs

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// stepInterval is how often the tokens are read, and what is due is looked for.
	stepInterval = time.Minute
	// setupInterval is how often the storages and the jobs are read while nothing else is due.
	setupInterval = 15 * time.Minute
	setupTimeout  = 30 * time.Second
)

// A Config has what a Watch needs.
type Config struct {
	API    pve.API // for the storages and the backup jobs
	Tokens func(context.Context) (Tokens, error)
	Dial   DialFunc
	Log    *slog.Logger
}

// A Watch reads each storage whose server has a token. Without a token it sends no request at all. It is safe for concurrent use.
type Watch struct {
	config            Config
	stats             *source.Stats
	setupLog, fileLog *source.ChangeLog
	wake              chan struct{}

	// Only Run uses these fields.
	tokens            Tokens
	tokensAt, setupAt time.Time
	unused            []Server

	mu       sync.Mutex
	guests   []Guest
	storages []*storageWatch
	jobs     []job
	isKnown  bool  // storages has all that have a token
	isUsed   bool  // there is a token, or a file of tokens that cannot be read
	fileErr  error // of the tokens
	setupErr error
}

// A job is an enabled backup job.
type job struct {
	storage string
	selects func(pve.Resource) bool
}

// NewWatch returns a Watch. It reads nothing before Run and Follow are called.
func NewWatch(c Config) *Watch {
	return &Watch{
		config:   c,
		stats:    source.NewStats("pbs", nil),
		setupLog: source.NewChangeLog(c.Log, "cannot read the storages and the backup jobs", "the storages and the backup jobs are read again"),
		fileLog:  source.NewChangeLog(c.Log, "cannot read the tokens of Proxmox Backup Server", "the tokens of Proxmox Backup Server are read again"),
		wake:     make(chan struct{}, 1),
	}
}

// IsUsed reports whether the user has given a token.
func (w *Watch) IsUsed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isUsed
}

// Guests returns the guests of the last call of Follow. The caller must not change the result.
func (w *Watch) Guests() []Guest {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.guests
}

// Follow takes all guests of the cluster, which the caller must not use afterwards. It does not wait for a request.
func (w *Watch) Follow(guests []Guest) {
	w.mu.Lock()
	// The task that has created a guest leaves the task list after some time.
	created := map[pve.GuestID]time.Time{}
	for _, g := range w.guests {
		if !g.Created.IsZero() {
			created[g.ID] = g.Created
		}
	}
	for i, g := range guests {
		if created[g.ID].After(g.Created) {
			g.Created = created[g.ID]
		}
		guests[i] = g.withOwnTasks()
	}
	w.guests = guests
	w.mu.Unlock()

	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run reads what is due until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	var reads sync.WaitGroup
	defer reads.Wait()
	ticker := time.NewTicker(stepInterval)
	defer ticker.Stop()

	for {
		w.step(ctx, &reads)
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-w.wake:
		}
	}
}

// step starts a read of each storage that is due. A server that hangs does not delay the others.
func (w *Watch) step(ctx context.Context, reads *sync.WaitGroup) {
	now := time.Now()
	haveChanged := now.Sub(w.tokensAt) >= stepInterval && w.readTokens(ctx, now)

	w.mu.Lock()
	guests, storages, isUsable, isKnown := w.guests, w.storages, w.fileErr == nil, w.isKnown
	w.mu.Unlock()
	if !isUsable || len(w.tokens) == 0 {
		return
	}

	// The location is read just before the backups. With an old namespace, the backup of a new task would look missing.
	isDue := func(s *storageWatch) bool { return s.isDue(guests, now) }
	wantsSetup := haveChanged || !isKnown || now.Sub(w.setupAt) >= setupInterval || slices.ContainsFunc(storages, isDue)
	if !wantsSetup {
		return
	}
	storages = w.readSetup(ctx, now)

	for _, s := range storages {
		if isDue(s) {
			client := s.begin(w.tokens, w.config.Dial)
			reads.Go(func() { s.read(ctx, client, guests) })
		}
	}
}

// readTokens reads the file of the tokens, and reports whether they have changed.
func (w *Watch) readTokens(ctx context.Context, now time.Time) bool {
	tokens, err := w.config.Tokens(ctx)
	if ctx.Err() != nil {
		return false
	}
	w.tokensAt = now
	w.fileLog.Report(err)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.fileErr = err
	w.isUsed = err != nil || len(tokens) > 0
	if err != nil {
		return false
	}
	if len(tokens) == 0 {
		w.storages = nil
		w.setupErr = nil
		w.isKnown = true
	}

	haveChanged := string(tokens.File()) != string(w.tokens.File())
	w.tokens = tokens
	if haveChanged {
		for _, s := range w.storages {
			s.retryNow()
		}
	}
	return haveChanged
}

// readSetup reads the storages and the jobs, and returns the storages to watch. After an error, the last ones stay: the backups matter
// most while the cluster does not answer.
func (w *Watch) readSetup(ctx context.Context, now time.Time) []*storageWatch {
	storages, jobs, err := readStoragesAndJobs(ctx, w.config.API)
	if ctx.Err() != nil {
		return nil
	}
	w.setupLog.Report(err)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.setupErr = err
	if err != nil {
		w.isKnown = w.storages != nil
		return w.storages
	}

	var next []*storageWatch
	for _, s := range storages {
		if _, hasToken := w.tokens[s.Server]; hasToken {
			next = append(next, w.watchOf(s))
		}
	}
	if unused := w.tokens.Unused(storages); !slices.Equal(unused, w.unused) {
		w.unused = unused
		for _, server := range unused {
			w.config.Log.Warn("a token is not used, because no storage names its server", "server", server)
		}
	}

	w.storages = next
	w.jobs = jobs
	w.isKnown = true
	w.setupAt = now
	return next
}

// watchOf returns the watch of a storage. That is a new one if its location has changed.
func (w *Watch) watchOf(s Storage) *storageWatch {
	for _, known := range w.storages {
		if known.configure(s) {
			return known
		}
	}
	return newStorageWatch(s, w.stats, w.config.Log)
}

func readStoragesAndJobs(ctx context.Context, api pve.API) (storages []Storage, jobs []job, err error) {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()

	if storages, err = ReadStorages(ctx, api); err != nil {
		return nil, nil, err
	}
	all, err := pve.BackupJobs().ByName(ctx, api)
	if err != nil {
		return nil, nil, fmt.Errorf("read the backup jobs: %w", err)
	}
	for _, j := range all {
		if j.Enabled.V || !j.Enabled.Known {
			jobs = append(jobs, job{storage: j.Storage, selects: j.Selector()})
		}
	}
	return storages, jobs, nil
}

// A StorageView is what a Watch knows about one storage.
type StorageView struct {
	Name string
	// Reason is "" if the server was read without an error. Otherwise it can still have the readings of some guests.
	Reason Reason

	readings map[pve.GuestID]Reading
	isUsable bool
	jobs     []job
}

// Reading returns the backups of a guest, and whether they are known.
func (v StorageView) Reading(g Guest) (Reading, bool) {
	r, exists := v.readings[g.ID]
	if !v.isUsable || !exists || r.Err != nil || !r.created.Equal(g.Created) || time.Since(r.at) > maxReadingAge {
		return Reading{}, false
	}
	return r, true
}

// HadBackups reports whether a guest had backups at its last reading, which may be too old to use.
func (v StorageView) HadBackups(g Guest) bool { return v.readings[g.ID].Count > 0 }

// IsScheduled reports whether an enabled job saves a guest to the storage.
func (v StorageView) IsScheduled(g Guest) bool {
	r := pve.Resource{VMID: pve.Int{V: int64(g.ID.VMID), Known: true}, Node: g.Node, Pool: pve.Text(g.Pool)}
	return slices.ContainsFunc(v.jobs, func(j job) bool { return j.storage == v.Name && j.selects(r) })
}

// Storages returns each storage whose server has a token, ordered by name. isKnown is false until the tokens and the storages were read.
func (w *Watch) Storages() (all []StorageView, isKnown bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, s := range w.storages {
		v := s.view()
		v.jobs = w.jobs
		if w.fileErr != nil {
			v.Reason = BadTokenFile
			v.isUsable = false
		}
		all = append(all, v)
	}
	return all, w.isKnown
}

// Status returns the state of the source pbs. It exists only with a token.
func (w *Watch) Status() source.Status {
	w.mu.Lock()
	defer w.mu.Unlock()

	status := w.stats.Status()
	status.Configured = w.isUsed
	status.Up = w.fileErr == nil && (w.isKnown || w.setupErr == nil)
	for _, s := range w.storages {
		status.Up = status.Up && !s.reason().IsFailure()
	}
	return status
}
