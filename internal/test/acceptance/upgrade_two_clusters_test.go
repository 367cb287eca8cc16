package acceptance

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// The second cluster of a connectSite, and the links to both pages.
const (
	northAddress = "192.0.2.2%d"
	homePage     = "https://" + monitorAddress + ":9921/"
	northPage    = "https://" + monitorAddress + ":9931/"
)

// A usedMachine is a connectSite with two clusters, and with the settings that its user has made.
type usedMachine struct {
	*connectSite
	north           *pvesim.Cluster
	beats, teamGets atomic.Int64 // the requests to the heartbeat, and to the receiver of a route that the user has written
}

// addClusterAndSettings follows the manual of the release. Then a node of the second cluster fails.
func (s *connectSite) addClusterAndSettings(t *testing.T) *usedMachine {
	t.Helper()
	m := &usedMachine{connectSite: s}
	for node := 1; node <= 3; node++ {
		outputOf(t, "nsenter", "--target", s.lan, "--net", "ip", "address", "add", fmt.Sprintf(northAddress+"/24", node), "dev", "lan")
	}
	m.north = s.simulateCluster(t, "north", northAddress, 1)

	mux := http.NewServeMux()
	mux.HandleFunc("/beat", func(http.ResponseWriter, *http.Request) { m.beats.Add(1) })
	mux.HandleFunc("/team", func(http.ResponseWriter, *http.Request) { m.teamGets.Add(1) })
	serveUntilTheEnd(t, s.listen(t, otherAddress+":8080"), mux)
	const service = "http://" + otherAddress + ":8080"

	s.do(t, nodes.WriteFile("/etc/quorate/pve/password", "0600", []byte("a password of my own\n")))
	s.mustType(t, "quorate connect pve1 --heartbeat "+service+"/beat")
	s.mustType(t, "quorate connect "+fmt.Sprintf(northAddress, 1))
	s.do(t,
		nodes.WriteFile("/etc/quorate/pve/alerts.yaml", "0644", []byte("alerts:\n  StorageNearFull:\n    threshold: 91\n")),
		nodes.WriteFile("/etc/quorate/north/alerts.yaml", "0644", []byte("alerts:\n  StorageNearFull:\n    threshold: 92\n")))
	s.sh(t, fmt.Sprintf(`sed -i '1i --pve.skip-smart' /etc/quorate/north/flags
cd /etc/prometheus
sed -i '0,/^ *routes:.*/s||&\n    - {matchers: [id = "qemu/%d"], receiver: web-team, continue: true}|' alertmanager.yml
sed -i 's|^  - name: default|&\n  - {name: web-team, webhook_configs: [{url: "%s/team"}]}|' alertmanager.yml
amtool check-config alertmanager.yml || { cat alertmanager.yml; false; }
systemctl reload prometheus-alertmanager
quorate silence add --guest 104 --label cluster=north --for 30d --alertmanager http://localhost:9093`, crashesAfter, service))

	if err := m.north.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	return m
}

// settings returns all that the user has set, and that no upgrade may change.
func (m *usedMachine) settings(t *testing.T) string {
	t.Helper()
	return m.sh(t, `cd /etc/quorate
sha256sum */alerts.yaml */password */token */ca.pem /etc/prometheus/*.password
grep -v '^#' */flags
grep web-team /etc/prometheus/alertmanager.yml`) + firstGroup(t, m.getLocally(t, "9093/api/v2/silences?filter=cluster%3Dnorth"), `(\{"id":[^]]*"104-)`)
}

// A browserLogin has the password and the CA of one page.
type browserLogin struct{ password, ca string }

func (m *usedMachine) loginOf(t *testing.T, instance string) browserLogin {
	t.Helper()
	dir := "/etc/quorate/" + instance
	return browserLogin{strings.TrimSpace(m.sh(t, "cat "+dir+"/password")), m.sh(t, "openssl x509 -in "+dir+"/page-ca.pem")}
}

// linkTo returns the pattern for the line of another cluster on a page.
func linkTo(page, text string) string { return `href="` + page + `"><b>` + text }

// beforeUpgrade returns the check that the upgrade has lost no setting, password, trust or history, and has joined the pages.
func (m *usedMachine) beforeUpgrade(t *testing.T, box *mailbox) (check func()) {
	t.Helper()
	box.await(t, strings.Replace(nodeDownTitle, "home", "north", 1))
	settings := m.settings(t)
	home, north := m.loginOf(t, "pve"), m.loginOf(t, "north")
	past := "9090/api/v1/query?query=" + url.QueryEscape(`sum by (cluster) (count_over_time(pve_up[1h]))`) +
		"&time=" + fmt.Sprint(time.Now().Add(-30*time.Second).Unix())
	history := m.samples(t, past)
	if _, err := m.openPageWith(t, browserLogin{home.password, north.ca}, northPage); err == nil || m.teamGets.Load() > 0 {
		t.Fatal("before the upgrade, one password opens both pages, or the team has a message")
	}

	return func() {
		m.sh(t, `cmp /program /proc/"$(systemctl show -P MainPID quorate@north)"/exe`)
		if diff := cmp.Diff(settings, m.settings(t)) + cmp.Diff(history, m.samples(t, past)); diff != "" {
			t.Errorf("the upgrade has changed a setting, or the history:\n%s", diff)
		}
		beats := m.beats.Load()
		polling.Until(t, "a heartbeat, and the team's message", func() bool { return m.beats.Load() > beats && m.teamGets.Load() > 0 })

		const excuses = `id="excuses".*\n<div>.*`
		const lostNode = `(?s)<section id="history".*NodeDown.*pve3`
		m.awaitOnPageWith(t, home, homePage, "home: NOT HEALTHY", excuses+"91", lostNode)
		m.awaitOnPageWith(t, north, northPage, "north: NOT HEALTHY", excuses+"92", lostNode)
		shared := m.loginOf(t, "pve")
		m.awaitOnPageWith(t, shared, homePage, linkTo(northPage, "north:</b> NOT HEALTHY"))
		m.awaitOnPageWith(t, shared, northPage+"?node=pve3", linkTo(homePage, "home:</b> NOT HEALTHY"))
		if _, err := m.openPageWith(t, browserLogin{north.password, shared.ca}, homePage); !strings.Contains(fmt.Sprint(err), "401") {
			t.Errorf("the password of the second cluster gets at the first page: %v", err)
		}

		before := m.lastChanges(t)
		m.mustType(t, "quorate connect --name home")
		if again := m.mustType(t, "quorate connect"); strings.Count(again.text, "Nothing to change.") != 2 || m.lastChanges(t) != before {
			t.Error("a further run has changed something")
		}

		shared = m.changePassword(t, shared)
		m.loseTheFirstCluster(t, shared)
		for _, login := range []browserLogin{shared, north} {
			if page, err := m.openPageWith(t, login, northPage); err != nil || strings.Contains(page, homePage) {
				t.Errorf("after the removal of the first cluster, the second page does not open, or links to it: %v", err)
			}
		}
	}
}

// changePassword changes the password of the first cluster, and applies it with a run for the second.
func (m *usedMachine) changePassword(t *testing.T, old browserLogin) browserLogin {
	t.Helper()
	changed := browserLogin{"another password of my own", old.ca}
	m.do(t, nodes.WriteFile("/etc/quorate/pve/password", "0600", []byte(changed.password+"\n")))
	m.mustType(t, "quorate connect --name north") // fails unless Prometheus scrapes both exporters

	for _, page := range []string{homePage, northPage} {
		m.awaitOnPageWith(t, changed, page, "NOT HEALTHY")
		if _, err := m.openPageWith(t, old, page); !strings.Contains(fmt.Sprint(err), "401") {
			t.Errorf("the old password gets at %s: %v", page, err)
		}
	}
	return changed
}

// samples returns the answer to a query for each cluster.
func (m *usedMachine) samples(t *testing.T, portAndPath string) map[string]string {
	t.Helper()
	answer := m.getLocally(t, portAndPath)
	values := map[string]string{}
	for _, cluster := range []string{"home", "north"} {
		values[cluster] = firstGroup(t, answer, `"cluster":"`+cluster+`"},"value":\[([^]]*)`)
	}
	return values
}

// loseTheFirstCluster stops the second exporter, switches the first cluster off, and removes it.
func (m *usedMachine) loseTheFirstCluster(t *testing.T, login browserLogin) {
	t.Helper()
	m.sh(t, "systemctl stop quorate@north")
	m.awaitOnPageWith(t, login, homePage, linkTo(northPage, "north:</b> unknown, its exporter does not answer"))

	for node := 1; node <= 2; node++ {
		if err := m.cluster.SetNodeDown(node, true); err != nil {
			t.Fatal(err)
		}
	}
	if run := m.typeCommand(t, "quorate connect"); run.err == nil || !strings.Contains(run.text, "Up to date: north.") {
		t.Errorf("the run has not failed only for the cluster that is off: %v", run.err)
	}
	m.awaitOnPageWith(t, login, northPage, linkTo(homePage, "home:</b> unknown, its exporter cannot read it"))

	m.mustType(t, "quorate connect --remove --name home")
	m.until(t, "a scrape of only the second cluster, whose alert still fires",
		`promtool query instant http://localhost:9090 'up{cluster="north"} == 1 and on () ALERTS{cluster="north", alertname="NodeDown"} unless on () up{cluster="home"}' | grep -q '=> 1'`)
}
