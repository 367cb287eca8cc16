package statuspage

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
)

// fullView is the page of a sample that also has HA, networks, pools, backups and disks. Its two faults are the node and the link.
// changes replace or add metrics.
func (c sample) fullView(t *testing.T, now time.Time, changes ...string) view {
	t.Helper()
	metrics, known := c.full(now)
	v := viewOf(told(t, with(metrics, changes...)), now, known)
	v.Version = "git20260304120000.972.8cb55514"
	return v
}

// full returns the metrics of fullView, and what its pager reports.
func (c sample) full(now time.Time) (string, remembered) {
	var changes []string
	var b strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	b.WriteString(with(c.metrics(), `ceph_osd_up{ceph_daemon="osd.2"} 1`,
		`ceph_osd_stat_bytes{ceph_daemon="osd.2"} 4e12`, `ceph_osd_stat_bytes_used{ceph_daemon="osd.2"} 1.2e12`))
	add(`ceph_pool_metadata{pool_id="1",name="rbd",type="replicated",description="replica:3"} 1
quorate_ceph_pool_copies{pool_id="1"} 3
quorate_ceph_pool_min_copies{pool_id="1"} 2
ceph_pool_percent_used{pool_id="1"} 0.375
ceph_pool_stored{pool_id="1"} 3e12
ceph_pool_max_avail{pool_id="1"} 5e12
quorate_network_mtu_bytes{node="pve1",network="ceph-public"} 9000
quorate_disk_info{node="pve1",device="nvme0n1",model="SAMSUNG MZQL23T8HCLS-00A07",use="osd.0"} 1
quorate_disk_wear_ratio{device="nvme0n1"} 0.04
quorate_disk_temperature_celsius{device="nvme0n1"} 41
node_hwmon_temp_celsius{chip="coretemp",sensor="temp1"} 52`)
	for i, network := range []string{"corosync0", "corosync1", "ceph-public"} {
		add(`quorate_network_info{node="pve1",network=%q} 1`, network)
		add(`quorate_network_port_info{node="pve1",network=%q,device="eno%d"} 1`, network, i+1)
	}
	known := remembered{pager: &cluster.AlertState{}, failover: &pve.Failover{}, probes: map[cluster.Link]cluster.LinkProbes{}}
	for n := 2; n <= c.nodes; n++ {
		peer := fmt.Sprintf("pve%d", n)
		add(`quorate_ceph_network_peer_state{node="pve1",network="ceph-public",peer=%q} %d`, peer, bit(!c.isOff(n)))
		for i, number := range []string{"0", "1"} {
			known.probes[cluster.Link{Peer: peer, Number: number}] = cluster.LinkProbes{Sent: 60, RTT: time.Duration(120+90*i+10*(n%7)) * time.Microsecond}
		}
	}
	known.failover.Storages = map[string]pve.Storage{"rbd": {Type: "rbd"}}
	known.failover.Guests = map[int]pve.GuestNeeds{}
	known.failover.DisksOn = map[pve.GuestID][]string{}
	known.latest.Backup = map[string]float64{}
	known.latest.BackupFailed = map[string]float64{}
	known.latest.BackupOld = map[string]float64{}
	known.latest.BackupRecent = map[string]float64{}
	known.latest.GrowingPools = map[string]float64{}
	known.latest.PoolUsed = map[string]float64{"rbd": 0.375}
	known.latest.PoolFull = map[string]float64{}
	known.latest.Reboot = map[string]float64{}
	known.latest.NoBackupJob = map[string]float64{}
	known.latest.Full = map[string]float64{}
	known.latest.WithTrend = map[string]float64{"pve1//": 1}
	known.latest.Updates = map[string]float64{}
	for n := 1; n <= c.nodes; n++ {
		if !c.isOff(n) {
			known.latest.Updates[fmt.Sprintf("pve%d", n)] = 0
			known.latest.Reboot[fmt.Sprintf("pve%d", n)] = 0
		}
	}
	known.latest.Replication = map[string]history.Replication{"101-0": {Target: "pve1", Synced: float64(now.Unix() - 300)}}
	for i, m := range regexp.MustCompile(`pve_guest_info\{id="(.*?)".*node="(.*?)"`).FindAllStringSubmatch(b.String(), -1) {
		id, _ := pve.ParseGuestID(m[1])
		known.failover.DisksOn[id] = []string{"rbd"}
		known.latest.Backup[m[1]] = float64(now.Unix() - 9*3600 + int64(60*i))
		known.latest.BackupRecent[m[1]] = 1
		if i%11 < 7 {
			known.failover.Guests[id.VMID] = pve.GuestNeeds{}
			add(`pve_ha_requested_state{id=%[1]q,state="started"} 1
pve_ha_state{id=%[1]q,state="started"} 1
pve_ha_service_node_info{id=%[1]q,node=%[2]q} 1`, m[1], m[2])
		}
	}
	if c.faults {
		for _, check := range []string{"OSD_DOWN", "OSD_HOST_DOWN", "PG_DEGRADED"} {
			add(`ceph_health_detail{name=%q,severity="HEALTH_WARN"} 1`, check)
		}
		changes = append(changes, `quorate_ceph_host_needed{hostname="pve1"} 1`, `quorate_ceph_host_needed{hostname="pve2"} 1`)
		lost := fmt.Sprintf("pve%d", c.nodes)
		known.pager.Alerts = []cluster.Alert{
			{Code: cluster.NodeDown, Severity: cluster.Critical, Node: lost, Summary: "Node " + lost + " is down", Since: now.Add(-50 * time.Second), Firing: true},
			{Code: cluster.CorosyncLinkDown, Severity: cluster.Warning, Node: "pve2", Summary: "Corosync link 1 of node pve2 is down", Since: now.Add(-time.Hour), Firing: true},
		}
	}
	known.events = sampleEvents(now)
	known.charts = sampleCharts(now)
	return with(b.String(), changes...), known
}

// morning is full with a backup that is too old and one that has failed, a storage that fills up, and pending updates. With faults, HA has
// moved two guests of the lost node to pve1.
func (c sample) morning(now time.Time) (string, remembered) {
	metrics, known := c.full(now)
	for n := 1; n <= c.nodes; n++ {
		metrics += fmt.Sprintf(`pve_storage_info{id="storage/pve%[1]d/backups",node="pve%[1]d",storage="backups",plugintype="pbs",content="backup"} 1
pve_storage_shared{id="storage/pve%[1]d/backups"} 1
pve_up{id="storage/pve%[1]d/backups"} 1
pve_disk_usage_bytes{id="storage/pve%[1]d/backups"} 8.1e12
pve_disk_size_bytes{id="storage/pve%[1]d/backups"} 1e13
`, n)
		if !c.isOff(n) {
			known.latest.Updates[fmt.Sprintf("pve%d", n)] = float64(7 * (n - 1) % 35)
		}
	}
	known.latest.Reboot["pve2"] = 1
	known.latest.Full["/backups"] = 9 * 86400

	for vmid := 101; vmid < 100+c.guests; vmid += 35 {
		id := fmt.Sprintf("qemu/%d", vmid)
		known.latest.Backup[id] = float64(now.Unix() - 81*3600)
		known.latest.BackupOld[id] = 1
	}
	known.latest.Backup["qemu/103"] = float64(now.Unix() - 33*3600)
	known.latest.BackupFailed["qemu/103"] = 1

	for i, e := range known.events {
		if e.Kind != "migration" { // the loss of pve2 was 5 hours ago
			known.events[i].Start = e.Start.Add(17 * time.Hour)
			known.events[i].End = new(e.End.Add(17 * time.Hour))
		}
	}

	if c.faults {
		lost := fmt.Sprintf("pve%d", c.nodes)
		known.seen = []cluster.LastSeen{{VMID: 100, LostWith: lost}, {VMID: 100 + c.nodes, LostWith: lost}}
	}
	return metrics, known
}
