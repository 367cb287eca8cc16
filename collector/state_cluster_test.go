package collector

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
)

func TestGuestsThatCrashed(t *testing.T) {
	now := time.Unix(100_000, 0)
	const (
		onBoot  = `pve_onboot_status{id="qemu/100"} 1` + "\n"
		started = onBoot + `quorate_guest_start_timestamp_seconds{id="qemu/100"} 90000` + "\n"
	)
	for _, tt := range []struct {
		name string
		more string // metrics of the guest
		want int
	}{
		{"no task has stopped it", started, 1},
		{"it was stopped before its last start", started + `quorate_guest_stop_timestamp_seconds{id="qemu/100"} 80000`, 1},
		{"it was stopped after its last start", started + `quorate_guest_stop_timestamp_seconds{id="qemu/100"} 95000`, 0},
		{"it does not start at boot", strings.Replace(started, "} 1", "} 0", 1), 0},
		{"it starts now", onBoot + `quorate_guest_start_timestamp_seconds{id="qemu/100"} 99990`, 0},
		{"a backup runs", started + `pve_lock_state{id="qemu/100",state="backup"} 1`, 0},
		{"a tag prevents the alert", started + `pve_guest_info{id="qemu/100",node="pve1",name="mail",type="qemu",template="0",tags="lab;no-alert"} 1`, 0},
	} {
		text := `pve_cluster_quorum 1
corosync_member_up{node="pve1"} 1
pve_up{id="node/pve1"} 1
pve_uptime_seconds{id="node/pve1"} 50000
pve_up{id="qemu/100"} 0
`
		if !strings.Contains(tt.more, "pve_guest_info") {
			text += `pve_guest_info{id="qemu/100",node="pve1",name="mail",type="qemu",template="0",tags=""} 1` + "\n"
		}
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text + tt.more + "\n"))
		if err != nil {
			t.Fatal(err)
		}
		if s := NewMetricSet(slices.Collect(maps.Values(families))).ClusterState(now); len(s.Crashed) != tt.want {
			t.Errorf("%s: %v, nodes %+v", tt.name, s.Crashed, s.Nodes)
		}
	}
}

func TestARefusedCephKeyIsNoOutageOfTheMonitors(t *testing.T) {
	const (
		down  = `quorate_source_up{source="ceph"} 0` + "\n"
		login = `quorate_source_login_failed{source="ceph"} `
	)
	for text, outage := range map[string]bool{
		down:                 true,
		down + login + "0\n": true,
		down + login + "1\n": false,
	} {
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		s := NewMetricSet(slices.Collect(maps.Values(families))).ClusterState(time.Unix(0, 0))
		silent := s.Ceph != nil && s.Ceph.Silent
		unknown := s.Unread[cluster.PartCeph] != nil
		if silent != outage || unknown == outage {
			t.Errorf("%sgot %+v and %v", text, s.Ceph, s.Unread)
		}
	}
}

func TestANodeIsSilentAlsoIfNoOtherNodeReports(t *testing.T) {
	const (
		node    = "pve_cluster_quorum 1\n" + `pve_up{id="node/pve1"} 1` + "\n"
		storage = `pve_storage_info{id="storage/pve1/local",node="pve1",storage="local"} 1` + "\n"
	)
	for text, want := range map[string]bool{
		node:           false, // the resources were not read
		node + storage: true,
		node + storage + `pve_up{id="storage/pve1/local"} 1` + "\n": false,
	} {
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if s := NewMetricSet(slices.Collect(maps.Values(families))).ClusterState(time.Unix(0, 0)); s.Nodes[0].Silent != want {
			t.Errorf("%sgot %+v", text, s.Nodes)
		}
	}
}

func TestWithoutQuorumAGuestWithoutValuesIsNotStopped(t *testing.T) {
	const text = `pve_cluster_quorum 0
pve_up{id="node/pve3"} 1
pve_up{id="qemu/100"} 0
pve_guest_info{id="qemu/100",node="pve3"} 1
`
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if s := MetricSet(families).ClusterState(time.Unix(0, 0)); s.Guests[0].Status != "unknown" {
		t.Errorf("got %+v", s.Guests)
	}
}
