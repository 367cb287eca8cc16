package corosync

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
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

// The sockets of corosync belong to a network namespace. Therefore the test binary runs a second time in a node of the lab, and
// reads corosync there.

const readerEnv = "QUORATE_TEST_COROSYNC_READER"

// An order is a number of reads, each with a time limit.
type order struct {
	Times   int
	Timeout time.Duration
	Open    bool // with a new connection each time
}

// An answer is the result of the last read of an order, and the cost of all reads.
type answer struct {
	Snapshot Snapshot
	Err      string // of the last read
	Reason   string
	Failed   int // reads that failed
	NoRing   int // reads without a ring, because there was no notification
	Took     time.Duration
	CPU      time.Duration // user and system, of all reads
	FDs      int
	Threads  int
	RSS      int // kB
	Status   source.Status
}

func (a answer) String() string {
	return fmt.Sprintf("%d failed, last with %q; %v, CPU %v; %d fds, %d threads, RSS %d kB", a.Failed, a.Err, a.Took, a.CPU, a.FDs, a.Threads, a.RSS)
}

// TestReaderInsideANode is not a test, but the process that inNode starts.
func TestReaderInsideANode(t *testing.T) {
	if os.Getenv(readerEnv) == "" {
		t.Skip("started by the lab tests only")
	}
	kept := New(DefaultConfFile, slog.New(slog.DiscardHandler))
	out := json.NewEncoder(os.Stdout)
	in := json.NewDecoder(os.Stdin)
	for {
		var o order
		if err := in.Decode(&o); err != nil {
			os.Exit(0) // without the output of the test framework
		}
		a := answer{}
		c, begun, cpu := kept, time.Now(), cpuTime()
		for range o.Times {
			if o.Open {
				c = New(DefaultConfFile, slog.New(slog.DiscardHandler))
			}
			ctx, cancel := context.WithTimeout(context.Background(), o.Timeout)
			s, err := c.Quorum(ctx)
			cancel()
			a.Snapshot, a.Err, a.Reason = s, "", ""
			if err != nil {
				a.Err, a.Reason = err.Error(), source.Reason(err)
				a.Failed++
			} else if !s.Ring.Known {
				a.NoRing++
			}
			if o.Open {
				c.disconnect()
			}
		}
		a.Took, a.CPU, a.Status = time.Since(begun), cpuTime()-cpu, c.Status()
		a.FDs, a.Threads, a.RSS = procUse()
		if err := out.Encode(a); err != nil {
			os.Exit(1)
		}
	}
}

func cpuTime() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

func procUse() (fds, threads, rss int) {
	entries, _ := os.ReadDir("/proc/self/fd")
	status, _ := os.ReadFile("/proc/self/status")
	for line := range strings.Lines(string(status)) {
		_, _ = fmt.Sscanf(line, "Threads: %d", &threads)
		_, _ = fmt.Sscanf(line, "VmRSS: %d", &rss)
	}
	return len(entries), threads, rss
}

const (
	readTimeout = time.Minute     // for a read that gets an answer
	quick       = readTimeout / 3 // much less than the time limit, but enough for a busy machine
)

// A reader is the test binary in a node.
type reader struct {
	t   *testing.T
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Scanner
}

// inNode starts a reader in a node, with the program by if it is given.
func inNode(t *testing.T, l *lab.Lab, node int, by ...string) *reader {
	t.Helper()
	cmd := l.Command(t.Context(), node, append(by, os.Args[0], "-test.run=^TestReaderInsideANode$")...)
	// Each arena of glibc keeps 4 MiB of freed buffers, and chance decides how many threads get one. That would count as a leak.
	cmd.Env = append(os.Environ(), readerEnv+"=1", "MALLOC_ARENA_MAX=1")
	cmd.Stderr = os.Stderr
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
	r := &reader{t: t, cmd: cmd, in: in, out: bufio.NewScanner(out)}
	r.out.Buffer(nil, 1<<20)
	t.Cleanup(func() {
		in.Close()
		_ = cmd.Wait()
	})
	return r
}

func (r *reader) do(o order) answer {
	r.t.Helper()
	if err := json.NewEncoder(r.in).Encode(o); err != nil {
		r.t.Fatal(err)
	}
	if !r.out.Scan() {
		r.t.Fatalf("the reader ended: %v", r.out.Err())
	}
	var a answer
	if err := json.Unmarshal(r.out.Bytes(), &a); err != nil {
		r.t.Fatalf("%v: %s", err, r.out.Text())
	}
	return a
}

func (r *reader) read(timeout time.Duration) answer {
	r.t.Helper()
	return r.do(order{Times: 1, Timeout: timeout})
}

// until reads until ok returns true.
func (r *reader) until(what string, ok func(answer) bool) answer {
	r.t.Helper()
	poll := testkit.Poll{Every: 5 * time.Millisecond, Limit: 2 * readTimeout}
	var a answer
	if !poll.Wait(func() bool { a = r.read(readTimeout); return ok(a) }) {
		r.t.Fatalf("%s: not within %s: %v %+v", what, poll.Limit, a, a.Snapshot)
	}
	return a
}

func startLab(t *testing.T, o lab.Options) *lab.Lab {
	t.Helper()
	if d, err := openDaemon(); errors.Is(err, ErrNotBuilt) {
		t.Skip(err)
	} else if err == nil {
		d.close() // this machine runs corosync
	}
	return lab.New(t, o)
}

func inject(t *testing.T, l *lab.Lab, fault string, args ...string) {
	t.Helper()
	if err := l.Inject(t.Context(), fault, args...); err != nil {
		t.Fatal(err)
	}
}

func heal(t *testing.T, l *lab.Lab, faults ...string) {
	t.Helper()
	if err := l.Heal(t.Context(), faults...); err != nil {
		t.Fatal(err)
	}
}

// TestLabCorosync has parts that share one lab, because starting a lab takes long.
func TestLabCorosync(t *testing.T) {
	l := startLab(t, lab.Options{Nodes: 3, Token: time.Second})
	r := inNode(t, l, 1)

	t.Run("all is well", func(t *testing.T) {
		r.t = t
		s := r.until("links up", func(a answer) bool {
			for _, l := range a.Snapshot.Links {
				if !l.Connected.V || !l.HasLatency {
					return false
				}
			}
			return len(a.Snapshot.Links) == 4
		}).Snapshot
		checkAgainstQuorumtool(t, l, s)
		if !s.Quorate || s.SelfID != 1 || s.ConfiguredVotes != 3 || s.QDevice != (QDevice{}) {
			t.Errorf("%+v", s)
		}
		if v := s.Totem; !v.TokenTimeout.Known || v.TokenTimeout.V < time.Second || !v.Retransmits.Known || !v.TokenLost.Known || !v.SinceToken.Known {
			t.Errorf("%+v", v)
		}
	})

	t.Run("a thousand readings leave no trace", func(t *testing.T) {
		r.t = t
		before := r.do(order{Times: 1000, Timeout: readTimeout}) // then the heap does not grow any more
		after := r.do(order{Times: 1000, Timeout: readTimeout})
		if after.Failed+after.NoRing > 0 || after.FDs != before.FDs || after.Threads > before.Threads+2 || after.RSS > before.RSS+8<<10 {
			t.Errorf("before: %v\nafter: %v", before, after)
		}
		per := after.CPU / 1000
		t.Logf("3 nodes: %v a reading, %v of it CPU; fds %d, threads %d, RSS %d kB", after.Took/1000, per, after.FDs, after.Threads, after.RSS)
		if per > 10*time.Millisecond {
			t.Errorf("a reading costs %v of CPU", per)
		}
	})

	t.Run("connections opened and closed leave no trace", func(t *testing.T) {
		r.t = t
		before := r.do(order{Times: 20, Timeout: readTimeout, Open: true})
		after := r.do(order{Times: 100, Timeout: readTimeout, Open: true})
		if after.Failed > 0 || after.FDs > before.FDs || after.RSS > before.RSS+8<<10 {
			t.Errorf("before: %v\nafter: %v", before, after)
		}
	})

	t.Run("who may read", func(t *testing.T) {
		reach := []string{"setpriv", "--ambient-caps=+dac_override", "--inh-caps=+dac_override", "--bounding-set=-all,+dac_override"}
		for name, tc := range map[string]struct {
			as     []string
			reason string
		}{
			"nobody":             {[]string{"--reuid=65534", "--regid=65534", "--clear-groups"}, "access"},
			"nobody, group root": {[]string{"--reuid=65534", "--regid=0", "--clear-groups"}, ""},
		} {
			// User nobody needs the capability to read the test binary.
			a := inNode(t, l, 1, append(slices.Clone(reach), tc.as...)...).read(readTimeout)
			if a.Reason != tc.reason || tc.reason != "" && !strings.Contains(a.Err, "uid 65534 and gid 65534") {
				t.Errorf("%s: %q", name, a.Err)
			}
		}
	})

	t.Run("a node dies", func(t *testing.T) {
		r.t = t
		ring := r.read(readTimeout).Snapshot.Ring
		inject(t, l, "node-down", "3")
		// votequorum has the votes of the new ring some milliseconds before the notification about the ring.
		s := r.until("node 3 down", func(a answer) bool {
			return len(a.Snapshot.Members) == 3 && !a.Snapshot.Members[2].Up && a.Snapshot.Ring != ring
		}).Snapshot
		checkAgainstQuorumtool(t, l, s)
		if !s.Quorate || s.TotalVotes != 2 || s.Members[2].Name != "pve3" || s.Totem.TokenLost.V == 0 {
			t.Errorf("%+v", s)
		}
		s = r.until("links to node 3 down", func(a answer) bool {
			for _, l := range a.Snapshot.Links {
				if l.PeerID == 3 && (l.Connected.V || l.HasLatency) {
					return false
				}
			}
			return len(a.Snapshot.Links) == 4
		}).Snapshot
		heal(t, l)
		r.until("node 3 back", func(a answer) bool { return a.Snapshot.TotalVotes == 3 })
	})

	t.Run("corosync hangs", func(t *testing.T) {
		r.t = t
		inject(t, l, "corosync-hang", "1")
		a := r.read(readTimeout)
		if a.Reason != "timeout" || a.Took > quick {
			t.Errorf("first reading: %q after %v", a.Err, a.Took)
		}
		a = r.read(readTimeout)
		if a.Reason != "stuck" || a.Took > quick || a.Status.Up || a.Status.Stuck == 0 {
			t.Errorf("second reading: %q after %v, %+v", a.Err, a.Took, a.Status)
		}
		threads := r.do(order{Times: 50, Timeout: time.Second})
		if threads.Threads > a.Threads+1 {
			t.Errorf("refused readings cost threads: %d, then %d", a.Threads, threads.Threads)
		}
		heal(t, l)
		a = r.until("it goes on", func(a answer) bool { return a.Err == "" && a.Snapshot.TotalVotes == 3 })
		if !a.Status.Up || a.Status.Stuck != 0 {
			t.Errorf("%+v", a.Status)
		}
	})

	t.Run("corosync stops and comes back", func(t *testing.T) {
		r.t = t
		inject(t, l, "corosync-stop", "1")
		a := r.read(readTimeout)
		if a.Reason != "stopped" || a.Took > quick {
			t.Errorf("first reading: %q after %v", a.Err, a.Took)
		}
		t.Logf("the first reading after the stop took %v", a.Took)
		if a = r.read(readTimeout); a.Reason != "stopped" || a.Took > quick {
			t.Errorf("second reading: %q after %v", a.Err, a.Took)
		}
		healed := make(chan error, 1)
		go func() { healed <- l.Heal(t.Context()) }()
		r.until("corosync back", func(a answer) bool {
			if a.Err != "" && a.Reason != "stopped" {
				t.Errorf("while it starts: %q", a.Err)
			}
			return a.Snapshot.TotalVotes == 3
		})
		if err := <-healed; err != nil {
			t.Fatal(err)
		}
	})

	t.Run("corosync restarts between two readings", func(t *testing.T) {
		r.t = t
		before := r.read(readTimeout)
		inject(t, l, "corosync-kill", "1")
		heal(t, l)
		a := r.read(readTimeout)
		if a.Err != "" || a.FDs != before.FDs {
			t.Errorf("%q; fds %d, then %d", a.Err, before.FDs, a.FDs)
		}
		t.Logf("the reading after the restart took %v", a.Took)
	})

	t.Run("expected votes are forced", func(t *testing.T) {
		r.t = t
		inject(t, l, "node-down", "2", "3")
		r.until("quorum lost", func(a answer) bool { return a.Err == "" && !a.Snapshot.Quorate })
		inject(t, l, "expected-votes", "1")
		s := r.until("quorum forced", func(a answer) bool { return a.Snapshot.Quorate }).Snapshot
		if s.ExpectedVotes != 1 || s.ConfiguredVotes != 3 {
			t.Errorf("expected %d, configured %d", s.ExpectedVotes, s.ConfiguredVotes)
		}
	})
}

func checkAgainstQuorumtool(t *testing.T, l *lab.Lab, s Snapshot) {
	t.Helper()
	q, err := l.Quorum(t.Context(), int(s.SelfID))
	if err != nil {
		t.Fatal(err)
	}
	var up []int
	for _, m := range s.Members {
		if m.Up {
			up = append(up, int(m.ID))
		}
	}
	got := lab.Quorum{
		Quorate: s.Quorate, RingID: fmt.Sprintf("%x.%x", s.Ring.V.LeaderID, s.Ring.V.Sequence),
		Expected: int(s.ExpectedVotes), Highest: int(s.HighestExpectedVotes), Total: int(s.TotalVotes), Needed: int(s.QuorumVotes),
		Members: up, Flags: q.Flags, QdeviceVote: q.QdeviceVote,
	}
	if fmt.Sprint(got) != fmt.Sprint(q) {
		t.Errorf("read %+v, quorumtool says %+v", got, q)
	}
}

func TestLabQDevice(t *testing.T) {
	l := startLab(t, lab.Options{Nodes: 2, QDevice: true, Token: time.Second})
	r := inNode(t, l, 1)
	want := QDevice{Configured: true, Votes: 1, Registered: true, Alive: true, CastVote: true}
	s := r.until("qdevice votes", func(a answer) bool { return a.Snapshot.QDevice == want }).Snapshot
	if s.ConfiguredVotes != 3 || s.TotalVotes != 3 {
		t.Errorf("%+v", s)
	}
	inject(t, l, "qnetd-down")
	want.CastVote = false
	r.until("qdevice votes no more", func(a answer) bool { return a.Snapshot.QDevice == want })
	heal(t, l)
	inject(t, l, "qdevice-down", "1")
	r.until("qdevice is gone", func(a answer) bool { return a.Snapshot.QDevice == QDevice{Configured: true, Votes: 1} })
}
