package verdict

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// withSpareOff has four nodes without Ceph. The spare pve4 was shut down, and has a guest that is off.
func withSpareOff() cluster.State {
	at := time.Unix(1e9, 0)
	s := cluster.State{At: at, Remote: true, Quorate: new(true), HA: &pve.HA{}, Ceph: &cluster.Ceph{Absent: true}}
	s.Nodes = []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3", Online: true}, {Name: "pve4"}}
	s.Guests = []pve.Guest{{VMID: 100, Kind: pve.KindVM, Node: "pve4", Status: pve.StatusUnknown, Tags: "lab"}}
	s.Absences = []cluster.Absence{{Node: "pve4", Since: at.Add(-time.Hour), How: cluster.ShutDown}}
	s.SetNormal(normal.Settings{SpareNodes: []normal.Selector{{Kind: normal.Nodes, Name: "pve4", Line: 1}}})
	return s
}

func TestASpareIsExcusedOnlyWhileItIsOffOnPurpose(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*cluster.State)
		isExcused bool
	}{
		"shut down":                {func(*cluster.State) {}, true},
		"off before the first run": {func(s *cluster.State) { s.Absences[0] = cluster.Absence{Node: "pve4"} }, true},
		"crashed":                  {func(s *cluster.State) { s.Absences[0].How = cluster.Failed }, false},
		"left in an unknown way":   {func(s *cluster.State) { s.Absences[0].How = "" }, false},
		"still runs":               {func(s *cluster.State) { s.Absences[0].Life = cluster.Alive }, false},
		"left unseen with a guest": {func(s *cluster.State) {
			s.Absences[0] = cluster.Absence{Node: "pve4"}
			s.LastSeen = []cluster.LastSeen{{VMID: 100, Ran: true}}
		}, false},
		"an HA guest waits there": {func(s *cluster.State) {
			s.HA.Services = []pve.HAService{{SID: "vm:100", Node: "pve4", Requested: pve.HARequestStarted}}
		}, false},
	} {
		s := withSpareOff()
		c.change(&s)
		isReported := slices.ContainsFunc(Problems(s), func(p cluster.Problem) bool { return p.Code == cluster.NodeDown })
		if isReported == c.isExcused {
			t.Errorf("%s: the problems are %+v", name, Problems(s))
		}
	}
}

func TestAnEntryThatMatchesNothingIsNamed(t *testing.T) {
	s := withSpareOff()
	s.Normal.Alerts = map[string]normal.Alert{
		"GuestDown":   {Except: []normal.Selector{{Kind: normal.Tags, Name: "LAB", Line: 2}, {Kind: normal.Guests, Name: "101", Line: 3}}},
		"DiskFailing": {Except: []normal.Selector{{Kind: normal.Disks, Name: "S1", Line: 4}}}, // the disks are not read
	}

	var got []string
	for _, e := range s.ListExcuses() {
		got = append(got, e.Sentence())
	}
	want := []string{
		"line 1: node pve4 is a spare, and may be shut down",
		"line 2: GuestDown is off for tag LAB",
		"line 3: GuestDown is off for guest 101; this matches nothing in the cluster",
		"line 4: DiskFailing is off for disk S1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAMistakeInTheAlertsFileIsAProblem(t *testing.T) {
	s := withSpareOff()
	s.Normal.Mistake.Text = "alerts.yaml, line 2: unknown key"
	if !slices.ContainsFunc(Problems(s), func(p cluster.Problem) bool { return p.Text == s.Normal.Mistake.Text }) {
		t.Errorf("the problems are %+v", Problems(s))
	}
}

func TestAWideEntrySaysSo(t *testing.T) {
	s := withSpareOff()
	s.Storages = []cluster.Storage{{Name: "nas", Node: "pve1", Shared: true}, {Name: "local", Node: "pve1"}}
	except := func(kind normal.Kind, name, node string, line int) normal.Selector {
		return normal.Selector{Kind: kind, Name: name, Node: node, Line: line}
	}
	s.Normal.Alerts = map[string]normal.Alert{
		"ZFSPoolDegraded":  {Except: []normal.Selector{except(normal.Pools, "rpool", "", 2), except(normal.Pools, "tank", "pve2", 3)}},
		"CephPoolNearFull": {Except: []normal.Selector{except(normal.Pools, "s3", "", 4)}},
		"NodeServiceDown":  {Except: []normal.Selector{except(normal.Nodes, "pve3", "", 5), except(normal.Services, "chrony", "pve9", 6)}},
		"StorageNearFull":  {Except: []normal.Selector{except(normal.Storages, "local", "pve1", 7), except(normal.Storages, "nas", "pve1", 8)}},
	}

	var got []string
	for _, e := range s.ListExcuses()[1:] {
		got = append(got, e.Statement())
	}
	want := []string{
		"ZFSPoolDegraded is off for pool rpool on all nodes",
		"ZFSPoolDegraded is off for pool tank on pve2",
		"CephPoolNearFull is off for pool s3",
		"NodeServiceDown is off for each service on node pve3",
		"NodeServiceDown is off for service chrony on pve9; this matches nothing in the cluster",
		"StorageNearFull is off for storage local on pve1",
		"StorageNearFull is off for storage nas on pve1; this matches nothing in the cluster",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStatusListsAnExcusedFaultWithItsState(t *testing.T) {
	s := withSpareOff()
	s.Normal.SpareNodes = nil
	s.LocalPools = []cluster.LocalPool{{Node: "pve1", Name: "rpool", ZFSState: "degraded"}, {Node: "pve2", Name: "rpool", ZFSState: "degraded"}}
	s.Normal.Alerts = map[string]normal.Alert{"ZFSPoolDegraded": {Except: []normal.Selector{{Kind: normal.Pools, Name: "rpool", Node: "pve2", Line: 3}}}}

	want := []Line{
		{cluster.Info, "line 3", "ZFSPoolDegraded is off for pool rpool on pve2"},
		{cluster.Info, "excused", "ZFS pool rpool on pve2 is degraded"},
	}
	if got := excuseSection(s).Lines; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The rules compare only the serial number, so the page must not accept the name of a device in its place.
func TestADiskIsExcusedOnlyByItsSerialNumber(t *testing.T) {
	s := withSpareOff()
	s.Disks = []cluster.Disk{{Node: "pve1", Device: "sda", Failing: true}, {Node: "pve1", Device: "sdb", Serial: "S2", IOErrors: 3}}
	s.Normal.Alerts = map[string]normal.Alert{
		"DiskFailing": {Except: []normal.Selector{{Kind: normal.Disks, Name: "sda"}}},
		"DiskErrors":  {Except: []normal.Selector{{Kind: normal.Disks, Name: "S2"}}},
	}

	failing := DiskRisks(s, s.Disks[0])
	if len(failing) != 1 || NormalOffer(s, failing[0]) != (normal.Offer{}) || len(withoutExcused(s, diskProblems(s))) != 0 {
		t.Errorf("the risks are %+v, and the problems %+v", failing, Problems(s))
	}
}
