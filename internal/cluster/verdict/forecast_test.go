package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestEachDeviceClassNeedsItsOwnRoom(t *testing.T) {
	var l crush.Layout
	clustertest.AddOSDs(&l, "ssd", 0.5, 2, 2, 2)
	clustertest.AddOSDs(&l, "hdd", 0.1, 4, 4, 4)
	s := clustertest.Healthy()
	forecast.SetLayout(s.Ceph, &l)
	got, _ := cluster.Sentences(Of(s).Risks)
	if want := "Ceph cannot rebuild the copies of an OSD: OSDs of class ssd would be 100 % full, and it stops at 90 %"; !slices.Equal(got, []string{want}) {
		t.Errorf("got %q", got)
	}
}

func TestAnAcceptedRiskStaysVisible(t *testing.T) {
	risks := func(s cluster.State) (all []string) {
		v := Of(s)
		if !v.Healthy() {
			t.Errorf("a risk is a problem: %+v", v.Problems)
		}
		all, _ = cluster.Sentences(v.Risks)
		return all
	}
	const guest = "if pve1 fails, HA cannot start these guests on another node: vm:100"
	open := []string{"the cluster does not survive the loss of pve1", guest}
	for accepted, want := range map[string][]string{
		"":                          open,
		"LocalDisk vm:101":          open,
		"NoAllowedNode vm:100":      open,
		"LocalDisk vm:100 # wanted": {guest + " (accepted)"},
		"LocalDisk":                 {guest + " (accepted)"},
	} {
		s := clustertest.WithGuest("scsi0: thin:a", map[string]string{pve.AcceptedFile: accepted})
		if len(want) > 1 {
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.HAFailoverImpossible, Severity: cluster.Warning, Guest: cluster.Guest{ID: "vm:100"}, Firing: true}}})
		}
		if got := risks(s); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", accepted, got, want)
		}
		if section := lossSection(forecast.Losses(s)); len(section.Lines) != 1 || strings.HasSuffix(section.Text, "any one node") {
			t.Errorf("%q: the section is %+v", accepted, section)
		}
	}
}

func TestAnUnknownForecastIsNoProblemAndNotTolerated(t *testing.T) {
	s := clustertest.WithGuest("hookscript: local:snippets/a", nil)
	v := Of(s)
	if !v.Healthy() || len(v.Risks) != 1 || v.Risks[0].Code != cluster.FailoverUnknown || lossSection(forecast.Losses(s)).Severity != cluster.Unknown {
		t.Errorf("got %+v and %+v", v, lossSection(forecast.Losses(s)))
	}
}
