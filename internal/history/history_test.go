package history

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

var nan = math.NaN()

// A night has series with a value each 15 s, from 02:00 to 03:00.
type night struct {
	begin time.Time
	text  strings.Builder
}

// add adds a series. Each change is a minute and the value from then on; NaN ends the series.
func (n *night) add(series string, changes ...[2]float64) {
	for at := 0; at < 60*4; at++ {
		value, known := 0.0, false
		for _, c := range changes {
			if float64(at)/4 >= c[0] {
				value, known = c[1], c[1] == c[1]
			}
		}
		if known {
			fmt.Fprintf(&n.text, "%s %g %d\n", series, value, n.begin.Add(time.Duration(at)*15*time.Second).Unix())
		}
	}
}

// serve starts Prometheus with the series, and returns its URL.
func (n *night) serve(t *testing.T, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "series")
	if err := os.WriteFile(file, []byte(n.text.String()+"# EOF\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("promtool", "tsdb", "create-blocks-from", "openmetrics", file, filepath.Join(dir, "data")).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return serveData(t, filepath.Join(dir, "data"), flags...)
}

// serveData starts Prometheus on a directory with its data, and returns its URL.
func serveData(t *testing.T, data string, flags ...string) string {
	t.Helper()
	config := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(config, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", testkit.Port(t))
	cmd := exec.Command("prometheus", "--config.file="+config, "--storage.tsdb.path="+data, "--storage.tsdb.retention.time=100y", "--web.listen-address="+address)
	cmd.Args = append(cmd.Args, flags...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	poll := testkit.Poll{Every: 50 * time.Millisecond, Limit: time.Minute}
	poll.Eventually(t, func() error {
		resp, err := http.Get("http://" + address + "/-/ready")
		if err != nil {
			return err
		}
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("Prometheus does not start: %s", resp.Status)
		}
		return nil
	})
	return "http://" + address
}

func eventsOf(ctx context.Context, p prom.Client, from, to time.Time) ([]Event, error) {
	report, err := Read(ctx, p, from, to)
	return report.Events, err
}

func TestEventsOfANight(t *testing.T) {
	testkit.Slow(t)
	from := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	n := night{begin: from}
	one, end := [2]float64{0, 1}, func(minute float64) [2]float64 { return [2]float64{minute, nan} }
	// Prometheus did not run from 02:50 to 02:55.
	n.add(`quorate_boot_id{cluster="home",node="pve3"}`, at(0, 1000), at(13.25, 7))
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, one, end(50), [2]float64{55, 1})
	n.add(`quorate:node_up{cluster="home",node="pve1"}`, one, end(50), [2]float64{55, 1})
	n.add(`quorate:instance_node{cluster="home",instance="pve1:9921",node="pve1"}`, one)
	// pve3 is lost from 02:13 to 02:24, with three guests. HA starts one of them on pve1.
	n.add(`quorate:node_up{cluster="home",node="pve3"}`, one, [2]float64{13, 0}, [2]float64{24, 1}, end(50), [2]float64{55, 1})
	n.add(`ceph_daemon:ceph_osd_up:max{cluster="home",ceph_daemon="osd.4",node="pve3"}`, one, [2]float64{13.5, 0}, [2]float64{25, 1})
	n.add(`ceph_daemon:ceph_osd_up:max{cluster="home",ceph_daemon="osd.5",node="pve3"}`, one, [2]float64{13.5, 0}, [2]float64{25, 1})
	guest := func(id, name string, nodes []string, changes ...[2]float64) {
		n.add(fmt.Sprintf(`pve_up{cluster="home",id=%q}`, id), changes...)
		for i, node := range nodes {
			span := [][2]float64{{0, 1}, end(15.5)}
			if i == 1 {
				span = [][2]float64{{15.5, 1}}
			}
			if len(nodes) == 1 {
				span = span[:1]
			}
			n.add(fmt.Sprintf(`pve_guest_info{cluster="home",id=%q,name=%q,node=%q}`, id, name, node), span...)
		}
	}
	guest("qemu/101", "web", []string{"pve3", "pve1"}, one, [2]float64{13, 0}, [2]float64{15.75, 1})
	n.add(`pve_ha_state{cluster="home",id="qemu/101",state="started"}`, one)
	guest("qemu/103", "mail", []string{"pve3"}, one, [2]float64{13, 0}, [2]float64{25, 1})
	guest("lxc/107", "wiki", []string{"pve3"}, one, [2]float64{13, 0}, [2]float64{25, 1})
	// Later, one guest is killed, one is stopped by a task, and one moves.
	guest("qemu/104", "db", []string{"pve1"}, one, [2]float64{30, 0}, [2]float64{33, 1})
	guest("qemu/105", "ci", []string{"pve1"}, one, [2]float64{30, 0}, [2]float64{33, 1})
	n.add(`quorate_guest_stop_timestamp_seconds{cluster="home",id="qemu/105"}`, [2]float64{30, float64(from.Add(30 * time.Minute).Unix())})
	guest("qemu/106", "dns", []string{"pve1", "pve2"}, one)
	// pve3 boots without quorum, and has the files from before the failover.
	n.add(`pve_guest_info{cluster="home",instance="pve3:9921",id="qemu/101",name="web",node="pve3"}`, [2]float64{22, 1}, end(24))
	n.add(`pve_up{cluster="home",instance="pve3:9921",id="cluster/home"}`, [2]float64{22, 0}, end(24))
	// A backup fails, and an alert is sent.
	n.add(`pve_task_failed_total{cluster="home",instance="pve1:9921",type="vzdump"}`, [2]float64{0, 2}, [2]float64{40, 3})
	n.add(`ALERTS{cluster="home",alertname="NodeDown",alertstate="firing",severity="critical",subject="quorum",node="pve3"}`, [2]float64{15, 1}, end(24))
	n.add(`quorate_pager_sent_timestamp_seconds{cluster="home",alertname="NodeDown",kind="ntfy"}`, [2]float64{15.25, float64(from.Add(15 * time.Minute).Unix())})
	// Two links fail. The first one works again before pve3 is lost.
	n.add(`quorate:link_down:share{cluster="home",node="pve1",link="1"}`, [2]float64{0, 0}, [2]float64{12, 1}, [2]float64{12.5, 0})
	n.add(`quorate:link_down:share{cluster="home",node="pve2",link="0"}`, [2]float64{0, 0}, [2]float64{45, 1}, [2]float64{48, 0})

	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), from, from.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	if err := Write(&got, events, from, from.Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	const want = `Wednesday, 2026-03-04
02:12  30s          corosync link 1 of pve1 was down
02:13  11m 0s       pve3 lost contact with the cluster
02:13  12m 0s         guests off: vm:103 (mail), ct:107 (wiki) (not under HA)
02:13  2m 45s         guests off: vm:101 (web) (under HA)
02:13  11m 30s        Ceph: osd.4, osd.5 on pve3 down
02:15  9m 0s          alert NodeDown for pve3, sent by ntfy
02:15               vm:106 (dns) moved from pve1 to pve2
02:15               HA restarted vm:101 (web) on pve1
02:30  3m 0s        vm:104 (db) on pve1 did not run, and no task had stopped it
02:40               a backup failed on pve1
02:45  3m 0s        corosync link 0 of pve2 was down
02:50  4m 30s       no data: Prometheus did not run, or had no targets
`
	for _, e := range events {
		if (e.Kind == "alert") != (e.Severity == "critical") {
			t.Errorf("%q has the severity %q", e.Text, e.Severity)
		}
	}
	if d := cmp.Diff(want, got.String()); d != "" {
		t.Error(d)
	}
}

// Prometheus may hold only a hundredth of the samples of these guests in memory.
func TestManyGuestsThatMovedNeedFewSamplesAtOnce(t *testing.T) {
	testkit.Slow(t)
	from := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	n := night{begin: from}
	one := [2]float64{0, 1}
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, one)
	n.add(`quorate:node_up{cluster="home",node="pve1"}`, one)
	const guests = 25
	for i := range guests {
		for _, instance := range []string{"pve1:9921", "pve2:9921", "pve3:9921"} {
			labels := fmt.Sprintf(`cluster="home",instance=%q,id="qemu/%d"`, instance, 100+i)
			moved := float64(10 + i) // also at the border between two blocks
			n.add("pve_up{"+labels+"}", one)
			n.add("pve_guest_info{"+labels+`,node="pve1"}`, one, [2]float64{moved, nan})
			n.add("pve_guest_info{"+labels+`,node="pve2"}`, [2]float64{moved, 1})
			for state := range 11 {
				n.add(fmt.Sprintf(`pve_ha_state{%s,state="state%d"}`, labels, state), [2]float64{0, 0})
			}
		}
	}
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t, "--query.max-samples=2500"), ""), from, from.Add(time.Hour))
	if err != nil || len(events) != 1 {
		t.Fatalf("%v, %+v", err, events)
	}
	e := events[0]
	if strings.Count(e.Text, ", ") != guests-1 || !e.Start.Equal(from.Add(10*time.Minute)) || !e.End.Equal(from.Add(34*time.Minute)) {
		t.Errorf("%v to %v: %s", e.Start, e.End, e.Text)
	}
}

// The period ends at several times, so that the borders between blocks are in different places.
func TestTimesOfGuestsAreExactInALongPeriod(t *testing.T) {
	testkit.Slow(t)
	begin := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	n := night{begin: begin}
	one := [2]float64{0, 1}
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, one)
	n.add(`quorate:node_up{cluster="home",node="pve1"}`, one)
	for _, id := range []string{"qemu/100", "qemu/101"} {
		n.add(fmt.Sprintf(`pve_guest_info{cluster="home",id=%q,node="pve1"}`, id), one)
	}
	n.add(`pve_up{cluster="home",id="qemu/100"}`, one, [2]float64{4, 0}, [2]float64{56, 1})
	// Tasks stop the other guest twice.
	n.add(`pve_up{cluster="home",id="qemu/101"}`, one, [2]float64{5, 0}, [2]float64{7, 1}, [2]float64{35, 0}, [2]float64{40, 1})
	stop := func(minute float64) [2]float64 { return [2]float64{minute + 0.5, float64(begin.Unix()) + 60*minute} }
	n.add(`quorate_guest_stop_timestamp_seconds{cluster="home",id="qemu/101"}`, stop(5), stop(35))
	url := n.serve(t)
	for _, end := range []time.Duration{60 * time.Minute, 63*time.Minute + 45*time.Second, 64 * time.Minute, 65 * time.Minute, 80 * time.Minute} {
		events, err := eventsOf(t.Context(), prom.Direct(url, ""), begin.Add(-3*time.Hour), begin.Add(end))
		events = slices.DeleteFunc(events, func(e Event) bool { return e.Kind != "guest" })
		if err != nil || len(events) != 1 || !events[0].Start.Equal(begin.Add(4*time.Minute)) || !events[0].End.Equal(begin.Add(56*time.Minute)) {
			t.Errorf("until %s: %v, %+v", end, err, events)
		}
	}
}

func TestShortEventInAWeek(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Now().Add(-72 * time.Hour).Truncate(time.Minute)}
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, [2]float64{0, 1})
	n.add(`quorate:node_up{cluster="home",node="pve3"}`, [2]float64{0, 1}, [2]float64{13, 0}, [2]float64{13.75, 1})
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), n.begin.Add(-96*time.Hour), n.begin.Add(72*time.Hour))
	lost := func(e Event) bool {
		return e.Kind == "node" && e.Start.Equal(n.begin.Add(13*time.Minute)) && e.End != nil && e.End.Sub(e.Start) == 45*time.Second
	}
	if err != nil || !slices.ContainsFunc(events, lost) {
		t.Errorf("%v, %+v", err, events)
	}
}

// The metric stops while everything is off, and continues until all guests run again.
func TestShutdownIsOneEvent(t *testing.T) {
	testkit.Slow(t)
	from := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	n := night{begin: from}
	start, on, off := float64(from.Add(10*time.Minute).Unix()), [2]float64{0, 1}, [2]float64{15, nan}
	n.add(`up{job="proxmox",cluster="home",instance="pve1:9921"}`, on, off, [2]float64{40, 1})
	n.add(`quorate:node_up{cluster="home",node="pve1"}`, on, off, [2]float64{40, 1})
	n.add(`quorate:node_up{cluster="home",node="pve2"}`, on, [2]float64{13, 0}, off, [2]float64{40, 0}, [2]float64{42, 1})
	n.add(`quorate_source_up{cluster="home",source="ceph"}`, on, [2]float64{13, 0}, off, [2]float64{40, 0}, [2]float64{43, 1})
	n.add(`quorate_shutdown_timestamp_seconds{cluster="home",state="off"}`, [2]float64{10.25, start}, off, [2]float64{40, start}, [2]float64{44, nan})
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), from, from.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	if err := Write(&got, events, from, from.Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(got.String(), "\n02:10  39m") || strings.Count(got.String(), "quorate shutdown") != 1 || len(events) != 1 {
		t.Error(got.String())
	}
}

// The power fails again at 02:42, before the start has ended.
func TestASecondShutdownDuringTheStartIsTheSameOutage(t *testing.T) {
	n := newNight(t)
	first, second := float64(n.begin.Add(10*time.Minute).Unix()), float64(n.begin.Add(42*time.Minute).Unix())
	n.add(`quorate:node_up{node="pve1"}`, at(0, 1))
	n.add(`quorate_shutdown_timestamp_seconds{state="off"}`,
		at(10, first), at(15, nan), at(40, first), at(42, second), at(44, nan), at(52, second), at(55, nan))
	n.expect(t, `
02:10  50m 0s       the cluster was switched off by `+"`quorate shutdown`"+`, until all guests ran again
`)
}

func TestPrometheusWithoutTheRules(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Now().Add(-2 * time.Hour).Truncate(time.Minute)}
	n.add(`up{job="proxmox",instance="pve1:9921"}`, [2]float64{0, 1})
	if _, err := Read(t.Context(), prom.Direct(n.serve(t), ""), n.begin, n.begin.Add(time.Hour)); err == nil || !strings.Contains(err.Error(), "quorate bundle write") {
		t.Error(err)
	}
}

func TestPrometheusWithoutScheme(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"status":"success","data":{"resultType":"matrix","result":[]}}`))
	}))
	defer s.Close()
	if _, err := Read(t.Context(), prom.Direct(s.Listener.Addr().String(), ""), time.Now().Add(-time.Hour), time.Now()); !errors.Is(err, errNoRules) {
		t.Error(err)
	}
	_, port, _ := net.SplitHostPort(s.Listener.Addr().String())
	if _, err := Read(t.Context(), prom.Direct(port, ""), time.Now().Add(-time.Hour), time.Now()); err == nil || !strings.Contains(err.Error(), "http://127.0.0.1:"+port) {
		t.Error(err)
	}
}

func TestLatestValuesOfAllNodes(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Now().Add(-55 * time.Minute).Truncate(time.Minute)}
	lastNight := float64(time.Now().Unix() - 7*3600)
	threeDaysAgo := lastNight - 3*86400
	for series, value := range map[string]float64{
		`up{job="proxmox",cluster="home",instance="pve2:9921"}`:                                    1,
		`quorate:node_up{cluster="home",node="pve2"}`:                                              1,
		`quorate:instance_node{cluster="home",instance="pve2:9921",node="pve2"}`:                   1,
		`node_hwmon_temp_celsius{cluster="home",instance="pve2:9921",chip="cpu",sensor="temp1"}`:   61,
		`node_hwmon_temp_celsius{cluster="home",instance="pve2:9921",chip="board",sensor="temp1"}`: 40,
		`quorate_guest_backup_failed{cluster="home",instance="pve2:9921",id="lxc/101"}`:            1,
		`pve_replication_info{instance="pve2:9921",id="101-0",target="node/pve1"}`:                 1,
		`pve_replication_last_sync_timestamp_seconds{instance="pve2:9921",id="101-0"}`:             3000,
		`pve_replication_last_sync_timestamp_seconds{instance="pve2:9921",id="101-0",replica="b"}`: 3000,
		`pve_replication_failed_syncs{instance="pve2:9921",id="101-0"}`:                            2,
		`quorate_reboot_pending{cluster="home",instance="pve2:9921"}`:                              1,
		`quorate_root_used_ratio{cluster="home",instance="pve2:9921",node="pve2"}`:                 0.93,
		`quorate_updates_pending{cluster="home",instance="pve2:9921"}`:                             12,
		`quorate:guest_backup_timestamp_seconds:max{cluster="home",id="lxc/101"}`:                  1000,
		`quorate:guest_backup_timestamp_seconds:max{cluster="other",id="lxc/101"}`:                 2000,
		`pve_replication_failed_syncs{cluster="other",instance="b1:9921",id="101-0"}`:              9,
		`quorate:guest_up{cluster="home",id="lxc/101"}`:                                            1,
		`quorate:guest_backup_jobs:max{cluster="home",id="lxc/101"}`:                               1,
		`quorate:guest_up{cluster="home",id="lxc/102"}`:                                            1,
		`quorate:guest_backup_timestamp_seconds:max{cluster="home",id="lxc/102"}`:                  threeDaysAgo,
		`pve_guest_info{cluster="home",id="lxc/104"}`:                                              1, // its node is lost
		`quorate:guest_backup_timestamp_seconds:max{cluster="home",id="lxc/104"}`:                  lastNight,
		`pve_guest_info{cluster="home",id="lxc/105"}`:                                              1, // so is this one's
		`quorate:guest_backup_timestamp_seconds:max{cluster="home",id="lxc/105"}`:                  threeDaysAgo,
		`pve_cluster_info{cluster="home",id="cluster/lab"}`:                                        1,
		`pve_cluster_info{cluster="other",id="cluster/other"}`:                                     1,
		`ALERTS{cluster="home",alertname="GuestBackupOld",alertstate="pending",id="lxc/102"}`:      1,
		`ALERTS{cluster="home",alertname="GuestNotBackedUp",alertstate="firing",id="lxc/103"}`:     1,
		`ALERTS{cluster="home",alertname="CephPoolGrowth",alertstate="pending",pool="vms"}`:        1,
		`pool:ceph_pool_percent_used:max{cluster="home",pool="vms"}`:                               0.7,
		`pool:ceph_pool_percent_used:max{cluster="home",pool="iso"}`:                               0.1,
		`quorate:storage_used:ratio{cluster="home",storage="nas"}`:                                 0.5,
		`quorate:storage_full:seconds{cluster="home",storage="nas"}`:                               5000,
		`quorate:storage_full:seconds{cluster="home",node="pve2",storage="local"}`:                 6000,
	} {
		n.add(series, [2]float64{0, value})
	}
	recent := Recent{Pager: prom.Direct(n.serve(t), ""), ClusterName: func(context.Context) string { return "lab" }}
	day, err := recent.Read(t.Context())
	want := Latest{
		BackupOld:      map[string]float64{"lxc/102": 1},
		BackupRecent:   map[string]float64{"lxc/102": 1, "lxc/104": 1},
		NoBackupJob:    map[string]float64{"lxc/103": 1},
		WithTrend:      map[string]float64{},
		GrowingPools:   map[string]float64{"vms": 1},
		GuestFull:      map[string]float64{},
		PoolUsed:       map[string]float64{"vms": 0.7, "iso": 0.1},
		PoolFull:       map[string]float64{},
		PoolsWithTrend: map[string]float64{},
		RootUse:        map[string]float64{"pve2": 0.93},
		Reboot:         map[string]float64{"pve2": 1},
		Temperature:    map[string]float64{"pve2": 61}, Updates: map[string]float64{"pve2": 12},
		Backup:       map[string]float64{"lxc/101": 1000, "lxc/102": threeDaysAgo, "lxc/104": lastNight, "lxc/105": threeDaysAgo},
		Full:         map[string]float64{"/nas": 5000, "pve2/local": 6000},
		BackupFailed: map[string]float64{"lxc/101": 1},
		Replication:  map[string]Replication{"101-0": {Target: "pve1", Synced: 3000, Failures: 2}},
	}
	if d := cmp.Diff(want, day.Latest); d != "" || err != nil {
		t.Error(err, d)
	}
}

// The first reader may close the page before the events are there. The next one must not get that error.
func TestRecentDoesNotEndWithItsFirstReader(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := Recent{Pager: prom.Direct("http://"+testkit.Address(t), "")}
	if _, err := r.Read(ctx); !errors.Is(err, ErrNoPrometheus) {
		t.Error(err)
	}
}
