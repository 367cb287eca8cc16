package nodes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// lockedWorld is a simulated cluster, reached as by a program on a machine of its own each time.
func lockedWorld(t *testing.T, opt pvesim.Options) (*pvesim.Cluster, func() *Fleet) {
	t.Helper()
	opt.Machines, opt.RootPassword, opt.Start = make([]pvesim.Machine, 3), "geheim", time.Now()
	c, err := pvesim.New(opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if !opt.Standalone {
		if err := c.ServeSSH(); err != nil {
			t.Fatal(err)
		}
	}
	return c, func() *Fleet {
		f, err := NewFleet(FleetConfig{Via: ViaSSH, SSH: SSHConfig{User: "root", Password: "geheim"}, Hosts: hostsOf(c)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
}

func hostsOf(c *pvesim.Cluster) (hosts []Host) {
	for i, name := range lockNames {
		hosts = append(hosts, Host{Name: name, SSH: c.Node(i + 1).SSHAddr(), HostKey: c.Node(i + 1).SSHHostKey()})
	}
	return hosts
}

var lockNames = []string{"pve1", "pve2", "pve3"}

func takeLock(t *testing.T, f *Fleet, who string) *Lock {
	t.Helper()
	l, err := TakeLock(t.Context(), f, lockNames, LockRequest{Who: who, For: "rolling-update"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.stop(); <-l.ended })
	return l
}

func TestOfManyWhoWantTheLockAtOnceOneGetsItAndTheOthersHearOfIt(t *testing.T) {
	t.Parallel()
	for name, opt := range map[string]pvesim.Options{"in a cluster": {}, "before there is one": {Standalone: true}} {
		t.Run(name, func(t *testing.T) {
			_, machine := lockedWorld(t, opt)
			var got []*Lock
			var refused []error
			var mu sync.Mutex
			var all sync.WaitGroup
			for _, who := range []string{"anna", "ben", "cem", "dora"} {
				f := machine()
				all.Go(func() {
					l, err := TakeLock(t.Context(), f, lockNames, LockRequest{Who: who, For: "rolling-update"})
					mu.Lock()
					defer mu.Unlock()
					if err != nil {
						refused = append(refused, err)
						return
					}
					got = append(got, l)
				})
			}
			all.Wait()
			if len(got) != 1 || len(refused) != 3 {
				t.Fatalf("%d have it; refused: %v", len(got), refused)
			}
			for _, err := range refused {
				var held *HeldError
				if !errors.As(err, &held) || held.Holder.Who != "" && held.Holder.Who != got[0].holder.Who {
					t.Errorf("%v; %s has it", err, got[0].holder)
				}
			}
			if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "eve"}); err == nil || !strings.Contains(err.Error(), "rolling-update, started by "+got[0].holder.Who+" on ") {
				t.Errorf("who holds it is not told: %v", err)
			}
			if err := got[0].Release(t.Context()); err != nil {
				t.Error(err)
			}
			if err := takeLock(t, machine(), "eve").Release(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestWhoWaitsIsToldForWhomAndGetsTheLockNext(t *testing.T) {
	t.Parallel()
	_, machine := lockedWorld(t, pvesim.Options{})
	first := takeLock(t, machine(), "anna")
	var told []string
	l, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben", Wait: true, Report: func(text, _ string) {
		if told = append(told, text); len(told) == 1 {
			if err := first.Release(t.Context()); err != nil {
				t.Error(err)
			}
		}
	}})
	if err != nil || len(told) == 0 || !strings.Contains(told[0], "another run: rolling-update, started by anna on ") {
		t.Fatalf("%v; told %q", err, told)
	}
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestTheLockOfAKilledRunEndsByItselfAndThatRunMayChangeNothingMore(t *testing.T) {
	c, machine := lockedWorld(t, pvesim.Options{})
	killed := takeLock(t, machine(), "anna")
	killed.stop()
	<-killed.ended
	c.AgeLocks(20 * time.Second)
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben"}); err == nil {
		t.Fatal("a lock was taken from somebody who could have renewed it")
	}
	c.AgeLocks(101 * time.Second)
	next := takeLock(t, machine(), "ben")
	killed.certainUntil.Store(0) // as it is for a run that was stopped for 2 minutes
	before := len(c.Calls())
	_, err := killed.Guard(killed.nodes).Shell("pve1").Run(t.Context(), Command{Argv: []string{"systemctl", "reboot"}})
	if !errors.Is(err, ErrLockLost) || !strings.Contains(err.Error(), "ben on ") {
		t.Errorf("%v, want %v and who has it", err, ErrLockLost)
	}
	for _, call := range c.Calls()[before:] {
		if strings.Contains(call.Path, "reboot") {
			t.Error("it was changed all the same")
		}
	}
	if err := next.Check(t.Context()); err != nil {
		t.Errorf("the new holder: %v", err)
	}
}

func TestWhoeverComesAfterAKilledRunGetsTheLockWithoutAskingForThat(t *testing.T) {
	t.Parallel()
	c, machine := lockedWorld(t, pvesim.Options{})
	killed := takeLock(t, machine(), "anna")
	killed.stop()
	<-killed.ended
	killed.holder.Host = "another machine"
	c.AgeLocks(31 * time.Second) // a run that lives has renewed it since
	var told []string
	next, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben", Report: func(_, state string) {
		told = append(told, state)
		c.AgeLocks(90 * time.Second)
	}})
	if err != nil || len(told) == 0 || !strings.Contains(told[0], "its lock expires at") {
		t.Fatalf("%v; told %q", err, told)
	}
	if err := next.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// A shutdown cannot wait until a rolling update ends, but two shutdowns do not disturb each other.
func TestTakeOver(t *testing.T) {
	_, machine := lockedWorld(t, pvesim.Options{})
	update := takeLock(t, machine(), "anna")
	l, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ups", For: "shutdown", TakeOver: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := update.Guard(machine()).Shell(lockNames[0]).Run(t.Context(), Reboot()); !errors.Is(err, ErrLockLost) {
		t.Errorf("the rolling update continues: %v", err)
	}
	var held *HeldError
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "other", For: "shutdown", TakeOver: true}); !errors.As(err, &held) {
		t.Errorf("a second shutdown: %v", err)
	}
	if err := errors.Join(l.Check(t.Context()), l.Release(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestWhatGivesAClusterItsQuorumBeginsWithoutTheLockAndTakesItThen(t *testing.T) {
	c, machine := lockedWorld(t, pvesim.Options{})
	off := func(down bool) {
		for _, i := range []int{2, 3} {
			if err := c.SetNodeDown(i, down); err != nil {
				t.Fatal(err)
			}
		}
		c.Advance(time.Minute)
	}
	off(true)
	l, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "anna", WithoutQuorum: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Check(t.Context()); err != nil {
		t.Errorf("without quorum: %v", err)
	}
	off(false)
	if err := l.Check(t.Context()); err != nil {
		t.Errorf("with quorum: %v", err)
	}
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben"}); err == nil {
		t.Error("it does not hold the lock now")
	}
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestTheLockMovesToAnotherNodeWhenItsOwnOneGoes(t *testing.T) {
	t.Parallel()
	c, machine := lockedWorld(t, pvesim.Options{})
	l := takeLock(t, machine(), "anna")
	if err := c.SetNodeDown(1, true); err != nil {
		t.Fatal(err)
	}
	c.Advance(20 * time.Second)
	if err := l.confirm(t.Context()); err != nil || l.places[0].node != "pve2" {
		t.Fatalf("%v; it is renewed by %s", err, l.places[0].node)
	}
	c.AgeLocks(100 * time.Second)
	if err := l.confirm(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.AgeLocks(100 * time.Second)
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben"}); err == nil {
		t.Error("it was not renewed there")
	}
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
	if left := c.Locks(2); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestWithoutQuorumThereIsNoLock(t *testing.T) {
	c, machine := lockedWorld(t, pvesim.Options{})
	l := takeLock(t, machine(), "anna")
	for _, i := range []int{2, 3} {
		if err := c.SetNodeDown(i, true); err != nil {
			t.Fatal(err)
		}
	}
	c.Advance(20 * time.Second)
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben"}); !errors.Is(err, ErrNoQuorum) {
		t.Errorf("%v, want %v", err, ErrNoQuorum)
	}
	l.certainUntil.Store(0)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := l.Check(ctx); !errors.Is(err, ErrNoQuorum) {
		t.Errorf("who had it: %v, want %v", err, ErrNoQuorum)
	}
}

func TestTheLockOfTheNodesBecomesThatOfTheirCluster(t *testing.T) {
	c, machine := lockedWorld(t, pvesim.Options{Standalone: true})
	l := takeLock(t, machine(), "anna")
	if len(l.places) != 3 {
		t.Fatalf("it is held at %d places, want all nodes", len(l.places))
	}
	if code, out, errs := c.RunCommand(1, "pvesh create /cluster/config --clustername lab", ""); code != 0 {
		t.Fatal(out, errs)
	}
	c.Advance(30 * time.Second)
	if err := l.confirm(t.Context()); err != nil || len(l.places) != 1 || l.places[0].cluster != "lab" {
		t.Fatalf("%v; %+v", err, l.places)
	}
	if _, err := TakeLock(t.Context(), machine(), lockNames, LockRequest{Who: "ben"}); err == nil {
		t.Error("another run took it")
	}
	if err := l.Release(t.Context()); err != nil || slices.Contains(c.Locks(1), "quorate") {
		t.Errorf("%v; left: %v", err, c.Locks(1))
	}
}

func TestARestartOfPmxcfsLeavesNoPartOfTheLock(t *testing.T) {
	c, machine := lockedWorld(t, pvesim.Options{})
	c.Inject(pvesim.Rule{Command: "tee " + lockHolderFile, Times: 1, Unmounted: true})
	c.Inject(pvesim.Rule{Command: "rmdir " + lockDir, Times: 1, Unmounted: true})
	c.Inject(pvesim.Rule{Command: "rmdir " + lockGate, Times: 1, Unmounted: true})
	f := machine()
	if _, err := TakeLock(t.Context(), f, lockNames, LockRequest{Who: "anna"}); !errors.Is(err, ErrNotMounted) {
		t.Fatalf("got %v", err)
	}
	if _, err := Run(t.Context(), f.Shell("pve1"), makeDir(lockGate), makeDir(lockDir)); err != nil {
		t.Error(err)
	}
}

func TestALockWithoutAHolderIsAwaited(t *testing.T) {
	t.Parallel()
	c, machine := lockedWorld(t, pvesim.Options{})
	f := machine()
	takeLock(t, f, "anna").stop()
	if _, err := Run(t.Context(), f.Shell("pve1"), RemoveFile(lockHolderFile)); err != nil {
		t.Fatal(err)
	}
	l, err := TakeLock(t.Context(), f, lockNames, LockRequest{Who: "ben", Report: func(_, _ string) { c.AgeLocks(121 * time.Second) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAnInterruptLeavesNoLockWithoutAHolder(t *testing.T) {
	_, machine := lockedWorld(t, pvesim.Options{})
	f := machine()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	interrupted := interceptor{f, func(ctx context.Context, c call, send sender) error {
		if strings.Contains(c.what, "tee "+lockHolderFile) {
			interrupt()
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return send(ctx, c.out)
	}}
	if _, err := TakeLock(ctx, interrupted, lockNames, LockRequest{Who: "anna"}); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	if _, err := Run(t.Context(), f.Shell("pve1"), makeDir(lockGate), makeDir(lockDir)); err != nil {
		t.Error(err)
	}
}
