//go:build linux && (amd64 || arm64) && !static

package ceph

import (
	"errors"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// dialerEnv makes the test binary connect from inside a node. It has the path of ceph.conf and that of the keyring.
const dialerEnv = "QUORATE_TEST_CEPH_DIALER"

// An exporter tries to connect every few seconds, for as long as its key is wrong or the monitors are down.
func TestLabFailedConnectionsLeaveNothing(t *testing.T) {
	l := lab.New(t, lab.Options{Ceph: true})
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	runInNode := func(helper string) {
		cmd := l.Command(t.Context(), 1, exe, "-test.v", "-test.run=^"+helper+"$", "-test.timeout=10m")
		// With an arena for each thread, connections that run at once leave freed memory in all of them.
		cmd.Env = append(os.Environ(), "MALLOC_ARENA_MAX=1", dialerEnv+"="+l.CephConf()+" "+l.CephKeyring())
		out, err := cmd.CombinedOutput()
		t.Logf("%s", out)
		if err != nil || !strings.Contains(string(out), "--- PASS: "+helper) {
			t.Errorf("%s has not passed: %v", helper, err)
		}
	}
	runInNode("TestHelperRefusedConnections")
	if err := l.Inject(t.Context(), "mons-down"); err != nil {
		t.Fatal(err)
	}
	runInNode("TestHelperUnansweredConnections")
}

func TestHelperRefusedConnections(t *testing.T) {
	access := dialerAccess(t)
	access.User = "unknown"
	failToConnect(t, access, ErrRefused, 1)
}

// Each of these connections takes connectTimeout, so many run at once.
func TestHelperUnansweredConnections(t *testing.T) {
	failToConnect(t, dialerAccess(t), ErrTimeout, 25)
}

func dialerAccess(t *testing.T) Access {
	t.Helper()
	conf, keyring, ok := strings.Cut(os.Getenv(dialerEnv), " ")
	if !ok {
		t.Skip("started by the lab tests only")
	}
	access, err := Config{ConfFile: conf, Keyring: keyring, User: "client.quorate"}.Access()
	if err != nil {
		t.Fatal(err)
	}
	return access
}

// failToConnect compares what the process holds before and after 200 connections that fail with the error want.
func failToConnect(t *testing.T, access Access, want Kind, atOnce int) {
	t.Helper()
	dial := func(times int) {
		for range times / atOnce {
			var group sync.WaitGroup
			for range atOnce {
				group.Go(func() {
					if _, err := dialRados(access); !errors.Is(err, want) {
						t.Errorf("got %v, want the error %s", err, want)
					}
				})
			}
			group.Wait()
		}
	}
	dial(50) // the first connections fill the pools of malloc and of the Go runtime
	// Sometimes a pool grows once more. A leak grows in each round.
	for range 2 {
		if leavesNothing(t, func() { dial(200) }) {
			return
		}
	}
	t.Error("the failed connections have left threads, files or memory")
}

func leavesNothing(t *testing.T, do func()) bool {
	t.Helper()
	before := readFootprint(t)
	do()

	// A handle that is not freed keeps a thread and more than 100 KiB. The Go runtime keeps each thread that it has once needed.
	level := func(now footprint) bool {
		return now.threads <= before.threads+5 && now.files <= before.files && now.memoryKiB <= before.memoryKiB+4096
	}
	poll := testkit.Poll{Every: 100 * time.Millisecond, Limit: 10 * time.Second}
	var after footprint
	poll.Wait(func() bool { after = readFootprint(t); return level(after) })
	t.Logf("before %+v, after %+v", before, after)
	return level(after)
}

type footprint struct{ threads, files, memoryKiB int }

func readFootprint(t *testing.T) footprint {
	t.Helper()
	debug.FreeOSMemory()
	self, err := procfs.Self()
	if err != nil {
		t.Fatal(err)
	}
	stat, statErr := self.Stat()
	files, filesErr := self.FileDescriptorsLen()
	if err := errors.Join(statErr, filesErr); err != nil {
		t.Fatal(err)
	}
	return footprint{threads: stat.NumThreads, files: files, memoryKiB: stat.ResidentMemory() / 1024}
}
