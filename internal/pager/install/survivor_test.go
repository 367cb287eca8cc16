package install

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// tokenLoss is the time in which corosync notices that nodes are gone.
	tokenLoss = 4 * time.Second
	// resetAfter is the time from the power cut to the reset of the last node. The watchdog takes some seconds more.
	resetAfter = 60 * time.Second
	noQuorum   = "CRITICAL The cluster has no quorum (home)"
)

// A powerCut is a cluster of three pagers, with the installed configuration and flags, except for paths and ports. The last node has
// Prometheus, Alertmanager and the relay. The others lose power before they have an alert, so they have only Alertmanager. The
// exporters report nothing but quorum, and Prometheus has only the group of rules about an outage: 30 trials must fit one machine.
type powerCut struct {
	t        *testing.T
	config   Config
	survivor int
	pagers   []cutPager

	prometheus *exec.Cmd
	stopRelay  func()
	offline    atomic.Bool // the last node cannot reach the service for messages

	mu       sync.Mutex
	cutAt    time.Time // zero while all nodes have power
	reports  string    // further metrics of the other nodes
	scrapes  [3][]time.Time
	messages []arrival
}

type cutPager struct {
	root         string
	chain        prom.Client
	start        map[string][]string
	alertmanager *exec.Cmd
}

type arrival struct {
	Title, Message string
	at             time.Time
}

// newPowerCut returns when the rules have the minute of data that they need. network must differ between trials.
func newPowerCut(t *testing.T, network byte, place int) *powerCut {
	p := &powerCut{t: t, survivor: place}
	phone := httptest.NewServer(http.HandlerFunc(p.receive))
	t.Cleanup(phone.Close)
	p.config = config(t, "page generic+"+phone.URL+"/?template=json")
	p.config.Nodes = p.config.Pagers
	p.config.Exporter = testkit.Port(t)
	for i := range p.config.Nodes {
		p.config.Nodes[i].Addr = netip.AddrFrom4([4]byte{127, 10, network, byte(11 + i)})
		p.startExporter(i)
	}
	for i := range p.config.Pagers {
		p.install(i)
		if i == place {
			p.keepOnlyOutageRules()
			p.boot()
		} else {
			p.startAlertmanager(i)
		}
	}
	p.waitFor("a minute of scrapes", func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return min(len(p.scrapes[0]), len(p.scrapes[1]), len(p.scrapes[2])) >= 5
	})
	p.waitFor("the connection between the Alertmanagers", func() bool { return p.place() == place })
	return p
}

func (p *powerCut) waitFor(what string, is func() bool) {
	p.t.Helper()
	slowPoll := testkit.Poll{Every: time.Second, Limit: 6 * time.Minute}
	if !slowPoll.Wait(is) {
		p.t.Fatalf("%s never came; messages: %v", what, p.arrivals())
	}
}

func (p *powerCut) receive(_ http.ResponseWriter, req *http.Request) {
	a := arrival{at: time.Now()}
	if err := json.NewDecoder(req.Body).Decode(&a); err != nil {
		p.t.Error(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.messages = append(p.messages, a)
}

func (p *powerCut) arrivals() []arrival {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.messages)
}

func (p *powerCut) startExporter(node int) {
	l, err := net.Listen("tcp", netip.AddrPortFrom(p.config.Nodes[node].Addr, uint16(p.config.Exporter)).String())
	if err != nil {
		p.t.Fatal(err)
	}
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		p.mu.Lock()
		cutAt, reports := p.cutAt, p.reports
		if req.URL.Path == "/metrics" {
			p.scrapes[node] = append(p.scrapes[node], time.Now())
		}
		p.mu.Unlock()
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		switch {
		case !cutAt.IsZero() && node != p.survivor:
			<-req.Context().Done()
		case req.URL.Path != "/metrics":
		case !cutAt.IsZero() && time.Since(cutAt) > tokenLoss:
			fmt.Fprintln(w, "pve_cluster_quorum 0")
		case node == p.survivor:
			fmt.Fprintln(w, "pve_cluster_quorum 1")
		default:
			fmt.Fprint(w, "pve_cluster_quorum 1\n", reports)
		}
	})}
	go func() { _ = s.Serve(l) }() // until Close
	p.t.Cleanup(func() { _ = s.Close() })
}

func (p *powerCut) install(node int) {
	root := p.t.TempDir()
	prometheus, alertmanager, relayAddress := pager.Local(testkit.Port(p.t)), pager.Local(testkit.Port(p.t)), pager.Local(testkit.Port(p.t))
	change := strings.NewReplacer(pager.Dir, root, "/var/lib/", root+"/",
		pager.Local(pager.PrometheusPort), prometheus, pager.Local(pager.AlertmanagerPort), alertmanager, pager.Local(pager.RelayPort), relayAddress)
	p.pagers = append(p.pagers, cutPager{
		root:  root,
		chain: prom.Client{Prometheus: "http://" + prometheus, Alertmanager: "http://" + alertmanager, Relay: "http://" + relayAddress, HTTPClient: http.DefaultClient},
		start: writeFiles(p.t, p.config, p.config.Pagers[node], root, change),
	})
}

func (p *powerCut) keepOnlyOutageRules() {
	dir := filepath.Join(p.pagers[p.survivor].root, "rules")
	text, err := os.ReadFile(filepath.Join(dir, "quorum.yaml"))
	if err != nil {
		p.t.Fatal(err)
	}
	var file struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal(text, &file); err != nil {
		p.t.Fatal(err)
	}
	file.Groups = slices.DeleteFunc(file.Groups, func(g alerts.Group) bool { return g.Name != "quorate-outage" })
	if text, err = marshal(file); err != nil {
		p.t.Fatal(err)
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "quorum.yaml"), text, 0o600)); err != nil {
		p.t.Fatal(err)
	}
}

// startAlertmanager waits until it has its name. The names, and so the places, are in the order of the starts.
func (p *powerCut) startAlertmanager(node int) {
	p.pagers[node].alertmanager = run(p.t, p.pagers[node].start[pager.AlertmanagerUnit]...)
	p.waitFor("Alertmanager", func() bool {
		conn, err := net.Dial("tcp", strings.TrimPrefix(p.pagers[node].chain.Alertmanager, "http://"))
		return err == nil && conn.Close() == nil
	})
}

// place returns the number of peers for which the Alertmanager of the last node waits, or -1 if it does not have both.
func (p *powerCut) place() (before int) {
	status, err := p.pagers[p.survivor].chain.Status(p.t.Context())
	if err != nil || status.Cluster.Status != "ready" || len(status.Cluster.Peers) != 3 {
		return -1
	}
	for _, peer := range status.Cluster.Peers {
		if peer.Name < status.Cluster.Name {
			before++
		}
	}
	return before
}

// RoundTrip is the network of the last node.
func (p *powerCut) RoundTrip(req *http.Request) (*http.Response, error) {
	if p.offline.Load() && req.Method == http.MethodPost {
		return nil, syscall.ENETUNREACH
	}
	return http.DefaultTransport.RoundTrip(req)
}

// boot starts the pager of the last node.
func (p *powerCut) boot() {
	own := p.pagers[p.survivor]
	l, err := net.Listen("tcp", strings.TrimPrefix(own.chain.Relay, "http://"))
	if err != nil {
		p.t.Fatal(err)
	}
	r := relay.New(relay.Config{Notify: p.config.Notify, Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: &http.Client{Transport: p}})
	r.Prometheus = own.chain.Prometheus
	r.Alertmanager = own.chain.Alertmanager
	r.Storage = relay.StateDir(own.root)
	r.Node = p.config.Pagers[p.survivor].Name
	ctx, cancel := context.WithCancel(p.t.Context())
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := r.Serve(ctx, l); err != nil {
			p.t.Error(err)
		}
	})
	p.stopRelay = func() {
		cancel()
		serving.Wait()
	}
	p.t.Cleanup(p.stopRelay)
	p.startAlertmanager(p.survivor)
	p.prometheus = run(p.t, own.start[pager.PrometheusUnit]...)
}

// signalOthers stops or continues the other Alertmanagers. A stopped one answers nothing and resets no connection.
func (p *powerCut) signalOthers(signal syscall.Signal) {
	for i, other := range p.pagers {
		if i == p.survivor {
			continue
		}
		if err := other.alertmanager.Process.Signal(signal); err != nil {
			p.t.Fatal(err)
		}
	}
}

// cut takes the power from two nodes, at some time after a scrape of one of them.
func (p *powerCut) cut(afterScrape time.Duration) time.Time {
	p.mu.Lock()
	scrapes := p.scrapes[(p.survivor+1)%3]
	p.mu.Unlock()
	at := scrapes[len(scrapes)-1].Add(afterScrape)
	for at.Before(time.Now()) {
		at = at.Add(15 * time.Second)
	}
	time.Sleep(time.Until(at))
	p.signalOthers(syscall.SIGSTOP)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutAt = time.Now()
	return p.cutAt
}

// reset ends the last node. What the relay writes while it stops does not reach the disk.
func (p *powerCut) reset() {
	own := p.pagers[p.survivor]
	p.offline.Store(true)
	outbox := filepath.Join(own.root, "outbox.json")
	onDisk, _ := os.ReadFile(outbox) // without it, no message follows
	for _, daemon := range []*exec.Cmd{p.prometheus, own.alertmanager} {
		_ = daemon.Process.Kill()
		_ = daemon.Wait() // reports the signal
	}
	p.stopRelay()
	if err := os.WriteFile(outbox, onDisk, 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// restoreOthers lets the other nodes answer again. Their pager has just reported the last node as down.
func (p *powerCut) restoreOthers(booted time.Time) {
	p.signalOthers(syscall.SIGCONT)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutAt = time.Time{}
	p.reports = fmt.Sprintf(`quorate_boot_timestamp_seconds %d
quorate_pager_sent_timestamp_seconds{alertname="NodeDown",kind=%q} %[3]d
quorate_pager_alert_sent_timestamp_seconds{alertname="NodeDown",fingerprint="0123456789abcdef",to="0",status="firing"} %[3]d
`, booted.Unix(), p.config.Notify[0].Kind(), time.Now().Unix())
}

// Two of three nodes lose power, and the third is reset 60 s later. The trials run side by side: the third node in each place among
// the Alertmanagers, and the cut at ten moments of the scrape interval.
func TestTheLastNodeReportsTheLossOfQuorumBeforeItsReset(t *testing.T) {
	testkit.ReleaseOnly(t)
	const count = 30
	var trials, starting sync.WaitGroup
	starting.Add(count)
	for i := range count {
		place, moment := i%3, time.Duration(i/3)*1500*time.Millisecond
		trials.Go(func() {
			started := sync.OnceFunc(starting.Done)
			defer started() // also if the trial fails, or is not selected
			t.Run(fmt.Sprintf("place %d, cut %s after a scrape", place+1, moment), func(t *testing.T) {
				p := newPowerCut(t, byte(i), place)
				started()
				starting.Wait() // the start of so many programs would delay the message
				cutAt := p.cut(moment)
				time.Sleep(time.Until(cutAt.Add(resetAfter)))
				got := p.arrivals()
				p.reset()
				if len(got) != 1 || got[0].Title != noQuorum {
					t.Fatalf("messages before the reset: %v, want one with the title %q", got, noQuorum)
				}
				t.Logf("place %d: the message came %.1f s after the cut", place+1, got[0].at.Sub(cutAt).Seconds())
			})
		})
	}
	trials.Wait()
}

// The same, but the message cannot leave before the reset, as if the router were a guest of a dead node.
func TestTheLastNodeReportsTheLossOfQuorumAfterItsReset(t *testing.T) {
	testkit.ReleaseOnly(t)
	const late = "CRITICAL Quorum was lost on pve3, and the cluster has quorum now (home)"
	var trials sync.WaitGroup
	for i, c := range []struct {
		name   string
		off    time.Duration
		booted time.Duration // the time from the cut to the last boot of the other nodes; 0 if they stay off
		want   []string
	}{
		{"quorum is back", 76 * time.Second, 2 * time.Minute, []string{late}},
		{"only this node was cut off", 76 * time.Second, -time.Hour, nil},
		{"quorum is still lost after a long boot", 76 * time.Second, 0, []string{noQuorum}},
		{"quorum is still lost after a short boot", 31 * time.Second, 0, []string{noQuorum}},
	} {
		trials.Go(func() {
			t.Run(c.name, func(t *testing.T) {
				p := newPowerCut(t, byte(100+i), 2)
				p.offline.Store(true)
				cutAt := p.cut(0)
				time.Sleep(time.Until(cutAt.Add(resetAfter)))
				p.reset()
				if !p.owesMessage() {
					t.Fatal("the alert is not on the disk at the reset")
				}
				time.Sleep(c.off)
				if c.booted != 0 {
					p.restoreOthers(cutAt.Add(c.booted))
				}
				p.offline.Store(false)
				bootAt := time.Now()
				p.boot()
				p.waitFor("an empty outbox", func() bool { return !p.owesMessage() })
				var titles []string
				for _, m := range p.arrivals() {
					t.Logf("%.1f s after the boot: %s\n%s", m.at.Sub(bootAt).Seconds(), m.Title, m.Message)
					titles = append(titles, m.Title)
				}
				if !slices.Equal(titles, c.want) {
					t.Errorf("the titles are %q, want %q", titles, c.want)
				}
			})
		})
	}
	trials.Wait()
}

func (p *powerCut) owesMessage() bool {
	text, err := os.ReadFile(filepath.Join(p.pagers[p.survivor].root, "outbox.json"))
	if errors.Is(err, os.ErrNotExist) || len(text) == 0 {
		return false
	}
	type entry struct{ Owed []string }
	var outbox struct{ Entries []entry }
	if err := errors.Join(err, json.Unmarshal(text, &outbox)); err != nil {
		p.t.Fatal(err)
	}
	return slices.ContainsFunc(outbox.Entries, func(e entry) bool { return len(e.Owed) > 0 })
}
