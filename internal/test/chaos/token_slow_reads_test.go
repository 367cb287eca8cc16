package chaos

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A slowReadCase lets a guest crash while one kind of request hangs. Its node has much to read: a failed backup, a replication job, and a
// migration that fails again and again.
type slowReadCase struct {
	hangs        string // a result of requestKind
	fromStart    bool   // the exporter starts while it hangs
	deadPvestatd bool
}

const (
	crashAfter = 2 * time.Minute
	// crashReportedWithin is the time of GuestDown in the table of single faults.
	crashReportedWithin = 5 * time.Minute
)

var (
	nodeInPath  = regexp.MustCompile(`^/nodes/[^/]+`)
	guestInPath = regexp.MustCompile(`/\d+/`)
	taskInPath  = regexp.MustCompile(`UPID(?::[^:]*){4}:(\w+):[^/]*`)
)

// requestKind returns a path without its node and its guest, and with the type of its task.
func requestKind(path string) string {
	path = nodeInPath.ReplaceAllString(path, "/nodes/NODE")
	path = guestInPath.ReplaceAllString(path, "/VMID/")
	return taskInPath.ReplaceAllString(path, "$1")
}

// isNeeded reports whether a crash cannot be told from a stop without the request that hangs.
func (c slowReadCase) isNeeded() bool {
	switch c.hangs {
	case "/cluster/status", "/cluster/resources", "/cluster/tasks":
		return true
	case "/nodes/NODE/tasks":
		return c.fromStart
	case "/access/permissions": // without all privileges, the lists of the cluster are incomplete
		return c.fromStart
	case "/nodes/NODE/qemu/VMID/config": // it has "Start at boot"
		return c.fromStart
	case "/nodes/NODE/qemu", "/nodes/NODE/lxc":
		return c.deadPvestatd
	}
	return false
}

// play returns the kinds of all requests that the exporter has sent.
func (c slowReadCase) play(t *testing.T, b *bundle) []string {
	time.Sleep(time.Until(epoch()))
	cluster := rowCluster{ceph: true}
	w := newWorld(cluster.shape(outsidePlain), 2)
	cluster.populate(w)
	r := startTokenRun(t, b, w, nil)

	var mu sync.Mutex
	kinds := map[string]bool{}
	r.api.step(func() {
		r.api.amend = withReplicationJob(w.plainGuest())
		r.api.fault = func(_ *node, path string) error {
			mu.Lock()
			defer mu.Unlock()
			kinds[requestKind(path)] = true
			if r.now >= warmUp && requestKind(path) == c.hangs {
				return errHangs
			}
			return nil
		}
	})

	w.after(warmUp, func() {
		w.endBackup(w.haGuest(), "job errors")
		if c.deadPvestatd {
			w.breakUnit(w.faultyNode(), unitPvestatd, unitDead)
		}
	})
	w.after(warmUp+crashAfter, func() { w.endProcess(w.plainGuest(), false) })

	step := func() {
		w.step()
		w.stepJournals(2)
		if w.now >= warmUp && w.now%usualInterval == tick {
			w.endTask(w.faultyNode(), "qmigrate", w.haGuest(), "migration problems")
		}
	}
	end := warmUp + crashAfter + crashReportedWithin
	if c.isNeeded() {
		end = warmUp + tokenCaseLasts
	}
	r.play(end, step, func() {
		if c.fromStart {
			restartAt(0)(r)
		}
	})

	want := []string{guestIsDown}
	if c.isNeeded() {
		want = append(want, "QuorateSourceDown", "ClusterUnreachable", "NodeStatusUnknown")
	}
	isWanted := func(a *tokenAlert) bool { return slices.Contains(want, a.subject()) || slices.Contains(want, a.name) }
	if !slices.ContainsFunc(r.firing(), isWanted) {
		t.Errorf("none of %q fires\n%s", want, r.story())
	}

	mu.Lock()
	defer mu.Unlock()
	return slices.Sorted(maps.Keys(kinds))
}

func withReplicationJob(g *guest) func(string, any) any {
	return func(path string, answer any) any {
		if strings.HasSuffix(path, "/replication") {
			return []object{{"id": "101-0", "guest": g.vmid}}
		}
		return answer
	}
}

// The requests are those of a run without a fault of the API, so a new one is tried too.
func TestATokenReportsACrashWhileAnyOtherRequestHangs(t *testing.T) {
	testkit.ReleaseOnly(t)
	b := coreAloneBundle(t)
	for name, c := range map[string]slowReadCase{"later": {}, "from the start": {fromStart: true}, "without pvestatd": {deadPvestatd: true}} {
		t.Run(name, func(t *testing.T) {
			var kinds []string
			synctest.Test(t, func(t *testing.T) { kinds = c.play(t, b) })
			for _, kind := range []string{"/nodes/NODE/tasks/vzdump/log", "/nodes/NODE/tasks/qmigrate/log", "/nodes/NODE/replication", "/cluster/backup"} {
				if !slices.Contains(kinds, kind) {
					t.Errorf("the exporter has not asked for %s, only for %q", kind, kinds)
				}
			}

			for _, c.hangs = range kinds {
				t.Run(c.hangs, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { c.play(t, b) }) })
			}
		})
	}
}
