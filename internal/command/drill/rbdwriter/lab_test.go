package rbdwriter

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
)

func TestMain(m *testing.M) {
	lab.Setup()
	os.Exit(m.Run())
}

// A cephLab is a real Ceph. As a nodes.Shell it runs commands on the first node.
type cephLab struct{ *lab.Lab }

func (l cephLab) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	cmd := l.Command(ctx, 1, append([]string{"env", "CEPH_CONF=" + l.CephConf()}, c.Argv...)...)
	var stdout, stderr bytes.Buffer
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = &nodes.CommandError{Node: "pve1", Command: c.String(), Code: exit.ExitCode(), Stderr: stderr.String()}
	}
	return nodes.Output{Stdout: stdout.String(), Stderr: stderr.String()}, err
}

func (l cephLab) must(t *testing.T, command string) string {
	t.Helper()
	out, err := l.Run(t.Context(), nodes.Change(strings.Fields(command)...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(out.Stdout)
}

// lastOSD returns an OSD of the third node, and a function that sends it a signal.
func (l cephLab) lastOSD(t *testing.T) (id int, signal func(syscall.Signal)) {
	t.Helper()
	ids := strings.Fields(l.must(t, "ceph osd ls-tree "+lab.NodeName(3)))
	id, err := strconv.Atoi(ids[0])
	if err != nil {
		t.Fatal(err)
	}
	return id, func(s syscall.Signal) {
		if err := l.Signal(3, "osd."+ids[0], s); err != nil {
			t.Error(err)
		}
	}
}

func smallPlan() Plan {
	p := NewPlan([]Pool{{Storage: "guests", Name: "rbd"}}, 6)
	p.Objects = 64
	return p
}

// start returns a writer that writes.
func (l cephLab) start(t *testing.T, p Plan) (*Writer, State) {
	t.Helper()
	w, err := Start(t.Context(), l, p)
	if err != nil {
		t.Fatal(err)
	}
	s := tellUntil(t, w, OrderWrite, func(s State) bool { return s.Stage == Writing || !s.Running })
	if s.Stage != Writing {
		t.Fatalf("the writer did not start: %+v", s)
	}
	return w, s
}

// poll waits for the writer and for Ceph.
var poll = testkit.Poll{Every: 500 * time.Millisecond, Limit: 3 * time.Minute}

func tellUntil(t *testing.T, w *Writer, order Order, done func(State) bool) (s State) {
	t.Helper()
	poll.Until(t, "the writer", func() bool {
		var err error
		if s, err = w.Tell(t.Context(), order); err != nil {
			t.Fatal(err)
		}
		return done(s)
	})
	return s
}

func hasExited(s State) bool { return !s.Running }

// writeFor lets a writer collect samples.
func writeFor(t *testing.T, w *Writer, d time.Duration) {
	t.Helper()
	began := time.Now()
	tellUntil(t, w, OrderWrite, func(State) bool { return time.Since(began) >= d })
}

func finish(t *testing.T, w *Writer) Result {
	t.Helper()
	s := tellUntil(t, w, OrderFinish, State.Ended)
	if s.Result == nil || s.Result.Rest == nil {
		t.Fatalf("no result: %+v", s)
	}
	text, _ := json.Marshal(s)
	t.Log(string(text))
	return *s.Result
}

func (l cephLab) wantNothingLeft(t *testing.T) {
	t.Helper()
	if objects := l.must(t, "rados --pool rbd --namespace quorate-drill ls"); objects != "" {
		t.Errorf("objects are left: %.300s", objects)
	}
	if names := l.must(t, "rbd namespace ls rbd"); names != "" {
		t.Errorf("namespaces are left: %s", names)
	}
}

func TestLabWriter(t *testing.T) {
	testkit.ReleaseOnly(t)
	l := cephLab{lab.New(t, lab.Options{Nodes: 3, Ceph: true})}
	for _, tt := range []struct {
		name string
		test func(*testing.T, cephLab)
	}{
		{"a frozen OSD is a pause", testFrozenOSD},
		{"a lost write is found", testLostWrite},
		{"each write is read before it is overwritten", testOverwrittenLoss},
		{"a write that hangs at the end is a pause", testHangingWrite},
		{"without orders it ends and removes its image", testLease},
		{"the next writer removes only the image of a killed one", testKilledWriter},
		{"the load keeps its limits", testLoad},
		{"pools that cannot be used", testUnusablePools},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := l.WaitCephHealthy(t.Context()); err != nil {
				t.Fatal(err)
			}
			tt.test(t, l)
		})
	}
}

// An OSD that gets SIGSTOP answers nothing, as after a loss of power. The pool has a write-back cache, which would hide that.
func testFrozenOSD(t *testing.T, l cephLab) {
	l.must(t, "rbd config pool set rbd rbd_cache true")
	l.must(t, "rbd config pool set rbd rbd_cache_writethrough_until_flush false")
	id, signal := l.lastOSD(t)
	p := smallPlan()
	p.OSDs = []int{id}
	w, s := l.start(t, p)
	if s.AffectedPGs == 0 || s.AffectedPGs >= s.PGs || s.PGs < 16 {
		t.Errorf("%d of %d placement groups are on the OSD", s.AffectedPGs, s.PGs)
	}
	writeFor(t, w, 10*time.Second)
	signal(syscall.SIGSTOP)
	defer signal(syscall.SIGCONT)
	poll.Until(t, "the OSD to be down", func() bool { return strings.Contains(l.must(t, "ceph osd dump"), fmt.Sprintf("osd.%d down", id)) })
	r := finish(t, w)
	const leastPause = 3 // the lab's osd_heartbeat_grace is 5 s, from the last heartbeat
	if r.Rest.Longest < leastPause || r.Rest.P99 < leastPause/2 || r.Rest.Median > r.Rest.Longest/2 {
		t.Errorf("latencies: %+v", *r.Rest)
	}
	if r.Hanging+r.Errors+r.Lost+r.Unread > 0 || r.Acknowledged < r.Rest.Count {
		t.Errorf("%+v", r)
	}
	tellUntil(t, w, OrderFinish, hasExited)
	l.wantNothingLeft(t)
}

// damageFirstBlock changes the first block of an image, as if its write had been lost.
func (l cephLab) damageFirstBlock(t *testing.T, image string) {
	t.Helper()
	var info struct {
		Prefix string `json:"block_name_prefix"`
	}
	if err := json.Unmarshal([]byte(l.must(t, "rbd info --format json "+image)), &info); err != nil {
		t.Fatal(err)
	}
	put := nodes.Change("rados", "--pool", "rbd", "--namespace", "quorate-drill", "put", info.Prefix+".0000000000000000", "-", "--offset", "1")
	put.Stdin = make([]byte, 4095)
	if _, err := l.Run(t.Context(), put); err != nil {
		t.Fatal(err)
	}
}

func testLostWrite(t *testing.T, l cephLab) {
	p := smallPlan()
	p.Objects = 256 // the block is overwritten after 80 s
	w, s := l.start(t, p)
	l.damageFirstBlock(t, s.Image)
	if r := finish(t, w); r.Lost != 1 || r.Unread != 0 {
		t.Errorf("%+v; want one lost write", r)
	}
	tellUntil(t, w, OrderFinish, hasExited)
}

func testOverwrittenLoss(t *testing.T, l cephLab) {
	w, s := l.start(t, smallPlan()) // the block is read after 15 s, and overwritten after 20 s
	l.damageFirstBlock(t, s.Image)
	writeFor(t, w, 25*time.Second)
	if r := finish(t, w); r.Lost != 1 || r.Unread != 0 || r.Acknowledged <= 64*16 {
		t.Errorf("%+v; want one lost write, and more writes than blocks", r)
	}
	tellUntil(t, w, OrderFinish, hasExited)
}

// With the flag nodown, the writes to a frozen OSD hang until it continues.
func testHangingWrite(t *testing.T, l cephLab) {
	p := smallPlan()
	p.Patience = 2
	w, _ := l.start(t, p)
	_, signal := l.lastOSD(t)
	l.must(t, "ceph osd set nodown")
	signal(syscall.SIGSTOP)
	defer signal(syscall.SIGCONT)
	writeFor(t, w, 3*time.Second)
	r := finish(t, w)
	if r.Hanging == 0 || r.Rest.Longest < 4 || r.Unread == 0 || r.Lost > 0 {
		t.Errorf("%+v, latencies %+v", r, *r.Rest)
	}
	signal(syscall.SIGCONT)
	l.must(t, "ceph osd unset nodown")
	if s := tellUntil(t, w, OrderFinish, hasExited); s.Stage != Done {
		t.Errorf("%+v", s)
	}
	l.wantNothingLeft(t)
}

func testLease(t *testing.T, l cephLab) {
	p := smallPlan()
	p.Lease = 8
	w, _ := l.start(t, p)
	poll.Until(t, "the removal of the image", func() bool { return l.must(t, "rbd namespace ls rbd") == "" })
	if s := tellUntil(t, w, OrderFinish, hasExited); s.Result != nil || !strings.Contains(s.Error, "no order for 8 s") {
		t.Errorf("%+v", s)
	}
	l.wantNothingLeft(t)
}

func testKilledWriter(t *testing.T, l cephLab) {
	killed, s := l.start(t, smallPlan())
	others := []string{"rbd/quorate-drill/mine", "rbd/quorate-drill-0123456789abcdef"}
	for _, image := range others {
		l.must(t, "rbd create --size 1 "+image)
	}
	if _, err := l.Run(t.Context(), nodes.Change("sh", "-c", fmt.Sprint("kill -KILL ", s.PID))); err != nil {
		t.Fatal(err)
	}
	if s := tellUntil(t, killed, OrderFinish, State.Ended); s.Running || s.Result != nil {
		t.Errorf("the killed writer reports %+v", s)
	}
	poll.Until(t, "the end of its watch", func() bool { return strings.Contains(l.must(t, "rbd status "+s.Image), "none") })
	next, _ := l.start(t, smallPlan())
	tellUntil(t, next, OrderAbort, hasExited)
	if left := l.must(t, "rbd ls rbd/quorate-drill"); left != "mine" {
		t.Errorf("the namespace has %q", left)
	}
	for _, image := range others {
		l.must(t, "rbd rm --no-progress "+image) // fails if it is gone
	}
	l.must(t, "rbd namespace rm rbd/quorate-drill")
}

func testLoad(t *testing.T, l cephLab) {
	const rate = 4 << 20
	p := smallPlan()
	p.Load = &Load{BytesPerSecond: rate, Size: 8 << 20, Seconds: 5, Lease: 15}
	w, s := l.start(t, p)
	writeFor(t, w, 2*time.Second)
	load := tellUntil(t, w, OrderLoad, func(s State) bool { return s.Load.Stage == LoadDone || s.Ended() }).Load
	if load.Stage != LoadDone || load.Bytes == 0 || load.Bytes > 5*rate+1<<20 || load.Seconds < 5 || load.Errors > 0 {
		t.Errorf("%+v", *load)
	}
	if info := l.must(t, "rbd info "+s.Image+"-load"); !strings.Contains(info, "size 8 MiB") {
		t.Error(info)
	}
	if r := finish(t, w); r.Load == nil || r.Load.Count > 5*p.Rate+10 || r.Lost+r.Unread > 0 {
		t.Errorf("%+v", r)
	}
	tellUntil(t, w, OrderFinish, hasExited)

	p.Load.Seconds = 600
	p.Load.Lease = 1
	w, _ = l.start(t, p)
	tellUntil(t, w, OrderLoad, func(State) bool { return true })
	if err := wait.Sleep(t.Context(), 4*time.Second); err != nil { // the drill is silent
		t.Fatal(err)
	}
	if s := tellUntil(t, w, OrderLoad, func(State) bool { return true }); s.Load.Stage != LoadStopped {
		t.Errorf("without orders: %+v", *s.Load)
	}
	tellUntil(t, w, OrderAbort, hasExited)
	l.wantNothingLeft(t)
}

func testUnusablePools(t *testing.T, l cephLab) {
	wantUnavailable := func(p Plan, why string) {
		t.Helper()
		w, err := Start(t.Context(), l, p)
		if err != nil {
			t.Fatal(err)
		}
		s := tellUntil(t, w, OrderWrite, func(s State) bool { return s.Stage == Writing || !s.Running })
		if !strings.Contains(s.Unavailable, why) {
			t.Errorf("%+v; want %q", s, why)
		}
		tellUntil(t, w, OrderAbort, hasExited)
	}
	p := smallPlan()
	p.OSDs = []int{99}
	wantUnavailable(p, "storage guests: its pool does not use osd.99")

	l.must(t, "ceph osd pool set-quota rbd max_bytes 900M")
	p = smallPlan()
	p.Load = &Load{BytesPerSecond: 1 << 20, Size: 256 << 20, Seconds: 1, Lease: 1}
	wantUnavailable(p, "too close to its quota")
	l.must(t, "ceph osd pool set-quota rbd max_bytes 0")

	l.must(t, "ceph osd pool set ecpool allow_ec_overwrites true")
	p = smallPlan()
	p.Pools = []Pool{{Storage: "old", Name: "gone"}, {Storage: "erasure", Name: "rbd", DataPool: "ecpool"}}
	w, s := l.start(t, p)
	writeFor(t, w, time.Second)
	if r := finish(t, w); s.Storage != "erasure" || r.Errors+r.Lost+r.Unread > 0 {
		t.Errorf("storage %s: %+v", s.Storage, r)
	}
	tellUntil(t, w, OrderFinish, hasExited)
	l.wantNothingLeft(t)
}
