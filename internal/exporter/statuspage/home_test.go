package statuspage

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }

// told reads metrics as a scrape has them.
func told(t *testing.T, text string) collector.MetricSet {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return collector.NewMetricSet(slices.Collect(maps.Values(families)))
}

const healthy = `
pve_cluster_info{id="cluster/lab",nodes="3",quorate="1",version="3"} 1
pve_cluster_quorum 1
corosync_expected_votes 3
corosync_quorum_votes 2
corosync_member_up{node="pve1",node_id="1"} 1
corosync_member_up{node="pve2",node_id="2"} 1
corosync_member_up{node="pve3",node_id="3"} 1
corosync_member_votes{node="pve1",node_id="1"} 1
corosync_member_votes{node="pve2",node_id="2"} 1
corosync_member_votes{node="pve3",node_id="3"} 1
corosync_link_connected{peer="pve2",link="0"} 1
corosync_link_connected{peer="pve3",link="0"} 1
quorate_source_up{source="ceph"} 1
quorate_source_up{source="corosync"} 1
quorate_source_up{source="pmxcfs"} 1
quorate_scrape_collector_success{collector="ha"} 1
ceph_health_status 0
ceph_mon_quorum_status{ceph_daemon="mon.pve1"} 1
ceph_mon_quorum_status{ceph_daemon="mon.pve2"} 1
ceph_mon_quorum_status{ceph_daemon="mon.pve3"} 1
ceph_mon_metadata{ceph_daemon="mon.pve1",hostname="pve1"} 1
ceph_mon_metadata{ceph_daemon="mon.pve2",hostname="pve2"} 1
ceph_mon_metadata{ceph_daemon="mon.pve3",hostname="pve3"} 1
ceph_pg_total{pool_id="1"} 32
ceph_pg_active{pool_id="1"} 32
ceph_pg_clean{pool_id="1"} 32
pve_up{id="cluster/lab"} 1
pve_up{id="node/pve1"} 1
pve_up{id="node/pve2"} 1
pve_up{id="node/pve3"} 1
pve_memory_usage_bytes{id="node/pve1"} 0
pve_memory_usage_bytes{id="node/pve2"} 0
pve_memory_usage_bytes{id="node/pve3"} 0
pve_ha_quorate 1
pve_ha_armed 1
pve_ha_requested_state{id="qemu/100",state="started"} 1
pve_ha_state{id="qemu/100",state="started"} 1
pve_ha_service_node_info{id="qemu/100",node="pve3"} 1
pve_vm_migrate_total{node="pve1"} 0
pve_not_backed_up_total{id="cluster/lab"} 1
pve_not_backed_up_info{id="qemu/900"} 1
pve_guest_info{id="qemu/900",name="base",node="pve1",template="1"} 1
`

// with replaces samples by name and labels, or adds them.
func with(text string, samples ...string) string {
	for _, s := range samples {
		series := s[:strings.LastIndex(s, " ")]
		text = regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(series)+` .*$\n`).ReplaceAllString(text, "") + s + "\n"
	}
	return text
}

func TestThePageSaysWhatIsWrongFirst(t *testing.T) {
	withGuest := with(healthy, `pve_guest_info{id="qemu/100",name="db",node="pve3",template="0"} 1`, `pve_up{id="qemu/100"} 1`,
		`pve_memory_size_bytes{id="qemu/100"} 1e9`, `pve_memory_size_bytes{id="node/pve1"} 2.5e10`,
		`pve_memory_size_bytes{id="node/pve2"} 2.5e10`, `pve_memory_size_bytes{id="node/pve3"} 2.5e10`)
	needsNothing := &pve.Failover{FailoverConfig: pve.FailoverConfig{Guests: map[int]pve.GuestNeeds{100: {}}}}
	for name, c := range map[string]struct {
		text     string
		failover *pve.Failover
		problems []string
		unknown  []string
		parts    map[string]string // what some of the parts say
	}{
		"all is well": {text: withGuest, failover: needsNothing, parts: map[string]string{
			"Quorum": "yes, 3 of 3 votes; 2 are needed", "Node loss": "the cluster survives the loss of any one node"}},
		"an HA guest is not listed": {text: healthy, failover: needsNothing, parts: map[string]string{
			"Node loss": "unknown: the configuration of vm:100 was not read"}},
		"a node is down": {
			text: with(healthy, `corosync_member_up{node="pve3",node_id="3"} 0`, `corosync_link_connected{peer="pve3",link="0"} 0`,
				`ceph_mon_quorum_status{ceph_daemon="mon.pve3"} 0`),
			problems: []string{
				"pve3 is offline",
				"1 HA guest is probably off: vm:100; HA restarts it when the node is fenced, usually 2 to 3 minutes after its loss",
				"Ceph monitor mon.pve3 is not in quorum",
				"the cluster does not survive the loss of pve1 or pve2",
			},
			parts: map[string]string{"Nodes": "2 of 3 online", "Node loss": "the cluster does NOT survive the loss of pve1 or pve2"},
		},
		"a guest is too large for the other nodes": {
			text: with(healthy, `pve_guest_info{id="qemu/100",name="db",node="pve3",template="0"} 1`, `pve_up{id="qemu/100"} 1`, `pve_memory_size_bytes{id="qemu/100"} 3.4e10`,
				`pve_memory_size_bytes{id="node/pve1"} 2.5e10`, `pve_memory_size_bytes{id="node/pve2"} 2.5e10`, `pve_memory_size_bytes{id="node/pve3"} 5e10`),
			parts: map[string]string{"Node loss": "the cluster does NOT survive the loss of pve3"},
		},
		"a node is in maintenance": {
			text:     with(withGuest, `pve_ha_state{id="node/pve2",state="maintenance"} 1`),
			failover: needsNothing,
			problems: []string{"pve2 is in maintenance mode"},
			parts:    map[string]string{"Node loss": "the cluster survives the loss of any one node"},
		},
		"no quorum": {
			text:     with(healthy, `pve_cluster_quorum 0`, `corosync_member_up{node="pve2",node_id="2"} 0`, `corosync_member_up{node="pve3",node_id="3"} 0`, `pve_ha_quorate 0`),
			problems: []string{"pve1 has no quorum: " + withoutQuorum + oneMoreVote, "pve2 is not reached, but it answers on another network", "pve3 is not reached, but it answers on another network"},
			parts:    map[string]string{"Quorum": "NO, 1 of 3 votes; 2 are needed", "Nodes": "unknown", "Guests": "unknown", "HA": "unknown"},
		},
		"Ceph does not answer": {
			text:     regexp.MustCompile(`(?m)^ceph_.*\n`).ReplaceAllString(with(healthy, `quorate_source_up{source="ceph"} 0`, `quorate_source_up{source="ceph_mgr"} 0`), ""),
			problems: []string{"Ceph does not answer: too few of its monitors run, or they cannot be reached", "the cluster does not survive the loss of pve1, pve2 or pve3"},
			parts:    map[string]string{"Ceph": "does not answer"},
		},
		"Ceph warns": {
			text:     with(healthy, `ceph_health_status 1`, `ceph_health_detail{name="OSD_DOWN",severity="HEALTH_WARN"} 1`, `ceph_health_detail{name="PG_DEGRADED",severity="HEALTH_WARN"} 0`),
			problems: []string{"Ceph reports OSD_DOWN: an OSD is down"},
		},
		"placement groups are inactive": {
			text:     with(healthy, `ceph_pg_active{pool_id="1"} 10`, `ceph_pg_clean{pool_id="1"} 10`, `ceph_pg_peering{pool_id="1"} 2`),
			problems: []string{"guests cannot read or write: 20 of 32 placement groups in Ceph are inactive"},
		},
		"an OSD restarts": {
			text:    with(healthy, `ceph_pg_stale{pool_id="1"} 4`),
			unknown: []string{"the state of 4 of 32 placement groups in Ceph"},
		},
		"data moves":       {text: with(healthy, `ceph_pg_clean{pool_id="1"} 10`, `ceph_pg_backfilling{pool_id="1"} 22`)},
		"nothing is known": {unknown: []string{"quorum: corosync cannot be read on this node"}, parts: map[string]string{"Quorum": "unknown"}},
	} {
		t.Run(name, func(t *testing.T) {
			v := viewOf(told(t, c.text), time.Now(), remembered{failover: c.failover})
			if problems, unknown := cluster.Sentences(v.Problems); !slices.Equal(problems, c.problems) || !slices.Equal(unknown, c.unknown) {
				t.Errorf("problems %q, unknown %q", problems, unknown)
			}
			for title, want := range c.parts {
				i := slices.IndexFunc(v.Tiles, func(s verdict.Tile) bool { return s.Title == title })
				if i < 0 || v.Tiles[i].Text != want {
					t.Errorf("%s should say %q: %+v", title, want, v.Tiles)
				}
			}
		})
	}
}

// Names of guests come from whoever may create one.
func TestThePageEscapesWhatItShows(t *testing.T) {
	h, err := newHome(Config{Version: "<i>"})
	if err != nil {
		t.Fatal(err)
	}
	v := viewOf(told(t, with(healthy, `pve_guest_info{id="qemu/1",name="<script>alert(1)</script>",node="pve1",template="0"} 1`, `pve_not_backed_up_info{id="qemu/1"} 1`)), time.Now(), remembered{})
	v.Version = h.cfg.Version
	var b strings.Builder
	if err := h.page.Execute(&b, v); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	if !strings.Contains(page, "&lt;script&gt;alert(1)") || strings.Contains(page, "<script>alert") || strings.Contains(page, "<i>") {
		t.Error("a name is in the page as it came")
	}
	for _, m := range regexp.MustCompile(`(?:src|href|url|import)\s*[=(]?\s*["']?(https?:)?//[^"' )]+`).FindAllString(page, -1) {
		t.Errorf("the page needs another server: %s", m)
	}
}

func TestTheHeadHasStartSilenceAndRunbookOfAnAlert(t *testing.T) {
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	alert := cluster.Alert{Code: "CorosyncLinkFlapping", Severity: cluster.Warning, Summary: "<b>", Since: now.Add(-time.Hour), Firing: true, Silenced: true}
	var b strings.Builder
	if err := h.page.Execute(&b, viewOf(told(t, healthy), now, remembered{pager: &cluster.AlertState{Alerts: []cluster.Alert{alert}}})); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"lab: NOT HEALTHY", "&lt;b&gt;", "for 1h 0m since 11:00:00, alert CorosyncLinkFlapping is silenced", `"/runbooks/CorosyncLinkFlapping">runbook`,
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing", want)
		}
	}
}

func TestTablesOfThePage(t *testing.T) {
	v := viewOf(told(t, with(healthy, `corosync_member_up{node="pve3",node_id="3"} 0`,
		`pve_guest_info{id="qemu/100",name="db",node="pve3",template="0"} 1`, `pve_up{id="qemu/100"} 1`,
		`pve_guest_info{id="lxc/101",name="dns",node="pve1",template="0"} 1`, `pve_up{id="lxc/101"} 1`, `pve_cpu_usage_ratio{id="lxc/101"} 0.25`,
		`pve_memory_usage_bytes{id="lxc/101"} 1e9`, `pve_memory_size_bytes{id="lxc/101"} 4e9`,
		`pve_storage_info{id="storage/pve1/nas",node="pve1",storage="nas"} 1`, `pve_storage_shared{id="storage/pve1/nas"} 1`,
		`pve_storage_info{id="storage/pve2/nas",node="pve2",storage="nas"} 1`, `pve_storage_shared{id="storage/pve2/nas"} 1`)), time.Now(), remembered{latest: history.Latest{
		Temperature: map[string]float64{"pve1": 61.4}, Updates: map[string]float64{"pve1": 0, "pve2": 12},
		Backup: map[string]float64{"lxc/101": float64(time.Now().Add(-5*time.Hour - time.Second).Unix())}, Full: map[string]float64{"/nas": 86400 * 9},
	}})
	var got []string
	for _, l := range v.Lists {
		got = append(got, linesOf(l)...)
	}
	want := []string{
		"Node|State|Running guests|Temperature|Updates", "pve3|offline|||", "pve1|online|1|61 °C|0", "pve2|online|0||12",
		"Guest|Type|Node|State|CPU|Memory|HA",
		"vm:100 (db)|VM|pve3|node is offline|||started", "ct:101 (dns)|CT|pve1|running|25 %|953.7 MiB 25 % of 3.7 GiB|",
		"Storage|Node|State|Full in", "nas|all|not available|9d 0h",
		"Guest|Node|Backup job|Last backup", "vm:100 (db)|pve3|yes|unknown", "ct:101 (dns)|pve1|yes|task OK, 5h 0m ago",
		"If this fails|Stay off|Uncertain|Restarted by HA|Outcome", "pve1|all guests can stop|0|0|the cluster does NOT survive", "pve2|all guests can stop|0|0|the cluster does NOT survive",
		"", // no alerts
		"", // no events
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

// BenchmarkStatusPage compares the status page with /metrics: the same scrape of 20 nodes and 500 guests, written as a page or as text.
func BenchmarkStatusPage(b *testing.B) {
	text := strings.Builder{}
	text.WriteString(healthy)
	for i := range 20 {
		fmt.Fprintf(&text, "corosync_member_up{node=\"node%d\",node_id=\"%d\"} 1\npve_up{id=\"node/node%d\"} 1\n", i, 10+i, i)
	}
	metrics := []string{"pve_up", "pve_cpu_usage_ratio", "pve_cpu_usage_limit", "pve_memory_usage_bytes", "pve_memory_size_bytes", "pve_disk_usage_bytes", "pve_disk_size_bytes",
		"pve_uptime_seconds", "pve_network_transmit_bytes_total", "pve_network_receive_bytes_total", "pve_disk_written_bytes_total", "pve_disk_read_bytes_total"}
	for i := range 500 {
		fmt.Fprintf(&text, "pve_guest_info{id=\"qemu/%d\",name=\"guest-%d\",node=\"node%d\",template=\"0\",tags=\"prod;web\",type=\"qemu\"} 1\n", 1000+i, i, i%20)
		for _, m := range metrics {
			fmt.Fprintf(&text, "%s{id=\"qemu/%d\"} 0.25\n", m, 1000+i)
		}
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text.String()))
	if err != nil {
		b.Fatal(err)
	}
	all := slices.Collect(maps.Values(families))
	h, err := newHome(Config{})
	if err != nil {
		b.Fatal(err)
	}
	b.Run("page", func(b *testing.B) {
		for b.Loop() {
			if err := h.page.Execute(io.Discard, viewOf(collector.NewMetricSet(all), time.Now(), remembered{})); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("metrics", func(b *testing.B) {
		for b.Loop() {
			e := expfmt.NewEncoder(io.Discard, expfmt.NewFormat(expfmt.TypeTextPlain))
			for _, f := range all {
				if err := e.Encode(f); err != nil {
					b.Fatal(err)
				}
			}
		}
	})
}

// remembered is what the page has beside the metrics.
type remembered struct {
	failover   *pve.Failover
	latest     history.Latest
	events     []history.Event
	charts     history.Charts
	historyErr error
	seen       []cluster.LastSeen
	pager      *cluster.AlertState
	pagerErr   error
	probes     map[cluster.Link]cluster.LinkProbes
}

// viewOf makes the page of some metrics.
func viewOf(f collector.MetricSet, now time.Time, known remembered) view {
	s := f.ClusterState(now)
	s.Failover = known.failover
	s.Probes = known.probes
	s.SetAlertState(known.pager)
	s.Unread[cluster.PartPager] = known.pagerErr
	s.LastSeen = known.seen
	day := history.Day{Events: known.events, Latest: known.latest}
	v := newView(s, f, day, known.historyErr)
	v.show(address{}, pastParts{hasCharts: known.charts.All != nil, charts: known.charts})
	return v
}
