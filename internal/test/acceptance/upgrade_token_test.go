package acceptance

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The two VMs of pve1 and pve2 that crash: one before the upgrade, and one after it.
const (
	crashesBefore = 110
	crashesAfter  = 111
)

// TestLabUpgradeOfATokenLosesNoAlert sets up the last release by the steps of its manual, lets alerts fire, and upgrades it.
// With connect, the machine has two clusters, and settings of its user.
func TestLabUpgradeOfATokenLosesNoAlert(t *testing.T) {
	testkit.ReleaseOnly(t)
	released := checkOut(t, lastCommit)
	runIn(t, released, `go build -o quorate ./cmd/quorate; touch "$0"`)

	for _, tt := range []struct {
		name             string
		install, upgrade func(*connectSite, *testing.T)
		isUsed           bool
	}{
		{"by hand", (*connectSite).installByHand, (*connectSite).upgradeByHand, false},
		{"takeover", (*connectSite).installByHand, (*connectSite).takeOver, false},
		{"connect", (*connectSite).installWithConnect, (*connectSite).upgradeWithConnect, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newConnectSite(t, debian12)
			box := s.prepareRelease(t, released)
			tt.install(s, t)
			s.until(t, "the first scrape", `promtool query instant http://localhost:9090 'pve_up{id="qemu/110"}' | grep -q '=> 1'`)
			checkSettings := func() {}
			if tt.isUsed {
				used := s.addClusterAndSettings(t)
				s.causeAlerts(t, box)
				checkSettings = used.beforeUpgrade(t, box)
			} else {
				s.causeAlerts(t, box)
			}
			before := s.firingSince(t)

			s.mustType(t, "make install PROGRAM=/program")
			tt.upgrade(s, t)
			s.sh(t, `cmp /root/quorate/alerts/core.yaml /etc/prometheus/core.yaml; cmp /program /proc/"$(systemctl show -P MainPID quorate@pve)"/exe`)

			// This message takes longer than that about the end of an alert.
			s.cluster.KillGuest(crashesAfter)
			box.await(t, fmt.Sprintf("CRITICAL .*vm:%d.*", crashesAfter))

			after := s.firingSince(t)
			wantSameAlerts(t, withoutBackupFailed(t, before, after), after)
			box.wantNoEnd(t)
			checkSettings()
		})
	}
}

// prepareRelease copies a directory with the source and the program of a release to the machine. It returns the user's mailbox.
func (s *connectSite) prepareRelease(t *testing.T, source string) *mailbox {
	t.Helper()
	for node, vmid := range []int{crashesBefore, crashesAfter} {
		if err := s.cluster.AddVM(pvesim.Guest{VMID: vmid, Node: node + 1, Name: fmt.Sprint("web", node), OnBoot: true}); err != nil {
			t.Fatal(err)
		}
	}

	box := &mailbox{}
	mailserver.Server{Receive: box.receive}.StartOn(t, s.listen(t, otherAddress+":587"))
	outputOf(t, "cp", "-r", source, "/proc/"+s.leader+"/root/root/released")
	return box
}

// installWithConnect follows the README of the release.
func (s *connectSite) installWithConnect(t *testing.T) {
	t.Helper()
	address := "smtp://" + otherAddress + ":587/?from=monitor@example.com&to=admin@example.com&usestarttls=no"
	s.do(t, nodes.WriteFile("/root/notify", "0600", []byte(address+"\n")))
	s.sh(t, "make -C /root/released install PROGRAM=./quorate")
	s.mustType(t, "quorate connect pve1 --notify /root/notify")
}

// installByHand follows the guide of the release for a token.
func (s *connectSite) installByHand(t *testing.T) {
	t.Helper()
	s.cluster.AddUser("monitor@pve", "")
	if err := s.cluster.Grant("/", "monitor@pve", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	token, err := s.cluster.AddToken("monitor@pve", "quorate", false)
	if err != nil {
		t.Fatal(err)
	}

	// Alertmanager's gossip would need a private address and a default route.
	s.sh(t, `echo 'ARGS="--cluster.listen-address="' >/etc/default/prometheus-alertmanager
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold prometheus prometheus-alertmanager
make -C /root/released install PROGRAM=./quorate`)
	s.do(t,
		nodes.WriteFile("/etc/quorate/pve/ca.pem", "0640", s.cluster.CAPEM()),
		nodes.WriteFile("/etc/quorate/pve/token", "0600", []byte(token+"\n")))
	s.sh(t, `cd /root/released
systemctl enable --now quorate@pve

sed -i 's/^ARGS="/&--rules.alert.for-grace-period=0s/' /etc/default/prometheus
cp alerts/core.yaml /etc/prometheus/
sed -i 's/^rule_files:/& [core.yaml]/' /etc/prometheus/prometheus.yml
cat >>/etc/prometheus/prometheus.yml <<'end'
  - job_name: quorate
    scrape_interval: 15s
    static_configs:
      - {targets: ['localhost:9921'], labels: {cluster: home}}
end

cat examples/alertmanager.yml alerts/core-inhibit-rules.yml >/etc/prometheus/alertmanager.yml
sed -i 's/mail.example.com/`+otherAddress+`/; s/# require_tls/require_tls/' /etc/prometheus/alertmanager.yml
systemctl restart prometheus prometheus-alertmanager`)
}

// causeAlerts returns when a message has come for each of four faults. CephHealthError fires only with more than a minute of data, and
// ends at the first evaluation without them.
func (s *connectSite) causeAlerts(t *testing.T, box *mailbox) {
	t.Helper()
	s.cluster.KillGuest(crashesBefore)
	s.cluster.AddTask(1, "vzdump", "100", "root@pam", "job errors", time.Minute, time.Second,
		"INFO: Starting Backup of VM 100 (qemu)", "ERROR: Backup of VM 100 failed - no space left on device")
	if err := s.cluster.SetCephHealth("HEALTH_ERR", map[string]string{"OSD_SCRUB_ERRORS": "1 scrub errors"}); err != nil {
		t.Fatal(err)
	}
	if err := s.cluster.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}

	for _, subject := range []string{nodeDownTitle, ".*OSD_SCRUB_ERRORS.*", "(?i).*backup.*", fmt.Sprintf("CRITICAL .*vm:%d.*", crashesBefore)} {
		box.await(t, subject)
	}
}

// firingSince returns since when each firing alert of Prometheus is active, by its labels.
func (s *connectSite) firingSince(t *testing.T) map[string]time.Time {
	t.Helper()
	return firingSince(t, s.getLocally(t, "9090/api/v1/alerts"))
}

// firingSince reads an answer of Prometheus to /api/v1/alerts.
func firingSince(t *testing.T, answer string) map[string]time.Time {
	t.Helper()
	var list struct {
		Data struct {
			Alerts []struct {
				Labels   map[string]string
				State    string
				ActiveAt time.Time
			}
		}
	}
	if err := json.Unmarshal([]byte(answer), &list); err != nil {
		t.Fatal(err)
	}

	since := map[string]time.Time{}
	for _, a := range list.Data.Alerts {
		if a.State == "firing" {
			since[fmt.Sprint(a.Labels)] = a.ActiveAt.Truncate(time.Second) // a restart of Prometheus keeps only seconds
		}
	}
	t.Log("these alerts fire: ", since)
	return since
}

// wantSameAlerts fails the test unless each alert that has fired before still fires, and has not begun again.
func wantSameAlerts(t *testing.T, before, after map[string]time.Time) {
	t.Helper()
	for alert, since := range before {
		if !after[alert].Equal(since) {
			t.Errorf("%s was active since %s, and now since %s", alert, since, after[alert])
		}
	}
}

// withoutBackupFailed returns the alerts before the upgrade without BackupFailed, which has no guest among its labels in 0.15.0. As
// docs/upgrade.md says, it begins again with that guest.
func withoutBackupFailed(t *testing.T, before, after map[string]time.Time) map[string]time.Time {
	t.Helper()
	const backup = "map[alertname:BackupFailed cluster:home "
	isOfGuest := func(alert string) bool { return strings.HasPrefix(alert, backup+"id:qemu/100 ") }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(after)), isOfGuest) {
		t.Error("the failed backup of vm:100 is no longer reported")
	}

	others := maps.Clone(before)
	delete(others, backup+"node:pve1 severity:warning subject:backups]")
	return others
}

// upgradeByHand takes the steps of docs/upgrade.md after `make install`.
func (s *connectSite) upgradeByHand(t *testing.T) {
	t.Helper()
	s.sh(t, `systemctl restart 'quorate@*'`)

	runsForFiveMinutes := fmt.Sprint("quorate_core_metrics_version offset 5m == ", collector.CoreMetricsVersion)
	poll := testkit.Poll{Every: time.Second, Limit: 2 * patience}
	poll.Until(t, "five minutes with the new exporter", func() bool { return s.hasResult(t, runsForFiveMinutes) })
	s.sh(t, "cp /root/quorate/alerts/core.yaml /etc/prometheus/; systemctl reload prometheus")
}

func (s *connectSite) takeOver(t *testing.T) {
	t.Helper()
	s.mustType(t, "quorate connect pve1")
}

func (s *connectSite) upgradeWithConnect(t *testing.T) {
	t.Helper()
	s.mustType(t, "quorate connect")
}

// wantNoEnd fails the test for each mail that reports the end of an alert, other than that of the test message.
func (b *mailbox) wantNoEnd(t *testing.T) {
	t.Helper()
	b.mu.Lock()
	mails := slices.Clone(b.mails)
	b.mu.Unlock()

	for _, mail := range mails {
		subject, _, _ := strings.Cut(mail, "\n")
		t.Log(subject)
		if strings.Contains(mail, "No longer reported") && !strings.Contains(subject, "Test alert") {
			t.Errorf("an alert has ended:\n%s", mail)
		}
	}
}
