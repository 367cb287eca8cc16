package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// labOptions skips the test where no lab can run. Labs of tests react faster than real clusters.
func labOptions(t *testing.T, o Options) Options {
	t.Helper()
	testkit.Slow(t)
	testkit.Need(t, requirements(o))
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o.Dir, o.Self, o.Token, o.Queue = TestDir(), exe, time.Second, true
	t.Cleanup(func() {
		if err := Remove(context.Background(), o.Dir, nil); err != nil {
			t.Error(err)
		}
	})
	return o
}

func startLab(t *testing.T, o Options) *Lab {
	t.Helper()
	o = labOptions(t, o)
	began := time.Now()
	l, err := Up(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d nodes up after %s", l.o.Nodes, time.Since(began).Round(10*time.Millisecond))
	return l
}

// eventually fails the test unless claim becomes true in time.
func eventually(t *testing.T, claim func(ctx context.Context) error) {
	t.Helper()
	began := time.Now()
	if err := wait(t.Context(), func() error { return claim(t.Context()) }); err != nil {
		t.Fatal(err)
	}
	t.Logf("seen after %s", time.Since(began).Round(10*time.Millisecond))
}

// assertGone checks that a machine has nothing of a lab any more.
func assertGone(t *testing.T, l *Lab, pids []identity) {
	t.Helper()
	if found := l.namespaces(); len(found) > 0 {
		t.Errorf("network namespaces left: %v", found)
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(string(mounts), "\n") {
		if strings.Contains(line, l.Dir()) || strings.Contains(line, l.prefix) {
			t.Errorf("mount left: %s", line)
		}
	}
	if _, err := os.Stat(l.Dir()); !os.IsNotExist(err) {
		t.Errorf("directory left: %s (%v)", l.Dir(), err)
	}
	for _, id := range pids {
		// A killed process needs time to end on a busy machine, for example to remove its mounts.
		if err := id.ended(t.Context()); err != nil {
			t.Errorf("process left: %v", err)
		}
	}
	for _, p := range serving(t, l) {
		t.Errorf("process left: %s", p)
	}
	entries, err := os.ReadDir("/proc")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		// A process that keeps one of the lab's mount namespaces would show it here.
		mounts, err := os.ReadFile("/proc/" + entry.Name() + "/mountinfo")
		if err == nil && strings.Contains(string(mounts), l.Dir()+"/") {
			t.Errorf("process %s is left in a node's mount namespace", entry.Name())
		}
	}
}

// serving are the processes whose arguments name a lab's directory.
func serving(t *testing.T, l *Lab) []string {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, file := range files {
		args, err := os.ReadFile(file) // which fails for one that has ended meanwhile
		if err == nil && strings.Contains(string(args), l.Dir()) && filepath.Dir(file) != fmt.Sprintf("/proc/%d", os.Getpid()) {
			all = append(all, fmt.Sprintf("%s %q", filepath.Dir(file), args))
		}
	}
	return all
}

// everything is what runs in a lab, to be looked for after its end.
func everything(t *testing.T, l *Lab) []identity {
	t.Helper()
	ids, err := l.processes(l.namespaces(), true)
	if err != nil {
		t.Fatal(err)
	}
	return ids
}

// onItsTurn runs two of the tests of how a lab starts and ends. Each other lab uses that code too.
func onItsTurn(t *testing.T) {
	t.Helper()
	testkit.InTurn(t, 2,
		"TestLabsLiveSideBySide",
		"TestLabDownLeavesNothingAfterKills",
		"TestLabUpCleansUpWhenItIsInterrupted",
		"TestLabExporterRunsInItsNodeAndIsScrapedOutside",
		"TestLabPrometheusEndsWithTheLab",
		"TestLabDaemonThatIsNoProgramIsAnError",
		"TestLabEndsWithWhoeverStartedIt",
		"TestLabEndsWithWhoeverWasStartingIt",
		"TestLabIsRemovedByTheNextStartWhenItsKeeperWasKilledToo",
	)
}

// fact is what corosync's own tools show while a fault is in effect.
type fact func(ctx context.Context, l *Lab) error

// sees claims what one node says of the cluster.
func sees(node int, quorate bool, total int, members ...int) fact {
	return func(ctx context.Context, l *Lab) error {
		q, err := l.Quorum(ctx, node)
		if err == nil && (q.Quorate != quorate || q.Total != total || !slices.Equal(q.Members, members)) {
			err = fmt.Errorf("%s: quorate %t, %d votes, members %v", NodeName(node), q.Quorate, q.Total, q.Members)
		}
		return err
	}
}
