package history

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// newCoreNight returns a night of a Prometheus with the core, whose exporter reads the API as the changes say.
func newCoreNight(t *testing.T, api ...[2]float64) *night {
	testkit.Slow(t)
	n := &night{begin: time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)}
	n.add(`quorate_source_up{job="quorate",source="pve"}`, api...)
	return n
}

// coreAlert adds an alert that is pending, fires and ends at three minutes. Further minutes are further times.
//
// Imported data has no marks for the end of a series, so each alert seems to last for a further minute.
func (n *night) coreAlert(name, labels string, minutes ...float64) {
	var pending, firing [][2]float64
	for ; len(minutes) > 0; minutes = minutes[3:] {
		pending = append(pending, at(minutes[0], 1), at(minutes[1], nan))
		firing = append(firing, at(minutes[1], 1), at(minutes[2], nan))
	}

	series := fmt.Sprintf(`ALERTS{alertname=%q,severity="warning",%s,alertstate=%%q}`, name, labels)
	n.add(fmt.Sprintf(series, "pending"), pending...)
	n.add(fmt.Sprintf(series, "firing"), firing...)
}

func TestWithTheCoreEachEpisodeOfAnAlertIsAnEvent(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.add(`pve_guest_info{job="quorate",id="qemu/103",name="db"}`, at(0, 1))
	n.coreAlert("NodeDown", `subject="quorum",node="pve3"`, 4, 5, 10, 20, 21, 25)
	n.coreAlert("HAFailoverFailed", `subject="ha",node="pve3",id="qemu/103"`, 8, 9, 12)
	n.coreAlert("CephOSDDown", `subject="ceph",node="pve1",ceph_daemon="osd.0"`, 26, 31, 35)
	n.coreAlert("CephOSDDown", `subject="ceph",node="pve1",ceph_daemon="osd.1"`, 26, 31, 35)
	n.coreAlert("CephHealthWarning", `subject="ceph",name="SLOW_OPS"`, 25, 40, 45)
	n.coreAlert("StorageNearFull", `subject="backups",storage="nas"`, 35, 50, 99)
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100",name="web"`, 50, 52, 52) // it is only pending
	n.coreAlert("OwnAlertOfTheUser", `subject="mail"`, 1, 2, 30)
	n.expect(t, `
02:05  6m 0s        alert NodeDown fired for pve3
02:09  4m 0s        alert HAFailoverFailed fired for vm:103 (db) from pve3
02:21  5m 0s        alert NodeDown fired for pve3
02:31  5m 0s        alert CephOSDDown fired for osd.0 on pve1, osd.1 on pve1
02:40  6m 0s        alert CephHealthWarning fired for SLOW_OPS
02:50  10m 0s …     alert StorageNearFull fired for nas
`)
}

// Prometheus is off from 02:10 to 02:20. No node answers from 02:30 to 02:40, and from 02:50 on.
func TestWithTheCoreMissingDataEndsNoAlert(t *testing.T) {
	n := newCoreNight(t, at(0, 1), at(10, nan), at(20, 1), at(30, 0), at(40, 1), at(50, 0))
	n.coreAlert("ClusterUnreachable", `subject="quorum"`, 30, 32, 40, 50, 52, 99)
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100",name="web"`, 2, 5, 10, 20.5, 23, 26)
	n.coreAlert("BackupFailed", `subject="backups",node="pve1"`, 6, 6, 10)
	n.coreAlert("CephPGsInactive", `subject="ceph"`, 27, 27, 32, 42, 42, 44)
	n.coreAlert("VMStoppedByError", `subject="migration",vmid="101"`, 47, 47, 52)
	const unseen = "; then data was missing, so its fault may have ended earlier"
	n.expect(t, `
02:05  22m 0s       alert GuestDown fired for vm:100 (web)
02:06  14m 0s       alert BackupFailed fired for pve1`+unseen+`
02:11  9m 0s        no data: Prometheus did not run, or had no targets
02:27  18m 0s       alert CephPGsInactive fired
02:32  9m 0s        alert ClusterUnreachable fired
02:47  13m 0s …     alert VMStoppedByError fired for vm:101; then data was missing, so its end is unknown
02:52  8m 0s …      alert ClusterUnreachable fired
`)
}

func TestAfterAChangeOfTheRulesTheAlertsOfTheCoreAreStillListed(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.add(`up{job="proxmox",instance="pve1:9921"}`, at(30, 1))
	n.add(`quorate:instance_node{instance="pve1:9921",node="pve1"}`, at(30, 1))
	n.add(`quorate:node_up{node="pve3"}`, at(30, 1), at(40, 0), at(45, 1))
	n.coreAlert("NodeDown", `subject="quorum",node="pve2"`, 4, 5, 10)
	n.expect(t, `
02:05  6m 0s        alert NodeDown fired for pve2
02:40  5m 0s        pve3 lost contact with the cluster
`)
}

func TestAQuietNightNeedsLoadedRules(t *testing.T) {
	const alert = `{"type":"alerting","name":"NodeDown","labels":{"subject":"quorum"}}`
	for rules, want := range map[string]error{
		"":                                      errNoRules,
		`{"type":"alerting","name":"NodeDown"}`: errNoRules, // of another exporter
		alert:                                   nil,
		alert + `,{"type":"recording","name":"quorate:instance_node"}`: errNoRules, // the full set has just started
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			data := `{"resultType":"matrix","result":[]}`
			if strings.HasSuffix(r.URL.Path, "/rules") {
				data = `{"groups":[{"rules":[` + rules + `]}]}`
			}
			fmt.Fprintf(w, `{"status":"success","data":%s}`, data)
		}))
		report, err := Read(t.Context(), prom.Direct(server.URL, ""), time.Now().Add(-time.Hour), time.Now())
		server.Close()

		if hasNote := strings.Contains(report.Note(), "its fault began earlier"); !errors.Is(err, want) || hasNote != (want == nil) {
			t.Errorf("with the rules %s: %v, and the note %q", rules, err, report.Note())
		}
	}
}

// alertsOfAMonth returns the times and texts of the alerts in 30 days that begin with the night. Such a period has steps of a minute.
func (n *night) alertsOfAMonth(t *testing.T) (texts []string) {
	t.Helper()
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), n.begin, n.begin.Add(30*24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range events {
		if e.Kind == "alert" {
			texts = append(texts, e.Time()+" "+e.Text)
		}
	}
	return texts
}

// Ceph has no manager from 02:05 on. Only the alert about its placement groups needs one.
func TestWithTheCoreAnAlertThatBeginsWithoutASourceAlsoEndsWithoutIt(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.add(`quorate_source_up{job="quorate",source="ceph_mgr"}`, at(0, 1), at(5, 0))
	n.coreAlert("CephPGsInactive", `subject="ceph"`, 2, 2, 7)
	n.coreAlert("CephOSDDown", `subject="ceph",node="pve1",ceph_daemon="osd.0"`, 10, 15, 20, 40, 45, 50)
	n.expect(t, `
02:02  58m 0s …     alert CephPGsInactive fired; then data was missing, so its end is unknown
02:15  6m 0s        alert CephOSDDown fired for osd.0 on pve1
02:45  6m 0s        alert CephOSDDown fired for osd.0 on pve1
`)
}

// The API is silent from 02:05 on. Prometheus is off for three minutes, and its rule then finds the guest in the older data.
func TestWithTheCoreAnAlertThatIsBackAfterARestartStillLacksItsSource(t *testing.T) {
	n := newCoreNight(t, at(0, 1), at(5, 0), at(15, nan), at(18, 0))
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100",name="web"`, 1, 3, 15, 18, 20, 40)
	n.expect(t, `
02:03  57m 0s …     alert GuestDown fired for vm:100 (web); then data was missing, so its end is unknown
02:16  2m 0s        no data: Prometheus did not run, or had no targets
`)
}

// The last scrape before Prometheus stops is later than the last evaluation, and a step lies between the two.
func TestWithTheCoreARestartEndsNoAlertInALongPeriod(t *testing.T) {
	n := newCoreNight(t, at(0, 1), at(10.25, nan), at(20, 1))
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100",name="web"`, 2, 5, 10, 20.5, 23, 30)
	if d := cmp.Diff([]string{"02:05 alert GuestDown fired for vm:100 (web)"}, n.alertsOfAMonth(t)); d != "" {
		t.Error(d)
	}
}

func TestWithTheCoreAnAlertOfTheUserHidesNoTimeWithoutData(t *testing.T) {
	n := newCoreNight(t, at(30, 1))
	n.coreAlert("CertificateOfTheShop", `subject="CN=shop"`, 0, 0, 99)
	n.coreAlert("NodeDown", `subject="quorum",node="pve3"`, 40, 41, 45)
	n.expect(t, `
02:00  30m 0s       no data: Prometheus did not run yet, or has deleted its data
02:41  5m 0s        alert NodeDown fired for pve3
`)
}

func TestWithTheCoreThePrefixOfTheMetricsCanChange(t *testing.T) {
	n := newCoreNight(t, at(0, 1), at(30, nan))
	n.add(`lab_quorate_source_up{job="quorate",source="pve"}`, at(30, 1))
	n.coreAlert("NodeDown", `subject="quorum",node="pve3"`, 40, 41, 45)
	n.expect(t, `
02:41  5m 0s        alert NodeDown fired for pve3
`)
}

// No node of the cluster "home" answers from 02:10 to 02:40.
func TestWithTheCoreEachClusterHasItsOwnAlertsAndNamesStayText(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.coreAlert("ClusterUnreachable", `cluster="home",subject="quorum"`, 10, 12, 40)
	for _, name := range []string{"home", "work"} {
		n.coreAlert("GuestDown", `cluster="`+name+`",subject="guests",id="qemu/100",name="<b>\n`+"\x1b"+`[2J"`, 2, 5, 15, 41, 43, 45)
	}
	n.expect(t, `
02:05  41m 0s       home: alert GuestDown fired for vm:100 (<b> \x1b[2J)
02:05  11m 0s       work: alert GuestDown fired for vm:100 (<b> \x1b[2J)
02:12  29m 0s       home: alert ClusterUnreachable fired
02:43  3m 0s        work: alert GuestDown fired for vm:100 (<b> \x1b[2J)
`)
}
