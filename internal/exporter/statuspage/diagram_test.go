package statuspage

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
)

// describe returns a line for each box. The severity of a thing follows its name.
func describe(d diagram) (lines []string) {
	for _, b := range d.Boxes {
		line := b.Name + "=" + string(b.Severity)
		for _, l := range b.Links {
			line += fmt.Sprintf(" %s=%s", strings.ReplaceAll(l.Name, " ", ""), l.Severity)
		}
		for _, m := range append(b.Guests, b.Ceph...) {
			name, _, _ := strings.Cut(m.Name, " ")
			line += " " + name + "=" + string(m.Severity)
		}
		lines = append(lines, line)
	}
	return lines
}

func TestTheDiagramMarksTheFault(t *testing.T) {
	good := sample{nodes: 3, guests: 3}.metrics()
	const (
		pve1 = "pve1=ok link0= link1= vm:100=ok mon.pve1=ok osd.0=ok osd.1=ok"
		pve2 = "pve2=ok link0=ok link1=ok vm:101=ok mon.pve2=ok osd.2=ok osd.3=ok"
		pve3 = "pve3=ok link0=ok link1=ok vm:102=ok mon.pve3=ok osd.4=ok osd.5=ok"
	)
	for name, c := range map[string]struct {
		metrics string
		alerts  []cluster.Alert
		want    []string
	}{
		"healthy": {metrics: good, want: []string{pve1, pve2, pve3}},
		"a node, a link and an OSD are down": {metrics: sample{nodes: 3, guests: 3, faults: true}.metrics(), want: []string{
			pve1,
			"pve2=warning link0=ok link1=warning vm:101=ok mon.pve2=ok osd.2=warning osd.3=ok",
			"pve3=critical link0=critical link1=critical vm:102=critical mon.pve3=warning osd.4=warning osd.5=warning",
		}},
		"Ceph has not yet noticed that a node is lost": {
			metrics: with(good, `corosync_member_up{node="pve3"} 0`, `corosync_link_connected{peer="pve3",link="0"} 0`, `corosync_link_connected{peer="pve3",link="1"} 0`),
			want:    []string{pve1, pve2, "pve3=critical link0=critical link1=critical vm:102=critical mon.pve3=unknown osd.4=unknown osd.5=unknown"},
		},
		"a link was not read": {
			metrics: strings.Replace(good, `corosync_link_connected{peer="pve3",link="1"} 1`, "", 1),
			want:    []string{pve1, pve2, strings.Replace(pve3, "link1=ok", "link1=unknown", 1)},
		},
		"only the pager knows the faults": {
			metrics: good,
			alerts: []cluster.Alert{
				{Code: "CorosyncLinkFlapping", Severity: cluster.Warning, Node: "pve3", Firing: true},
				{Code: "CephOSDFull", Severity: cluster.Critical, Daemon: "osd.0", Firing: true},
			},
			want: []string{strings.Replace(pve1, "osd.0=ok", "osd.0=critical", 1), pve2, "pve3=warning link0=info link1=info vm:102=ok mon.pve3=ok osd.4=ok osd.5=ok"},
		},
		"an OSD is nearly full, and only its usage shows which one": {
			metrics: with(good, `ceph_health_detail{name="OSD_NEARFULL",severity="HEALTH_WARN"} 1`),
			want:    strings.Split(regexp.MustCompile(`(osd.\d)=ok`).ReplaceAllString(pve1+"\n"+pve2+"\n"+strings.Replace(pve3, "osd.5=ok", "osd.5=warning", 1), "$1=info"), "\n"),
		},
		"an OSD has never started": {
			metrics: with(good, `ceph_osd_up{ceph_daemon="osd.9"} 0`),
			want:    []string{pve1, pve2, pve3, "unknown host= link0= link1= osd.9=warning"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := viewOf(told(t, c.metrics), time.Now(), remembered{pager: &cluster.AlertState{Alerts: c.alerts}})
			if d := cmp.Diff(c.want, describe(v.Diagram)); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestNoNodeOrGuestIsGreenWithoutQuorum(t *testing.T) {
	metrics := with(sample{nodes: 3, guests: 3}.metrics(), `pve_cluster_quorum 0`, `corosync_member_up{node="pve2"} 0`, `corosync_member_up{node="pve3"} 0`, `quorate_source_up{source="ceph"} 0`)
	metrics = regexp.MustCompile(`(?m)^(ceph_|corosync_link).*\n`).ReplaceAllString(metrics, "")
	d := viewOf(told(t, metrics), time.Now(), remembered{}).Diagram
	want := []string{"pve1=unknown vm:100=unknown", "pve2=critical vm:101=unknown", "pve3=critical vm:102=unknown"}
	if diff := cmp.Diff(want, describe(d)); diff != "" || !d.CephUnknown {
		t.Errorf("Ceph is unknown: %t\n%s", d.CephUnknown, diff)
	}
}

func TestTheDiagramSaysThatGuestsWereNotRead(t *testing.T) {
	withoutAPI := regexp.MustCompile(`(?m)^pve_(up|guest_info).*\n`).ReplaceAllString(healthy, "")
	if !viewOf(told(t, withoutAPI), time.Now(), remembered{}).Diagram.GuestsUnknown {
		t.Error("the nodes look as if they had no guests")
	}
}

func TestALargeDiagramBeginsWithTheFaults(t *testing.T) {
	d := sample{nodes: 20, guests: 500, faults: true}.view(t, time.Now()).Diagram
	var first []string
	for _, b := range d.Boxes[:4] {
		first = append(first, b.Name)
	}
	if !d.Dense || strings.Join(first, " ") != "pve20 pve2 pve1 pve3" {
		t.Errorf("dense: %t, first boxes: %s", d.Dense, first)
	}
}

func TestCephIsNotGreenWithoutAMonitor(t *testing.T) {
	v := viewOf(told(t, with(healthy, `ceph_mon_quorum_status{ceph_daemon="mon.pve3"} 0`)), time.Now(), remembered{})
	var got cluster.Severity
	for _, s := range v.Tiles {
		if s.Title == "Ceph" {
			got = s.Severity
		}
	}
	if got != cluster.Warning {
		t.Errorf("the tile of Ceph is %q", got)
	}
}

func TestALostNodeListsItsGuestsWithTheirLastBackup(t *testing.T) {
	now := time.Now()
	metrics, known := sample{nodes: 3, guests: 6, faults: true}.morning(now)
	delete(known.latest.Backup, "qemu/105")

	var got []string
	for _, g := range viewOf(told(t, metrics), now, known).Diagram.Boxes[2].Lost {
		got = append(got, fmt.Sprintf("%s|%s|%s|%s %s", g.Mark.Name, g.Mark.Text, g.MovedTo, g.Backup.Severity, g.Backup.Text))
	}
	want := []string{
		"vm:105 (wiki1)|node is offline||info unknown",
		"vm:102 (db1)|node is offline|| task OK, 8h 58m ago",
		"vm:103 (mail1)|running|pve1|warning task OK, 1d 9h ago",
		"vm:100 (gateway1)|running|pve1| task OK, 9h 0m ago",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}

	large := sample{nodes: 20, guests: 500, faults: true}.fullView(t, now).Diagram.Boxes[0]
	if len(large.Lost) != 4 || large.MoreLost != 21 {
		t.Errorf("a large cluster lists %d guests and counts %d", len(large.Lost), large.MoreLost)
	}
}
