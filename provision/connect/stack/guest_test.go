package stack_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

const theirPrometheus = `# Ours, since 2019.
alerting:
  alertmanagers:
  - static_configs:
    - targets: ['ALERTMANAGER']

rule_files:
  # - "first_rules.yml"

scrape_configs:
  - job_name: node
    static_configs:
      - targets: ['localhost:9100']
`

const theirAlertmanager = `route:
  receiver: team
  routes:
    - {matchers: [severity = critical], receiver: oncall}
receivers:
  - name: team
    webhook_configs: [{url: 'https://chat.example/THEIR-SECRET'}]
  - name: oncall
    slack_configs: [{api_url: 'https://slack.example/THEIR-SECRET'}]
`

const pveExporterJob = "  - {job_name: pve, metrics_path: /pve, static_configs: [{targets: ['localhost:9221']}]}\n"

func portOf(server *httptest.Server) int { return server.Listener.Addr().(*net.TCPAddr).Port }

func withOwnRules(d *debian, config string) string {
	d.write("/etc/prometheus/mine.yml", "groups: [{name: mine, rules: [{alert: InstanceDown, expr: up == 0}]}]\n")
	return strings.Replace(config, `# - "first_rules.yml"`, "- mine.yml", 1)
}

func shippedCore() string { return string(must(fs.ReadFile(alerts.Core(), alerts.CoreFile))) }

func TestAGuestChangesNoRouteAndShowsItsEdits(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
	d.installTheirs(alertmanager, theirAlertmanager)
	before := d.files()
	run := d.cluster("pve", 9921, topic)
	run.Heartbeat = "https://hc.example/beat"
	plan := d.connect(run)

	wantText(t, plan, "+  - job_name: quorate@pve", "+  - name: quorate-critical", "your rule InstanceDown", "it is not added")
	wantNoText(t, plan, "THEIR-SECRET", "restart prometheus", "install Debian")
	if backup := d.read(alertmanagerYML + ".before-quorate"); backup != theirAlertmanager {
		t.Errorf("the copy is\n%s", backup)
	}
	d.wantValid()
	d.wantReceivers("oncall", theirOutage...)
	d.wantReceivers("team", theirHeart...)
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("quorate-heartbeat", ourHeart...)

	d.remove("pve", 9921)
	d.wantFiles(before)
}

func TestARemovalRestoresFilesAsPeopleSaveThem(t *testing.T) {
	testkit.Slow(t)
	for name, config := range map[string]string{
		"Debian's":          theirPrometheus,
		"CRLF":              strings.ReplaceAll(theirPrometheus, "\n", "\r\n"),
		"no last line end":  strings.TrimSuffix(theirPrometheus, "\n"),
		"only jobs":         "scrape_configs:\n- {job_name: a, static_configs: [{targets: ['a:9100']}]}\n",
		"empty lists":       "alerting:\n  alertmanagers: []\nrule_files: []\nscrape_configs: []\n",
		"flow style":        "alerting: {alertmanagers: [{static_configs: [{targets: ['ALERTMANAGER']}]}]}\nrule_files: ['*.yaml']\n",
		"an empty alerting": "alerting:\nglobal: {scrape_interval: 1m}\n",
	} {
		t.Run(name, func(t *testing.T) {
			d := newDebian(t)
			d.installTheirs(prometheus, config)
			d.installTheirs(alertmanager, theirAlertmanager)
			before := d.files()

			d.connect(d.cluster("pve", 9921))
			root := must(yamledit.Parse([]byte(d.read(prometheusYML))))
			if len(yamledit.Items(root, "alerting", "alertmanagers")) != 1 || len(yamledit.Items(root, "rule_files")) != 1 {
				t.Errorf("want one Alertmanager and one entry for the rules:\n%s", d.read(prometheusYML))
			}
			wantText(t, d.startedAs[prometheus][len(d.startedAs[prometheus])-1], "for-grace-period=0s")
			if !d.Exists("/etc/default/prometheus.before-quorate") {
				t.Error("the arguments have no copy")
			}

			d.remove("pve", 9921)
			d.wantFiles(before)
		})
	}
}

// The sample in the archive of Prometheus has such an entry.
func TestAnEntryWithoutATargetIsNoAlertmanager(t *testing.T) {
	testkit.Slow(t)
	for _, otherJob := range []string{"", pveExporterJob} {
		d := newDebian(t).withTools()
		d.installTheirs(prometheus, strings.Replace(theirPrometheus, " ['ALERTMANAGER']", "\n      # - alertmanager:9093", 1)+otherJob)
		before := d.read(prometheusYML)

		d.connect(d.cluster("pve", 9921, topic))
		wantText(t, d.read(prometheusYML), d.address(alertmanager))
		d.wantValid()

		d.remove("pve", 9921)
		if have := d.read(prometheusYML); have != before {
			t.Errorf("have\n%s\nwant\n%s", have, before)
		}
	}
}

func TestAPrometheusInAgentModeGetsNoRules(t *testing.T) {
	for _, args := range []string{"--agent", "--enable-feature=agent", "--enable-feature\x00exemplar-storage,agent"} {
		d := newDebian(t)
		d.installTheirs(prometheus, "scrape_configs: []\n")
		cmdline := "/proc/" + pidOf(prometheus) + "/cmdline"
		d.write(cmdline, d.read(cmdline)+args+"\x00")
		d.wantRefusal(d.cluster("pve", 9921, topic), "give the URL of your Prometheus with --prometheus")
	}
}

func TestLaterEditsOfTheUserAreNeverLost(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	original := d.read(prometheusYML)
	d.connect(d.cluster("pve", 9921, topic))

	d.edit(prometheusYML, "localhost:9100", "db:9100")
	d.edit(alertmanagerYML, "chat.example", "new.example")
	d.edit(alertmanagerYML, "repeat_interval: 4h", "repeat_interval: 7h") // in our block
	d.edit(coreYAML, "for: 15m", "for: 16m")
	d.edit("/etc/default/prometheus", `ARGS="`, `ARGS="--log.level=warn `)
	wantText(t, d.connect(d.cluster("lab", 9931)), "core.yaml stays, because you have edited it")
	d.remove("lab", 9931)
	d.remove("pve", 9921)

	if have, want := d.read(prometheusYML), strings.Replace(original, "localhost:9100", "db:9100", 1); have != want {
		t.Errorf("have\n%s\nwant\n%s", have, want)
	}
	if have, want := d.files()[alertmanagerYML], "-rw-r-----\n"+strings.Replace(theirAlertmanager, "chat.example", "new.example", 1); have != want {
		t.Errorf("have\n%s\nwant\n%s", have, want)
	}
	wantText(t, d.read(alertmanagerYML+".before-quorate.2"), "repeat_interval: 7h")
	wantText(t, d.read(coreYAML), "for: 16m")
	wantText(t, d.read("/etc/default/prometheus"), `ARGS="--log.level=warn --web.listen-address=`+d.address(prometheus)+`"`)
}

func TestReplaceRulesKeepsACopyOfTheEditedCore(t *testing.T) {
	d := newDebian(t)
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	d.edit(coreYAML, "for: 15m", "for: 16m")

	run.ReplaceRules = true
	d.connect(run)
	if d.read(coreYAML) != shippedCore() {
		t.Error("core.yaml is not the shipped one")
	}
	d.remove("pve", 9921)
	wantText(t, d.read(coreYAML+".before-quorate"), "for: 16m")
}

func TestAFileOfTheUserWithTheNameOfTheCoreStays(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, "rule_files: [core.yaml]\n")
	d.write(coreYAML, "groups: []\n")
	run := d.cluster("pve", 9921, topic)
	run.ReplaceRules = true
	d.connect(run)

	wantText(t, d.read(prometheusYML), "quorate-core.yaml")
	wantText(t, d.read(coreYAML), "groups: []\n")
}

// releasedCore returns the core.yaml of 0.14.0.
func releasedCore() string {
	core := must(gzip.NewReader(bytes.NewReader(must(os.ReadFile("testdata/core-0.14.0.yaml.gz")))))
	return string(must(io.ReadAll(core)))
}

// installByHand follows chapter 1 of the manual of 0.14.0, for two clusters.
func installByHand(d *debian) {
	d.write(coreYAML, releasedCore())
	d.installTheirs(prometheus, strings.Replace(theirPrometheus, `# - "first_rules.yml"`, "- core.yaml", 1)+`  - job_name: quorate
    scrape_interval: 20s
    static_configs:
      - {targets: ['localhost:9921'], labels: {cluster: home, site: a}}
      - {targets: ['localhost:9931'], labels: {cluster: lab}}
`)
	example := string(must(fs.ReadFile(examples.Services(), "alertmanager.yml")))
	d.installTheirs(alertmanager, strings.ReplaceAll(example, "/usr/local", d.Path("/usr/local"))+string(alerts.CoreInhibitions()))
}

func TestAnInstallationByHandIsTakenOverAndGivenBack(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	installByHand(d)
	before := d.files()
	d.connect(d.cluster("pve", 9921))

	jobs := yamledit.Items(must(yamledit.Parse([]byte(d.read(prometheusYML)))), "scrape_configs")
	want := yamledit.Items(must(yamledit.Parse([]byte(`jobs:
  - {job_name: node, static_configs: [{targets: ['localhost:9100']}]}
  - job_name: quorate@pve
    scrape_interval: 20s
    scheme: https
    tls_config: {ca_file: quorate@pve.pem, server_name: quorate-exporter}
    basic_auth: {username: admin, password_file: quorate@pve.password}
    static_configs: [{targets: ['localhost:9921'], labels: {cluster: home, site: a, job: quorate}}]
  - {job_name: quorate, scrape_interval: 20s, static_configs: [{targets: ['localhost:9931'], labels: {cluster: lab}}]}
`))), "jobs")
	if yamledit.Canonical(yamledit.Sequence(jobs...)) != yamledit.Canonical(yamledit.Sequence(want...)) {
		t.Errorf("wrong jobs:\n%s", d.read(prometheusYML))
	}
	wantText(t, d.read(prometheusYML), `regex: "(home)?;(`)
	if d.read(coreYAML) != shippedCore() {
		t.Error("the unedited core.yaml was not upgraded")
	}
	d.wantValid()
	d.wantReceivers("admin", nodeDown...)

	d.connect(d.cluster("lab", 9931))
	wantNoText(t, d.read(prometheusYML), "\n  - job_name: quorate\n")
	d.remove("pve", 9921)
	d.remove("lab", 9931)
	d.wantFiles(before)
}

func TestAPatternForAllFilesLoadsNoCopyOfTheOldCore(t *testing.T) {
	d := newDebian(t)
	installByHand(d)
	d.edit(prometheusYML, "- core.yaml", "- core.*")
	before := d.files()

	d.connect(d.cluster("pve", 9921))
	if d.Exists(coreYAML+".before-quorate") || d.read(coreYAML) != shippedCore() {
		t.Error("Prometheus still loads the old core")
	}
	d.remove("pve", 9921)
	d.wantFiles(before)
}

func TestBesidePVEExporterOurMetricsAreRenamed(t *testing.T) {
	testkit.Slow(t)
	for _, isAddedLater := range []bool{false, true} {
		d := newDebian(t).withTools()
		d.installTheirs(prometheus, theirPrometheus+pveExporterJob)
		d.installTheirs(alertmanager, theirAlertmanager)
		before := d.files()
		run := d.cluster("pve", 9921, topic)
		run.Heartbeat = "https://hc.example/beat"
		if isAddedLater {
			d.edit(prometheusYML, pveExporterJob, "")
			d.connect(run)
			d.edit(prometheusYML, "['localhost:9100']\n", "['localhost:9100']\n"+pveExporterJob)
		}

		wantText(t, d.connect(run), "that prometheus-pve-exporter has too are stored as quorate_compat_pve_*")
		wantText(t, d.read(prometheusYML), "replacement: quorate_compat_$1", "quorate@pve.password")
		wantText(t, d.read("/etc/prometheus/quorate/rules/core.yaml"), "quorate_compat_pve_up", `"status_page":"https://192.0.2.7:9921/"`)
		wantText(t, d.read("/etc/prometheus/quorate/rules/quorate-heartbeat.yaml"), "sender: quorate")
		if d.Exists(coreYAML) {
			t.Error("there are two copies of the core")
		}
		d.wantValid()

		d.remove("pve", 9921)
		if isAddedLater { // the first copy lacks the job, so it stays
			before[prometheusYML+".before-quorate"] = strings.Replace(before[prometheusYML], pveExporterJob, "", 1)
		}
		d.wantFiles(before)
		if d.Exists("/etc/prometheus/quorate") {
			t.Error("the directory of the bundle is left")
		}
	}
}

// installBundle does what the commands of `quorate bundle` do.
func installBundle(d *debian, cluster bundle.Cluster) {
	installBundleWith(d, bundle.CoreRules, cluster)
}

func installBundleWith(d *debian, rules bundle.RuleSet, cluster bundle.Cluster) {
	dir := d.Path("/etc/prometheus/quorate")
	file := bundle.PrometheusFile{Text: []byte(theirPrometheus + pveExporterJob), Dir: d.Path("/etc/prometheus"), BundleDir: dir}
	merged := must(file.Merge(bundle.Settings{
		Rules:       rules,
		ChooseNames: true,
		Clusters:    []bundle.Cluster{cluster},
	}))
	must(bundle.WriteFiles(dir, must(must(bundle.Render(merged.Settings)).Files(false)), false))
	if err := merged.Settings.Write(dir); err != nil {
		d.t.Fatal(err)
	}
	d.installTheirs(prometheus, string(merged.Text))
	choice := ammerge.Choice{Core: rules == bundle.CoreRules, Warning: []string{"oncall"}}
	d.installTheirs(alertmanager, string(must(ammerge.Merge([]byte(theirAlertmanager), choice, "")).Text))
}

func TestTheBundleOfTheUserIsUsedAndStays(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	installBundle(d, bundle.Cluster{Name: "home", Nodes: []string{"localhost"}})
	before := d.files()

	d.connect(d.cluster("pve", 9921))
	wantText(t, d.read(prometheusYML), "job_name: quorate/home", "scheme: https")
	d.wantValid()
	d.wantReceivers("oncall", quorumRisk...)

	d.remove("pve", 9921)
	d.wantFiles(before)
}

func TestAnInvalidResultIsNotWritten(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus+"unknown_key: 1\n")
	d.wantRefusal(d.cluster("pve", 9921, topic), "/etc/prometheus/prometheus.yml would not be valid, so nothing was changed")
}

func TestAServiceWithAUnitOfTheUserIsFoundByItsProcess(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus)
	d.write("/etc/alertmanager/am.yml", theirAlertmanager)
	d.SetUnit("alertmanager", machine.UnitState{Exists: true, Active: true})
	d.write("/proc/"+pidOf("alertmanager")+"/status", d.read("/proc/"+pidOf(prometheus)+"/status"))
	d.write("/proc/"+pidOf("alertmanager")+"/cmdline", "/opt/am/alertmanager\x00--config.file\x00/etc/alertmanager/am.yml\x00")

	plan := d.connect(d.cluster("pve", 9921, topic))
	wantText(t, plan, "edit /etc/alertmanager/am.yml", "reload alertmanager")
	wantNoText(t, plan, "install Debian", "enable")
}

func TestForAConfigurationElsewhereTheEntriesArePrinted(t *testing.T) {
	container := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"status":"success","data":{"resultType":"vector","result":[]}}`))
	}))
	defer container.Close()
	d := newDebian(t).withTools()
	d.ports[prometheus] = portOf(container)
	d.listen(container.Listener.Addr().String())
	before := d.files()
	run := d.cluster("pve", 9921, "ntfy://ntfy.example/SECRET")
	wantNoText(t, d.connect(run), "install Debian", "/etc/prometheus")

	var out bytes.Buffer
	if err := must(stack.Open(t.Context(), d.Machine, run)).Finish(t.Context(), &out, true); err != nil {
		t.Fatal(err)
	}
	wantText(t, out.String(), "192.0.2.7:9921", "- name: quorate-critical", "No test message was sent")
	wantNoText(t, out.String(), "SECRET", "password-of-pve")

	// The printed entries work beside the copied files.
	_, entries, _ := strings.Cut(out.String(), "reload Prometheus:\n")
	entries, _, _ = strings.Cut(entries, "\nIf it scrapes")
	copies := machine.StateDir + "/stack/for-prometheus/"
	d.write(copies+"prometheus.yml", entries)
	if out, err := machine.Exec(t.Context(), "promtool", "check", "config", d.Path(copies+"prometheus.yml")); err != nil {
		t.Errorf("%s\n%v", out, err)
	}

	wantText(t, d.remove("pve", 9921), "remove the entries for pve from your Prometheus yourself")
	d.wantFiles(before)
}

func TestARemovalLeavesAPrometheusThatNoRunHasEdited(t *testing.T) {
	d := newDebian(t)
	d.write("/proc/"+pidOf(prometheus)+"/cmdline", "/usr/bin/conmon\x00")
	d.write("/proc/"+pidOf(prometheus)+"/status", "Gid:\t0\t0\t0\t0\n")
	d.SetUnit(prometheus, machine.UnitState{Exists: true, Active: true})
	container := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer container.Close()
	d.ports[prometheus] = portOf(container)
	d.connect(d.cluster("pve", 9921))

	const withABundle = "rule_files:\n  # BEGIN quorate\n  - quorate/rules/*.yaml\n  # END quorate\n"
	d.installTheirs(prometheus, withABundle)
	d.remove("pve", 9921)
	wantText(t, d.read(prometheusYML), withABundle)
}

func TestAnAlertmanagerOnAnotherMachineIsNotInstalledHere(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, strings.Replace(theirPrometheus, "ALERTMANAGER", "alerts.example:9093", 1))
	d.DNS = map[string]string{"alerts.example": "192.0.2.8"}
	plan := d.connect(d.cluster("pve", 9921))
	wantText(t, plan, "the configuration of Alertmanager is not on this machine", "edit "+prometheusYML)
	wantNoText(t, plan, "install Debian")
}

func TestEachNameOfThisMachineFindsItsAlertmanagerAndItsExporter(t *testing.T) {
	for _, host := range []string{"watch.school.example", "alias.example", "[2001:db8::7]", "127.0.1.1"} {
		d := newDebian(t)
		d.DNS = map[string]string{"watch.school.example": "192.0.2.7", "alias.example": "127.0.1.1", "other.example": "192.0.2.8"}
		d.installTheirs(prometheus, strings.Replace(theirPrometheus, "ALERTMANAGER", host+":9093", 1)+
			"  - {job_name: old, static_configs: [{targets: ['"+host+":9921']}]}\n"+
			"  - {job_name: other, static_configs: [{targets: ['other.example:9921']}]}\n")
		d.installTheirs(alertmanager, theirAlertmanager)

		plan := d.connect(d.cluster("pve", 9921, topic))
		wantNoText(t, plan, "not on this machine", "another machine")
		wantText(t, d.read(alertmanagerYML), "ntfy.example/topic")
		wantText(t, d.read(prometheusYML), "\n  - {job_name: other", "job: old")
		wantNoText(t, d.read(prometheusYML), "\n  - {job_name: old")
	}
}
