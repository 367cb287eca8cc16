package stack_test

import (
	"fmt"
	"io"
	"maps"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/stack"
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

	port, ca := startExporter(t, "password-of-pve", &atomic.Int32{})
	run := d.cluster("pve", port, "ntfy://"+services.Listener.Addr().String()+"/topic?scheme=http")
	run.CA = []byte(ca)
	run.Heartbeat = services.URL + "/beat"
	linked := map[string]string{"alertname": "NodeDown", "subject": "quorum", "cluster": "pve", "status_page": run.PageURL}
	byHand := map[string]string{"alertname": "NodeDown", "subject": "quorum", "cluster": "pve"}
	heartbeat := map[string]string{"alertname": "Heartbeat", "sender": "quorate"}
	d.connect(run)

	d.remove("pve", port)
	d.wantSilenced(true, linked)
	d.wantSilenced(true, heartbeat)
	d.wantSilenced(false, byHand)

	d.connect(run)
	if err := must(stack.Open(t.Context(), d.Machine, run)).Finish(t.Context(), io.Discard, false); err != nil {
		t.Fatal(err)
	}
	d.wantSilenced(false, linked)
	d.wantSilenced(false, heartbeat)
}
