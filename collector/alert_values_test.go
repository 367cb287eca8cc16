package collector

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// faultsOf returns one label of each series that the core's rule of an alert reads.
func faultsOf(t *testing.T, scrape *Metrics, settings map[string]normal.Alert, alert, label string) []string {
	t.Helper()
	var forCore Metrics
	f := scrape.families
	NewAlertScrape(time.Unix(1e9, 0), f, normal.Settings{Alerts: settings}, &Owners{}, &PastFaults{}).AddTo(&forCore, f)

	found := map[string]bool{}
	for s, v := range forCore.families.Each(alertValue.Name) {
		if s.Label("alert") == alert && v != excusedValue {
			found[s.Label(label)] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func TestNoExcuseHidesAMistakeInTheAlertsFile(t *testing.T) {
	var m Metrics
	m.Add(sourceUp, 0, normal.Source)
	m.Add(sourceUp, 0, "ceph_mgr")

	got := faultsOf(t, &m, map[string]normal.Alert{"QuorateSourceDown": {Off: true}}, "QuorateSourceDown", "source")
	if want := []string{normal.Source}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWithATokenASourceIsExcusedIfEachNodeThatKeepsItDownIs(t *testing.T) {
	var m Metrics
	for _, source := range []string{"node_disks", "node_services", "pve"} {
		m.Add(sourceUp, 0, source)
	}
	m.Add(sourceNodeFailed, 1, "node_disks", "pve3", "hang", "ZFS pools")
	m.Add(sourceNodeFailed, 1, "node_services", "pve2", "hang", "ZFS pools")
	m.Add(sourceNodeFailed, 1, "node_services", "pve3", "hang", "ZFS pools")

	except := normal.Alert{Except: []normal.Selector{{Kind: normal.Nodes, Name: "pve3"}}}
	got := faultsOf(t, &m, map[string]normal.Alert{"QuorateSourceDown": except}, "QuorateSourceDown", "source")
	if want := []string{"node_services", "pve"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The page and the full set have an alert of its own for such a check, and the core has only the general one.
func TestTheExcuseOfAHealthCheckAppliesToTheCore(t *testing.T) {
	var m Metrics
	for _, check := range []string{"OSDMAP_FLAGS", "AUTH_INSECURE_CLIENT_KEY_TYPE", "SLOW_OPS", "POOL_NO_REDUNDANCY"} {
		m.Add(cephCheckRaised, 1, check, "warning")
	}

	off := map[string]normal.Alert{"CephFlagsLeftSet": {Off: true}, "CephKeysInsecure": {Off: true}}
	got := faultsOf(t, &m, off, "CephHealthWarning", "name")
	if want := []string{"POOL_NO_REDUNDANCY", "SLOW_OPS"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The core of 0.15.0, which runs during each upgrade, counts each such series as a fault, whatever its value.
func TestActivePGsHaveNoSeriesForTheirAlert(t *testing.T) {
	var m Metrics
	m.Add(pgsUnavailable, 0)

	if got := faultsOf(t, &m, nil, "CephPGsInactive", "alert"); got != nil {
		t.Error("there is a series")
	}
}

// A 0 would begin the wait of the rule again.
func TestAStorageJustBelowItsOwnLimitHasNoSeriesOfHealth(t *testing.T) {
	limit := 80.0
	settings := normal.Settings{Alerts: map[string]normal.Alert{"StorageNearFull": {Threshold: &limit}}}
	var past PastFaults
	for _, step := range []struct {
		used float64
		want []float64
	}{{0.81, []float64{0.81}}, {0.79, nil}} {
		var m, forCore Metrics
		m.Add(storageUsed, step.used, "nas", "", "backups")
		NewAlertScrape(time.Unix(1e9, 0), m.families, settings, &Owners{}, &past).AddTo(&forCore, m.families)

		var got []float64
		for _, v := range forCore.families.Each(alertFault.Name) {
			got = append(got, v)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("at %v: got %v, want %v", step.used, got, step.want)
		}
	}
}
