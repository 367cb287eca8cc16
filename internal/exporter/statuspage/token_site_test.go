package statuspage_test

import (
	"context"
	"errors"
	"fmt"
	"html"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	gib            = 1 << 30
	scrapeInterval = 15 * time.Second
)

// A shape is the size of a cluster with Ceph. Guest number i has the VMID 100+i, and is on node i%nodes+1. The guests of each second round
// over the nodes are under HA, beginning with the first.
type shape struct {
	nodes, guests int
	prepare       func(*site) // runs before the exporter starts; may be nil
}

// A site is a simulated cluster and a whole exporter with only a token, on the clock of testing/synctest.
type site struct {
	*pvesim.Cluster
	t      *testing.T
	config pve.Config
	normal normal.Settings // of the alerts file

	configure func(*server.Config) // runs before the server starts; may be nil

	server *server.Server
	pages  http.Handler
	stop   func()
	saved  atomic.Pointer[[]byte] // the content of the state directory
	writes atomic.Int64
}

// play starts a site at 02:00, lets the exporter read all facts, and calls story.
func (c shape) play(t *testing.T, story func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 5, 2, 0, 0, 0, time.UTC)))
		s := c.newSite(t)
		t.Cleanup(func() {
			s.stop()
			s.Close()
			time.Sleep(time.Minute) // until the reads that outlast their scrape have reached their deadlines
		})

		s.startExporter()
		s.run(3 * time.Minute)
		story(s)
	})
}

func (c shape) newSite(t *testing.T) *site {
	const age = 2 * time.Hour // of the cluster, so that no node has just booted
	wires := &network{listeners: map[string]*listener{}}
	options := pvesim.Options{Nodes: c.nodes, ClusterName: "lab", Start: time.Now().Add(-age), Watchdog: true}
	options.Listen = func(i int) (net.Listener, error) { return wires.listen(options.Addresses[i-1]), nil }
	for i := range c.nodes {
		options.Addresses = append(options.Addresses, net.IPv4(10, 0, 0, byte(i+1)))
		options.Machines = append(options.Machines, pvesim.Machine{CPUs: 48, MemoryBytes: 128 * gib, OwnMemoryBytes: 20 * gib})
	}

	sim, err := pvesim.New(options)
	if err != nil {
		t.Fatal(err)
	}
	s := &site{Cluster: sim, t: t}
	s.must(sim.SpreadCeph(2), sim.AddStorage("vm-storage", "rbd", 8000*gib, 3000*gib))
	sim.Advance(age - time.Minute)
	s.addGuests(c)

	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	s.must(err, sim.Grant("/", "monitor@pve", "PVEAuditor"))
	id, secret, _ := strings.Cut(token, "=")
	s.config = pve.Config{
		Auth: pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)},
		TLS:  pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: sim.CAPEM()}.Read},
		Dial: wires.dial,
	}
	for i := range min(c.nodes, 3) {
		s.config.Endpoints = append(s.config.Endpoints, sim.Node(i+1).Addr())
	}

	if c.prepare != nil {
		c.prepare(s)
	}
	sim.Advance(time.Minute)
	sim.Start(t.Context())
	return s
}

func (s *site) addGuests(c shape) {
	names := []string{"mail", "web", "db", "dns", "wiki", "erp", "files", "gitlab", "ci-runner", "proxy", "ldap", "crm", "vpn"}
	var vmids []int
	backupLogs := map[int][]string{} // by node
	for i := range c.guests {
		g := pvesim.Guest{VMID: 100 + i, Node: i%c.nodes + 1, Name: names[i%len(names)], Container: i%7 == 3}
		if round := i / len(names); round > 0 {
			g.Name += fmt.Sprint(round + 1)
		}
		g.Cores = 2
		g.MemoryBytes = int64(1+i%3) * gib
		g.DiskBytes = 32 * gib
		g.Storage = "vm-storage"
		s.must(s.AddVM(g))
		vmids = append(vmids, g.VMID)

		id := pve.GuestID{Kind: pve.KindVM, VMID: g.VMID}
		if g.Container {
			id.Kind = pve.KindContainer
		}
		backupLogs[g.Node] = append(backupLogs[g.Node],
			fmt.Sprintf("INFO: Starting Backup of VM %d (%s)", g.VMID, id.Kind), fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:20)", g.VMID))
		if i/c.nodes%2 == 0 {
			s.must(s.AddHAResource(pvesim.HAResource{SID: id.String()}))
		}
	}

	s.must(s.AddStorage("backups", "dir", 8000*gib, 2000*gib))
	s.AddBackupJob("nightly", "02:00", "backups", true, vmids...)
	for node, log := range backupLogs {
		log = append([]string{"INFO: starting new backup job: vzdump --all 1 --storage backups"}, log...)
		s.AddTask(node, "vzdump", "", "root@pam", "OK", 59*time.Minute, 10*time.Minute, log...)
	}
}

func (s *site) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

// startExporter starts one that continues from what the last one has saved.
func (s *site) startExporter() {
	cluster, err := remote.New(s.config)
	s.must(err)
	log := slog.New(slog.DiscardHandler)
	sources := &exporter.Sources{Statuses: map[string][]func() source.Status{}}
	sources.ReadThroughAPI(cluster, func(string) bool { return true }, log)

	sources.Normal = func() normal.Settings { return s.normal }

	var saved []byte
	if last := s.saved.Load(); last != nil {
		saved = *last
	}
	kept, err := store.Open(saved)
	s.must(err)
	kept.SaveWith(func(data []byte) error {
		s.saved.Store(&data)
		s.writes.Add(1)
		return nil
	})
	sources.Faults, err = kept.NewTracker(time.Now())
	s.must(err, kept.Continue(&sources.Sources, time.Now))
	sources.Loop(func(ctx context.Context) error {
		kept.Run(ctx, func(error) {})
		return nil
	})

	var specs []collector.Spec
	for _, spec := range collector.Specs() {
		if spec.Has != nil && spec.Has(sources.Sources) {
			specs = append(specs, spec)
		}
	}
	options := collector.Options{Clusters: collector.ScopeAll, Statuses: sources.Statuses, Timeout: 7 * time.Second, Log: log}
	scraper, err := collector.NewExporter(specs, sources.Sources, options)
	s.must(err)

	noPrometheus := prom.Local(&http.Transport{DialContext: refuse})
	config := server.Config{
		Scraper: scraper, API: cluster, History: &history.Recent{Pager: noPrometheus},
		DefaultTimeout: 10 * time.Second, MaxRequests: 1, Log: log,
	}
	if s.configure != nil {
		s.configure(&config)
	}
	s.server, err = server.New(config)
	s.must(err)
	s.pages = s.server.Handler()

	ctx, cancel := context.WithCancelCause(context.Background())
	stopped := sources.Start(ctx, cancel)
	s.stop = sync.OnceFunc(func() {
		cancel(nil)
		<-stopped
	})
}

// run lets time pass, and scrapes at the end of each interval.
func (s *site) run(d time.Duration) {
	for range d / scrapeInterval {
		time.Sleep(time.Until(time.Now().Truncate(scrapeInterval).Add(scrapeInterval)))
		synctest.Wait()
		s.get("/metrics")
	}
}

func (s *site) get(path string) string {
	s.t.Helper()
	answer := httptest.NewRecorder()
	s.pages.ServeHTTP(answer, httptest.NewRequestWithContext(s.t.Context(), http.MethodGet, path, nil))
	if answer.Code != http.StatusOK {
		s.t.Fatalf("%s: status %d: %s", path, answer.Code, answer.Body)
	}
	return answer.Body.String()
}

var (
	pageHeader = regexp.MustCompile(`(?s)<header.*</header>`)
	pageTags   = regexp.MustCompile(`(\s|<[^>]*>)+`)
)

// header returns the text of the header of the status page.
func (s *site) header() string {
	return html.UnescapeString(strings.TrimSpace(pageTags.ReplaceAllString(pageHeader.FindString(s.get("/")), " ")))
}

func (s *site) wantHeader(parts ...string) {
	s.t.Helper()
	wantParts(s.t, s.header(), parts...)
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%.3000s", part, text)
		}
	}
}

// loseQuorum cuts the power of all nodes but pve1, and waits until the watchdog has reset that one. It stays off.
func (s *site) loseQuorum() {
	s.StayDown(1, true)
	for i := 2; i <= s.Size(); i++ {
		s.must(s.SetNodeDown(i, true))
	}
	s.run(3 * time.Minute)
}
