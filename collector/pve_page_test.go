package collector

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// pvePageFake is a Client that also knows guests.
type pvePageFake struct {
	*pve.Client
	err error
}

func (f pvePageFake) OnBoot(context.Context, string) (map[pve.GuestID]pve.Bool, error) {
	return map[pve.GuestID]pve.Bool{{Kind: "qemu", VMID: 100}: {V: true, Known: true}, {Kind: "lxc", VMID: 102}: {}}, f.err
}

func aPage(t *testing.T, replies map[string]string) pvePageFake {
	api, _ := pveServer(t, replies)
	return pvePageFake{Client: api}
}

// pageText is the page without comments.
func pageText(t *testing.T, api PVEPageAPI, ofCluster, ofNode bool) (string, error) {
	t.Helper()
	page, err := ReadPVEPage(t.Context(), api, ofCluster, ofNode)
	families, dropped := page.Gather(source.Status{})
	if dropped != nil {
		t.Error(dropped)
	}
	var series []string
	for line := range strings.Lines(text(t, families)) {
		if !strings.HasPrefix(line, "#") {
			series = append(series, line)
		}
	}
	return strings.Join(series, ""), err
}

func TestPVEPageHasAllOfPrometheusPVEExporter(t *testing.T) {
	have, err := pageText(t, aPage(t, pveSmall()), true, true)
	if err != nil {
		t.Fatal(err)
	}
	// Everything of /metrics is there, locks as whole sets.
	for line := range strings.Lines(pveSmallFast + pveSmallFacts) {
		if !strings.Contains(have, line) {
			t.Errorf("no %s", line)
		}
	}
	for want, count := range map[string]int{
		`pve_ha_state{id="qemu/100"`: 11, `pve_ha_state{id="lxc/101"`: 11, `pve_ha_state{id="node/pve2"`: 5,
		`pve_lock_state{id="lxc/101"`: 9, `pve_onboot_status{`: 1, `pve_subscription_status{`: 6,
		`pve_ha_state{id="node/pve2",state="unknown"} 1`:                                                         1,
		`pve_ha_state{id="qemu/100",state="started"} 1`:                                                          1,
		`pve_onboot_status{id="qemu/100",node="pve1",type="qemu"} 1`:                                             1,
		`pve_subscription_info{id="node/pve1",level="c"} 1`:                                                      1,
		`pve_subscription_status{id="node/pve1",status="active"} 1`:                                              1,
		`pve_subscription_next_due_timestamp_seconds{id="node/pve1"}`:                                            1,
		`pve_replication_info{guest="qemu/100",id="100-0",source="node/pve1",target="node/pve2",type="local"} 1`: 1,
		`pve_replication_failed_syncs{id="100-0"} 1`:                                                             1,
	} {
		if n := strings.Count(have, want); n != count {
			t.Errorf("%d times %s, want %d", n, want, count)
		}
	}
}

func TestPVEPageOfAStandaloneNode(t *testing.T) {
	replies := pveSmall()
	replies["/api2/json/cluster/status"] = `{"data":[{"type":"node","id":"node/pve1","name":"pve1","nodeid":0,"online":1,"local":1,"ip":"10.0.0.1","level":""}]}`
	have, err := pageText(t, aPage(t, replies), true, true)
	if err != nil {
		t.Fatal(err)
	}
	for _, not := range []string{"pve_cluster_info", "pve_qdevice", `pve_up{id="cluster/`} {
		if strings.Contains(have, not) {
			t.Errorf("%s is there", not)
		}
	}
	for _, want := range []string{`pve_not_backed_up_total{id="cluster/pve1"} 1`, "pve_replication_info", `nodeid="0"`} {
		if !strings.Contains(have, want) {
			t.Errorf("no %s", want)
		}
	}
}

func TestPVEPageWithoutQuorum(t *testing.T) {
	replies := pveSmall()
	replies["/api2/json/cluster/status"] = strings.Replace(replies["/api2/json/cluster/status"], `"quorate":1`, `"quorate":0`, 1)
	have, err := pageText(t, aPage(t, replies), true, true)
	if source.Reason(err) != "no_quorum" {
		t.Errorf("error %v", err)
	}
	if strings.Contains(have, "pve_replication") || !strings.Contains(have, "pve_onboot_status") || !strings.Contains(have, `pve_up{id="cluster/small"} 0`) {
		t.Errorf("have\n%s", have)
	}
}

func TestPVEPageHasOnlyTheChosenParts(t *testing.T) {
	ofNode := []string{"pve_onboot_status", "pve_replication_info", "pve_subscription_info"}
	ofCluster := []string{
		"pve_up", "pve_version_info", "pve_node_info", "pve_cluster_info", "pve_guest_info", "pve_storage_info", "pve_cpu_usage_ratio",
		"pve_ha_state", "pve_lock_state", "pve_not_backed_up_total", "pve_qdevice_up", "pve_qdevice_info",
	}
	for name, c := range map[string]struct {
		cluster, node bool
		has           []string
	}{
		"nothing": {false, false, nil},
		"node":    {false, true, ofNode},
		"cluster": {true, false, ofCluster},
		"both":    {true, true, slices.Concat(ofCluster, ofNode)},
	} {
		t.Run(name, func(t *testing.T) {
			have, err := pageText(t, aPage(t, pveSmall()), c.cluster, c.node)
			if err != nil {
				t.Fatal(err)
			}
			for _, family := range slices.Concat(ofCluster, ofNode) {
				want := slices.Contains(c.has, family)
				if strings.Contains("\n"+have, "\n"+family+"{") != want {
					t.Errorf("%s there: %t", family, !want)
				}
			}
		})
	}
}

func TestPVEPageKeepsTheConfigurationsThatCouldBeRead(t *testing.T) {
	api := aPage(t, pveSmall())
	api.err = errors.New("guest 102 is hidden")
	page, err := ReadPVEPage(t.Context(), api, true, true)
	if err == nil || !strings.Contains(err.Error(), "guest 102 is hidden") {
		t.Errorf("error %v", err)
	}
	families, err := page.Gather(api.Status())
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, f := range families {
		names[f.GetName()] = true
	}
	for _, want := range []string{"pve_onboot_status", "pve_up", "quorate_source_up", "quorate_source_request_errors_total"} {
		if !names[want] {
			t.Errorf("no %s", want)
		}
	}
}
