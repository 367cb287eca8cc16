package promcheck

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/mimir"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// expect requires that the items that are not ok match the patterns, one each.
func expect(t *testing.T, items []check.Item, patterns ...string) {
	t.Helper()
	var lines []string
	for _, i := range items {
		if i.State != check.OK {
			lines = append(lines, fmt.Sprintf("%s %s: %s => %s", i.State, i.Name, i.Found, i.Repair))
		}
	}
	got := strings.Join(lines, "\n")
	if len(lines) != len(patterns) || !regexp.MustCompile("^"+strings.Join(patterns, ".*\n")).MatchString(got) {
		t.Errorf("got:\n%s\nwant:\n%s", got, strings.Join(patterns, "\n"))
	}
}

// withoutUntestedDelivery removes the item that each new Alertmanager must cause.
func withoutUntestedDelivery(t *testing.T, s *site, items []check.Item) []check.Item {
	t.Helper()
	if s.alertmanager == "" || s.routing == "" || s.rules == nil {
		return items
	}
	last := len(items) - 1
	expect(t, items[last:], "untested notifications: .*delivery is unknown => add --test-alert")
	return items[:last]
}

func needsLogin(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }

func TestMistakesInARealPrometheus(t *testing.T) {
	testkit.Slow(t)
	var all sync.WaitGroup // the cases mostly wait, so the limit of t.Parallel is too low
	defer all.Wait()
	run := func(name string, change func(*site), want ...string) {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				s := newSite(t)
				change(s)
				expect(t, withoutUntestedDelivery(t, s, must(Run(t.Context(), s.start(), false, nil)).Items), want...)
			})
		})
	}

	run("only a rule on up with two clusters and the changes of a user", func(s *site) {
		lab := s.cluster("lab")
		lab.Labels = map[string]string{"env": "test"}
		lab.Severity = "warning"
		s.render(bundle.Settings{
			Clusters:     []bundle.Cluster{s.cluster("home"), lab},
			JobLabels:    []string{"mine"},
			MetricPrefix: "my_",
			RunbookURL:   "https://wiki.example/quorate",
			AlertsFile: s.write("changes", "alerts: {GuestNotBackedUp: {enabled: false}, StorageNearFull: {threshold: 95}, DiskLost: {for: 1m},\n"+
				"  GuestDown: {except: {guests: [100, 101@lab], nodes: [pve1]}}}\nsubjects: {network: {enabled: false}}"),
		})
		for name, text := range must(mimir.SplitFiles(s.rules)) {
			s.rules[name] = bytes.ReplaceAll(text, []byte("- name: "), []byte("- name: my-"))
		}
		own := fmt.Appendf(nil, "route:\n  receiver: me\nreceivers:\n  - {name: me, webhook_configs: [{url: 'http://%s'}]}\n", testkit.Address(s))
		s.routing = string(must(ammerge.Merge(own, ammerge.Choice{}, "")).Text)
		s.rules["user.yaml"] = []byte("groups: [{name: user, rules: [{alert: NodeDown, expr: up == 0}]}]")
	},
		`warning your rules: your rule NodeDown in .*user.yaml also reads .* => replace up with up\{job!~"mine\|mine-ceph"\}`)

	copied := must(os.ReadFile("../../../../alerts/testdata/copied_rules.yaml"))
	run("none with copied rules that have the names of our alerts", func(s *site) {
		s.rules["user.yaml"] = copied
	})

	run("copied rules with renamed metrics, beside Ceph's module", func(s *site) {
		s.render(bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}, JobLabels: []string{"mine"}, MetricPrefix: "my_"})
		s.addJob("ceph", s.cephModule())
		s.rules["user.yaml"] = copied
		s.rules["mixin.yaml"] = []byte("groups: [{name: ceph, rules: [{alert: Check, expr: ceph_health_detail == 1}]}]")
	},
		"warning your rules: your rule ClusterQuorumLost .* => replace pve_cluster_quorum with my_pve_cluster_quorum",
		"warning your rules: your rule NodeDown .* another job label",
		"warning your rules: your rule HAMigrationFailed")

	run("doubled series, quiet hours", func(s *site) {
		beside := []metricname.Exporter{metricname.NodeExporter, metricname.SmartctlExporter}
		s.render(bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}}.WithBeside(beside))
		s.rules["user.yaml"] = copied
		s.addJob("mgr", s.cephModule())
		s.addJob("old", s.jobs[0].Static[0].Targets[0])
		s.routing = strings.Replace(s.routing, "  routes:\n", "  routes:\n"+
			"    - {match: {alertname: CephOSDFull, cluster: home}, group_wait: 10m, routes: [{receiver: page, mute_time_intervals: [rest]}]}\n", 1)
		s.routing += "\ntime_intervals: [{name: rest, time_intervals: [{weekdays: [sunday]}]}]\n"
	},
		"warning doubled series: .* scraped twice, by old, quorate/home",
		`warning doubled series: both Quorate and your job "mgr" have ceph_health_status,.* => .*--beside ceph,node,smartctl`,
		`warning routes: your route to "page" mutes critical alerts during "rest" \(CephOSDFull\)`,
		`warning routes: your route to "page" delays critical alerts by 10m`)

	run("rules with renamed metrics, jobs without", func(s *site) {
		settings := bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}}
		s.rules = must(bundle.Render(settings.WithBeside([]metricname.Exporter{metricname.CephModule}))).Rules
	},
		"failed metric names: the rules read quorate_compat_ceph_health_status.* => .*quorate bundle prometheus")

	run("jobs with renamed metrics, rules without", func(s *site) {
		settings := bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}}
		s.jobs = must(bundle.Render(settings.WithBeside([]metricname.Exporter{metricname.CephModule}))).Jobs
	},
		"failed metric names: the rules read ceph_health_status.* => .*quorate bundle prometheus")

	run("no rules, other job names", func(s *site) {
		s.render(bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}, JobLabels: []string{"mine"}})
		s.rules = nil
	},
		"unknown job name", "unknown labels", "unknown nodes", "unknown Ceph job",
		"failed rules: Prometheus has no rules.*quorate bundle write",
		"unknown doubled series", "unknown your rules", "unknown inhibitions", "unknown routes", "unknown receivers", "unknown notifications")

	run("none with the rules and routes of a pager", func(s *site) {
		nodes := []install.Node{{Name: "pve1", Addr: netip.MustParseAddr("127.0.0.1")}}
		c := install.Config{Cluster: "home", Exporter: 9921, Nodes: nodes, Pagers: nodes, Notify: must(notify.ParseNotify("me@example.com"))}
		for _, f := range must(c.Files(nodes[0])) {
			if strings.Contains(f.Path, "/rules/") {
				s.rules[path.Base(f.Path)] = f.Data
			}
			if path.Base(f.Path) == "alertmanager.yml" {
				s.routing = string(f.Data)
			}
		}
	})

	run("missing node, no Ceph job, placeholder", func(s *site) {
		s.jobs = s.jobs[:1]
		s.jobs[0].Static[0].Targets = s.jobs[0].Static[0].Targets[:2]
		s.routing = exampleRouting()
	},
		"failed nodes: no target for pve3 => add each node",
		"failed Ceph job: no job scrapes the metrics of Ceph.*metrics_path: /ceph",
		"failed receivers: the placeholder .* day, page =>")

	run("job name, no cluster label, label node, partly loaded, no Alertmanager", func(s *site) {
		s.jobs[0].Static[0].Labels = map[string]string{"job": "pve", "node": "x"}
		s.rules = map[string][]byte{"boot.yaml": s.rules["boot.yaml"]}
		s.alertmanager = ""
	},
		"failed job name: .*job_name: proxmox",
		"failed labels: no label cluster",
		"failed labels: a target label node",
		"failed rules: partly loaded: rules of backups-stored.yaml, backups.yaml",
		"failed Alertmanager: Prometheus has no Alertmanager")

	run("none with the shipped rules and any job for Ceph", func(s *site) {
		s.jobs[1].Static[0].Labels["job"] = "storage"
	})

	run("a job for Ceph that the rules do not read", func(s *site) {
		s.render(bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}, JobLabels: []string{"mine"}})
		s.jobs[1].Static[0].Labels["job"] = "storage"
	},
		`failed job name: the rules do not read the job "storage".* => give the targets one of these job labels: mine-ceph`)

	run("TLS, login, rules of another version, dead Alertmanager", func(s *site) {
		secured := s.serve(true, needsLogin)
		s.jobs[0].Static[0].Targets = []string{secured, s.serve(false, needsLogin)}
		s.jobs[1].Static[0].Targets = s.jobs[0].Static[0].Targets
		s.jobs[1].Scheme = "https"
		s.rules["quorum.yaml"] = bytes.ReplaceAll(s.rules["quorum.yaml"], []byte("corosync_total_votes"), []byte("corosync_votes"))
		s.routing = ""
	},
		"failed targets: down: .*set `scheme: https`",
		"failed targets: down: .*remove `scheme: https`",
		"failed targets: down: .*401.*set basic_auth.*/etc/quorate/NAME/password",
		"failed targets: down: .*x509.*set tls_config.*/etc/quorate/NAME/page-ca.pem",
		"unknown nodes: no target reports",
		"failed rules: from an older or newer version",
		"failed Alertmanager: .* refuses the connection")

	run("mixed labels, loaded twice, failing, no routes", func(s *site) {
		nodes := s.jobs[0].Static[0].Targets
		s.jobs[0].Static[0].Targets = nodes[:2]
		s.jobs[0].Static = append(s.jobs[0].Static, bundle.TargetGroup{Targets: nodes[2:], Labels: map[string]string{"job": "proxmox", "cluster": "hone"}})
		s.rules["copy.yaml"] = s.rules["boot.yaml"]
		s.rules["quorum.yaml"] = bytes.ReplaceAll(s.rules["quorum.yaml"], []byte("interval: 15s"), []byte("limit: 1\n    interval: 1s"))
		s.routing = fmt.Sprintf("route: {receiver: me}\nreceivers: [{name: me, webhook_configs: [{url: 'http://%s'}]}]", testkit.Address(s))
	},
		`failed labels: nodes of one cluster have the labels cluster="home" and cluster="hone"`,
		"failed labels: the label cluster differs",
		"failed rules: .* loaded twice.*boot.yaml.*copy.yaml",
		"failed evaluation: .*exceeded limit",
		"failed routes: .* such as NodeAway, cause messages.*quorate bundle alertmanager",
		"failed inhibitions: missing")

	run("failed reload, node scraped twice, foreign exporter, no Ceph", func(s *site) {
		foreign := s.serve(false, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, `pve_storage_info{plugintype="dir"} 1`) })
		s.jobs = s.jobs[:1]
		s.jobs[0].Static[0].Targets = append(s.jobs[0].Static[0].Targets, s.cluster("home").Nodes[0], foreign)
		s.failReload = true
	},
		"failed configuration: the last reload failed",
		"failed job name: no metrics of Quorate from",
		"failed nodes: more than one target for pve1",
		"warning doubled series: the same metrics of .* are scraped twice")

	run("interval, one label for two clusters, a route in front", func(s *site) {
		s.render(bundle.Settings{Clusters: []bundle.Cluster{{Name: "home", Nodes: append(s.cluster("home").Nodes, s.cluster("work").Nodes...)}}})
		s.jobs[1].Interval = "1y" // so that no scrape falls into the test
		s.routing = strings.Replace(s.routing, "  routes:\n", "  routes:\n    - {match_re: {alertname: Node.own}, receiver: nobody}\n", 1)
	},
		"unknown targets: not scraped yet",
		"failed scrape interval: 1y in job quorate/home/ceph.*scrape_interval: 15s",
		"failed labels: nodes of different clusters",
		"failed receivers: no address in nobody")
}

func TestWhatCannotBeReadIsUnknown(t *testing.T) {
	s := site{T: t}
	report := must(Run(t.Context(), prom.Direct("http://me:secret@"+s.serve(false, needsLogin), ""), false, nil))
	expect(t, report.Items, "unknown Prometheus: cannot be read: the answer is 401.*USER:PASSWORD")
	if text := report.Text(); strings.Contains(text, "secret") || !strings.HasSuffix(text, "1 unknown\n") {
		t.Error(text)
	}

	onlyQueries := s.serve(false, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/query" {
			fmt.Fprint(w, "{}")
			return
		}
		fmt.Fprint(w, `{"status":"success","data":{"resultType":"vector","result":[{"metric":{},"value":[1800000000,"1"]}]}}`)
	})
	expect(t, must(Run(t.Context(), prom.Direct(onlyQueries, ""), false, nil)).Items,
		"unknown configuration", "unknown targets", "unknown rules", "unknown doubled series", "unknown your rules", "unknown Alertmanager")
}

func TestAnotherExporterInAJobOfTheRulesIsNamed(t *testing.T) {
	s := snapshot{names: metricname.DefaultNames()}
	stored := families{
		ours:   []family{{metric: "ceph_osd_up", job: "quorate-ceph"}},
		others: []family{{metric: "ceph_osd_up", job: "ceph"}},
	}
	expect(t, s.checkSharedNames(stored), `warning doubled series: .*"ceph" .* the alerts of Quorate read both.* => run .*--choose-names`)
}

func TestSeriesFromBeforeARenameAreNoMistake(t *testing.T) {
	s := snapshot{names: bundle.Settings{MetricPrefix: "my_"}.Names()}
	stored := families{
		ours:   s.withoutOldNames([]family{{metric: "ceph_osd_up", job: "quorate-ceph"}, {metric: "my_ceph_osd_up", job: "quorate-ceph"}}),
		others: []family{{metric: "ceph_osd_up", job: "mgr"}},
	}
	expect(t, append(s.checkSharedNames(stored), s.checkRenames(stored)...))
}

func TestAHiddenURLIsNoMistake(t *testing.T) {
	hidden := must(parseRouting([]byte(strings.ReplaceAll(exampleRouting(), "http://127.0.0.1:9095/page", "<secret>"))))
	expect(t, hidden.checkReceivers(must(shippedRouting()), []amroute.Labels{{"severity": "critical"}}))
}

func TestDeliveryInARealAlertmanager(t *testing.T) {
	testkit.Slow(t)
	s := &site{T: t, dir: t.TempDir(), alertmanager: testkit.Address(t)}
	messages := make(chan string, 1)
	slack := s.serve(false, func(w http.ResponseWriter, r *http.Request) {
		messages <- string(must(io.ReadAll(r.Body)))
		fmt.Fprint(w, "ok")
	})
	own := fmt.Appendf(nil, `route:
  receiver: none
  group_wait: 0s
  group_by: [cluster]
  routes: [{match: {env: prod}, receiver: me}, {match: {env: old}, receiver: gone}]
receivers:
  - name: none
  - {name: me, slack_configs: [{api_url: 'http://%s'}]}
  - {name: gone, webhook_configs: [{url: 'http://%s'}]}
`, slack, testkit.Address(t))
	merged := string(must(ammerge.Merge(own, ammerge.Choice{}, "")).Text)
	for name, text := range amtemplate.Files() {
		s.write("quorate/"+name, string(text))
	}
	s.daemon(s.alertmanager, "prometheus-alertmanager", "--config.file="+s.write("alertmanager.yml", merged),
		"--storage.path="+s.dir, "--cluster.listen-address=")

	p := prom.Direct("", s.alertmanager)
	p.Timeout = time.Minute
	run := func(env string, testAlert bool) []check.Item {
		d := deliveryCheck{example: must(shippedRouting()), alerts: alertLabels(must(shippedRules())), testAlert: testAlert}
		d.testDescription = snapshot{}.testDescription()
		d.samples = snapshot{}.sampleAlerts(d.alerts, map[string]string{"env": env})
		return d.checkAlertmanager(t.Context(), p, true)
	}

	expect(t, run("prod", false), "untested message text: the text for me needs a template file", "untested notifications: none since")
	expect(t, run("prod", true))
	if got := <-messages; !strings.Contains(got, `"text":"CRITICAL Test alert of Quorate\n`) || !strings.Contains(got, `\nFirst step: You do not`) {
		t.Errorf("the message is %s", got)
	}
	expect(t, run("other", true), "failed receivers: no address in none", "failed test alert: your routes send it to none", "untested notifications")
	expect(t, run("old", true), "failed test alert: an attempt to send by webhook has failed", "failed notifications: each attempt to send by webhook")

	s.write("alertmanager.yml", merged+"mistake: 1\n")
	s.post(s.alertmanager+"/-/reload", "")
	expect(t, run("prod", false), "untested message text", "failed Alertmanager: the last reload failed")
}

func TestCopiesOfReceiversAreAMistake(t *testing.T) {
	c := must(parseRouting([]byte("route: {receiver: quorate-page}\nreceivers: [{name: quorate-page, email_configs: [{to: me@localhost}]}]")))
	expect(t, c.checkReceivers(must(shippedRouting()), []amroute.Labels{{"severity": "critical"}}), "failed receivers: alerts go to copies")
}

func TestOneSentMessageDoesNotHideManyFailures(t *testing.T) {
	s := &site{T: t}
	address := s.serve(false, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `alertmanager_build_info{version="0.28.1"} 1
# TYPE alertmanager_notification_requests_total counter
alertmanager_notification_requests_total{integration="email"} 501
# TYPE alertmanager_notification_requests_failed_total counter
alertmanager_notification_requests_failed_total{integration="email"} 500
`)
	})
	c := must(parseRouting([]byte("route: {receiver: x}\nreceivers: [{name: x, email_configs: [{to: me@localhost}]}]")))
	after := func(tested ...string) []check.Item {
		return c.checkNotifications(t.Context(), prom.Direct("", address), []amroute.Labels{{"severity": "critical"}}, tested)
	}
	expect(t, after(), "unknown notifications: most attempts to send by email")
	expect(t, after("webhook"), "unknown notifications: most attempts to send by email")
	expect(t, after("email"), "warning notifications: the test alert was sent by email; 500 other attempts have failed")
}

func TestDebiansDefaultAddressIsAPlaceholder(t *testing.T) {
	c := must(parseRouting([]byte("route: {receiver: x}\nreceivers: [{name: x, email_configs: [{to: team-X+alerts@example.org}]}]")))
	expect(t, c.checkReceivers(must(shippedRouting()), []amroute.Labels{{"severity": "critical"}}), "failed receivers: the placeholder address")
}

func TestLoopbackMeansTheMachineOfPrometheus(t *testing.T) {
	got, same := prom.Direct("https://me:secret@mon.example/prometheus", "").AddressFromHere(url.URL{Scheme: "http", Host: "localhost:9093"})
	if got != "http://mon.example:9093" || same {
		t.Errorf("got %s, %v", got, same)
	}
}

func TestHostsInURLsAreComparedWithoutCase(t *testing.T) {
	if got, _ := prom.Direct("http://mon.example", "").AddressFromHere(url.URL{Scheme: "http", Host: "LocalHost:9093"}); got != "http://mon.example:9093" {
		t.Errorf("the Alertmanager is at %s", got)
	}

	node := target{instance: "PVE1:9921", url: must(url.Parse("http://PVE1:9921/metrics"))}
	ceph := target{instance: "pve1:9921", url: must(url.Parse("http://pve1:9921/ceph"))}
	if !node.sameExporter(ceph) {
		t.Errorf("%s and %s count as two exporters", node.url, ceph.url)
	}
}

func TestSignatureSurvivesTheNewestPrometheus(t *testing.T) {
	for _, r := range must(shippedRules()) {
		printed := must(parser.NewParser(parser.Options{}).ParseExpr(r.Query)).String()
		if signature(printed) != signature(r.Query) {
			t.Errorf("%s:\n%s\n%s", r.Name, signature(printed), signature(r.Query))
		}
	}
}
