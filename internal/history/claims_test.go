package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// at is a change of a series.
func at(minute, value float64) [2]float64 { return [2]float64{minute, value} }

// newNight returns a night of a cluster whose first node always answers.
func newNight(t *testing.T) *night {
	testkit.Slow(t)
	n := &night{begin: time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)}
	n.add(`up{job="proxmox",instance="pve1:9921"}`, at(0, 1))
	n.add(`quorate:instance_node{instance="pve1:9921",node="pve1"}`, at(0, 1))
	return n
}

// guest adds a guest that is on a node. If to is not "", it gets that node at a minute.
func (n *night) guest(vmid int, name, node, to string, minute float64, up ...[2]float64) {
	info := fmt.Sprintf(`pve_guest_info{id="qemu/%d",name=%q,node=%%q}`, vmid, name)
	n.add(fmt.Sprintf(`pve_up{id="qemu/%d"}`, vmid), up...)
	if to == "" {
		n.add(fmt.Sprintf(info, node), at(0, 1))
		return
	}
	n.add(fmt.Sprintf(info, node), at(0, 1), at(minute, nan))
	n.add(fmt.Sprintf(info, to), at(minute, 1))
}

func (n *night) expect(t *testing.T, want string) {
	t.Helper()
	end := n.begin.Add(time.Hour)
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), n.begin, end)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	if err := Write(&got, events, n.begin, end); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff("Wednesday, 2026-03-04"+want, got.String()); d != "" {
		t.Error(d)
	}
}

func TestOnlyWhatRanAgainUnderHAWasRestarted(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve1"}`, at(0, 1))
	n.add(`quorate:node_up{node="pve3"}`, at(0, 1), at(10, 0), at(30, 1))
	// The node dies in maintenance mode. The rule drops that reason a moment later.
	n.add(`cluster_node_state:pve_ha_state:max{node="pve3",state="maintenance"}`, at(0, 0), at(8, 1), at(31, 0))
	n.add(`quorate:node_maintenance{node="pve3"}`, at(5, 1), at(5.25, nan))
	n.guest(100, "web", "pve3", "pve1", 12.5, at(0, 1), at(12.5, 0), at(12.75, 1))
	n.guest(103, "db", "pve3", "pve1", 12.5, at(0, 1), at(12.5, 0), at(20, 1))
	n.guest(200, "build", "pve3", "pve1", 14, at(0, 1), at(14, 0))
	n.guest(106, "old", "pve3", "pve1", 12.5, at(5, 0))
	for _, id := range []string{"qemu/100", "qemu/103"} {
		n.add(fmt.Sprintf(`pve_ha_state{id=%q,state="started"}`, id), at(0, 1))
	}
	// Another node has a dead OSD. Its alert is pending again after a restart of Prometheus.
	const alert = `ALERTS{alertname="CephOSDDown",severity="warning",subject="ceph",node="pve1",alertstate=%q}`
	n.add(fmt.Sprintf(alert, "firing"), at(11, 1), at(14, nan), at(20, 1), at(26, nan))
	n.add(fmt.Sprintf(alert, "pending"), at(15, 1), at(20, nan))
	n.add(`quorate_source_up{source="ceph"}`, at(0, 1), at(10, 0), at(10.25, 1))
	n.expect(t, `
02:08  23m 0s       pve3 was in maintenance mode
02:10  20m 0s       pve3 lost contact with the cluster
02:10  50m 0s …       guests still off: vm:200 (build) (not under HA)
02:10  2m 45s         guests off or unreachable: vm:100 (web) (under HA)
02:10  10m 0s         guests off: vm:103 (db) (under HA)
02:11  15m 0s       alert CephOSDDown for pve1
02:12               HA moved vm:103 (db) away from pve3, but the start failed or was late
02:12               HA restarted vm:100 (web) on pve1
02:20               vm:103 (db) ran again on pve1
`)
}

func TestNodesThatDoNotAnswerWithoutQuorumAndNormalWork(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve1"}`, at(0, 1))
	n.add(`quorate:cluster_quorate`, at(0, 1), at(5, 0), at(9, 1))
	n.add(`up{job="proxmox",instance="pve2:9921"}`, at(0, 1), at(5, 0), at(9, 1))
	n.add(`quorate:instance_node{instance="pve2:9921",node="pve2"}`, at(0, 1))
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.guest(104, "db", "pve2", "", 0, at(0, 1))
	// A node joins, and gets an OSD.
	n.add(`quorate:node_up{node="pve4"}`, at(15, 0), at(16, 1))
	n.add(`ceph_daemon:ceph_osd_up:max{ceph_daemon="osd.6"}`, at(17, 0), at(18, 1))
	// A link goes down five times, of which the scrapes see two.
	n.add(`quorate:link_down:share{node="pve2",link="1"}`, at(0, 0), at(25, 1), at(25.25, 0), at(26.5, 1), at(26.75, 0))
	n.add(`corosync_link_down_total{peer="pve2",link="1"}`, at(0, 3), at(25, 4), at(26, 6), at(27, 8))
	n.add(`qemu_vm_halted{vmid="104",status="io-error"}`, at(30, 1), at(33, 0))
	// The task that stops a guest for a shutdown is not scraped any more.
	n.add(`quorate_shutdown_timestamp_seconds{state="off"}`, at(40, float64(n.begin.Add(40*time.Minute).Unix())), at(45, nan))
	n.guest(100, "dns", "pve1", "", 0, at(0, 1), at(41, 0), at(49, 1))
	n.expect(t, `
02:05  4m 0s        no node that answered had quorum: pve1
02:05  4m 0s        pve2 did not answer
02:05  4m 0s          guests off or unreachable: vm:104 (db) (not under HA)
02:15  1m 0s        pve4 was added to the cluster, and was not online yet
02:25  1m 45s       corosync link 1 of pve2 went down 5 times
02:30  3m 0s        QEMU had stopped vm:104 (db) with the status io-error
02:40  10m 0s       the cluster was switched off by `+"`quorate shutdown`"+`, until all guests ran again
`)
}

func TestHistoryOfANodeWithoutACluster(t *testing.T) {
	n := newNight(t)
	n.guest(100, "dns", "pve1", "", 0, at(0, 1), at(20, 0), at(25, 1))
	n.expect(t, `
02:20  5m 0s        vm:100 (dns) on pve1 did not run, and no task had stopped it
`)
}

func TestGuestsOfTwoClustersWithTheSameIDDoNotMix(t *testing.T) {
	n := newNight(t)
	n.guest(100, "dns", "pve1", "", 0, at(0, 1), at(20, 0), at(25, 1))
	n.add(`up{cluster="other",job="proxmox",instance="b1:9921"}`, at(0, 1))
	n.add(`pve_up{cluster="other",id="qemu/100"}`, at(0, 1))
	n.add(`pve_guest_info{cluster="other",id="qemu/100",name="mail",node="b1"}`, at(0, 1))
	n.expect(t, `
02:20  5m 0s        vm:100 (dns) on pve1 did not run, and no task had stopped it
`)
}

func TestTheLostGuestsAreThoseThatTheExportersReport(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve3"}`, at(0, 1), at(10, 0), at(30, 1))
	n.guest(100, "web", "pve3", "", 0, at(0, 0), at(10, 1), at(15, 0), at(30, 1))
	n.add(`quorate:guest_of_absent_node{node="pve3",id="qemu/100",outcome="no-ha"}`, at(10, 1), at(30, nan))
	n.add(`cluster_node_state:pve_ha_state:max{node="pve3",state="fence"}`, at(11, 1), at(12, 0))
	n.add(`quorate:cluster_quorate`, at(0, 1), at(12, 0), at(30, 1))
	n.expect(t, `
02:10  20m 0s       pve3 lost contact with the cluster
02:10  20m 0s         guests off or unreachable: vm:100 (web) (not under HA)
02:11  1m 0s          HA waited to fence pve3 until quorum was lost
02:12  18m 0s       no node had quorum
`)
}

// Each loss of quorum resets the pager, so the series of its alert has no end mark.
func TestAlertsThatEndDuringARestartAreNotJoined(t *testing.T) {
	n := newNight(t)
	n.add(`ALERTS{alertname="ClusterQuorumLost",severity="critical",subject="quorum",alertstate="firing"}`, at(10, 1), at(11, nan), at(14, 1), at(15, nan))
	n.expect(t, `
02:10  1m 0s        alert ClusterQuorumLost
02:14  1m 0s        alert ClusterQuorumLost
`)
}

func TestGuestsOfANodeThatRanUntilItsResetWereNotOffAtOnce(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1))
	n.add(`quorate_boot_id{node="pve2"}`, at(0, 1000), at(11.25, 7))
	n.guest(104, "db", "pve2", "", 0, at(0, 1))
	n.expect(t, `
02:10  5m 0s        pve2 lost contact with the cluster
02:10  5m 0s          guests off or unreachable: vm:104 (db) (not under HA)
`)
}

func TestAGuestStaysOffAfterItsNodeIsBack(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(12, 1))
	// At first no request to the API works, and then only that for the guests.
	n.add(`quorate_source_up{source="pve"}`, at(0, 1), at(11, 0))
	n.add(`quorate_scrape_collector_success{collector="pve"}`, at(0, 1), at(11, 0), at(14, 1))
	n.guest(104, "db", "pve2", "", 0, at(0, 1), at(12, 0), at(20, 1))
	n.expect(t, `
02:10  2m 0s        pve2 lost contact with the cluster
02:10  10m 0s         guests off or unreachable: vm:104 (db) (not under HA)
`)
}

func TestARefusedKeyIsNoOutageOfCeph(t *testing.T) {
	n := newNight(t)
	n.add(`quorate_source_up{source="ceph"}`, at(0, 1), at(10, 0), at(30, 1))
	n.add(`quorate:ceph_no_login`, at(15, 1), at(30, nan))
	n.expect(t, `
02:10  5m 0s        Ceph did not answer
02:15  15m 0s       the exporters could not log in to Ceph
`)
}
