package storedbackups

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
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/test/pbssim"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// A backupServer is a simulated server with the namespaces lab and other, and the token for the first.
type backupServer struct {
	*pbssim.Server
	pipe   *pbssim.Pipe
	tokens pbs.Tokens
}

func newBackupServer(t *testing.T) backupServer {
	s := backupServer{pipe: pbssim.NewPipe()}
	s.Server = pbssim.New(pbssim.V4, s.pipe)
	t.Cleanup(s.Close)
	s.AddNamespace("store1", "lab")
	s.AddNamespace("store1", "other")

	token, err := pbs.ParseToken(s.AddToken(pbs.TokenID("lab"), "/datastore/store1/lab", "DatastoreAudit"))
	must(t, err)
	s.tokens = pbs.Tokens{"backup1": token}
	return s
}

func groupOf(vmid int) pbssim.Group {
	return pbssim.Group{Datastore: "store1", Namespace: "lab", Type: "vm", ID: strconv.Itoa(vmid)}
}

func backupLog(vmids ...int) []string {
	log := []string{"INFO: starting new backup job: vzdump --all 1 --storage pbs"}
	for _, vmid := range vmids {
		log = append(log, fmt.Sprintf("INFO: Starting Backup of VM %d (qemu)", vmid), fmt.Sprintf("INFO: Finished Backup of VM %d (00:01:00)", vmid))
	}
	return log
}

// startExporter continues from a saved state, and returns the exporter and a function that stops it and returns its state.
func startExporter(t *testing.T, sources *exporter.Sources, saved []byte, more ...collector.Spec) (*collector.Exporter, func() []byte) {
	kept, err := store.Open(saved)
	must(t, err)
	kept.SaveWith(func([]byte) error { return nil })
	sources.Faults, err = kept.NewTracker(time.Now())
	must(t, err, kept.Continue(&sources.Sources, time.Now))

	specs := more
	for _, spec := range collector.Specs() {
		if spec.Has != nil && spec.Has(sources.Sources) {
			specs = append(specs, spec)
		}
	}
	options := collector.Options{Clusters: collector.ScopeAll, Statuses: sources.Statuses, Timeout: 7 * time.Second, Log: slog.New(slog.DiscardHandler)}
	e, err := collector.NewExporter(specs, sources.Sources, options)
	must(t, err)

	ctx, cancel := context.WithCancelCause(context.Background())
	stopped := sources.Start(ctx, cancel)
	return e, func() []byte {
		synctest.Wait()
		state, err := kept.Bytes()
		must(t, err)
		cancel(nil)
		<-stopped
		return state
	}
}

// A tokenSite is a simulated cluster of two nodes, its backup server, and a whole exporter with only a token.
type tokenSite struct {
	t        *testing.T
	cluster  *pvesim.Cluster
	server   backupServer
	config   pve.Config
	hasToken atomic.Bool

	pages http.Handler
	stop  func() []byte
}

// A nodeListener gives a pipe the address of a node.
type nodeListener struct {
	*pbssim.Pipe
	ip net.IP
}

func (l nodeListener) Addr() net.Addr { return &net.TCPAddr{IP: l.ip, Port: 8006} }

// newTokenSite has the VMs 100 to 104, each saved half an hour ago and on each of the 20 days before.
func newTokenSite(t *testing.T) *tokenSite {
	s := &tokenSite{t: t, server: newBackupServer(t)}
	addresses := []net.IP{net.IPv4(10, 0, 0, 1), net.IPv4(10, 0, 0, 2)}
	pipes := map[string]*pbssim.Pipe{"10.0.0.1:8006": pbssim.NewPipe(), "10.0.0.2:8006": pbssim.NewPipe()}

	var err error
	s.cluster, err = pvesim.New(pvesim.Options{
		Nodes: 2, ClusterName: "lab", Start: time.Now().Add(-time.Hour), Addresses: addresses,
		Listen: func(i int) (net.Listener, error) {
			return nodeListener{pipes[addresses[i-1].String()+":8006"], addresses[i-1]}, nil
		},
	})
	must(t, err)
	if exit, _, stderr := s.cluster.RunCommand(1, "pvesh create /storage --storage pbs --type pbs --server backup1 --datastore store1 "+
		"--namespace lab --fingerprint "+s.server.Fingerprint(), ""); exit != 0 {
		t.Fatal(stderr)
	}

	for i, name := range []string{"mail", "web", "db", "wiki", "files"} {
		must(t, s.cluster.AddVM(pvesim.Guest{VMID: 100 + i, Node: i%2 + 1, Name: name}))
		for day := range 21 {
			s.server.Add(groupOf(100+i), pbssim.Snapshot{Time: time.Now().Add(-30*time.Minute).AddDate(0, 0, -day), State: pbssim.Verified})
		}
	}
	s.cluster.AddBackupJob("nightly", "02:00", "pbs", true, 100, 101, 102, 103, 104)
	s.cluster.Advance(time.Hour)
	s.cluster.AddTask(1, "vzdump", "", "root@pam", "OK", 30*time.Minute, 5*time.Minute, backupLog(100, 102, 104)...)
	s.cluster.AddTask(2, "vzdump", "", "root@pam", "OK", 30*time.Minute, 5*time.Minute, backupLog(101, 103)...)

	s.cluster.AddUser("monitor@pve", "")
	token, err := s.cluster.AddToken("monitor@pve", "quorate", false)
	must(t, err, s.cluster.Grant("/", "monitor@pve", "PVEAuditor"))
	id, secret, _ := strings.Cut(token, "=")
	s.config = pve.Config{
		Endpoints: []string{"10.0.0.1:8006", "10.0.0.2:8006"},
		Auth:      pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)},
		TLS:       pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: s.cluster.CAPEM()}.Read},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			return pipes[address].Dial(ctx, network, address)
		},
	}

	s.cluster.Start(t.Context())
	t.Cleanup(func() {
		s.stop()
		s.cluster.Close()
		time.Sleep(time.Minute) // until the reads that outlast their scrape have reached their deadlines
	})
	return s
}

func (s *tokenSite) start(saved []byte) {
	api, err := remote.New(s.config)
	must(s.t, err)
	log := slog.New(slog.DiscardHandler)
	sources := &exporter.Sources{Statuses: map[string][]func() source.Status{}}
	sources.ReadThroughAPI(api, func(string) bool { return true }, log)
	sources.ReadPBS(pbs.Config{API: api, Dial: s.server.pipe.Dial, Log: log, Tokens: func(context.Context) (pbs.Tokens, error) {
		if !s.hasToken.Load() {
			return nil, nil
		}
		return s.server.tokens, nil
	}})

	var e *collector.Exporter
	e, s.stop = startExporter(s.t, sources, saved)
	pages, err := server.New(server.Config{Scraper: e, API: api, History: &history.Recent{}, DefaultTimeout: 10 * time.Second, MaxRequests: 1, Log: log})
	must(s.t, err)
	s.pages = pages.Handler()
}

// run lets time pass, with a scrape after each interval.
func (s *tokenSite) run(d time.Duration) {
	const interval = 15 * time.Second
	for range d / interval {
		time.Sleep(interval)
		synctest.Wait()
		s.get("/metrics")
	}
}

func (s *tokenSite) get(path string) string {
	answer := httptest.NewRecorder()
	s.pages.ServeHTTP(answer, httptest.NewRequestWithContext(s.t.Context(), http.MethodGet, path, nil))
	return answer.Body.String()
}

// wantPage checks that the text of the status page matches each pattern.
func (s *tokenSite) wantPage(patterns ...string) {
	s.t.Helper()
	page := regexp.MustCompile(`(?s)<(style|script).*?</(style|script)>`).ReplaceAllString(s.get("/"), "")
	text := html.UnescapeString(regexp.MustCompile(`(\s|<[^>]*>)+`).ReplaceAllString(page, " "))
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			s.t.Errorf("no match for %q in:\n%s", pattern, text)
			return
		}
	}
}

// wantAlerts checks which guests the rules of the stored backups see with a fault, such as "Missing qemu/100".
func (s *tokenSite) wantAlerts(want string) {
	s.t.Helper()
	var got []string
	pattern := regexp.MustCompile(`(?m)^quorate_alert_value\{alert="GuestBackup(Missing|Corrupt)",id="([^"]+)".*\} 1$`)
	for _, m := range pattern.FindAllStringSubmatch(s.get("/metrics"), -1) {
		got = append(got, m[1]+" "+m[2])
	}
	slices.Sort(got)
	if strings.Join(got, ", ") != want {
		s.t.Errorf("the faults are %q, want %q", got, want)
	}
}

func TestWithATokenThePageSaysWhatIsKnownAboutEachBackup(t *testing.T) {
	testkit.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s := newTokenSite(t)
		s.server.SetNewest(groupOf(101), pbssim.Unverified)
		s.server.SetNewest(groupOf(102), pbssim.Failed)
		s.server.Change(groupOf(103), func(all []pbssim.Snapshot) []pbssim.Snapshot { return all[:len(all)-1] })
		s.cluster.AddTask(1, "qmdestroy", "104", "root@pam", "OK", 10*time.Minute, time.Second)
		s.cluster.AddTask(1, "qmcreate", "104", "root@pam", "OK", 9*time.Minute, time.Second)

		s.start(nil)
		s.run(time.Minute)
		s.wantPage(`vm:103 \(wiki\) pve2 yes task OK, 26m`, `To check the backups on pbs, the exporter needs a token`)
		s.wantAlerts("")

		// `quorate connect` restarts the exporter with the token.
		s.hasToken.Store(true)
		s.start(s.stop())
		s.run(30 * time.Second)
		s.wantPage(`vm:100 \(mail\) pve1 yes verified, 31m \d+s ago 21 on pbs`)
		s.run(time.Minute)
		s.wantPage(`vm:101 \(web\) pve2 yes stored, 32m`, `vm:102 \(db\) pve1 yes corrupt, 32m`, `vm:103 \(wiki\) pve2 yes missing `,
			`vm:104 \(files\) pve1 yes only of an earlier guest`, `missing on pbs; task OK 28 min ago; the newest backup is from 25 h ago`,
			`vm:104 \(files\) backups on pbs: only of an earlier guest`,
			`(?i)backups on pbs are missing for 1 guest`, `(?i)the newest backup on pbs is corrupt for 1 guest`)
		s.wantAlerts("Corrupt qemu/102, Missing qemu/103")

		s.run(5 * time.Minute)

		// Neither a restart nor a server that is off ends a fault.
		s.server.SetOff(true)
		s.start(s.stop())
		s.run(90 * time.Second)
		s.wantPage(`vm:100 \(mail\) pve1 yes unknown`, `(?i)the backups on pbs are unknown: the exporter cannot read their server \(unreachable\)`)
		s.wantAlerts("Corrupt qemu/102, Missing qemu/103")

		s.server.SetOff(false)
		for _, vmid := range []int{102, 103} {
			s.server.Add(groupOf(vmid), pbssim.Snapshot{Time: s.cluster.Now()})
			s.cluster.AddTask(vmid%2+1, "vzdump", "", "root@pam", "OK", 0, 0, backupLog(vmid)...)
		}
		s.run(3 * time.Minute)
		s.wantPage(`vm:102 \(db\) pve1 yes stored, 3m`, `vm:103 \(wiki\) pve2 yes stored, 3m`)
		s.wantAlerts("")
	})
}

func TestThePageAndTheAlertAgreeAboutBackupsThatWereRemovedAtOnce(t *testing.T) {
	testkit.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		// The VM 105 has no job for the server, and is saved to another storage now.
		s := newTokenSite(t)
		must(t, s.cluster.AddVM(pvesim.Guest{VMID: 105, Node: 1, Name: "moved"}))
		for day := range 30 {
			s.server.Add(groupOf(105), pbssim.Snapshot{Time: time.Now().AddDate(0, 0, -day-5)})
		}
		log := backupLog(105)
		log[0] = "INFO: starting new backup job: vzdump 105 --storage nas"
		s.cluster.AddTask(1, "vzdump", "105", "root@pam", "OK", 20*time.Minute, time.Minute, log...)

		s.hasToken.Store(true)
		s.start(nil)
		s.run(2 * time.Minute)
		s.server.KeepLast(groupOf(100), 1)
		s.server.KeepLast(groupOf(105), 1)
		time.Sleep(time.Hour)
		s.run(2 * time.Minute)

		s.wantAlerts("Missing qemu/100")
		s.wantPage(`vm:100 \(mail\) pve1 yes verified, [^v]* 20 backups removed at once`, `vm:105 \(moved\) pve1 none task OK`)
	})
}
