package acceptance

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

const clusterWithoutCeph = `apiVersion: quorate/v1
kind: Cluster
metadata: {name: home}
spec:
  access: {api: {password: {env: PVE_ROOT_PASSWORD}}, ssh: {agent: true}}
  networks:
    mgmt: {cidr: 10.77.0.0/24, gateway: 10.77.0.254, bridge: vmbr0, corosyncLink: 0}
    second: {cidr: 10.77.1.0/24, corosyncLink: 1}
  nodes:
    - {name: pve1, management: 10.77.0.1, nics: {mgmt: {address: 10.77.0.1, port: eno1}, second: {address: 10.77.1.1, port: eno2}}}
    - {name: pve2, management: 10.77.0.2, nics: {mgmt: {address: 10.77.0.2, port: eno1}, second: {address: 10.77.1.2, port: eno2}}}
    - {name: pve3, management: 10.77.0.3, nics: {mgmt: {address: 10.77.0.3, port: eno1}, second: {address: 10.77.1.3, port: eno2}}}
  monitoring: {exporter: {install: true}}
`

// TestLabANewNodeIsScrapedWithTheOldCA adds a fourth node to a cluster with TLS. The user's Prometheus reports that the node is no target.
// It then scrapes the node with the CA and the password that it got before the join.
func TestLabANewNodeIsScrapedWithTheOldCA(t *testing.T) {
	testkit.ReleaseOnly(t)
	l := newLab(t, lab.Options{Nodes: 5, Bare: true, PVE: true, PVESSH: true, Services: true, Prometheus: []lab.Pace{1}})
	w := startWorkstation(t, l, 5)
	w.write(t, "cluster.yaml", clusterWithoutCeph)
	w.run(t, "quorate provision apply --yes --accept-new-host-keys")

	caFile, passwordFile := bundle.LoginFiles("home")
	for from, to := range map[string]string{secure.CAFile: caFile, secure.PasswordFile: passwordFile} {
		var text string
		polling.Eventually(t, func() (err error) {
			text, err = l.Run(t.Context(), 1, "cat", from)
			return err
		})
		w.write(t, to, text)
	}
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "/etc/prometheus/core.yaml", withShortWaits(core))
	useTheJobOfSetup(t, w)
	w.awaitSeries(t, `count(pve_cluster_quorum == 1) == 3`)
	w.wantNoSeries(t, `max_over_time(ALERTS{alertname="NodeNotMonitored"}[1h])`)

	added := w.run(t, "quorate node add --yes --accept-new-host-keys -f cluster.yaml 10.77.0.4")
	for _, want := range []string{"Prometheus needs no new CA", "no target for pve4"} {
		if !strings.Contains(strings.Join(strings.Fields(added), " "), want) {
			t.Errorf("node add does not print %q", want)
		}
	}
	w.awaitSeries(t, `ALERTS{alertname="NodeNotMonitored", alertstate="firing", node="pve4"}`)

	const fourth = "    - {name: pve4, management: 10.77.0.4, nics: {mgmt: {address: 10.77.0.4, port: eno1}, second: {address: 10.77.1.4, port: eno2}}}\n"
	w.write(t, "cluster.yaml", strings.Replace(clusterWithoutCeph, "  monitoring:", fourth+"  monitoring:", 1))
	useTheJobOfSetup(t, w)
	w.awaitSeries(t, `pve_cluster_quorum{instance="pve4:9921"} == 1 and on () count(up{job="quorate-home"} == 1) == 4`)
	w.awaitSeries(t, `absent(ALERTS{alertname="NodeNotMonitored"})`)
	w.wantNoSeries(t, `max_over_time(ALERTS{alertname="NodeNotMonitored", node!="pve4"}[1h])`)
	w.wantNoSeries(t, `min_over_time(up{job="quorate-home"}[1h]) == 0`)
}

// useTheJobOfSetup gives Prometheus the core, and the scrape job that `quorate setup` prints.
func useTheJobOfSetup(t *testing.T, w *workstation) {
	t.Helper()
	job := regexp.MustCompile(`(?m)^  - job_name:.*\n(    .*\n)+`).FindString(w.run(t, "quorate setup --yes -f cluster.yaml"))
	if !strings.Contains(job, "scheme: https") {
		t.Fatalf("the job has no TLS:\n%s", job)
	}
	w.write(t, "/etc/prometheus/prometheus.yml", "rule_files: [core.yaml]\nscrape_configs:\n"+job)
	w.reload(t, "prometheus")
}
