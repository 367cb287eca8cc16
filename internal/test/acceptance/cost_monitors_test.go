package acceptance

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// monitorWrites measures what three exporters add to the disk writes of a Ceph monitor.
func (b *bench) monitorWrites(t *testing.T) {
	l := lab.New(t, lab.Options{Nodes: 3, Ceph: true, NoQueue: true})
	disablePrometheusModule(t, l)
	useDefaultCephIntervals(t, l)
	startCephClients(t, l)
	last := startCephExporters(t, l, b.releases.last)
	now := startCephExporters(t, l, b.releases.now)

	span := 3 * time.Minute // whole minutes, because some commands are sent once a minute
	if b.quick {
		span = time.Minute
	}
	measure := func(all []*exporter, servers int) monitorCounters {
		scrapeCephEvenly(t, all, servers, 2*scrapeInterval) // an exporter reads on the clock only while it is scraped
		defer time.Sleep(2 * scrapeInterval)                // and so it stops before the next measurement
		return dailyMonitorWrites(t, l, func() { scrapeCephEvenly(t, all, servers, span) })
	}

	// An exporter sends no command while it is not scraped. Its first minute, in which it would send more, passes here.
	base := dailyMonitorWrites(t, l, func() { time.Sleep(span) })
	if base.auditLines > 0 || base.diskBytes == 0 {
		t.Fatalf("without scrapes, expected disk writes and no commands of exporters, got %+v", base)
	}
	version := askCephDaemon[struct{ Version string }](t, monitorSocket(l, 1), cephRequest{Prefix: "version"}).Version
	printMonitorWrites("a monitor of Ceph "+version+", no scrapes", base, base)

	compare := func(what string, last, now monitorCounters) {
		printMonitorWrites(what, last, now)
		added := func(c monitorCounters) float64 { return 100 * (c.diskBytes/base.diskBytes - 1) }
		costRow{"  added disk writes", "%.0f %%", added(last), added(now)}.printAtMost(10)
	}
	compare("with three pagers", measure(last, 3), measure(now, 3))
	compare("with one Prometheus", measure(last, 1), measure(now, 1))

	keepManagerLogLocal(t, l)
	notMeasured := monitorCounters{math.NaN(), math.NaN(), math.NaN(), math.NaN()}
	compare("three pagers, clog_to_monitors off for mgr", notMeasured, measure(now, 3))
	requireClusterLog(t, l)
}

// monitorCounters say how much one monitor has written.
type monitorCounters struct {
	diskBytes   float64 // its database and its logs, as the kernel counts them
	commits     float64 // of Paxos
	commitBytes float64
	auditLines  float64 // about the commands of exporters
}

func printMonitorWrites(what string, last, now monitorCounters) {
	costRow{what, "%.0f MB/day", last.diskBytes / 1e6, now.diskBytes / 1e6}.print()
	costRow{"  Paxos commits a day", "%.0f", last.commits, now.commits}.print()
	costRow{"  their size", "%.0f MB/day", last.commitBytes / 1e6, now.commitBytes / 1e6}.print()
	costRow{"  audit entries of exporters a day", "%.0f", last.auditLines, now.auditLines}.print()
}

// dailyMonitorWrites returns what a monitor writes while work runs, scaled to a day.
func dailyMonitorWrites(t *testing.T, l *lab.Lab, work func()) monitorCounters {
	before := readMonitorCounters(t, l)
	began := time.Now()
	work()
	after := readMonitorCounters(t, l)

	days := time.Since(began).Hours() / 24
	return monitorCounters{
		diskBytes:   (after.diskBytes - before.diskBytes) / days,
		commits:     (after.commits - before.commits) / days,
		commitBytes: (after.commitBytes - before.commitBytes) / days,
		auditLines:  (after.auditLines - before.auditLines) / days,
	}
}

// readMonitorCounters returns the mean of the monitors.
func readMonitorCounters(t *testing.T, l *lab.Lab) (c monitorCounters) {
	type perfDump struct {
		Paxos struct {
			Commit float64
			Bytes  struct{ Sum float64 } `json:"commit_bytes"`
		}
	}
	// The first monitor is the leader, and each monitor stores each of its commits.
	paxos := askCephDaemon[perfDump](t, monitorSocket(l, 1), cephRequest{Prefix: "perf dump"}).Paxos
	c.commits = paxos.Commit
	c.commitBytes = paxos.Bytes.Sum

	for _, node := range l.Nodes() {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", l.Pid(node, "mon."+lab.NodeName(node))))
		if err != nil {
			t.Fatal(err)
		}
		var written float64
		_, rest, _ := strings.Cut(string(text), "\nwrite_bytes:")
		if _, err := fmt.Sscan(rest, &written); err != nil {
			t.Fatalf("no write_bytes in %q: %v", text, err)
		}
		c.diskBytes += written / float64(len(l.Nodes()))
	}

	lines, _ := auditLog(t, l)
	c.auditLines = float64(lines)
	return c
}

// disablePrometheusModule turns off Ceph's own exporter, which makes audit entries too. It returns when both managers have restarted.
func disablePrometheusModule(t *testing.T, l *lab.Lab) {
	// A manager gets a new ID at each start.
	managerIDs := func() []int {
		var m struct {
			Available bool
			Active    int `json:"active_gid"`
			Standbys  []struct{ GID int }
		}
		text, err := l.AskCeph(t.Context(), "mgr dump")
		if err != nil || json.Unmarshal(text, &m) != nil || !m.Available || len(m.Standbys) != 1 {
			return nil
		}
		return []int{m.Active, m.Standbys[0].GID}
	}
	awaitManagers := func(old []int) (ids []int) {
		areNew := func() bool {
			ids = managerIDs()
			return ids != nil && !slices.Contains(old, ids[0]) && !slices.Contains(old, ids[1])
		}
		if !(testkit.Poll{Every: time.Second, Limit: 3 * time.Minute}).Wait(areNew) {
			t.Fatalf("expected two managers with other IDs than %v, got %v", old, ids)
		}
		return ids
	}

	old := awaitManagers(nil)
	if _, err := l.AskCeph(t.Context(), "mgr module disable prometheus"); err != nil {
		t.Fatal(err)
	}
	awaitManagers(old)
}

// useDefaultCephIntervals undoes the short intervals of the lab, with which a monitor commits more often than a real one.
func useDefaultCephIntervals(t *testing.T, l *lab.Lab) {
	settings := map[string]string{
		"paxos_propose_interval":  "1",
		"mon_lease":               "5",
		"mon_tick_interval":       "5",
		"mon_mgr_beacon_grace":    "30",
		"mon_mgr_digest_period":   "5",
		"mgr_tick_period":         "2",
		"mgr_stats_period":        "5",
		"osd_heartbeat_grace":     "20",
		"osd_mon_report_interval": "5",
		// This is not the default. A compaction comes only every few minutes, so it would distort one of the measurements.
		"mon_compact_on_trim": "false",
	}
	sockets, err := filepath.Glob(filepath.Join(l.Dir(), "*", "ceph", "*.asok"))
	if err != nil || len(sockets) == 0 {
		t.Fatalf("found no admin sockets in %s: %v", l.Dir(), err)
	}

	for _, socket := range sockets {
		for name, value := range settings {
			request := cephRequest{Prefix: "config set", Option: name, Values: []string{value}}
			if askCephDaemon[struct{ Success *string }](t, socket, request).Success == nil {
				t.Fatalf("%s: cannot set %s", socket, name)
			}
		}
	}
}

// keepManagerLogLocal applies the setting from the manual's chapter on the exporter. The option cannot select only the audit
// channel: a value that names a channel turns all of them off (get_value_via_strmap).
func keepManagerLogLocal(t *testing.T, l *lab.Lab) {
	if _, err := l.AskCeph(t.Context(), "config set mgr clog_to_monitors false"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(auditDelay)
}

// requireClusterLog checks that a new health check still appears in the cluster log.
func requireClusterLog(t *testing.T, l *lab.Lab) {
	if _, err := l.AskCeph(t.Context(), "osd set noout"); err != nil {
		t.Fatal(err)
	}
	isLogged := func() bool {
		entries, err := l.AskCeph(t.Context(), "log last")
		return err == nil && strings.Contains(string(entries), "OSDMAP_FLAGS")
	}
	if !(testkit.Poll{Every: time.Second, Limit: time.Minute}).Wait(isLogged) {
		t.Error("the setting has also turned off the cluster log")
	}
}

// auditDelay is more than the time from a command until the monitors have stored its audit entries.
const auditDelay = 5 * time.Second

func startCephClients(t *testing.T, l *lab.Lab) {
	script, err := os.ReadFile("testdata/ceph_client.py")
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range l.Nodes() {
		argv := []string{"/usr/bin/python3", "-c", string(script), l.CephConf(), fmt.Sprint(node)}
		if err := l.StartDaemon(t.Context(), lab.Daemon{Node: node, Name: "ceph-client", Argv: argv}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if !l.Running(node, "ceph-client") {
				t.Errorf("the Ceph client of node %d has ended during the measurement", node)
			}
		})
	}
}

func healthyCephSeries() seriesSums {
	return seriesSums{"ceph_mon_quorum_status{": 3, "ceph_osd_up{": 6, "ceph_pg_clean{": 40}
}

func startCephExporters(t *testing.T, l *lab.Lab, r release) (all []*exporter) {
	args := append(l.ExporterArgs(), "--no-collector.network") // that collector reads Ceph by itself while there are no scrapes
	for _, node := range l.Nodes() {
		x := r.startOn(t, l, node, "exporter", args...)
		x.awaitScrape(t, "/ceph", healthyCephSeries())
		all = append(all, x)
	}
	time.Sleep(auditDelay)
	return all
}

// scrapeCephEvenly scrapes like a number of Prometheus servers, which spread their targets over the scrape interval.
func scrapeCephEvenly(t *testing.T, all []*exporter, servers int, span time.Duration) {
	pause := scrapeInterval / time.Duration(servers*len(all))
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for i := range int(span / pause) {
		all[i%len(all)].mustScrape(t, "/ceph", healthyCephSeries())
		<-tick.C
	}
}

func monitorSocket(l *lab.Lab, node int) string {
	return filepath.Join(l.NodeDir(node), "ceph", "mon."+lab.NodeName(node)+".asok")
}

// A cephRequest is a command for the admin socket of a Ceph daemon.
type cephRequest struct {
	Prefix string   `json:"prefix"`
	Option string   `json:"var,omitempty"`
	Values []string `json:"val,omitempty"`
}

// askCephDaemon uses an admin socket, because the lab's ways to ask Ceph make audit entries themselves.
func askCephDaemon[T any](t *testing.T, socket string, request cephRequest) (answer T) {
	check := func(err error) {
		if err != nil {
			t.Fatalf("%s: %+v: %v", socket, request, err)
		}
	}
	conn, err := net.DialTimeout("unix", socket, time.Minute)
	check(err)
	defer conn.Close()
	check(conn.SetDeadline(time.Now().Add(time.Minute)))

	check(json.NewEncoder(conn).Encode(request))
	_, err = io.CopyN(io.Discard, conn, 4) // the length of the answer
	check(err)
	check(json.NewDecoder(conn).Decode(&answer))
	return answer
}
