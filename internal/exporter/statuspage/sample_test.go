package statuspage

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
)

// A sample is a cluster with made-up values, seen from pve1. Guest number i has the VMID 100+i and is on node i%nodes+1.
type sample struct {
	nodes, guests int
	faults        bool // the last node is off; on pve2, link 1 and osd.2 are down
}

const gib = 1 << 30

func (c sample) isOff(node int) bool { return c.faults && node == c.nodes }

func bit(is bool) int {
	if is {
		return 1
	}
	return 0
}

func (c sample) metrics() string {
	var b strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	add(`pve_cluster_info{id="cluster/lab"} 1
pve_cluster_quorum 1
pve_vm_migrate_total{node="pve1"} 0
pve_ha_quorate 1
pve_ha_armed 1
pve_ha_manager_info{node="pve1"} 1
pve_not_backed_up_total{id="cluster/lab"} 0
quorate_source_up{source="ceph"} 1
corosync_expected_votes %d
corosync_quorum_votes %d
ceph_health_status %d
ceph_pg_total{pool_id="1"} 128
ceph_pg_active{pool_id="1"} 128
ceph_pg_clean{pool_id="1"} %d
ceph_pg_undersized{pool_id="1"} %d`, c.nodes, c.nodes/2+1, bit(c.faults), 128-40*bit(c.faults), 40*bit(c.faults))
	for n := 1; n <= c.nodes; n++ {
		up := bit(!c.isOff(n))
		add(`corosync_member_up{node="pve%[1]d"} %[2]d
corosync_member_votes{node="pve%[1]d"} 1
quorate_ceph_host_needed{hostname="pve%[1]d"} 0
pve_up{id="node/pve%[1]d"} %[2]d
pve_uptime_seconds{id="node/pve%[1]d"} %[3]d
pve_cpu_usage_ratio{id="node/pve%[1]d"} 0.%[4]d
pve_cpu_usage_limit{id="node/pve%[1]d"} 32
pve_memory_usage_bytes{id="node/pve%[1]d"} %[4]d.5e9
pve_memory_size_bytes{id="node/pve%[1]d"} 274877906944
pve_disk_usage_bytes{id="node/pve%[1]d"} 2e10
pve_disk_size_bytes{id="node/pve%[1]d"} 1e11
pve_storage_info{id="storage/pve%[1]d/rbd",node="pve%[1]d",storage="rbd",plugintype="rbd",content="images"} 1
pve_storage_shared{id="storage/pve%[1]d/rbd"} 1
pve_up{id="storage/pve%[1]d/rbd"} 1
pve_disk_usage_bytes{id="storage/pve%[1]d/rbd"} 3e12
pve_disk_size_bytes{id="storage/pve%[1]d/rbd"} 8e12`, n, up, 90000*n, 10+n*17%70)
		if n > 1 {
			add(`corosync_link_connected{peer="pve%d",link="0"} %d`, n, up)
			add(`corosync_link_connected{peer="pve%d",link="1"} %d`, n, up*bit(!c.faults || n != 2))
		}
		if n <= 3 {
			add(`ceph_mon_quorum_status{ceph_daemon="mon.pve%[1]d"} %[2]d
ceph_mon_metadata{ceph_daemon="mon.pve%[1]d",hostname="pve%[1]d"} 1`, n, up)
		}
		for osd := 2*n - 2; osd < 2*n; osd++ {
			runs := up * bit(!c.faults || osd != 2)
			add(`ceph_osd_up{ceph_daemon="osd.%[1]d"} %[2]d
ceph_osd_in{ceph_daemon="osd.%[1]d"} 1
ceph_osd_metadata{ceph_daemon="osd.%[1]d",hostname="pve%[3]d",device_class="nvme"} 1`, osd, runs, n)
			if runs == 1 {
				add(`ceph_osd_stat_bytes{ceph_daemon="osd.%[1]d"} 4e12
ceph_osd_stat_bytes_used{ceph_daemon="osd.%[1]d"} 1.%[1]de12`, osd)
			}
		}
	}
	names := []string{"gateway", "web", "db", "mail", "dns", "wiki", "ci-runner"}
	for i := range c.guests {
		id := fmt.Sprintf("qemu/%d", 100+i)
		if i%5 == 4 {
			id = fmt.Sprintf("lxc/%d", 100+i)
		}
		add(`pve_guest_info{id=%[1]q,name="%[2]s%[3]d",node="pve%[4]d",template="0",tags="prod"} 1
pve_up{id=%[1]q} %[5]d
pve_uptime_seconds{id=%[1]q} %[6]d
pve_cpu_usage_ratio{id=%[1]q} 0.%02[7]d
pve_cpu_usage_limit{id=%[1]q} 4
pve_memory_usage_bytes{id=%[1]q} %[8]d
pve_memory_size_bytes{id=%[1]q} %[9]d
pve_disk_size_bytes{id=%[1]q} %[10]d`, id, names[i%len(names)], i/len(names)+1, i%c.nodes+1, bit(i%11 != 10), 3000*(i+1), (i*37+5)%100, (i*7%12+1)*gib/4, 4*gib, 8*gib<<(i%5))
	}
	return b.String()
}

func (c sample) view(t *testing.T, now time.Time) view {
	t.Helper()
	known := remembered{pager: &cluster.AlertState{}, failover: &pve.Failover{}}
	if c.faults {
		known.pager.Alerts = []cluster.Alert{
			{Code: cluster.CephOSDDown, Severity: cluster.Warning, Node: "pve2", Daemon: "osd.2", Summary: "osd.2 on pve2 is down", Since: now.Add(-time.Hour), Firing: true, Silenced: true},
			{Code: cluster.NodeDown, Severity: cluster.Critical, Node: fmt.Sprintf("pve%d", c.nodes), Summary: "The cluster lost contact with this node", Since: now.Add(-4 * time.Minute), Firing: true},
		}
	}
	known.events = sampleEvents(now)
	known.charts = sampleCharts(now)
	return viewOf(told(t, c.metrics()), now, known)
}

// sampleEvents are the loss of a node with two effects, and then 20 migrations.
func sampleEvents(now time.Time) []history.Event {
	start := now.Add(-22 * time.Hour)
	end := start.Add(11 * time.Minute)
	events := []history.Event{
		{Start: start, End: &end, Kind: "node", Text: "pve2 lost contact with the cluster"},
		{Start: start, End: &end, Kind: "guest", Text: "guests off: 101 web1", Effect: true},
		{Start: start.Add(2 * time.Minute), End: &end, Kind: "alert", Text: "alert NodeDown", Severity: "critical", Effect: true},
	}
	for i := range 20 {
		text := fmt.Sprintf("%d moved from pve1 to pve2", 100+i)
		events = append(events, history.Event{Start: start.Add(time.Duration(i+1) * time.Hour), Kind: "migration", Text: text, Migrations: 1})
	}
	return events
}

// sampleCharts are those of a day with a gap, and with the outage of sampleEvents.
func sampleCharts(now time.Time) history.Charts {
	c := history.Charts{Period: history.Period{From: now.Add(-24 * time.Hour), To: now}, Step: 5 * time.Minute}
	for i, title := range []string{"CPU of the busiest node", "Memory of the fullest node", "I/O wait"} {
		values := make([]float64, 288)
		for x := range values {
			values[x] = 0.4 + (0.2*math.Sin(float64(x)/20)+0.05*math.Sin(float64(x)/3))/float64(1+3*i*i)
			if x/20 == 6 {
				values[x] = math.NaN()
			}
		}
		c.All = append(c.All, history.Chart{Title: title, Lines: []history.Line{{Name: title, Values: values}}})
	}

	loss := sampleEvents(now)[0]
	c.Marks = []history.Mark{{Period: history.Period{From: loss.Start, To: *loss.End}, Kind: history.OutageMark, Text: loss.Text}}
	return c
}
