package stack_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/provision/connect/stack"
)

func (d *debian) forWatch(settings stack.Settings) alertpath.Stack {
	return must(must(stack.Open(d.t.Context(), d.Machine, settings)).ForWatch())
}

func TestTheExporterGetsThePasswordThatTheFirstRunWrites(t *testing.T) {
	d := newDebian(t)
	const urgent = "ntfy://ntfy.example.org/urgent"
	s := must(stack.Open(t.Context(), d.Machine, d.cluster("pve", 9921, d.notifyFile("page "+urgent, "day ntfy://ntfy.example.org/later"))))
	got := must(s.ForWatch())
	if _, _, err := d.applySteps(s.Steps(), -1); err != nil {
		t.Fatal(err)
	}

	want := alertpath.Stack{
		Machine:          got.Machine,
		FullName:         got.FullName,
		PrometheusUnit:   prometheus,
		DataDir:          "/var/lib/prometheus",
		AlertmanagerUnit: alertmanager,
		AlertmanagerURL:  "http://" + d.address(alertmanager),
		Password:         d.read(pager.ConnectPasswordFile),
		Receiver:         "quorate-critical",
		Addresses:        []string{urgent},
	}
	if diff := cmp.Diff(want, got) + cmp.Diff(want, d.forWatch(d.cluster("pve", 9921))); diff != "" {
		t.Errorf("in the first run, or in the second:\n%s", diff)
	}
}

func TestTheExporterLeavesTheMailServerOfTheUserToAlertmanager(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(alertmanager, `global: {smtp_smarthost: 'mail.example.org:587', http_config: {proxy_url: 'http://proxy.example.org:3128'}}
route:
  receiver: me
receivers:
  - name: me
`)
	got := d.forWatch(d.cluster("pve", 9921, "me@example.com"))
	if got.Addresses != nil || got.Receiver != "quorate-critical" || got.Proxy != "http://proxy.example.org:3128" {
		t.Errorf("got %+v", got)
	}
}
