package acceptance

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// What honest scrapes must get, whatever happens beside them.
const (
	mostMemoryMiB = 100 // of both processes
	pageGuests    = 2000
	pageLimit     = 10 * time.Second
)

// TestLabHonestScrapesBesideEveryAttack scrapes as Prometheus does while others do to the exporter what they
// can, and while daemons hang. It needs the machine for itself.
func TestLabHonestScrapesBesideEveryAttack(t *testing.T) {
	testkit.ReleaseOnly(t)
	const length = 2 * time.Minute
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true})
	target := largeCluster(t, l.Pid(1, "corosync"))
	hostile := inNetwork(t, l.Pid(1, "corosync"), http.HandlerFunc(beHostile))
	config := write(t, "pve.yml", "default:\n  user: a@pve\n  token_name: t\n  token_value: secret\n  verify_ssl: false\n")
	x := startExporters(t, l, append(l.ExporterArgs(), "--pve.dropin.config="+config, "--pve.dropin.target="+target, "--pve.dropin.target="+hostile)...)[0]
	page := "/pve?target=" + target
	settle(t, []*exporter{x}, claims(t, []string{
		`pve1: quorate_source_up{source="ceph"} == 1`, `pve1: quorate_source_up{source="corosync"} == 1`}), nil)
	x.wholePage(t, page)
	before := x.footprint(t)

	ctx, stop := context.WithTimeout(t.Context(), length)
	defer stop()
	var all sync.WaitGroup
	attacks := attackers(strings.TrimPrefix(x.url, "http://"), page, "/pve?target="+hostile)
	done := make([]atomic.Int64, len(attacks))
	for i, a := range attacks {
		all.Go(func() {
			for ctx.Err() == nil {
				a.act(ctx)
				done[i].Add(1)
			}
		})
	}
	var faulty atomic.Value // the collector whose daemon hangs
	faulty.Store("")
	var scrapes, starved int
	var slowest time.Duration
	all.Go(func() {
		for every(ctx, time.Second) {
			scrapes++
			before := x.cpu(t)
			a, err := x.scrape(t.Context(), "/metrics")
			if err != nil {
				t.Errorf("an honest scrape failed: %v", err)
				continue
			}
			slowest = max(slowest, a.took)
			for _, name := range []string{"ceph", "corosync", "links"} {
				if a.series[fmt.Sprintf("quorate_scrape_collector_success{collector=%q}", name)] == 1 || name == faulty.Load() {
					continue
				}
				if got := x.cpu(t).since(before); got.starved(a.took) {
					starved++
					t.Logf("a scrape lacks %s after %s, for the machine was busy with others: %s", name, a.took, got)
				} else {
					t.Errorf("an honest scrape lacks %s, after %s: %s", name, a.took, got)
				}
			}
		}
	})
	all.Go(func() {
		for every(ctx, 5*time.Second) {
			x.wholePage(t, page)
		}
	})
	most := 0.0
	all.Go(func() {
		for every(ctx, 500*time.Millisecond) {
			most = max(most, x.memoryMiB(t))
		}
	})
	all.Go(func() {
		for every(ctx, length/6) {
			for _, f := range []struct{ collector, daemon string }{{"corosync", "corosync"}, {"ceph", "mon.pve1"}} {
				faulty.Store(f.collector)
				hang(t, l, f.daemon, length/12)
				settle(t, []*exporter{x}, claims(t, []string{fmt.Sprintf(`pve1: quorate_scrape_collector_success{collector=%q} == 1`, f.collector)}), nil)
				faulty.Store("")
			}
		}
	})
	all.Wait()

	for i, a := range attacks {
		t.Logf("%8d times  %s", done[i].Load(), a.name)
	}
	t.Logf("%d honest scrapes, the slowest took %s, %d lacked something because of other programs; at most %.0f MiB", scrapes, slowest, starved, most)
	if most > mostMemoryMiB {
		t.Errorf("it took %.0f MiB, more than %d", most, mostMemoryMiB)
	}
	text, err := os.ReadFile(filepath.Join(l.NodeDir(1), "exporter.log"))
	if lines := strings.Count(string(text), "\n"); err != nil || lines > 100 { // of the daemons that hung
		t.Errorf("the log has %d lines, %v:\n%s", lines, err, x.logTail())
	}
	var after footprint
	poll := testkit.Poll{Every: time.Second, Limit: time.Minute}
	isAsBefore := poll.Wait(func() bool {
		after = x.footprint(t)
		return after.fds <= before.fds+5 && after.goroutines <= before.goroutines+10
	})
	if !isAsBefore {
		t.Errorf("something is left over: before %s, after %s", before, after)
	}
}

// every waits for d, and says whether ctx goes on.
func every(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// hang stops a daemon of node 1 for a while.
func hang(t *testing.T, l *lab.Lab, daemon string, d time.Duration) {
	for _, step := range []struct {
		signal syscall.Signal
		wait   time.Duration
	}{{syscall.SIGSTOP, d}, {syscall.SIGCONT, 0}} {
		if err := l.Signal(1, daemon, step.signal); err != nil {
			t.Error(err)
		}
		time.Sleep(step.wait) // the fault's length
	}
}

// An attack is what somebody can do to the exporter, once.
type attack struct {
	name string
	act  func(context.Context)
}

func attackers(address, page, hostile string) []attack {
	scrape := func(ctx context.Context, path string, patience time.Duration, header string) {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			return
		}
		if header != "" {
			req.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", header)
		}
		if res, err := http.DefaultClient.Do(req); err == nil {
			_, _ = io.Copy(io.Discard, res.Body)
			_ = res.Body.Close()
		}
	}
	crowd := func(ctx context.Context, n int, one func(i int)) {
		var all sync.WaitGroup
		for i := range n {
			all.Go(func() { one(i) })
		}
		all.Wait()
		every(ctx, time.Second)
	}
	// Connections that send something, read nothing, and stay.
	silent := func(n int, send string, d time.Duration) func(context.Context) {
		return func(ctx context.Context) {
			for range n {
				c, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
				if err != nil {
					break
				}
				defer c.Close()
				_ = c.(*net.TCPConn).SetReadBuffer(4096)
				_ = c.SetWriteDeadline(time.Now().Add(time.Second))
				_, _ = io.WriteString(c, send)
			}
			every(ctx, d)
		}
	}
	const get = " HTTP/1.1\r\nHost: x\r\n"
	return []attack{
		{"a scrape with a timeout of 1 ms", func(ctx context.Context) {
			crowd(ctx, 3, func(int) {
				for range 100 {
					scrape(ctx, "/metrics", time.Second, "0.001")
				}
			})
		}},
		{"a scrape that hangs up after 2 ms", func(ctx context.Context) {
			scrape(ctx, "/metrics", 2*time.Millisecond, "")
			every(ctx, 20*time.Millisecond)
		}},
		{"60 requests whose body never comes", silent(60, "GET /metrics"+get+"Content-Length: 100\r\n\r\n", 5*time.Second)},
		{"300 connections that ask nothing", silent(300, "", 10*time.Second)},
		{"100 connections that ask half", silent(100, "GET /metr", 10*time.Second)},
		{"50 headers of a megabyte without an end", silent(50, "GET /metrics"+get+strings.Repeat("X-A: "+strings.Repeat("x", 1000)+"\r\n", 1000), 5*time.Second)},
		{"50 readers of a large page that do not read", silent(50, "GET "+page+get+"\r\n", time.Second)},
		{"100 scrapes of one large page at once", func(ctx context.Context) {
			crowd(ctx, 100, func(i int) { scrape(ctx, page+"&x="+strconv.Itoa(i), 20*time.Second, "") })
		}},
		{"100 different scrapes at once", func(ctx context.Context) {
			crowd(ctx, 100, func(i int) {
				var query []string
				for bit, name := range []string{"ceph", "corosync", "links"} {
					if i>>bit&1 == 1 {
						query = append(query, "collect[]="+name)
					}
				}
				scrape(ctx, "/metrics?"+strings.Join(query, "&"), 20*time.Second, strconv.Itoa(1+i*i))
			})
		}},
		{"20 scrapes of a hostile target at once", func(ctx context.Context) {
			crowd(ctx, 20, func(i int) { scrape(ctx, hostile, 20*time.Second, strconv.Itoa(2+i)) })
		}},
		{"a query that is none, or asks for what is not there", func(ctx context.Context) {
			scrape(ctx, "/metrics?exclude[]="+[]string{"%zz", "no;ne", "other"}[rand.IntN(3)], time.Second, "")
			every(ctx, 50*time.Millisecond)
		}},
		{"questions as long as they may be", func(ctx context.Context) {
			for _, query := range []string{"collect[]=ceph&", "a=&", "%41", "module=x&target=y&"} {
				scrape(ctx, "/metrics?"+strings.Repeat(query, 15000/len(query)), time.Second, "")
				scrape(ctx, "/pve?"+strings.Repeat(query, 15000/len(query)), time.Second, "")
			}
			every(ctx, 50*time.Millisecond)
		}},
		{"a target that is not allowed, or none", func(ctx context.Context) {
			scrape(ctx, "/pve?module=default&target="+[]string{"evil.example", strings.Repeat("a", 10000), "[::1", "a%00b"}[rand.IntN(4)], time.Second, "")
			every(ctx, 50*time.Millisecond)
		}},
	}
}

// beHostile answers as somebody who wants to harm the one who asks.
func beHostile(w http.ResponseWriter, r *http.Request) {
	block := []byte(strings.Repeat(`{"id":"qemu/1","x":[[[[`, 1000))
	switch rand.IntN(7) {
	case 0:
		http.Redirect(w, r, "https://127.0.0.1:1"+r.URL.Path, http.StatusTemporaryRedirect)
	case 1: // without end
		for r.Context().Err() == nil {
			if _, err := w.Write(block); err != nil {
				return
			}
		}
	case 2: // a byte now and then
		for every(r.Context(), 100*time.Millisecond) {
			_, _ = w.Write([]byte(" "))
			_ = http.NewResponseController(w).Flush()
		}
	case 3:
		w.Header().Set("Content-Length", "4000000")
		_, _ = w.Write(block)
		<-r.Context().Done()
	case 4: // a gigabyte in a megabyte
		w.Header().Set("Content-Encoding", "gzip")
		zip := gzip.NewWriter(w)
		for range 1 << 30 / len(block) {
			if _, err := zip.Write(block); err != nil {
				return
			}
		}
	case 5: // rows that take little here, and much there
		row := []string{"null,", "{},", "[],", "1,"}[rand.IntN(4)]
		_, _ = io.WriteString(w, `{"data":[`+strings.Repeat(row, 4_000_000/len(row))+"null]}")
	case 6:
		for range 1000 {
			w.Header().Add("X-A", string(block[:1000]))
		}
	}
}

// cpuUse is what the exporter got of the machine.
type cpuUse struct {
	ran    time.Duration // of all threads
	waited time.Duration // the thread that waited for a CPU longest
	thread map[string]time.Duration
}

func (u cpuUse) String() string {
	return fmt.Sprintf("it ran for %s, and a thread waited %s for a CPU", u.ran, u.waited)
}

// starved reports whether other programs had the CPUs while a scrape took so long. The simulated API that the exporter reads
// waits for them too, which is not in these numbers, so an eighth of the time is enough.
func (u cpuUse) starved(took time.Duration) bool {
	return u.waited > took/8 && u.ran < took*time.Duration(runtime.NumCPU())/2
}

func (u cpuUse) since(before cpuUse) cpuUse {
	d := cpuUse{ran: u.ran - before.ran}
	for thread, waited := range u.thread {
		d.waited = max(d.waited, waited-before.thread[thread])
	}
	return d
}

func (x *exporter) cpu(t *testing.T) cpuUse {
	u := cpuUse{thread: map[string]time.Duration{}}
	for _, pid := range x.pids(t) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		if err != nil {
			t.Error(err)
		}
		for _, file := range threads {
			var ran, waited time.Duration
			if text, err := os.ReadFile(file); err == nil { // else it has ended
				_, _ = fmt.Sscan(string(text), (*int64)(&ran), (*int64)(&waited))
			}
			u.ran += ran
			u.thread[file] = waited
		}
	}
	return u
}

// wholePage asks for the page /pve as Prometheus does.
func (x *exporter) wholePage(t *testing.T, page string) {
	ctx, cancel := context.WithTimeout(t.Context(), pageLimit)
	defer cancel()
	begun, before := time.Now(), x.cpu(t)
	fails := func(format string, args ...any) {
		tell := t.Errorf
		got := x.cpu(t).since(before)
		if got.starved(time.Since(begun)) {
			tell = t.Logf
		}
		tell("an honest scrape of /pve %s; %s", fmt.Sprintf(format, args...), got)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, x.url+page, nil)
	if err != nil {
		t.Error(err)
		return
	}
	req.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", strconv.FormatFloat(pageLimit.Seconds(), 'f', -1, 64))
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		fails("failed: %v", err)
		return
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if n := strings.Count(string(body), "\npve_guest_info{"); err != nil || n != pageGuests {
		fails("has %d guests: %s, %v", n, res.Status, err)
	}
}

// memoryMiB is what both processes of the exporter take, with their part of what they share.
func (x *exporter) memoryMiB(t *testing.T) float64 { return x.rollupMiB(t, "Pss") }

// rollupMiB adds a field of smaps_rollup for both processes.
func (x *exporter) rollupMiB(t *testing.T, field string) (sum float64) {
	for _, pid := range x.pids(t) {
		text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "smaps_rollup"))
		if err != nil {
			t.Errorf("the memory of %d: %v", pid, err)
			return 0
		}
		for line := range strings.Lines(string(text)) {
			if rest, is := strings.CutPrefix(line, field+":"); is {
				kib, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
				sum += kib / 1024
			}
		}
	}
	return sum
}

// largeCluster is the API of a cluster with many guests, in the network of the process pid.
func largeCluster(t *testing.T, pid int) (address string) {
	t.Helper()
	type row map[string]any
	rows := []row{{"id": "node/n1", "type": "node", "node": "n1", "status": "online", "cpu": .1, "maxcpu": 4, "mem": 5, "maxmem": 9, "uptime": 5, "disk": 1, "maxdisk": 2}}
	for i := range pageGuests {
		rows = append(rows, row{"id": fmt.Sprintf("qemu/%d", 100+i), "type": "qemu", "vmid": 100 + i, "node": "n1", "name": fmt.Sprintf("v%d", i), "status": "running",
			"maxmem": 1, "mem": 1, "cpu": 0.1, "maxcpu": 1, "disk": 0, "maxdisk": 1, "netin": 1, "netout": 1, "diskread": 1, "diskwrite": 1, "uptime": 3, "template": 0})
	}
	resources, err := json.Marshal(map[string]any{"data": rows})
	if err != nil {
		t.Fatal(err)
	}
	return inNetwork(t, pid, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := strings.TrimPrefix(r.URL.Path, "/api2/json"); path {
		case "/cluster/resources":
			_, _ = w.Write(resources)
		case "/cluster/status":
			_, _ = io.WriteString(w, `{"data":[{"id":"cluster","type":"cluster","name":"c","nodes":1,"quorate":1,"version":3},{"id":"node/n1","type":"node","name":"n1","nodeid":1,"online":1,"local":1,"ip":"1.2.3.4"}]}`)
		case "/version":
			_, _ = io.WriteString(w, `{"data":{"version":"9.0.1","release":"9.0","repoid":"abc"}}`)
		default:
			_, _ = io.WriteString(w, `{"data":[]}`)
		}
	}))
}

// inNetwork serves h in the network of the process pid.
func inNetwork(t *testing.T, pid int, h http.Handler) (address string) {
	t.Helper()
	s := httptest.NewUnstartedServer(h)
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	_ = s.Listener.Close()
	listening := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with the goroutine, for it is in another network
		ns, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
		if err == nil {
			defer ns.Close()
			err = unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET)
		}
		if err == nil {
			s.Listener, err = net.Listen("tcp", "127.0.0.1:0")
		}
		listening <- err
	}()
	if err := <-listening; err != nil {
		t.Fatal(err)
	}
	s.StartTLS()
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return s.Listener.Addr().String()
}
