package stack_test

import (
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	teamsYAML = "/etc/prometheus/quorate-teams.yaml"
	webTeam   = "tag:team-web ntfy://ntfy.example.org/web"
)

var (
	teamGuestDown = []string{"alertname=GuestDown", "subject=guests", "severity=critical", "cluster=pve", "id=qemu/100", "tags=prod;Team-Web"}
	teamGuestLost = []string{"alertname=GuestAffected", "subject=guests", "severity=critical", "cluster=pve", "id=qemu/100", "tags=c++;team-web"}
	teamDiskFills = []string{"alertname=ContainerDiskNearFull", "subject=guests", "severity=warning", "cluster=pve", "id=lxc/101", "tags=team-web"}
)

func TestTheLineOfATeamIsAddedChangedAndRemoved(t *testing.T) {
	d := newDebian(t).withTools()
	d.connect(d.cluster("pve", 9921, topic))
	before := d.read(prometheusYML) + d.read(alertmanagerYML)
	if d.Exists(teamsYAML) {
		t.Error("the rule for teams is loaded without a team")
	}

	d.connect(d.cluster("pve", 9921, webTeam)) // the administrator stays
	d.connect(d.cluster("pve", 9921))
	d.wantValid()
	wantText(t, d.read(prometheusYML), "quorate-teams.yaml")
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("quorate-tag:team-web-critical,quorate-critical", teamGuestDown...)
	d.wantReceivers("quorate-tag:team-web-warning,quorate-warning", teamDiskFills...)
	if got := d.forWatch(d.cluster("pve", 9921)).Addresses; !slices.Equal(got, []string{topic}) {
		t.Errorf("the exporter reports a fault of the monitoring to %q", got)
	}

	plan := d.connect(d.cluster("pve", 9921, d.notifyFile(topic, "tag:c++ ntfy://ntfy.example.org/cpp")))
	wantText(t, plan, "an earlier one for the team tag:team-web is removed")
	d.wantReceivers("quorate-tag:c++-critical,quorate-nobody", teamGuestLost...)

	d.connect(d.cluster("pve", 9921, topic))
	if d.Exists(teamsYAML) || d.read(prometheusYML)+d.read(alertmanagerYML) != before {
		t.Error("the last team has left something behind")
	}
}

func TestBesidePVEExporterTheRuleForTeamsReadsOnlyOurJobs(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus+pveExporterJob)
	d.installTheirs(alertmanager, theirAlertmanager)
	before := d.files()

	d.connect(d.cluster("pve", 9921, topic, webTeam))
	wantText(t, d.read("/etc/prometheus/quorate/rules/quorate-teams.yaml"), `quorate_guest_hit{job=~"proxmox|`, `"status_page":"https://192.0.2.7:9921/"`)
	d.wantValid()
	d.remove("pve", 9921)
	d.wantFiles(before)
}

func TestAdviceForATeamBesideTheUsersDefaultReceiver(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	run := d.cluster("pve", 9921, webTeam)

	advice.Follow(t, "as the last of your routes", d.try(&run), func(advice.Reason) {
		d.edit(alertmanagerYML, "\nreceivers:\n", "\n    - {}\nreceivers:\n")
	})
	d.wantReceivers("quorate-tag:team-web-warning,team", teamDiskFills...)
}

func TestTheFullSetRefusesATeam(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	installBundleWith(d, bundle.FullRules, bundle.Cluster{Name: "other", Nodes: []string{"pve1"}})
	run := d.cluster("pve", 9921, topic, webTeam)
	if err := d.try(&run)(); err == nil || !strings.Contains(err.Error(), "the full set of rules cannot send to a team") {
		t.Errorf("the error is %v", err)
	}
}

func TestOnlyANewAddressOfATeamGetsATest(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	d.hasDaemons = true
	var got inbox
	services := httptest.NewServer(&got)
	defer services.Close()
	ntfy := func(topic string) string {
		return "ntfy://" + services.Listener.Addr().String() + "/" + topic + "?scheme=http"
	}

	var quorum atomic.Int32
	quorum.Store(1)
	port, ca := startExporter(t, "password-of-pve", &quorum)
	run := d.cluster("pve", port, ntfy("admin"), "tag:web "+ntfy("web"))
	run.CA = []byte(ca)
	d.connect(run)
	wantText(t, d.finish(run, true), "Test message: sent to tag:web.", "Team tag:web: 1 running guest.")

	run.Notify = append(run.Notify, "pool:shpo "+ntfy("shop"))
	d.connect(run)
	wantText(t, d.finish(run, true), "Test message: sent to pool:shpo.", "Team pool:shpo: no running guest.")
	got.await(t, "/shop urgent", "Test alert of Quorate")
	got.mu.Lock()
	defer got.mu.Unlock()
	if all := strings.Join(got.messages, "\n"); strings.Count(all, "/web urgent") != 1 || strings.Count(all, "/admin urgent") != 2 {
		t.Errorf("the messages are\n%s", all)
	}
}

// addRouteByHand follows the manual of 0.15.0.
func (d *debian) addRouteByHand(t *testing.T) {
	t.Helper()
	const route = `    - matchers: ['tags =~ "(.*;)?team-web(;.*)?"']   # or: resource_pool = web
      receiver: web-team
      group_by: [cluster, alertname]
      continue: true
`
	d.edit(alertmanagerYML, "\n  routes:\n", "\n  routes:\n"+route)
	d.edit(alertmanagerYML, "\nreceivers:\n", "\nreceivers:\n  - {name: web-team, webhook_configs: [{url: 'https://chat.example/web'}]}\n")
	if err := d.onUnit("reload", alertmanager); err != nil {
		t.Fatal(err)
	}
}

func TestARouteByHandStaysBesideOurReceivers(t *testing.T) {
	d := newDebian(t).withTools()
	d.connect(d.cluster("pve", 9921, topic))
	d.addRouteByHand(t)

	d.connect(d.cluster("pve", 9921))
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("web-team,quorate-warning", teamDiskFills...)

	d.connect(d.cluster("pve", 9921, "page tag:c++ ntfy://ntfy.example.org/cpp"))
	d.wantReceivers("web-team,quorate-nobody,quorate-warning", teamDiskFills...)
	d.wantReceivers("web-team,quorate-tag:c++-critical,quorate-nobody", teamGuestLost...)
}

func TestARouteByHandStaysBesideTheUsersReceivers(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	d.edit(alertmanagerYML, "\nreceivers:\n", "\n    - {}\nreceivers:\n")
	d.addRouteByHand(t)
	d.connect(d.cluster("pve", 9921))

	d.wantReceivers("oncall", nodeDown...)
	d.wantReceivers("team", quorumRisk...)
	d.wantReceivers("web-team,team", teamDiskFills...)
}
