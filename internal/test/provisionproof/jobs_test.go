package provisionproof

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// What the tests of `osd replace`, `node remove` and `node add` share.

// smallFile is a cluster with Ceph on the first nodes. osds is the list of each node; more follows the storages.
func smallFile(t *testing.T, v pvesim.Version, count int, osds, more string) *spec.Cluster {
	t.Helper()
	text := fmt.Sprintf(`apiVersion: quorate/v1
kind: Cluster
metadata: {name: small}
spec:
  pve: {major: %c}
  access:
    api: {password: {env: PVE_ROOT_PASSWORD}}
  networks:
    mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, corosyncLink: 0, priority: 10}
    storage: {cidr: 10.0.20.0/24, mtu: 9000, corosyncLink: 1, ceph: public+cluster}
  nodes:
`, v[0])
	for i := 1; i <= count; i++ {
		text += fmt.Sprintf(`    - name: pve%d
      management: 10.0.10.1%[1]d
      nics: {mgmt: {address: 10.0.10.1%[1]d, port: eno1}, storage: {address: 10.0.20.1%[1]d, port: eno2}}
      osds: [%s]
`, i, strings.ReplaceAll(osds, "N", fmt.Sprint(i)))
	}
	text += "  ceph: {release: squid, pools: [{name: vms, pgNum: 32}]}\n  storage: [{id: vms, type: rbd, pool: vms}]\n" + more
	c, err := spec.Parse("cluster.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The disks of node N have the serial numbers S00N00 (system) to S00N03.
const (
	oneOSD  = "{byId: ata-FAKE_SSD_S00N01}"
	twoOSDs = oneOSD + ", {byId: ata-FAKE_SSD_S00N02}"
)

// machinesFor are new machines for a file, without faults that happen at random.
func machinesFor(t *testing.T, c *spec.Cluster, v pvesim.Version) *World {
	t.Helper()
	testkit.Slow(t)
	w, err := NewWorld(c, v, func(o *pvesim.Options) { o.Real = 0 })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	return w
}

// smallCluster is a running cluster. The OSDs of pve1 have the lowest IDs.
func smallCluster(t *testing.T, count int, osds string) *World {
	t.Helper()
	w := machinesFor(t, smallFile(t, pvesim.V93, count, osds, ""), pvesim.V93)
	apply(t, w)
	return w
}

// A command is one of quorate.
type command func(context.Context, *provision.Session) (int, error)

// An outcome is the end of a command.
type outcome struct {
	code int
	said string // all output, and the error
}

// start runs a command as a new process does. before is called before each request and command; it can be nil.
func start(ctx context.Context, t *testing.T, w *World, run command, before func(what string, reads bool) error) outcome {
	t.Helper()
	s, out, progress := newSession(t, w, provision.FormatText)
	defer s.Nodes.(*Nodes).Close()
	if before != nil {
		s.Nodes = &hooked{Set: s.Nodes, before: before}
	}
	s.Confirm = func(string) (bool, error) { return true, nil }
	s.Options.Parallel = 1
	code, err := run(ctx, s)
	if unknown := w.spoken(); unknown != nil {
		t.Error(unknown)
	}
	return outcome{code, fmt.Sprint(out, progress, err)}
}

// expect runs a command, which must end with an exit code and say some things.
func expect(t *testing.T, w *World, run command, code int, says ...string) outcome {
	t.Helper()
	o := start(t.Context(), t, w, run, nil)
	o.must(t, code, says...)
	return o
}

func (o outcome) must(t *testing.T, code int, says ...string) {
	t.Helper()
	missing := slices.DeleteFunc(slices.Clone(says), func(text string) bool { return strings.Contains(o.said, text) })
	if o.code != code || len(missing) > 0 {
		t.Fatalf("exit code %d, want %d; missing: %q\n%s", o.code, code, missing, o.said)
	}
}

// refused runs a command that must change nothing.
func refused(t *testing.T, w *World, run command, says ...string) {
	t.Helper()
	before := len(w.Writes())
	expect(t, w, run, operation.ExitError, says...)
	if wrote := w.Writes()[before:]; len(wrote) > 0 {
		t.Errorf("the command was refused, but sent %v", wrote)
	}
}

// hooked calls a function before each call that is not one of the lock. Its error replaces the call.
type hooked struct {
	nodes.Set
	mu     sync.Mutex
	before func(what string, reads bool) error
}

type hookedNode struct {
	*hooked
	node string
}

func (w *hooked) API(node string) pve.API       { return hookedNode{w, node} }
func (w *hooked) Shell(node string) nodes.Shell { return hookedNode{w, node} }

func (n hookedNode) call(what string, reads bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.before(n.node+" "+what, reads)
}

func (n hookedNode) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if err := n.call(method+" "+path, pve.IsRead(method)); err != nil {
		return err
	}
	return n.Set.API(n.node).Do(ctx, method, path, p, out)
}

func (n hookedNode) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !c.OfLock() {
		if err := n.call(c.String(), c.Reads()); err != nil {
			return nodes.Output{}, err
		}
	}
	return n.Set.Shell(n.node).Run(ctx, c)
}

// sent returns the index of the first write that contains a text, or -1.
func sent(writes []string, text string) int {
	return slices.IndexFunc(writes, func(w string) bool { return strings.Contains(w, text) })
}

// inThisOrder checks that writes with these texts were sent, in this order.
func inThisOrder(t *testing.T, writes []string, texts ...string) {
	t.Helper()
	left := writes
	for _, text := range texts {
		i := sent(left, text)
		if i < 0 {
			t.Fatalf("%q is missing or too early in:\n%s", text, strings.Join(writes, "\n"))
		}
		left = left[i+1:]
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A scenario is a cluster with a fault, the command that repairs it, and what counts of the result.
type scenario struct {
	name  string
	world func(*testing.T) *World
	run   command
	end   func(*testing.T, *World) string
}

// proveKills kills the command of a scenario after one of its requests, runs it again, and compares the result with that of a run in
// peace. It takes a few requests that change something.
func proveKills(t *testing.T, s scenario) {
	w := s.world(t)
	begun := w.Fake.Requests()
	var points []int
	start(t.Context(), t, w, s.run, func(_ string, reads bool) error {
		if !reads {
			points = append(points, w.Fake.Requests()-begun+1)
		}
		return nil
	}).must(t, operation.ExitOK)
	requests := w.Fake.Requests() - begun
	want := s.end(t, w)
	for _, k := range testkit.Sample(t, points, 2) {
		t.Run(fmt.Sprintf("after request %d of %d", k, requests), func(t *testing.T) {
			t.Parallel()
			w := s.world(t)
			dying, kill := context.WithCancel(t.Context())
			w.Fake.CrashAfter(k, kill)
			start(dying, t, w, s.run, nil)
			kill()
			w.Fake.CrashAfter(0, nil)
			w.Fake.AgeLocks(3 * time.Minute)
			expect(t, w, s.run, operation.ExitOK)
			if have := s.end(t, w); have != want {
				t.Errorf("the result is\n%s\nand without the interruption\n%s", have, want)
			}
			before := len(w.Writes())
			expect(t, w, s.run, operation.ExitOK, "Nothing to change")
			if wrote := w.Writes()[before:]; len(wrote) > 0 {
				t.Errorf("one more run sent %v", wrote)
			}
		})
	}
}

// proveFailedReads lets each read of a command fail from some moment on. After the first failure, nothing may be destroyed. It takes a
// few reads that come shortly before such a change.
func proveFailedReads(t *testing.T, s scenario, destroys ...string) {
	type read struct {
		what string
		call int // among the calls of this read; some reads run at the same time, so their order differs from run to run
	}
	isDestructive := func(what string) bool {
		return slices.ContainsFunc(destroys, func(text string) bool { return strings.Contains(what, text) })
	}
	var points, since []read
	calls := map[string]int{}
	start(t.Context(), t, s.world(t), s.run, func(what string, reads bool) error {
		calls[what]++
		if isDestructive(what) {
			points = append(points, since...)
		}
		if !reads {
			since = nil
		} else if !strings.Contains(what, "/cluster/status") && !strings.Contains(what, "/tasks") { // other nodes answer these too
			since = append(slices.DeleteFunc(since, func(r read) bool { return r.what == what }), read{what, calls[what]})
		}
		return nil
	}).must(t, operation.ExitOK)
	if len(points) < 3 {
		t.Fatalf("only %d reads come before a change that destroys", len(points))
	}
	for _, p := range testkit.Sample(t, points, 2) {
		t.Run(fmt.Sprintf("%.70s at call %d", p.what, p.call), func(t *testing.T) {
			t.Parallel()
			calls, failed := 0, false
			o := start(t.Context(), t, s.world(t), s.run, func(what string, _ bool) error {
				if what == p.what {
					calls++
				}
				if what == p.what && calls >= p.call {
					failed = true
					return &nodes.CommandError{Command: what, Code: 5, Stderr: "Input/output error"}
				}
				if failed && isDestructive(what) {
					t.Errorf("%s was sent after the failure", what)
				}
				return nil
			})
			if !failed || o.code == operation.ExitOK {
				t.Errorf("the read failed: %t, exit code %d\n%s", failed, o.code, o.said)
			}
		})
	}
}

// filesBelow lists the files of /etc/pve whose names contain a text.
func filesBelow(w *World, node int, text string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.Fake.EtcPVE(node))), func(name string) bool { return !strings.Contains(name, text) })
}
