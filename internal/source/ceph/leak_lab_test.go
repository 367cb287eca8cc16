//go:build linux && (amd64 || arm64) && !static

package ceph

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/quorate/quorate/internal/source/clib"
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
		cmd.Env = append(os.Environ(), dialerEnv+"="+l.CephConf()+" "+l.CephKeyring())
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
	dial(50) // librados allocates some memory only once
	before := readFootprint(t)
	dial(200)

	// A handle that is not freed keeps a thread and more than 100 KiB. Each idle thread of the Go runtime has about 40 KiB of malloc.
	level := func(now footprint) bool {
		return now.threads <= before.threads && now.files <= before.files && now.memoryKiB <= before.memoryKiB+2048
	}
	poll := testkit.Poll{Every: 100 * time.Millisecond, Limit: 10 * time.Second}
	var after footprint
	poll.Wait(func() bool { after = readFootprint(t); return level(after) })
	t.Logf("before %+v, after %+v", before, after)
	if !level(after) {
		t.Error("the failed connections have left threads, files or memory")
	}
}

// A footprint leaves out what grows without a leak: the threads of the Go runtime, and the pages that malloc keeps after a free.
type footprint struct{ threads, files, memoryKiB int }

func readFootprint(t *testing.T) footprint {
	t.Helper()
	self, err := procfs.Self()
	if err != nil {
		t.Fatal(err)
	}
	ourName, nameErr := self.Comm()
	threads, threadsErr := procfs.AllThreads(self.PID)
	files, filesErr := self.FileDescriptorsLen()
	if err := errors.Join(nameErr, threadsErr, filesErr); err != nil {
		t.Fatal(err)
	}

	// librados gives its threads other names.
	threads = slices.DeleteFunc(threads, func(thread procfs.Proc) bool {
		name, err := thread.Comm()
		return err != nil || name == ourName // an error means that the thread has ended
	})
	return footprint{threads: len(threads), files: files, memoryKiB: allocatedKiB(t)}
}

// mallocInfo is struct mallinfo2 of glibc.
type mallocInfo struct {
	Arena, Ordblks, Smblks, Hblks, Hblkhd, Usmblks, Fsmblks, Uordblks, Fordblks, Keepcost uint64
}

// allocatedKiB returns the memory that is in use in the heaps of C and Go.
func allocatedKiB(t *testing.T) int {
	t.Helper()
	var mallinfo func() mallocInfo
	libc := clib.Library{File: "libc.so.6", Package: "libc6", Functions: []clib.Function{clib.Func("mallinfo2", &mallinfo)}}
	if err := libc.Load(); err != nil {
		t.Fatal(err)
	}
	c := mallinfo()

	var heap runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&heap)
	return int((c.Uordblks + c.Hblkhd + heap.HeapAlloc) / 1024)
}
