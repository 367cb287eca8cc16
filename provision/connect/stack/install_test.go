package stack_test

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

const topic = "ntfy://ntfy.example/topic"

var (
	nodeDown    = []string{"alertname=NodeDown", "subject=quorum", "severity=critical", "cluster=pve"}
	quorumRisk  = []string{"alertname=ClusterQuorumAtRisk", "subject=quorum", "severity=warning", "cluster=pve"}
	ourHeart    = []string{"alertname=Heartbeat", "severity=none", "sender=quorate"}
	theirHeart  = []string{"alertname=Heartbeat", "severity=none"}
	theirOutage = []string{"alertname=NodeDown", "severity=critical"}
)

var retentionArgs = regexp.MustCompile(` --storage.tsdb.retention.time=90d --storage.tsdb.retention.size=[1-9]\d*MB`)

func TestAnUpgradeGivesOurPrometheusItsRetentionUnlessItHasOne(t *testing.T) {
	const file = "/etc/default/prometheus"
	d := newDebian(t).withTools()
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	restartWith := func(args string) {
		d.write(file, retentionArgs.ReplaceAllString(d.read(file), args))
		if err := d.onUnit("restart", prometheus); err != nil {
			t.Fatal(err)
		}
	}
	lastArgs := func() string { return d.startedAs[prometheus][len(d.startedAs[prometheus])-1] }

	restartWith("") // as 0.15.0 has installed it
	wantText(t, d.connect(run), "so that Prometheus keeps 90 days of history, in at most ")
	if !retentionArgs.MatchString(lastArgs()) {
		t.Errorf("Prometheus runs with %s", lastArgs())
	}

	restartWith(" --storage.tsdb.retention.time=2y")
	wantNoText(t, d.connect(run), "90 days")
	wantNoText(t, d.read(file), "90d", "retention.size")
}

func TestNewServicesListenOnlyOnThisMachineFromTheirFirstStart(t *testing.T) {
	d := newDebian(t).withTools()
	plan := d.connect(d.cluster("pve", 9921, topic))

	wantText(t, plan, "install Debian's prometheus and prometheus-alertmanager", "keeps 90 days of history, in at most ")
	retention := retentionArgs.FindString(d.read("/etc/default/prometheus"))
	if retention == "" {
		t.Error("Prometheus has no limits for its history")
	}
	for unit, want := range map[string]string{
		prometheus:   "--web.listen-address=" + d.address(prometheus) + " --rules.alert.for-grace-period=0s" + retention,
		alertmanager: "--web.listen-address=" + d.address(alertmanager) + " --cluster.listen-address= --web.config.file=" + d.Path(webConfig),
	} {
		if starts := slices.Compact(d.startedAs[unit]); !slices.Equal(starts, []string{want}) {
			t.Errorf("%s was started with %q, want only %q", unit, starts, want)
		}
	}
	d.wantValid()
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("quorate-warning", quorumRisk...)
	for _, secret := range []string{alertmanagerYML, "/etc/prometheus/quorate@pve.password", pager.ConnectPasswordFile} {
		wantText(t, d.files()[secret], "-rw-r-----\n")
	}
}

func TestARemovalStopsOnlyTheServicesThatTheUserHasNotTakenOver(t *testing.T) {
	d := newDebian(t)
	d.connect(d.cluster("pve", 9921, topic))
	d.edit(prometheusYML, "scrape_configs:\n", "scrape_configs:\n  - {job_name: mine, static_configs: [{targets: ['db:9187']}]}\n")

	wantText(t, d.remove("pve", 9921), "stop and disable prometheus-alertmanager", "`apt purge prometheus-alertmanager`")
	wantText(t, d.read(prometheusYML), "job_name: mine", d.address(alertmanager))
	if !must(d.Unit(t.Context(), prometheus)).Active || must(d.Unit(t.Context(), alertmanager)) != (machine.UnitState{Exists: true}) {
		t.Errorf("want only Prometheus to run:\n%s", strings.Join(d.Commands(), "\n"))
	}

	wantText(t, d.connect(d.cluster("pve", 9921, topic)), "enable and start prometheus-alertmanager")
}

func TestALaterRunKeepsTheAddressesThatItDoesNotReplace(t *testing.T) {
	d := newDebian(t)
	first := d.cluster("pve", 9921, topic)
	first.IsGuest = true
	wantText(t, d.connect(first), "add --heartbeat URL")

	run := d.cluster("pve", 9921)
	run.IsGuest = true
	run.Heartbeat = "https://hc.example/beat"
	wantNoText(t, d.connect(run), "add --heartbeat URL")
	wantText(t, d.read(alertmanagerYML), "ntfy.example/topic", "hc.example/beat")

	other := d.cluster("pve", 9921, "ntfy://ntfy.example/other")
	if _, _, err := d.apply(other, 2); !errors.Is(err, errKilled) { // between the edit and the reload
		t.Fatal(err)
	}
	d.connect(other)
	wantText(t, d.read(alertmanagerYML), "ntfy.example/other", "hc.example/beat")
	wantNoText(t, d.read(alertmanagerYML), "ntfy.example/topic")

	run.Heartbeat = "none"
	d.connect(run)
	wantNoText(t, strings.ToLower(d.read(alertmanagerYML)+d.read(prometheusYML)), "heartbeat")
}

func TestThePlanNamesAnAddressThatGoes(t *testing.T) {
	d := newDebian(t)
	const note = "an earlier one for ntfy is removed"
	d.connect(d.cluster("pve", 9921, topic))
	wantNoText(t, d.connect(d.cluster("pve", 9921, topic, "ntfy://ntfy.example/more")), note)
	wantText(t, d.connect(d.cluster("lab", 9931, "ntfy://ntfy.example/lab")), note)
}

func TestThePlanSaysThatANewAlertmanagerSendsNoAlertOfTheUser(t *testing.T) {
	d := newDebian(t)
	const note = "the alerts of your own rules are not sent"
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
	wantText(t, d.connect(d.cluster("pve", 9921, topic)), note)

	d.edit(alertmanagerYML, "- name: default\n", "- name: default\n    webhook_configs: [{url: 'https://chat.example/a'}]\n")
	wantNoText(t, d.connect(d.cluster("pve", 9921, "ntfy://ntfy.example/other")), note)
}

func TestEachClusterHasItsJobAndItsLink(t *testing.T) {
	d := newDebian(t)
	d.connect(d.cluster("pve", 9921, topic))
	alone := d.read(prometheusYML)

	d.connect(d.cluster("lab.2", 9931))
	wantText(t, d.read(prometheusYML), "job_name: quorate@pve", "job_name: quorate@lab.2", `regex: "lab\\.2;(`, "https://192.0.2.7:9931/")

	d.remove("lab.2", 9931)
	if have := d.read(prometheusYML); have != alone || d.Exists("/etc/prometheus/quorate@lab.2.password") || !d.Exists(coreYAML) {
		t.Errorf("the removal of one cluster left\n%s\nwant\n%s", have, alone)
	}
	wantText(t, d.read(alertmanagerYML), "ntfy.example/topic")
}

func TestAfterAKillAtEachChangeTheNextRunCompletes(t *testing.T) {
	testkit.Slow(t)
	for name, prepare := range map[string]func(*debian){"new": func(*debian) {}, "by hand": installByHand} {
		t.Run(name, func(t *testing.T) {
			for limit := 1; ; limit++ {
				d := newDebian(t)
				prepare(d)
				before := d.files()
				run := d.cluster("pve", 9921, topic)
				run.Heartbeat = "https://hc.example/beat"

				_, _, connectErr := d.apply(run, limit)
				d.connect(run)
				wantText(t, d.loaded[prometheus], "quorate@pve.password")
				if name == "new" {
					d.wantMatchingLogin()
				}
				wantText(t, d.files()[alertmanagerYML], "-rw-r-----\n", "ntfy.example/topic")

				_, _, removeErr := d.applyRemoval(d.removal("pve", 9921), limit)
				d.remove("pve", 9921)
				if name != "new" {
					d.wantFiles(before)
				}
				if t.Failed() || !errors.Is(connectErr, errKilled) && !errors.Is(removeErr, errKilled) {
					t.Logf("the last kill was after %d changes: %v, %v", limit, connectErr, removeErr)
					return
				}
			}
		})
	}
}

func TestAnEditRemovesTheTemporaryFileOfAKilledOne(t *testing.T) {
	const leftover = "/etc/prometheus/.quorate-1.tmp"
	d := newDebian(t)
	d.connect(d.cluster("pve", 9921, topic))
	d.write(leftover, "half of a copy")

	d.connect(d.cluster("pve", 9921, "ntfy://ntfy.example/other"))
	if d.Exists(leftover) {
		t.Error(leftover + " is left")
	}
}

func TestARunThatWasKilledCanBeRemoved(t *testing.T) {
	for _, limit := range []int{1, 2, 4, 6, 7, 8, 11} {
		d := newDebian(t)
		if _, _, err := d.apply(d.cluster("pve", 9921, topic), limit); !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		d.remove("pve", 9921)
		for path := range d.files() {
			isOfAPackage := path == webConfig || path == pager.ConnectPasswordFile // the first configurations name them
			if strings.Contains(path, "quorate") && !isOfAPackage {
				t.Errorf("after %d changes, the removal left %s", limit, path)
			}
		}
	}
}

func TestRefusalsComeBeforeAnyChange(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*debian)
		notify  []string
		want    string
	}{
		"no address":     {func(*debian) {}, nil, "nobody would get a message"},
		"no mail server": {func(*debian) {}, []string{"me@example.com"}, "this machine has no mail server"},
		"Debian 11":      {func(d *debian) { d.write("/etc/os-release", "ID=debian\nVERSION_ID=\"11\"\n") }, []string{topic}, "only on Debian 12 or newer"},
		"Fedora":         {func(d *debian) { d.write("/etc/os-release", "ID=fedora\nVERSION_ID=43\n") }, []string{topic}, "only on Debian 12 or newer"},
		"stopped": {func(d *debian) {
			d.installTheirs(prometheus, theirPrometheus)
			d.SetUnit(prometheus, machine.UnitState{Exists: true})
		}, []string{topic}, "Prometheus is installed, but does not run"},
		"sample addresses": {func(d *debian) {
			d.installTheirs(alertmanager, "route: {receiver: team}\nreceivers: [{name: team, email_configs: [{to: team@example.org}]}]\n")
		}, nil, "nobody would get a message"},
		"the full set": {func(d *debian) {
			d.installTheirs(prometheus, "rule_files: [full.yaml]\n")
			d.write("/etc/prometheus/full.yaml", "groups: [{name: a, rules: [{record: quorate:node_up, expr: up}]}]\n")
		}, []string{topic}, "it loads the full set from /etc/prometheus/full.yaml"},
		"newer state": {func(d *debian) {
			d.write(machine.StateDir+"/stack/setup.json", `{"version": 2}`)
		}, []string{topic}, "is from a newer version"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDebian(t)
			c.prepare(d)
			d.wantRefusal(d.cluster("pve", 9921, c.notify...), c.want)
		})
	}
}

func TestEachServiceOfTheAddressesGetsAValidReceiver(t *testing.T) {
	d := newDebian(t).withTools()
	d.listen("127.0.0.1:25")
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	plan := d.connect(d.cluster("pve", 9921, "me@example.com", d.notifyFile(
		"telegram://123456789:SECRET1@telegram?chats=-100123,42",
		"discord://SECRET2@1234567",
		"slack://hook:T00000000-B00000000-SECRET3XXXXXXXXXXXXXXXXX@webhook",
		"smtp://user:SECRET4%23'@mail.example.com:587/?from=a@example.com&to=b%2Btag@example.com",
		"page ntfy://:tk_SECRET5@ntfy.example/SECRET6?priority=high",
		"day ntfy://user:SECRET7@ntfy.example/day",
		"heartbeat https://hc.example/SECRET8",
	)))

	wantNoText(t, plan+strings.Join(d.Commands(), "\n"), "SECRET", "password-of-pve")
	critical, warning, _ := strings.Cut(d.read(alertmanagerYML), "- name: quorate-warning")
	for _, receiver := range []string{critical, warning} {
		wantText(t, receiver, "to: 'me@example.com'", "from: 'root@monitor'", "chat_id: -100123\n", "chat_id: 42\n", "bot_token: '123456789:SECRET1'",
			"'https://discord.com/api/webhooks/1234567/SECRET2?wait=true'", "'https://hooks.slack.com/services/T00000000/B00000000/SECRET3XXXXXXXXXXXXXXXXX'",
			"to: 'b+tag@example.com'", "auth_password: 'SECRET4#'''", "smarthost: 'mail.example.com:587'", "require_tls: true")
	}
	wantText(t, critical, "https://ntfy.example/SECRET6?", "priority=high", "credentials: 'tk_SECRET5'", "disable_notifications: false")
	wantText(t, warning, "https://ntfy.example/day?", "priority=low", "password: 'SECRET7'", "disable_notifications: true")
	wantNoText(t, critical, "ntfy.example/day")
	wantNoText(t, warning, "SECRET6")
}

func TestAnAddressThatAlertmanagerCannotUseIsRefused(t *testing.T) {
	d := newDebian(t)
	for line, want := range map[string]string{
		"gotify://gotify.example.com/Aaa.bbb.ccc.ddd":                              "only the pagers send to gotify",
		"telegram://123456789:SECRET@telegram?chats=@channel":                      "needs the number of a chat",
		"smtp://mail.example.com:2465/?from=a@b.c&to=d@e.f&encryption=ImplicitTLS": "only on port 465",
	} {
		if err := stack.CheckFlags([]string{d.notifyFile(line)}, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one with %q", line, err, want)
		}
	}

	d.installTheirs(alertmanager, "global: {smtp_smarthost: 'own.example:587', smtp_auth_username: me, smtp_auth_password: p}\n"+theirAlertmanager)
	d.wantRefusal(d.cluster("pve", 9921, d.notifyFile("smtp://other.example:587/?from=a@b.c&to=d@e.f")), "would send your smtp_auth_username")
}

func TestOurReceiversUseTheProxyOfTheUserButNotTheirLogin(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(alertmanager, "global: {http_config: {proxy_url: 'http://proxy:3128', authorization: {credentials: THEIRS}}}\n"+theirAlertmanager)
	d.connect(d.cluster("pve", 9921, d.notifyFile("ntfy://user:password@ntfy.example/topic", "discord://TOKEN@123", "heartbeat https://hc.example/a")))

	ours := string(yamledit.Blocks([]byte(d.read(alertmanagerYML))))
	wantNoText(t, ours, "THEIRS")
	if n := strings.Count(ours, "http://proxy:3128"); n != 5 {
		t.Errorf("%d of 5 entries have the proxy:\n%s", n, ours)
	}
}

func TestThePlanHidesSecretsInFurtherLinesAndInUserNames(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus+`  - job_name: old
    basic_auth:
      password: >-
        SECRET1
    static_configs: [{targets: ['localhost:9921']}]
`)
	d.installTheirs(alertmanager, `global:
  http_config:
    proxy_url: http://proxy:3128
    proxy_connect_header:
      Proxy-Authorization:
        - Basic SECRET2
`+theirAlertmanager)

	plans := d.connect(d.cluster("pve", 9921, d.notifyFile("ntfy://tk_SECRET3@ntfy.example/topic"))) + d.remove("pve", 9921)
	wantNoText(t, plans, "SECRET")
	wantText(t, plans, "proxy_connect_header: ***", "+  - name: quorate-warning", "title: '{{")
}

func TestGrafanaGetsTheDashboardsBesideItsOwn(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	d.write("/etc/grafana/grafana.ini", "")
	d.SetUnit("grafana-server", machine.UnitState{Exists: true, Active: true})
	before := d.files()

	wantText(t, d.connect(d.cluster("pve", 9921)), "restart grafana-server")
	source := d.read("/etc/grafana/provisioning/datasources/quorate-connect.yaml")
	wantText(t, source, "url: http://"+d.address(prometheus), "uid: quorate-connect-prometheus", "isDefault: false")
	if yamledit.Text(must(yamledit.Parse([]byte(source))), "prune") != "true" || strings.Contains(source, "editable") {
		t.Errorf("the data sources can be renamed, or outlast their file:\n%s", source)
	}
	wantText(t, d.read("/etc/grafana/provisioning/dashboards/quorate-connect.yaml"), "path: "+d.Path("/usr/local/share/quorate/dashboards"))
	wantText(t, d.read("/usr/local/share/quorate/dashboards/quorate-cluster.json"), `"value": "quorate-connect-prometheus"`)

	d.remove("pve", 9921)
	d.wantFiles(before)
}

func TestOnlyTheServicesThatARunInstallsRestartAfterACrash(t *testing.T) {
	dropIn := func(unit string) string { return "/etc/systemd/system/" + unit + ".service.d/quorate-connect.conf" }
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus)
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	wantText(t, d.read(dropIn(alertmanager)), "[Unit]\nStartLimitIntervalSec=0\n", "[Service]\nRestart=always\n")
	if d.Exists(dropIn(prometheus)) {
		t.Error("the unit of the user is changed")
	}

	// An older version has written no drop-in.
	if err := d.Remove(dropIn(alertmanager)); err != nil {
		t.Fatal(err)
	}
	before := len(d.Commands())
	d.connect(run)
	commands := strings.Join(d.Commands()[before:], "\n")
	wantText(t, commands, "systemctl daemon-reload")
	wantNoText(t, commands, "systemctl restart")

	d.remove("pve", 9921)
	if d.Exists(filepath.Dir(dropIn(alertmanager))) {
		t.Error("the directory of the drop-in is left")
	}
}
