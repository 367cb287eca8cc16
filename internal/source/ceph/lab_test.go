//go:build linux && (amd64 || arm64) && !static

package ceph

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) {
	lab.Setup()
	os.Exit(m.Run())
}

// readerEnv makes the test binary a reader inside a node of the lab, the only place from where the
// monitors' addresses can be reached.
const readerEnv = "QUORATE_TEST_CEPH_READER"

// labReading is one answer of the reader: what a scrape saw.
type labReading struct {
	Mon, Mgr   bool
	Health     string
	Quorum     int
	OSDsUp     int
	PGs        int
	Active     int
	Survivable int
	Reason     string // of the error, "" for none
	Took       time.Duration
	Threads    string
}

// TestHelperReader answers each line on its input with a labReading. It is no test by itself.
func TestHelperReader(t *testing.T) {
	if os.Getenv(readerEnv) == "" {
		t.Skip("started by the lab tests only")
	}
	conf, keyring, _ := strings.Cut(os.Getenv(readerEnv), " ")
	config := Config{ConfFile: conf, Keyring: keyring, User: "client.quorate"}
	c := New(func(context.Context) (Access, error) { return config.Access() }, slog.New(slog.DiscardHandler))
	go func() { _ = c.Run(t.Context()) }()
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		ctx, cancel := context.WithTimeout(context.Background(), scrapeTime)
		began := time.Now()
		s, err := c.Ceph(ctx)
		cancel()
		r := summary(s)
		r.Took, r.Threads = time.Since(began), threads()
		if err != nil {
			r.Reason = source.Reason(err)
		}
		line, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Printf("reading %s\n", line)
	}
}

func summary(s Snapshot) labReading {
	r := labReading{Mon: s.HasMon, Mgr: s.HasMgr, Health: s.Mon.Status.Health.Status, Quorum: len(s.Mon.Status.Quorum), Survivable: s.Mgr.Survivable[hostDomain]}
	if s.Mon.OSDMap != nil {
		for _, o := range s.Mon.OSDMap.OSDs {
			if o.Up {
				r.OSDsUp++
			}
		}
	}
	for _, states := range s.Mgr.PoolPGs {
		for state, n := range states {
			r.PGs += n
			if hasBit(state, "active") {
				r.Active += n
			}
		}
	}
	return r
}

func threads() string {
	b, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(b), "Threads:\t")
	n, _, _ := strings.Cut(rest, "\n")
	return n
}

// scrapeTime is what a labReading may take; a busy machine adds some.
const scrapeTime = 10 * time.Second

// reader is a TestHelperReader inside a node.
type reader struct {
	t   *testing.T
	in  io.Writer
	out *bufio.Scanner
}

func inNode(t *testing.T, l *lab.Lab, node int) *reader {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := l.Command(t.Context(), node, exe, "-test.run=^TestHelperReader$", "-test.timeout=10m")
	cmd.Env = append(os.Environ(), readerEnv+"="+l.CephConf()+" "+l.CephKeyring())
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		_ = cmd.Wait()
	})
	return &reader{t: t, in: in, out: bufio.NewScanner(out)}
}

func (r *reader) read() labReading {
	r.t.Helper()
	fmt.Fprintln(r.in)
	for r.out.Scan() {
		text, ok := strings.CutPrefix(r.out.Text(), "reading ")
		if !ok {
			continue
		}
		var v labReading
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			r.t.Fatal(err)
		}
		if v.Took > scrapeTime+scrapeTime/2 {
			r.t.Errorf("a scrape took %s", v.Took)
		}
		return v
	}
	r.t.Fatal("the reader inside the node has ended")
	return labReading{}
}

// until reads until the claim holds, and returns that labReading.
func (r *reader) until(what string, within time.Duration, ok func(labReading) bool) labReading {
	r.t.Helper()
	var last labReading
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: within}
	if !poll.Wait(func() bool { last = r.read(); return ok(last) }) {
		r.t.Fatalf("%s: not within %s, last %+v", what, within, last)
	}
	return last
}

// TestLabRealClusterThroughItsFaults kills and stops daemons of a real cluster while one connection
// stays open to it.
func TestLabRealClusterThroughItsFaults(t *testing.T) {
	lab.Soak(t)
	l := lab.New(t, lab.Options{Ceph: true})
	r := inNode(t, l, 1)
	whole := func(v labReading) bool {
		return v.Mon && v.Mgr && v.Reason == "" && v.Health == "HEALTH_OK" && v.Quorum == 3 && v.Active == v.PGs && v.PGs > 0
	}
	first := r.until("healthy", 2*time.Minute, whole)
	fast := func(v labReading) bool { return v.Took < 500*time.Millisecond } // one of many readings in two minutes
	for _, tt := range []struct {
		fault []string
		want  func(labReading) bool
	}{
		{[]string{"osd-down", "0"}, func(v labReading) bool { return v.Mgr && v.OSDsUp == first.OSDsUp-1 && v.Survivable == 0 }},
		{[]string{"mon-down", "2"}, func(v labReading) bool { return v.Mgr && v.Quorum == 2 }},
		{[]string{"mon-hang", "2"}, func(v labReading) bool { return v.Mgr && v.Quorum == 2 }},
		{[]string{"mon-quorum-lost"}, func(v labReading) bool { return !v.Mon && !v.Mgr && v.Health == "" && fast(v) }},
		{[]string{"mons-down"}, func(v labReading) bool { return !v.Mon && v.Reason == "timeout" && fast(v) }},
		{[]string{"mgr-down"}, func(v labReading) bool { return v.Mon && !v.Mgr && v.Reason != "" && fast(v) }},
		{[]string{"mgr-hang"}, func(v labReading) bool { return v.Mon && !v.Mgr && v.Reason == "timeout" && fast(v) }},
		{[]string{"mgr-failover"}, func(v labReading) bool { return v.Mgr }},
	} {
		t.Run(strings.Join(tt.fault, " "), func(t *testing.T) {
			r.t = t
			if err := l.Inject(t.Context(), tt.fault[0], tt.fault[1:]...); err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := l.Heal(context.Background(), tt.fault[0]); err != nil {
					t.Error(err)
				}
				v := r.until("healthy again", 2*time.Minute, whole)
				t.Logf("healthy again: scrape %s, threads %s", v.Took.Round(100*time.Microsecond), v.Threads)
			}()
			r.until("what the fault does", 2*time.Minute, tt.want)
		})
	}
}

// librados keeps the key with which it connected, so it cannot log in again after the key was replaced.
func TestLabANewKeyNeedsNoRestart(t *testing.T) {
	lab.Soak(t)
	l := lab.New(t, lab.Options{Ceph: true})
	r := inNode(t, l, 1)
	healthy := func(v labReading) bool { return v.Mon && v.Mgr && v.Quorum == 3 }
	r.until("healthy", 2*time.Minute, healthy)
	if _, err := l.CephCLI(t.Context(), "auth", "del", "client.quorate"); err != nil {
		t.Fatal(err)
	}
	if _, err := l.CephCLI(t.Context(), "auth", "get-or-create", "client.quorate", "mon", "allow r", "mgr", "allow r", "-o", l.CephKeyring()); err != nil {
		t.Fatal(err)
	}
	// The connection stays open until the monitors restart.
	if err := l.Inject(t.Context(), "mons-down"); err != nil {
		t.Fatal(err)
	}
	r.until("no monitor answers", time.Minute, func(v labReading) bool { return !v.Mon })
	if err := l.Heal(t.Context(), "mons-down"); err != nil {
		t.Fatal(err)
	}
	r.until("healthy with the new key", time.Minute, healthy)
}
