package nodes

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// The lock is a directory in pmxcfs, like Proxmox VE's own locks. Only the node that created it can renew it, and pmxcfs removes it on
// request if it was not renewed for 120 s. The directory must be empty, so a separate file names the holder.
//
// The gate is a second lock directory. A run holds it only while it creates or replaces the lock, so that other runs cannot take the lock
// between the change of the directory and that of the holder file. For example, a run can remove its lock and create it again through
// another node without losing it.
const (
	lockParent     = "/etc/pve/priv/lock"
	lockDir        = lockParent + "/quorate"
	lockGate       = lockParent + "/quorate-gate"
	lockHolderFile = "/etc/pve/priv/quorate-lock.json"
	membersFile    = "/etc/pve/.members"
)

const (
	lockRenewInterval  = 20 * time.Second
	lockLease          = 100 * time.Second // how long a run relies on a renewal; pmxcfs keeps the lock for 120 s
	lockExpiry         = 2 * time.Minute
	lockCommandTimeout = 15 * time.Second
	lockRetryInterval  = 3 * time.Second // between two attempts with LockRequest.Wait
	lockRecheckTimeout = 3 * time.Second // the limit of noticeTakeOver
	lockReleaseTimeout = 20 * time.Second
	lockStaleAge       = 30 * time.Second // a lock that was not renewed for this long belongs to a run that has ended or hangs
	gateTries          = 20
	gatePause          = 500 * time.Millisecond
)

// A Holder describes the run that holds the lock. It is the content of the holder file.
type Holder struct {
	Who   string    `json:"who"` // the name of the user
	Host  string    `json:"host"`
	PID   int       `json:"pid"`
	For   string    `json:"for"` // the command, such as rolling-update
	Since time.Time `json:"since"`
	Token string    `json:"token"` // unique for each lock
}

func (h Holder) String() string {
	if h.Token == "" {
		return "a run that is starting or stopping"
	}
	return fmt.Sprintf("%s, started by %s on %s at %s", h.For, h.Who, h.Host, h.Since.UTC().Format("2006-01-02 15:04:05 MST"))
}

// hasExited reports whether the holder was a process on this machine that has ended. For a holder on another machine, it returns false.
func (h Holder) hasExited() bool {
	host, err := os.Hostname()
	return err == nil && host == h.Host && h.PID > 0 && errors.Is(syscall.Kill(h.PID, 0), syscall.ESRCH)
}

// A HeldError means that another run holds the lock.
type HeldError struct {
	Holder Holder
	stale  bool // the lock was not renewed for lockStaleAge, so it will probably expire
}

func (e *HeldError) Error() string {
	return fmt.Sprintf("another run of quorate is changing the cluster: %s (use --wait to wait for it; the lock of a killed run expires after 2 minutes)", e.Holder)
}

// ErrLockLost means that another run may hold the lock now, and that the next change was not made.
var ErrLockLost = errors.New("the cluster lock was lost, so nothing more was changed")

// ErrNoQuorum means that no reachable node has quorum.
var ErrNoQuorum = errors.New("no quorum")

// A LockRequest has the options of TakeLock.
type LockRequest struct {
	Who  string // default: the user of this process
	For  string // a command: "rolling-update"
	Wait bool   // wait until no other run holds the lock, instead of failing
	// TakeOver takes the lock away from the run that holds it. That run notices the loss and stops at its next renewal, or before a reboot
	// or a change through the API. If that run is of the same command (see For) and still alive, it keeps the lock.
	TakeOver bool
	// WithoutQuorum lets the run continue without the lock while there is no quorum. The lock cannot be taken then, because pmxcfs is
	// read-only. The option is for commands that can restore the quorum.
	WithoutQuorum bool
	Stop          <-chan struct{}          // closing it ends the wait for another run with context.Canceled; may be nil
	Report        func(what, state string) // gets progress messages while TakeLock waits; may be nil
}

// A Lock prevents other runs from changing the same nodes. It renews itself until Release.
type Lock struct {
	nodes    Set
	names    []string
	holder   Holder
	takeOver bool // LockRequest.TakeOver

	// certainUntil is the time until which the lock cannot have expired, in nanoseconds since 1970. It is a time of the wall clock on
	// purpose: while a laptop sleeps, its monotonic clock stops, but the lock on the cluster still expires.
	certainUntil atomic.Int64

	busy   chan struct{} // a mutex for places and lost, as a channel so that a context can cancel the wait for it
	places []*lockPlace
	lost   error

	stop  context.CancelFunc
	ended chan struct{}
}

// A lockPlace is one cluster file system (pmxcfs) in which this run has a lock. All nodes of a cluster share one, so there is one place.
// Before the cluster is created, each node has its own file system, so there is one place for each node.
type lockPlace struct {
	cluster string // "" for a standalone node
	node    string // the node that has created the lock directory
}

// TakeLock takes the lock of the cluster. If the nodes are not a cluster yet, it takes a lock on each of them. The error is ErrNoQuorum if
// no node has quorum, and a *HeldError if another run holds the lock.
func TakeLock(ctx context.Context, nodes Set, names []string, r LockRequest) (*Lock, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("name of this machine: %w", err)
	}

	l := &Lock{nodes: nodes, names: names, takeOver: r.TakeOver, busy: make(chan struct{}, 1), ended: make(chan struct{})}
	l.holder = Holder{
		Who:   cmp.Or(r.Who, os.Getenv("SUDO_USER"), userName()),
		Host:  host,
		PID:   os.Getpid(),
		For:   r.For,
		Token: rand.Text(),
	}
	if r.Report == nil {
		r.Report = func(string, string) {}
	}

	began := time.Now()
	var expiry time.Time // when the lock of a holder that has ended or hangs expires at the latest
	for {
		l.holder.Since = time.Now().UTC().Truncate(time.Second)
		err := l.acquire(ctx)
		if r.WithoutQuorum && errors.Is(err, ErrNoQuorum) {
			r.Report("no quorum, so the cluster cannot be locked yet", "make sure that no other run changes it")
			err = nil
		}
		if err == nil {
			ctx, l.stop = context.WithCancel(context.WithoutCancel(ctx)) // the renewals outlive ctx, until Release
			go l.renew(ctx)
			return l, nil
		}

		held, ok := errors.AsType[*HeldError](err)
		if !ok {
			return nil, err
		}

		state := "waited " + time.Since(began).Round(time.Second).String()
		// An empty token means that the lock has no holder file. Either another run is about to write that file, or the run was interrupted
		// and its lock will expire. Both take a limited time, so wait even without r.Wait.
		undecided := held.Holder.Token == "" && !r.TakeOver && time.Since(began) < lockExpiry+lockStaleAge
		switch {
		case held.stale || held.Holder.hasExited(): // wait for such a lock to expire, even without r.Wait
			if expiry.IsZero() {
				expiry = time.Now().Add(lockExpiry)
			}
			state += "; that run has ended or hangs, and its lock expires at " + expiry.Format(time.TimeOnly) + " at the latest"
		case !r.Wait && !undecided:
			return nil, err
		}

		r.Report("waiting for another run: "+held.Holder.String(), state)
		select {
		case <-time.After(lockRetryInterval):
		case <-r.Stop:
			return nil, fmt.Errorf("%w while waiting for another run: %s", context.Canceled, held.Holder)
		case <-ctx.Done():
			return nil, fmt.Errorf("%w while waiting for another run: %s", ctx.Err(), held.Holder)
		}
	}
}

// userName returns the name of the user of this process. It does not use $USER, which systemd and cron do not set.
func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return fmt.Sprintf("user %d", os.Getuid())
}

// acquire takes the lock in each place that findPlaces returns. If that fails in one place, it releases the locks that it has taken so far.
func (l *Lock) acquire(ctx context.Context) error {
	began := time.Now()
	places, err := l.findPlaces(ctx)
	if err != nil {
		return err
	}

	for _, p := range places {
		if err := l.acquireAt(ctx, p.node, newLock); err != nil {
			err = errors.Join(err, l.release(ctx))
			l.places = nil
			return err
		}
		l.places = append(l.places, p)
	}
	l.certainUntil.Store(began.Add(lockLease).UnixNano())
	return nil
}

// findPlaces returns where to take the lock: on one node with quorum, or on each node that answers if there is no cluster.
func (l *Lock) findPlaces(ctx context.Context) (places []*lockPlace, err error) {
	f := cluster.Find(ctx, "", l.names, func(ctx context.Context, n string) (pve.Members, error) {
		m, _, err := l.read(ctx, n)
		return m, err
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case f.Quorate.Node != "":
		return []*lockPlace{{cluster: f.Quorate.Name, node: f.Quorate.Node}}, nil
	case f.Without != nil:
		return nil, fmt.Errorf("%w on %s, so the cluster cannot be changed; `pvecm status` on this node shows which votes are missing", ErrNoQuorum, f.Without[0].Node)
	case f.Others == nil:
		return nil, errors.Join(f.Failed...)
	}

	for _, m := range f.Others {
		places = append(places, &lockPlace{node: m.Node})
	}
	// All runs lock the nodes in the same order. Otherwise two runs could each get some of the locks, and both would fail.
	slices.SortFunc(places, func(a, b *lockPlace) int { return strings.Compare(a.node, b.node) })
	return places, nil
}

// read returns the cluster members and the holder of the lock, as one node sees them. If there is no holder file, the holder is zero.
func (l *Lock) read(ctx context.Context, node string) (m pve.Members, h Holder, err error) {
	// cat fails if there is no holder file, but still prints the first file. So its exit code is ignored.
	out, _, err := l.run(ctx, node, Query("cat", membersFile, lockHolderFile))
	if err != nil {
		return m, h, err
	}

	// The output is two JSON documents, one after the other.
	d := json.NewDecoder(strings.NewReader(out))
	var members json.RawMessage
	if d.Decode(&members) != nil {
		return m, h, fmt.Errorf("%s: the cluster file system does not answer; check `systemctl status pve-cluster` on this node", node)
	}
	if m, err = pve.ParseMembers(members); err != nil {
		return m, h, fmt.Errorf("%s: %s: %w", node, membersFile, err)
	}
	if d.Decode(&h) != nil { // the holder file is missing, or is being written
		h = Holder{}
	}
	return m, h, nil
}

// run runs a command on a node. ok is true if the command has succeeded. If it has run and failed, ok is false and err is nil. err is set
// only if the result says nothing about the lock: the node cannot be reached, or pmxcfs was not mounted.
func (l *Lock) run(ctx context.Context, node string, c Command) (stdout string, ok bool, err error) {
	stdout, err = Run(ctx, WithTimeout(l.nodes.Shell(node), lockCommandTimeout), c)
	if isError[*CommandError](err) && !errors.Is(err, ErrNotMounted) {
		return stdout, false, nil
	}
	return stdout, err == nil, err
}

// An acquireMode says whether acquireAt takes a new lock, or replaces one that this run has.
type acquireMode int

const (
	newLock acquireMode = iota
	replaceOwnLock
)

// acquireAt creates the lock directory and the holder file through one node, while it holds the gate.
func (l *Lock) acquireAt(ctx context.Context, node string, mode acquireMode) (err error) {
	if _, _, err := l.run(ctx, node, makeDir(lockParent)); err != nil { // a new node may lack this directory
		return err
	}
	if err := l.enterGate(ctx, node); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.removeOwnDir(ctx, node, lockGate)) }()

	_, holder, err := l.read(ctx, node)
	if err != nil {
		return err
	}

	if mode == replaceOwnLock {
		// If the holder file still has our token, no other run has had the lock, even if the directory has expired meanwhile.
		if holder.Token != l.holder.Token {
			return l.markLost(holder)
		}
		l.certainUntil.Store(0) // the lock is not certain until its directory exists again
		if _, _, err := l.run(ctx, node, removeDir(lockDir)); err != nil {
			return err
		}
	}

	made, err := l.makeLock(ctx, node, lockDir)
	if err == nil && !made {
		held := l.heldError(ctx, node, holder)
		if !l.mayTakeOver(held) {
			return held
		}
		_, _, err = l.run(ctx, node, removeDir(lockDir))
		if err == nil {
			_, made, err = l.run(ctx, node, makeDir(lockDir))
		}
	}
	if err != nil || !made {
		return errors.Join(fmt.Errorf("%s: cannot create %s", node, lockDir), err)
	}

	text, err := json.Marshal(l.holder)
	if err != nil {
		return err
	}
	if _, written, err := l.run(ctx, node, writeClusterFile(lockHolderFile, append(text, '\n'))); err != nil || !written {
		return errors.Join(fmt.Errorf("%s: cannot write %s", node, lockHolderFile), err, l.removeOwnDir(ctx, node, lockDir))
	}
	return nil
}

// mayTakeOver reports whether this run may take the lock away from its holder. LockRequest.TakeOver must be set. In addition, the holder
// must have ended, or hang, or belong to another command.
func (l *Lock) mayTakeOver(held *HeldError) bool {
	if !l.takeOver {
		return false
	}
	return held.stale || held.Holder.hasExited() || held.Holder.For != l.holder.For
}

// removeOwnDir removes a directory that acquireAt has created, even if ctx was cancelled. If the directory remained, it would block all
// runs, including this one, until it expires. So the removal is retried while pmxcfs restarts. A run with TakeOver does not retry, because
// it is urgent.
func (l *Lock) removeOwnDir(ctx context.Context, node, dir string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockReleaseTimeout)
	defer cancel()
	restarts := func(err error) bool { return errors.Is(err, ErrNotMounted) && !l.takeOver }
	policy := wait.Policy{Tries: gateTries, Pauses: []time.Duration{gatePause}, Again: restarts}
	return wait.Retry(ctx, policy, func(ctx context.Context) error {
		_, _, err := l.run(ctx, node, removeDir(dir))
		return err
	})
}

// makeLock creates a lock directory. If the directory exists, it may belong to an expired lock. So makeLock asks pmxcfs to remove it in
// that case, and tries once more. made is false if the directory is still in use.
func (l *Lock) makeLock(ctx context.Context, node, dir string) (made bool, err error) {
	if _, made, err = l.run(ctx, node, makeDir(dir)); made || err != nil {
		return made, err
	}
	// Setting the modification time to 0 asks pmxcfs to remove the lock if it has expired. touch itself always fails.
	if _, _, err = l.run(ctx, node, Change("touch", "-d", "@0", dir+"/.")); err != nil {
		return false, err
	}
	if err = wait.Sleep(ctx, gatePause); err != nil { // give all nodes time to remove an expired lock
		return false, err
	}
	_, made, err = l.run(ctx, node, makeDir(dir))
	return made, err
}

// enterGate creates the gate directory. If another run holds the gate, enterGate retries for some seconds, because a run holds it only for
// a few commands. If the gate stays taken, for example because that run was killed, the error is a *HeldError.
func (l *Lock) enterGate(ctx context.Context, node string) error {
	for range gateTries {
		if made, err := l.makeLock(ctx, node, lockGate); err != nil || made {
			return err
		}
	}
	_, holder, err := l.read(ctx, node)
	if err != nil {
		return err
	}
	return l.heldError(ctx, node, holder)
}

// heldError returns the error for a lock that holder has, and finds out whether that lock is stale.
func (l *Lock) heldError(ctx context.Context, node string, holder Holder) *HeldError {
	// find prints the directory only if its last renewal is longer ago than lockStaleAge.
	out, _, err := l.run(ctx, node, Query("find", lockDir, "-maxdepth", "0", "-mmin", fmt.Sprintf("+%.2f", lockStaleAge.Minutes())))
	isStale := err == nil && strings.TrimSpace(out) != ""
	return &HeldError{Holder: holder, stale: isStale}
}

// markLost records that this run has lost the lock, and returns the error for that. holder is the current holder, or zero.
func (l *Lock) markLost(holder Holder) error {
	why := "another run took it, or it was removed"
	if holder.Token != "" {
		why = "another run has it: " + holder.String()
	}
	l.certainUntil.Store(0)
	l.lost = fmt.Errorf("%w: %s", ErrLockLost, why)
	return l.lost
}

// renew renews the lock until ctx ends. It ignores errors, because Check reports them before the next change: it fails if the lock is lost,
// or if the last renewal is too old and a new one fails.
func (l *Lock) renew(ctx context.Context) {
	defer close(l.ended)
	for wait.Sleep(ctx, lockRenewInterval) == nil {
		_ = l.confirm(ctx)
	}
}

// isCertain reports whether the last renewal is so recent that the lock cannot have expired.
func (l *Lock) isCertain() bool { return time.Now().UnixNano() < l.certainUntil.Load() }

// Check returns an error unless this run holds the lock. It contacts the nodes only if the last renewal is too old to rely on.
func (l *Lock) Check(ctx context.Context) error {
	if l.isCertain() {
		return nil
	}
	return l.checkNow(ctx)
}

// noticeTakeOver checks whether another run has taken the lock over. If so, it resets l.certainUntil, so that the next call of Check reads
// the lock and fails. If the node does not answer in time, it changes nothing, and Check keeps relying on the last renewal.
func (l *Lock) noticeTakeOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lockRecheckTimeout)
	defer cancel()
	select {
	case l.busy <- struct{}{}:
		defer func() { <-l.busy }()
	case <-ctx.Done():
		return
	}

	if len(l.places) != 1 { // no cluster, or no quorum yet
		return
	}
	if _, holder, err := l.read(ctx, l.places[0].node); err == nil && holder.Token != l.holder.Token {
		l.certainUntil.Store(0)
	}
}

// checkNow is like Check, but reads and renews the lock even if the last renewal is recent.
func (l *Lock) checkNow(ctx context.Context) error {
	err := l.confirm(ctx)
	if err == nil || errors.Is(err, ErrLockLost) {
		return err
	}
	return fmt.Errorf("cannot renew the cluster lock, so nothing more was changed: %w", err)
}

// confirm checks that this run still holds the lock, and renews it in each place. If the run has started without quorum and has no lock
// yet, confirm tries to take it.
func (l *Lock) confirm(ctx context.Context) error {
	select {
	case l.busy <- struct{}{}:
		defer func() { <-l.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}

	if l.lost != nil {
		return l.lost
	}
	if len(l.places) == 0 { // there was no quorum yet
		if err := l.acquire(ctx); !errors.Is(err, ErrNoQuorum) {
			return err
		}
		return nil
	}

	began := time.Now()
	l.mergePlaces(ctx)
	for _, p := range l.places {
		if err := l.confirmAt(ctx, p); err != nil {
			return err
		}
	}
	l.certainUntil.Store(began.Add(lockLease).UnixNano())
	return nil
}

// mergePlaces reduces l.places to one place once the locked standalone nodes have become a cluster. The node that has created the cluster
// keeps its pmxcfs, so the lock on that node is now the lock of the cluster.
func (l *Lock) mergePlaces(ctx context.Context) {
	if len(l.places) == 1 {
		return
	}
	for _, p := range l.places {
		m, holder, err := l.read(ctx, p.node)
		if err == nil && m.Name != "" && holder.Token == l.holder.Token {
			p.cluster = m.Name
			l.places = []*lockPlace{p}
			return
		}
	}
}

// tryNodes calls do with one node after the other, until a call succeeds or returns ErrLockLost. It starts with the node that has created
// the lock. The other nodes are tried only if the place is a cluster.
func (l *Lock) tryNodes(p *lockPlace, do func(node string) error) error {
	nodes := []string{p.node}
	if p.cluster != "" {
		for _, name := range l.names {
			if name != p.node {
				nodes = append(nodes, name)
			}
		}
	}
	var failed []error
	for _, n := range nodes {
		err := do(n)
		if err == nil || errors.Is(err, ErrLockLost) {
			return err
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// confirmAt renews the lock in one place. Normally it touches the lock directory, but only the node that has created the directory can do
// that. If confirmAt has to use another node, or if the lock may have expired, it removes the directory and creates it again.
func (l *Lock) confirmAt(ctx context.Context, p *lockPlace) error {
	return l.tryNodes(p, func(node string) error {
		m, holder, err := l.read(ctx, node)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return err
		case !m.Serves():
			return fmt.Errorf("%s: %w", node, ErrNoQuorum)
		case m.Name == "" && p.cluster != "":
			return fmt.Errorf("%s has not joined the cluster yet", node)
		case holder.Token != l.holder.Token:
			return l.markLost(holder)
		}

		if node == p.node && l.isCertain() {
			if _, renewed, err := l.run(ctx, node, Change("touch", lockDir+"/.")); renewed || err != nil {
				return err
			}
		}

		if err := l.acquireAt(ctx, node, replaceOwnLock); err != nil {
			return err
		}
		p.node = node
		return nil
	})
}

// Release stops the renewals and removes the lock. If no node answers, the lock expires after 2 minutes.
func (l *Lock) Release(ctx context.Context) error {
	l.stop()
	<-l.ended
	return l.release(ctx)
}

func (l *Lock) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockReleaseTimeout)
	defer cancel()

	var errs []error
	for _, p := range l.places {
		err := l.tryNodes(p, func(node string) error { return l.releaseAt(ctx, node) })
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// releaseAt removes the holder file and the lock directory through a node. It changes nothing if the lock is not that of this run.
func (l *Lock) releaseAt(ctx context.Context, node string) error {
	_, holder, err := l.read(ctx, node)
	if err != nil || holder.Token != l.holder.Token {
		return err
	}

	for _, c := range []Command{RemoveFile(lockHolderFile), removeDir(lockDir)} {
		if _, ok, err := l.run(ctx, node, c); err != nil || !ok {
			return errors.Join(fmt.Errorf("%s: `%s` failed", node, c), err)
		}
	}
	return nil
}

func makeDir(dir string) Command   { return Change("mkdir", dir) }
func removeDir(dir string) Command { return Change("rmdir", dir) }

// OfLock reports whether c reads or changes the files of the cluster lock. It recognizes such a command by the path in its last argument.
func (c Command) OfLock() bool {
	if len(c.Argv) == 0 {
		return false
	}
	path := c.Argv[len(c.Argv)-1]
	return strings.HasPrefix(path, lockParent) || path == lockHolderFile
}
