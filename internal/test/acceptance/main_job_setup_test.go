package acceptance

import (
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/lab"
)

// The files of a user with a new Prometheus, before the job is pasted.
const (
	newUsersPrometheus = `global: {evaluation_interval: 15s}
alerting: {alertmanagers: [{static_configs: [{targets: ['localhost:9094']}]}]}
rule_files: [core.yaml]
scrape_configs:
`
	newUsersAlertmanager = `route: {receiver: chat, group_by: [alertname], group_wait: 1s}
receivers: [{name: chat, slack_configs: [{api_url: 'http://localhost:5001/', channel: '#core'}]}]
`
)

// printedBlock returns the indented lines after the line of an output that begins with some words.
func printedBlock(t *testing.T, output, words string) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(words) + `.*\n((?:  .*\n)+)`).FindStringSubmatch(output)
	if found == nil {
		t.Fatalf("the output has no block after %q", words)
	}
	return found[1]
}

// pastePrintedJob follows the end of the output of `quorate setup`, with a further Prometheus and Alertmanager. Their messages go to #core.
func pastePrintedJob(t *testing.T, w *workstation, printed string) {
	const answersQuestion = "ssh -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=known_hosts "
	w.run(t, strings.ReplaceAll(printedBlock(t, printed, "For your own Prometheus"), "ssh ", answersQuestion))
	password := strings.TrimSpace(w.shell(t, "cat /etc/prometheus/quorate-home.password", ""))
	if strings.Contains(printed, password) {
		t.Error("the password is empty, or setup has printed it")
	}

	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	const dir = "/etc/prometheus/new"
	w.shell(t, "mkdir "+dir, "")
	w.write(t, dir+"/core.yaml", string(core))
	w.write(t, dir+"/prometheus.yml", newUsersPrometheus+printedBlock(t, printed, "For core.yaml"))
	w.write(t, dir+"/alertmanager.yml", newUsersAlertmanager)

	data := w.l.NodeDir(w.node)
	for name, argv := range map[string][]string{
		"new-prometheus": {
			"/usr/bin/prometheus", "--config.file=" + dir + "/prometheus.yml", "--storage.tsdb.path=" + data + "/new-tsdb",
			"--web.listen-address=localhost:9091",
		},
		"new-alertmanager": {
			"/usr/bin/prometheus-alertmanager", "--config.file=" + dir + "/alertmanager.yml", "--storage.path=" + data + "/new-silences",
			"--web.listen-address=localhost:9094", "--cluster.listen-address=",
		},
	} {
		if err := w.l.StartDaemon(t.Context(), lab.Daemon{Node: w.node, Name: name, Argv: argv}); err != nil {
			t.Fatal(err)
		}
	}

	pasted := &workstation{l: w.l, node: w.node, prometheus: "localhost:9091", began: w.began}
	pasted.awaitSeries(t, `count(pve_cluster_quorum{cluster="home", instance=~"pve.:9921"} == 1) == 3`)
	w.run(t, "quorate check --prometheus http://localhost:9091")
}

// exporterPaths returns a path for each route of the exporter, and one that it does not have.
func exporterPaths() []string {
	return []string{
		"/", "/metrics", "/ceph", "/pve", "/alerts", "/-/healthy", "/-/ready", "/-/scraped", "/-/status", "/story",
		"/prometheus/api/v1/query?query=up", "/runbooks/NodeDown", "/docs/", "/favicon.ico", "/unknown",
	}
}

// wantLoginOnEachPath requests each path of each node without the login.
func wantLoginOnEachPath(t *testing.T, w *workstation) {
	for node := 1; node <= 3; node++ {
		command := `curl -s --cacert /etc/prometheus/quorate-home.pem -w '%{http_code} %{url}\n'`
		want := ""
		for _, path := range exporterPaths() {
			url := fmt.Sprintf("https://%s:9921%s", w.l.Addr(node, lab.Link0), path)
			command += " -o /dev/null '" + url + "'"
			want += "401 " + url + "\n"
		}
		if got := w.shell(t, command, ""); got != want {
			t.Errorf("without the login, %s answers\n%s", lab.NodeName(node), got)
		}
	}
}
