package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// delayWarmUp is longer than the time in which a new exporter does not wait for an outage, because it may be an old one.
	delayWarmUp = 150 * time.Second
	delayLimit  = 10 * time.Minute
	watchedVM   = 110
)

// A timedFault is a row of the table of delays.
type timedFault struct {
	name, alert string
	goal        float64 // in seconds
	symptom     string  // a query for the first sign in a scrape
	begin       func(*pvesim.Cluster) error
}

func timedFaults() []timedFault {
	return []timedFault{
		{"a node loses power", "NodeDown", 60, `quorate_remote_node_up == 0`, func(c *pvesim.Cluster) error {
			return c.SetNodeDown(3, true)
		}},
		{"the quorum is lost", "ClusterQuorumLost", 35, `pve_cluster_quorum == 0`, func(c *pvesim.Cluster) error {
			return errors.Join(c.SetNodeDown(2, true), c.SetNodeDown(3, true))
		}},
		{"a guest crashes", "GuestDown", 90, fmt.Sprintf(`pve_up{id="qemu/%d"} == 0`, watchedVM), func(c *pvesim.Cluster) error {
			c.KillGuest(watchedVM)
			return nil
		}},
		{"a storage is full", "StorageFull", 50, `quorate_storage_used_ratio > 0.98`, func(c *pvesim.Cluster) error {
			c.FillStorage("nas", 1000<<30, 995<<30, 0)
			return nil
		}},
		{"PGs are inactive", "CephPGsInactive", 60, `quorate_ceph_pgs_unavailable > 0`, func(c *pvesim.Cluster) error {
			return errors.Join(c.CrashOSD(0, false), c.CrashOSD(1, false))
		}},
		{"an OSD is down, and its node is up", "CephOSDDown", 150, `ceph_osd_up == 0`, func(c *pvesim.Cluster) error {
			return c.CrashOSD(1, false)
		}},
		{"a failover has failed", "HAFailoverFailed", 225, `pve_ha_state{state="error"} == 1`, func(c *pvesim.Cluster) error {
			c.FailStart("vm:102", true)
			return c.SetNodeDown(3, true)
		}},
	}
}

// A delay has the seconds from a fault to the end of each stage.
type delay struct{ scraped, pending, firing, sent float64 }

// delays measures the time from a fault to its message, in real time.
func (b *bench) delays(t *testing.T) {
	phases := 5
	if b.quick {
		phases = 2
	}

	commits := map[string]string{b.releases.last.name: lastCommit}
	means := sideBySide(t, b.releases, func(t *testing.T, r release) map[string]delay {
		return measureDelays(t, r, commits[r.name], phases)
	})

	for _, f := range timedFaults() {
		last, now := means.last[f.alert], means.now[f.alert]
		costRow{"to the message: " + f.name, "%.0f s", last.sent, now.sent}.printAtMost(f.goal)
		costRow{"  Proxmox VE and the scrape", "%.0f s", last.scraped, now.scraped}.print()
		costRow{"  the exporter, and the rule until it is pending", "%.0f s", last.pending - last.scraped, now.pending - now.scraped}.print()
		costRow{"  the rule's for", "%.0f s", last.firing - last.pending, now.firing - now.pending}.print()
		costRow{"  Alertmanager", "%.0f s", last.sent - last.firing, now.sent - now.firing}.print()
	}
}

// A delaySite is a cluster that gets one fault, at a phase of its scrapes.
type delaySite struct {
	*tokenSite
	name  string // its label cluster
	fault timedFault
	phase time.Duration
}

// measureDelays returns the mean delay of each fault, by its alert. commit is that of the release, or "" for the checkout.
func measureDelays(t *testing.T, r release, commit string, phases int) map[string]delay {
	var sites []delaySite
	for _, f := range timedFaults() {
		for i := range phases {
			phase := scrapeInterval * time.Duration(2*i+1) / time.Duration(2*phases)
			sites = append(sites, delaySite{startDelaySite(t, r), fmt.Sprint(f.alert, i), f, phase})
		}
	}
	stack := startDelayStack(t, commit, sites)
	<-time.After(delayWarmUp)

	var mu sync.Mutex
	means := map[string]delay{}
	all := subtests{}
	for _, s := range sites {
		all[s.name] = func(t *testing.T) {
			d := stack.measure(t, s)
			t.Logf("%+v", d)

			mu.Lock()
			defer mu.Unlock()
			mean, n := means[s.fault.alert], float64(phases)
			means[s.fault.alert] = delay{mean.scraped + d.scraped/n, mean.pending + d.pending/n, mean.firing + d.firing/n, mean.sent + d.sent/n}
		}
	}
	together(t, all)
	return means
}

// startDelaySite returns three nodes with one OSD each, an HA guest on the last one, and the exporter of a release.
func startDelaySite(t *testing.T, r release) *tokenSite {
	s := newTokenSiteWithHA(t, pvesim.Options{Nodes: 3, HAPace: 1}, 3, func(guest int) bool { return guest == 2 })
	watched := pvesim.Guest{VMID: watchedVM, Node: 1, Name: "watched", OnBoot: true}
	if err := errors.Join(s.SpreadCeph(1), s.AddStorage("nas", "dir", 1000<<30, 100<<30), s.AddVM(watched)); err != nil {
		t.Fatal(err)
	}
	s.exporter = startAlone(t, r.program, s.flags...)
	return s
}

// A delayStack is a Prometheus with the core, and an Alertmanager with the routes of examples/alertmanager.yml.
type delayStack struct {
	prometheus prom.Client
	sentAt     sync.Map // the time of the first message, by alert and cluster
}

func startDelayStack(t *testing.T, commit string, sites []delaySite) *delayStack {
	file := func(path string) string {
		if commit == "" {
			return string(runIn(t, "../../..", `cp `+path+` "$0"`))
		}
		return string(runIn(t, "../../..", `git show `+commit+`:`+path+` >"$0"`))
	}

	s := &delayStack{}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ GroupLabels map[string]string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s.sentAt.LoadOrStore(message.GroupLabels["alertname"]+" "+message.GroupLabels["cluster"], time.Now())
	}))
	t.Cleanup(receiver.Close)

	_, routes, _ := strings.Cut(file("examples/alertmanager.yml"), "\nroute:")
	routes, _, _ = strings.Cut(routes, "\nreceivers:")
	alertmanager := testkit.Address(t)
	config := fmt.Sprintf("route:%s\nreceivers: [{name: heartbeat}, {name: admin, webhook_configs: [{url: %q}]}]\n", routes, receiver.URL)
	startDaemon(t, "prometheus-alertmanager", "--config.file="+write(t, "alertmanager.yml", config),
		"--storage.path="+t.TempDir(), "--web.listen-address="+alertmanager, "--cluster.listen-address=")

	config = fmt.Sprintf("rule_files: [%q]\nalerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}\n",
		write(t, "core.yaml", file("alerts/core.yaml")), alertmanager)
	config += "scrape_configs:\n- job_name: quorate\n  scrape_interval: 15s\n  static_configs:\n"
	for _, site := range sites {
		config += fmt.Sprintf("  - {targets: [%q], labels: {cluster: %s}}\n", strings.TrimPrefix(site.exporter.url, "http://"), site.name)
	}
	address := testkit.Address(t)
	startDaemon(t, "prometheus", "--config.file="+write(t, "prometheus.yml", config), "--storage.tsdb.path="+t.TempDir(), "--web.listen-address="+address)
	s.prometheus = prom.Direct("http://"+address, "")
	return s
}

// measure makes the fault of a site, and waits for its message.
func (s *delayStack) measure(t *testing.T, site delaySite) delay {
	own := fmt.Sprintf(`up{cluster=%q}`, site.name)
	lastScrape := time.UnixMilli(int64(1000 * s.number(t, "timestamp("+own+")")))
	<-time.After(time.Until(lastScrape.Add(2*scrapeInterval + site.phase)))

	began := time.Now()
	if err := site.fault.begin(site.Cluster); err != nil {
		t.Fatal(err)
	}
	var sent time.Duration
	testkit.Poll{Every: time.Second, Limit: delayLimit}.Until(t, "the message", func() bool {
		at, isSent := s.sentAt.Load(site.fault.alert + " " + site.name)
		if isSent {
			sent = at.(time.Time).Sub(began)
		}
		return isSent
	})

	first := func(query string) float64 {
		const form = `min_over_time(timestamp(group((%s) and on (cluster) %s))[%.0fs:500ms])`
		return s.number(t, fmt.Sprintf(form, query, own, time.Since(began).Seconds())) - float64(began.UnixMilli())/1000
	}
	return delay{
		scraped: first(site.fault.symptom),
		pending: first(fmt.Sprintf(`ALERTS{alertname=%q}`, site.fault.alert)),
		firing:  first(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}`, site.fault.alert)),
		sent:    sent.Seconds(),
	}
}

// number returns the only value of a query.
func (s *delayStack) number(t *testing.T, query string) float64 {
	found, err := s.prometheus.Query(t.Context(), query, time.Time{})
	if err != nil || len(found) != 1 {
		t.Fatalf("%s gives %v (%v)", query, found, err)
	}
	return float64(found[0].Value)
}
