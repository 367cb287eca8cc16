package statuspage

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
)

func TestAnExporterWithoutAPagerHasNoVerdictForStatus(t *testing.T) {
	text := healthy
	for _, name := range []string{"corosync", "ceph", "pve", "tasks", "forecast", "migration", "faults"} {
		text = with(text, `quorate_scrape_collector_success{collector="`+name+`"} 1`)
	}
	facts := told(t, text)
	s := facts.ClusterState(time.Now())

	if err := checkSetup(s, facts); err == nil || !strings.Contains(err.Error(), "without a pager") {
		t.Errorf("without a pager: %v", err)
	}
	s.Unread[cluster.PartPager] = errors.New("no route")
	if err := checkSetup(s, facts); err != nil {
		t.Errorf("with a pager that does not answer: %v", err)
	}
}

func TestTheStatusNamesWhatCanHideAProblem(t *testing.T) {
	all := []string{"pve1", "pve2", "pve3"}
	for _, tt := range []struct {
		metrics string
		uptime  time.Duration
		sight   cluster.Sight
		want    []string
	}{
		{healthy, time.Hour, cluster.Sight{Answering: all}, nil},
		{healthy, time.Second, cluster.Sight{Answering: all}, []string{"the exporter has just started"}},
		{healthy, time.Hour, cluster.Sight{Answering: all, Starting: true}, []string{"the pager has just started"}},
		{healthy, time.Hour, cluster.Sight{Answering: all[:2]}, []string{"the disks, local pools, ports and halted VMs of pve3: its exporter does not answer Prometheus"}},
		{with(healthy, `quorate_source_up{source="pve"} 0`), time.Hour, cluster.Sight{Answering: all}, []string{"sources that cannot be read: pve"}},
		{with(healthy, `quorate_scrape_collector_success{collector="disk"} 0`), time.Hour, cluster.Sight{Answering: all}, []string{"collectors that fail: disk"}},
	} {
		facts := told(t, tt.metrics)
		s := facts.ClusterState(time.Now())
		s.SetAlertState(&cluster.AlertState{Sight: tt.sight})
		if got := statusGaps(s, facts, s.At.Add(-tt.uptime)); !slices.Equal(got, tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestTheStatusBlamesNoCertificateWithoutPmxcfs(t *testing.T) {
	for up, want := range map[string]string{"0": "tasks: the API does not work without pve-cluster", "1": "tasks: unknown authority"} {
		facts := told(t, with(healthy, `quorate_source_up{source="pmxcfs"} `+up))
		sources := statusSources{state: facts.ClusterState(time.Now()), tasksErr: errors.New("unknown authority")}
		if got := sources.answer(nil).NotRead; !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheStatusAcceptsHealthChecks(t *testing.T) {
	facts := told(t, with(healthy, `ceph_health_status 1`, `ceph_health_detail{name="RECENT_CRASH",severity="HEALTH_WARN"} 1`))
	s := facts.ClusterState(time.Now())
	ofCeph := func(p nodestatus.Problem) bool { return p.Subject == "Ceph" }

	if got := newStatus(s, nil).Problems; !slices.ContainsFunc(got, ofCeph) {
		t.Errorf("not accepted: %v", got)
	}
	if got := newStatus(s, []string{"RECENT_CRASH"}).Problems; slices.ContainsFunc(got, ofCeph) {
		t.Errorf("accepted: %v", got)
	}
}

func TestTheStatusMarksGuestsThatAreOffOnOtherNodes(t *testing.T) {
	s := cluster.State{At: time.Now(), SourceNode: "pve1", Quorate: new(true), HA: &pve.HA{}}
	s.Nodes = []cluster.Node{{Name: "pve1", Online: true, Uptime: 7200}, {Name: "pve3", Online: true, Uptime: 7200}}
	s.SetGuests([]pve.Guest{
		{Kind: pve.KindVM, VMID: 100, Node: "pve1", Status: pve.StatusStopped},
		{Kind: pve.KindVM, VMID: 101, Node: "pve3", Status: pve.StatusRunning},
		{Kind: pve.KindVM, VMID: 102, Node: "pve3", Status: pve.StatusStopped},
		{Kind: pve.KindVM, VMID: 103, Node: "pve3", Status: pve.StatusStopped},
	})
	s.LastSeen = []cluster.LastSeen{{VMID: 100, Stopped: s.At}, {VMID: 102, Stopped: s.At}, {VMID: 103, Stopped: s.At.Add(-time.Hour)}}

	var offOn []string
	for _, g := range newStatus(s, nil).Guests {
		offOn = append(offOn, g.OffOn)
	}
	if want := []string{"", "", "pve3", "pve3"}; !slices.Equal(offOn, want) {
		t.Errorf("the guests are off on %q, want %q", offOn, want)
	}

	want := []string{"why vm:102 has just stopped on pve3"}
	if got := statusGaps(s, told(t, healthy), time.Time{}); !slices.Equal(got, want) {
		t.Errorf("the gaps are %q, want %q", got, want)
	}
}
