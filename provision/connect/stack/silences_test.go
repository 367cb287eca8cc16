package stack_test

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/human"
)

// wantSilenced waits until Alertmanager has an alert with the labels, and checks whether it is silenced.
func (d *debian) wantSilenced(want bool, labels map[string]string) {
	d.t.Helper()
	p := d.asRoot()
	testkit.Poll{Every: 200 * time.Millisecond, Limit: 20 * time.Second}.Eventually(d.t, func() error {
		if err := p.SendAlert(d.t.Context(), prom.NewAlert{Labels: labels}); err != nil {
			return err
		}
		all, err := p.Alerts(d.t.Context())
		for _, a := range all {
			if maps.Equal(a.Labels, labels) && a.IsSuppressed() == want {
				return nil
			}
		}
		return fmt.Errorf("want %v with silenced=%t, have %v (%v)", labels, want, all, err)
	})
}

func TestARemovalSilencesOnlyItsOwnAlertsUntilTheNextRun(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	d.hasDaemons = true
	services := httptest.NewServer(&inbox{})
	defer services.Close()
	d.installTheirs(alertmanager, "route: {receiver: team}\nreceivers: [{name: team}]\n")
	d.wantSilenced(false, map[string]string{"alertname": "Started"})

	var quorum atomic.Int32
	quorum.Store(1)
	port, ca := startExporter(t, "password-of-pve", &quorum)
	run := d.cluster("pve", port, "ntfy://"+services.Listener.Addr().String()+"/topic?scheme=http")
	run.CA = []byte(ca)
	run.Heartbeat = services.URL + "/beat"
	linked := map[string]string{"alertname": "NodeDown", "subject": "quorum", "cluster": "pve", "status_page": run.PageURL}
	vanished := map[string]string{"alertname": "ClusterUnreachable", "subject": "quorum", "cluster": "pve"} // its link is gone with the job
	remembered := map[string]string{"alertname": "DiskFailing", "subject": "hardware", "cluster": "pve"}
	ofAlertsFile := map[string]string{"alertname": "RoomHot", "cluster": "pve", "status_page": run.PageURL}
	ofAnother := map[string]string{"alertname": "ClusterUnreachable", "subject": "quorum", "cluster": "lab"}
	ofTheUser := map[string]string{"alertname": "NodeDown", "cluster": "pve"}
	heartbeat := map[string]string{"alertname": "Heartbeat", "sender": "quorate"}
	d.connect(run)

	d.remove("pve", port)
	d.wantSilenced(true, linked)
	d.wantSilenced(true, heartbeat)
	d.wantSilenced(true, vanished)
	d.wantSilenced(false, ofAnother)
	d.wantSilenced(false, ofTheUser)
	d.wantSilenced(true, remembered)
	d.wantSilenced(true, ofAlertsFile)

	// The user can set up the same cluster in another way, which ends no silence.
	long := slices.DeleteFunc(must(d.asRoot().Silences(t.Context())), func(s prom.Silence) bool { return time.Until(s.Ends) < 2*time.Hour })
	if len(long) != 1 || !slices.Contains(long[0].Matches, "alert ClusterUnreachable") || time.Until(long[0].Ends) < 24*time.Hour {
		t.Errorf("want a silence of a day for ClusterUnreachable, and for no other alert: %v", long)
	}

	d.connect(run)
	d.finish(run, true)
	d.wantSilenced(false, linked)
	d.wantSilenced(false, vanished)
	d.wantSilenced(false, remembered)
	d.wantSilenced(false, heartbeat)
}

func TestARemovalSilencesAClusterForADayOnlyIfNothingMonitorsItAfterwards(t *testing.T) {
	d := newDebian(t)
	installByHand(d)
	d.connect(d.cluster("pve", 9921))
	d.connect(d.cluster("new", 9941))
	wantText(t, d.remove("new", 9941), "silence the last alerts of new for "+human.Duration(90*time.Minute)+
		", and its ClusterUnreachable for "+human.Duration(25*time.Hour))
	wantText(t, d.remove("pve", 9921), "silence the last alerts of pve for "+human.Duration(11*time.Minute)+"\n")
}

func TestARemovalSilencesTheAlertsOfTheFullSetForADay(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	installBundleWith(d, bundle.FullRules, bundle.Cluster{Name: "home", Nodes: []string{"pve1", "pve2"}})
	d.connect(d.cluster("pve", 9921))
	wantText(t, d.remove("pve", 9921), "silence the last alerts of pve for "+human.Duration(25*time.Hour))
}

func TestTheRemovalOfOneOfTwoClustersSendsNothing(t *testing.T) {
	testkit.ReleaseOnly(t)
	d := newDebian(t)
	d.hasDaemons = true
	var got inbox
	services := httptest.NewServer(&got)
	defer services.Close()

	var quorum atomic.Int32
	quorum.Store(1)
	ports := map[string]int{}
	for _, name := range []string{"pve", "lab"} {
		port, ca := startExporter(t, "password-of-"+name, &quorum)
		ports[name] = port
		run := d.cluster(name, port, "ntfy://"+services.Listener.Addr().String()+"/topic?scheme=http")
		run.CA = []byte(ca)
		d.connect(run)
		d.finish(run, true)
	}
	d.remove("lab", ports["lab"])

	testkit.Poll{Every: time.Second, Limit: 10 * time.Minute}.Until(t, "the alert about the removed cluster", func() bool {
		alerts := must(d.asRoot().Alerts(t.Context(), `alertname="ClusterUnreachable"`, `cluster="lab"`))
		if len(alerts) > 0 && !alerts[0].IsSuppressed() {
			t.Fatalf("it is sent: %v", alerts)
		}
		return len(alerts) > 0
	})
	got.mu.Lock()
	defer got.mu.Unlock()
	if len(got.messages) != 1 {
		t.Errorf("want only the test message of the first run: %q", got.messages)
	}
}
