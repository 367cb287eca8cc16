package silences

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/alertstack"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }

// clusters are several in one real Prometheus and Alertmanager. The test writes their metrics.
type clusters struct {
	*alertstack.Stack
	mu     sync.Mutex
	series map[string]int
	count  uint32
}

func startClusters(t *testing.T, o alertstack.Options) *clusters {
	c := &clusters{series: map[string]int{}}
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		c.mu.Lock()
		defer c.mu.Unlock()
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		for _, name := range slices.Sorted(maps.Keys(c.series)) {
			fmt.Fprintln(w, name, c.series[name])
		}
	}))
	t.Cleanup(exporter.Close)
	o.PageURL = "http://127.0.0.1/"
	o.Job = fmt.Sprintf("static_configs: [{targets: [%q]}]", exporter.Listener.Addr())
	c.Stack = alertstack.Start(t, o)
	return c
}

// A site is one cluster with its Keeper.
type site struct {
	*clusters
	*Keeper
	t    *testing.T
	name string
	id   uint32
	stop func()
}

func (c *clusters) add(t *testing.T, name string) *site {
	c.mu.Lock()
	c.count++
	s := &site{clusters: c, t: t, name: name, id: c.count}
	c.mu.Unlock()

	s.set(prom.ExporterIDMetric, "", int(s.id))
	s.set("pve_cluster_quorum", "", 1)
	s.start()
	return s
}

func (s *site) start() {
	k := New(Config{
		Programs:   prom.Direct(s.Client.Prometheus, "").WithBundleNames(),
		ExporterID: s.id,
		Interval:   alertstack.Interval,
		Log:        slog.New(slog.NewTextHandler(s.t.Output(), nil)),
	})
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { k.Run(ctx) })
	s.Keeper = k
	s.stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(s.stop)
	s.await("its Alertmanager", func(Listing) bool { return true })
}

// set gives a series a value. With 0, the series ends.
func (s *site) set(metric, labels string, value int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := fmt.Sprintf("%s{cluster=%q,%s}", metric, s.name, labels)
	s.series[name] = value
	if value == 0 {
		delete(s.series, name)
	}
}

func (s *site) await(what string, holds func(Listing) bool) (l Listing) {
	s.t.Helper()
	alertstack.Patiently().Until(s.t, what, func() bool {
		var err error
		l, err = s.List(s.t.Context())
		return err == nil && holds(l)
	})
	return l
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// setNode makes a node fail or return, and waits until Alertmanager has that.
func (s *site) setNode(node string, isDown bool) {
	s.t.Helper()
	value := 0
	if isDown {
		value = 1
	}
	s.set("quorate_node_down", fmt.Sprintf("node=%q", node), value)
	s.await("NodeDown to change", func(l Listing) bool {
		return isDown == slices.ContainsFunc(l.Alerts, func(a prom.Alert) bool { return a.Name() == "NodeDown" && a.Labels["node"] == node })
	})
}

func (s *site) acknowledge(alert string) {
	s.t.Helper()
	isIt := func(a prom.Alert) bool { return a.Name() == alert }
	l := s.await(alert, func(l Listing) bool { return slices.ContainsFunc(l.Alerts, isIt) })
	s.must(s.Acknowledge(s.t.Context(), l.Alerts[slices.IndexFunc(l.Alerts, isIt)].Fingerprint, request()))
}

func request() Request { return Request{User: "ann", Note: "on it", Duration: time.Hour} }

func (s *site) nodeDown(node string) string {
	return "CRITICAL " + s.name + ": Node " + node + " is offline in the cluster"
}

// wantQuiet checks the number of all mails about the cluster, and that of its silences, after some rounds.
func (s *site) wantQuiet(mails, silences int) {
	s.t.Helper()
	s.Pass(s.t, 6)
	own := slices.DeleteFunc(s.Mails(""), func(m alertstack.Mail) bool { return !strings.Contains(m.Subject, s.name+": ") })
	l := s.await("the silences", func(Listing) bool { return true })
	if len(own) != mails || len(l.Silences) != silences {
		s.t.Errorf("want %d mails and %d silences: %.80q\n%v", mails, silences, own, l.Silences)
	}
}

func TestNoSilenceHidesAnotherFault(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	all := startClusters(t, alertstack.Options{})
	var stories sync.WaitGroup // they mostly wait, so all run at once
	play := func(name string, story func(*site)) {
		stories.Go(func() { t.Run(name, func(t *testing.T) { story(all.add(t, name)) }) })
	}
	defer stories.Wait()

	play("the-end-is-sent", func(s *site) {
		s.setNode("pve3", true)
		s.Await(s.t, 1, s.nodeDown("pve3"))
		s.acknowledge("NodeDown")
		s.wantQuiet(1, 1)
		s.setNode("pve3", false)
		s.Await(s.t, 1, `No longer reported: "`+s.name)
		s.wantQuiet(2, 0)
	})

	play("return-without-the-exporter", func(s *site) {
		s.setNode("pve3", true)
		first := s.Await(s.t, 1, s.nodeDown("pve3"))
		s.acknowledge("NodeDown")
		s.stop()
		s.setNode("pve3", false)
		s.Pass(s.t, 2)
		s.setNode("pve3", true)
		s.wantQuiet(1, 1)

		s.start()
		if second := s.Await(s.t, 2, s.nodeDown("pve3")); second.Subject != first.Subject || strings.Count(second.Body, "\n") != strings.Count(first.Body, "\n") {
			s.t.Errorf("the copy of the alert is printed: %q", second)
		}
		s.stop()
		s.start()
		s.wantQuiet(2, 0)
	})

	play("return-in-the-silence-of-another-tool", func(s *site) {
		s.setNode("pve3", true)
		s.Await(s.t, 1, s.nodeDown("pve3"))
		theirs := prom.NewSilence{Selector: prom.Selector{Labels: map[string]string{"cluster": s.name}}, By: "amtool", Begins: time.Now()}
		theirs.Ends = theirs.Begins.Add(time.Hour)
		added, err := s.Client.AddSilence(s.t.Context(), theirs)
		s.must(err)
		s.setNode("pve3", false)
		s.Pass(s.t, 2)
		s.setNode("pve3", true)
		s.wantQuiet(1, 1)

		s.must(s.End(s.t.Context(), added.IDs[0], request()))
		s.Await(s.t, 2, s.nodeDown("pve3"))
		s.wantQuiet(2, 0)
	})

	play("a-node-with-a-wrong-clock", func(s *site) {
		s.setNode("pve3", true)
		s.Await(s.t, 1, s.nodeDown("pve3"))
		s.acknowledge("NodeDown")
		s.stop()
		for _, wrongBy := range []time.Duration{-10 * time.Minute, 10 * time.Minute} {
			s.must(New(s.cfg).round(s.t.Context(), time.Now().Add(wrongBy)))
			s.wantQuiet(1, 1)
		}

		s.setNode("pve3", false)
		s.Pass(s.t, 2)
		s.setNode("pve3", true)
		s.Pass(s.t, 2)
		ahead := New(s.cfg)
		for range 2 {
			s.must(ahead.round(s.t.Context(), time.Now().Add(2*time.Minute)))
		}
		if mail := s.Await(s.t, 2, s.nodeDown("pve3")); mail.Subject != s.nodeDown("pve3") {
			s.t.Errorf("the copy of the alert fires: %q", mail.Subject)
		}
	})

	play("another-node", func(s *site) {
		s.setNode("pve3", true)
		s.Await(s.t, 1, s.nodeDown("pve3"))
		s.acknowledge("NodeDown")
		s.setNode("pve2", true)
		s.Await(s.t, 1, s.nodeDown("pve2"))
		s.wantQuiet(2, 1)
	})

	play("another-cluster", func(s *site) {
		other := all.add(s.t, "its-neighbour")
		s.setNode("pve3", true)
		s.Await(s.t, 1, s.nodeDown("pve3"))
		s.acknowledge("NodeDown")
		s.must(s.SilenceForWork(s.t.Context(), prom.Selector{Node: "pve3"}, request()))
		other.setNode("pve3", true)
		other.Await(s.t, 1, other.nodeDown("pve3"))
		other.wantQuiet(1, 0)

		l := s.await("both silences", func(l Listing) bool { return len(l.Silences) == 2 })
		if other.End(s.t.Context(), l.Silences[0].IDs[0], request()) == nil || other.Acknowledge(s.t.Context(), l.Alerts[0].Fingerprint, request()) == nil {
			s.t.Error("the page of one cluster changes the silences of another")
		}
		s.wantQuiet(1, 2)
	})

	play("higher-severity", func(s *site) {
		s.set("quorate_alert_fault", `alert="StorageNearFull",storage="nas"`, 1)
		s.acknowledge("StorageNearFull")
		s.set("quorate_alert_fault", `alert="StorageFull",storage="nas"`, 1)
		s.Await(s.t, 1, "CRITICAL "+s.name+": Storage nas is full")
	})

	play("more-guests", func(s *site) {
		subject := "CRITICAL " + s.name + ": Guests cannot read or write"
		s.set("quorate_guest_affected_info", `id="qemu/100",cause="pgs_inactive"`, 1)
		s.set("quorate_alert_value", `alert="CephPGsInactive"`, 1)
		s.Await(s.t, 1, subject)
		s.Pass(s.t, 2)
		s.acknowledge("CephPGsInactive")
		s.wantQuiet(1, 1)

		s.set("quorate_guest_affected_info", `id="qemu/101",cause="pgs_inactive"`, 1)
		if mail := s.Await(s.t, 2, subject); !strings.Contains(mail.Body, "vm:100, vm:101") {
			s.t.Errorf("the second guest is not named: %s", mail.Body)
		}
		s.wantQuiet(2, 0)
	})

	play("another-summary", func(s *site) {
		s.set("quorate_alert_fault", `alert="NodeCertificateExpires",node="pve1"`, int(time.Now().Add(time.Hour).Unix()))
		s.Await(s.t, 1, "WARNING "+s.name+": A certificate for node pve1 expires soon")
		s.acknowledge("NodeCertificateExpires")
		s.set("quorate_alert_fault", `alert="NodeCertificateExpires",node="pve1"`, 1)
		s.Await(s.t, 1, "WARNING "+s.name+": A certificate for node pve1 has expired")
	})

	play("a-guest-in-a-backup-without-guests", func(s *site) {
		subject := "WARNING " + s.name + ": A backup on node pve1 failed"
		s.set("quorate_alert_value", `alert="BackupFailed",node="pve1"`, 1)
		s.Await(s.t, 1, subject)
		s.acknowledge("BackupFailed")
		s.set("quorate_alert_value", `alert="BackupFailed",node="pve1",id="qemu/100"`, 1)
		s.Await(s.t, 2, subject)
	})

	play("an-effect-that-outlasts-its-cause", func(s *site) {
		subject := "WARNING " + s.name + ": Ceph monitor mon.pve3"
		s.setNode("pve3", true)
		s.acknowledge("NodeDown")
		s.mu.Lock()
		s.series[fmt.Sprintf(`quorate_alert_value{cluster=%q,alert="CephMonDown",ceph_daemon="mon.pve3"}`, s.name)] = 0
		s.mu.Unlock()
		s.Pass(s.t, 6)
		if sent := s.Mails(subject); len(sent) > 0 {
			s.t.Errorf("the acknowledged alert does not inhibit its effect: %q", sent)
		}
		s.setNode("pve3", false)
		s.Await(s.t, 1, subject)
	})

	play("queries", func(s *site) {
		for _, alert := range strings.Fields(`ClusterQuorumLost CorosyncLinkDown CephOSDFlapping CephPoolFull CephNodeCutOff GuestStorageLost
			GuestNotBackedUp StorageUnavailable QuorateSourceDown`) {
			a := prom.Alert{Labels: map[string]string{"alertname": alert}}
			ack := Acknowledgement{Silence: prom.Silence{Begins: time.Now()}}
			if _, err := s.stack.Load().isWorse(s.t.Context(), ack, a, RuleInterval); err != nil || objectsOf(a.Labels) == "" {
				s.t.Errorf("%s: %v", alert, err)
			}
		}
	})
}

func TestAFaultThatReturnsBeforeItsEndWasSentIsSentAgain(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, sendsNoEnds := range []bool{false, true} {
		t.Run(fmt.Sprint("sends no ends: ", sendsNoEnds), func(t *testing.T) {
			t.Parallel()
			s := startClusters(t, alertstack.Options{GroupInterval: 15 * time.Second, SendsNoEnds: sendsNoEnds}).add(t, "hq")
			s.setNode("pve3", true)
			s.Await(t, 1, s.nodeDown("pve3"))
			s.setNode("pve3", false)
			s.Pass(t, 2)
			s.setNode("pve3", true)
			s.Await(t, 2, s.nodeDown("pve3"))

			// A webhook of the user can print each alert of a message by itself.
			alertstack.Patiently().Until(t, "a copy that says what it is", func() bool { return strings.Contains(s.Webhooks(), copyNote) })
		})
	}
}

func TestARestartEndsNoAcknowledgementAndSendsNothing(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := startClusters(t, alertstack.Options{}).add(t, "hq")
	s.setNode("pve3", true)
	s.Await(t, 1, s.nodeDown("pve3"))
	s.acknowledge("NodeDown")

	s.StopPrometheus()
	s.StartPrometheus()
	s.setNode("pve3", true)
	s.stop()
	s.start()
	s.wantQuiet(1, 1)

	l := s.await("the silence", func(l Listing) bool { return len(l.Silences) == 1 })
	s.must(s.End(t.Context(), l.Silences[0].IDs[0], request()))
	s.wantQuiet(1, 0)
}
