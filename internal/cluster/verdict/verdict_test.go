package verdict

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// named is a healthy cluster at noon, with guests that have names: vm:100 under HA on pve1, and two without HA on pve3.
func named() cluster.State {
	s := clustertest.Healthy()
	s.At = time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	s.HA.Updated = s.At
	s.SetGuests([]pve.Guest{
		{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "running", Memory: 1 << 30},
		{VMID: 104, Kind: "qemu", Name: "db", Node: "pve3", Status: "running"},
		{VMID: 105, Kind: "lxc", Name: "old", Node: "pve3", Status: "stopped"},
	})
	return s
}

// powerOff makes a node fail some time ago.
func powerOff(s *cluster.State, node string, ago time.Duration) {
	i := slices.Index(s.NodeNames(), node)
	s.Nodes[i].Online = false
	s.Votes.Present--
	delete(s.Votes.Members, node)
	s.HA.LRMs = append(s.HA.LRMs, pve.HALRM{Node: node, Updated: s.At.Add(-ago)})
	if s.HA.Master == node {
		s.HA.Updated = s.At.Add(-ago)
		s.HA.Arming = pve.HAStandby
	}
	isNode := func(name string) bool { return name == node }
	s.Ceph.Quorum = slices.DeleteFunc(s.Ceph.Quorum, isNode)
	s.Ceph.MonNodes = slices.DeleteFunc(s.Ceph.MonNodes, isNode)
	s.Ceph.MonsDown = append(s.Ceph.MonsDown, cluster.Monitor{Name: node, Node: node})
	s.Ceph.Checks = append(s.Ceph.Checks, cluster.Check{Code: "MON_DOWN"})
	stopOSD(s, i)
}

func stopOSD(s *cluster.State, id int) {
	s.Ceph.OSDs[id].Up = false
	s.Ceph.Num = 3
	s.Ceph.Health = "HEALTH_WARN"
	s.Ceph.Checks = append(s.Ceph.Checks, cluster.Check{Code: "OSD_DOWN"}, cluster.Check{Code: "PG_DEGRADED"})
	s.Ceph.Unclean = 32
	s.Ceph.Degraded = 32
}

// lines returns the verdict as text. Effects are indented.
func lines(s cluster.State) string {
	text := "\n"
	v := Of(s)
	for _, p := range v.Problems {
		if p.IsEffect() {
			text += "  "
		}
		text += fmt.Sprintf("%s %s: %s", p.Severity, p.Code, p.Sentence())
		if note := p.Note(s.At); note != "" {
			text += " [" + note + "]"
		}
		text += "\n"
	}
	for _, p := range v.Risks {
		if p.Severity != cluster.Info {
			text += fmt.Sprintf("risk %s: %s\n", p.Code, p.Sentence())
		}
	}
	return text
}

func TestVerdict(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *cluster.State)
		want string
	}{
		{"a backfill is healthy", func(s *cluster.State) {
			s.Ceph.Unclean = 12
			s.Ceph.CountPGs("active+remapped+backfilling", 10)
			s.Ceph.CountPGs("remapped+peering", 2)
		}, "\n"},
		{"an OSD that is down and out is not", func(s *cluster.State) { s.Ceph.OSDs[1] = pve.OSD{ID: 1, Node: "pve2"} }, `
warning CephOSDDown: osd.1 on pve2 is down and out; Ceph does without it until you repair or remove it
`},
		{"an OSD is the effect of its lost disk", func(s *cluster.State) {
			stopOSD(s, 1)
			s.Ceph.Needed = map[string]bool{"pve1": true, "pve2": false, "pve3": true}
			s.Disks = []cluster.Disk{{Node: "pve2", Device: "sdb", Path: "/dev/sdb", Use: "boot loader, osd.1", Lost: true}}
		}, `
warning DiskLost: /dev/sdb on pve2 (used for boot loader, osd.1) is missing or cannot be read
  warning CephOSDDown: osd.1 on pve2 is down
  warning CephPGsDegraded: 32 of 32 placement groups are degraded; Ceph has no place for a third copy until OSDs are back
  warning NodeLossNotTolerated: the cluster does not survive the loss of pve1 or pve3
`},
		{"each lost disk has its own OSDs, and another OSD stands alone", func(s *cluster.State) {
			for id := 5; id <= 8; id++ {
				s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: id, Node: "pve2", In: true})
			}
			s.Disks = []cluster.Disk{
				{Node: "pve2", Device: "sda", Path: "/dev/sda", Use: "ZFS pool rpool", Lost: true},
				{Node: "pve2", Device: "sdb", Path: "/dev/sdb", Use: "osd.5, osd.6", Lost: true},
				{Node: "pve2", Device: "sdc", Path: "/dev/sdc", Use: "osd.7", Lost: true},
			}
		}, `
warning DiskLost: /dev/sda on pve2 (used for ZFS pool rpool) is missing or cannot be read
warning DiskLost: /dev/sdb on pve2 (used for osd.5, osd.6) is missing or cannot be read
  warning CephOSDDown: osd.5, osd.6 on pve2 are down
warning DiskLost: /dev/sdc on pve2 (used for osd.7) is missing or cannot be read
  warning CephOSDDown: osd.7 on pve2 is down
warning CephOSDDown: osd.8 on pve2 is down
`},
		{"only the pager has the lost disk of an OSD", func(s *cluster.State) {
			s.Ceph.OSDs[1].Up = false
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{
				{Code: cluster.DiskLost, Severity: cluster.Warning, Node: "pve2", Object: "S1", DiskUse: "osd.1", Summary: "Disk of osd.1 on pve2 is lost", Firing: true},
				{Code: cluster.CephOSDDown, Severity: cluster.Warning, Node: "pve2", Daemon: "osd.1", Firing: true, Inhibited: true},
			}})
		}, `
warning DiskLost: Disk of osd.1 on pve2 is lost [alert DiskLost fires]
  warning CephOSDDown: osd.1 on pve2 is down
`},
		{"an OSD is not the effect of another disk", func(s *cluster.State) {
			s.Ceph.OSDs[1].Up = false
			s.Disks = []cluster.Disk{{Node: "pve2", Device: "sdb", Path: "/dev/sdb", Use: "osd.12", Lost: true}}
		}, `
warning DiskLost: /dev/sdb on pve2 (used for osd.12) is missing or cannot be read
warning CephOSDDown: osd.1 on pve2 is down
`},
		{"the HA master is lost while another node is in maintenance mode", func(s *cluster.State) {
			s.Nodes[1].HA = pve.HANodeMaintenance
			powerOff(s, "pve1", 40*time.Second)
		}, `
critical NodeDown: pve1 is offline [for 40s since 11:59:20]
  critical NodeDown: 1 HA guest is off: vm:100 (web); HA restarts it in about 160 s
  warning HAManagerDead: the HA master was on pve1; another node becomes HA master in about 90 s
  warning CephMonDown: Ceph monitor mon.pve1 is not in quorum
  warning CephOSDDown: osd.0 on pve1 is down
  warning CephPGsDegraded: 32 of 32 placement groups are degraded; Ceph has no place for a third copy until OSDs are back
  warning NodeLossNotTolerated: the cluster does not survive the loss of pve2 or pve3
warning NodeAway: pve2 is in maintenance mode
`},
		{"no node becomes master", func(s *cluster.State) {
			powerOff(s, "pve1", 5*time.Minute)
			s.Ceph = &cluster.Ceph{Absent: true}
		}, `
critical NodeDown: pve1 is offline [for 5m 0s since 11:55:00]
  critical HAFailoverSlow: 1 HA guest is probably off: vm:100 (web); HA should have restarted it by now: check ` + "`ha-manager status`" + `
critical HAManagerDead: HA has no active master; guests fail over only when a node has become HA master, which usually takes up to 2 minutes
warning NodeLossNotTolerated: the cluster does not survive the loss of pve2 or pve3
`},
		{"an OSD is down, and then another node has been lost for so long that its guests have no names", func(s *cluster.State) {
			stopOSD(s, 1)
			powerOff(s, "pve3", 6*time.Minute)
			s.Ceph.CountPGs("undersized+peered", 22)
			s.Ceph.Degraded = 32
			s.Guests[1] = pve.Guest{VMID: 104, Kind: "qemu", Node: "pve3", Status: "unknown"}
			s.Guests[2] = pve.Guest{VMID: 105, Kind: "lxc", Node: "pve3", Status: "unknown"}
			s.LastSeen = []cluster.LastSeen{{VMID: 104, Name: "db", Ran: true}, {VMID: 105, Name: "old"}}
		}, `
critical CephPGsInactive: guests cannot read or write: 22 of 32 placement groups in Ceph are inactive; guests hang until enough OSDs are back
critical NodeDown: pve3 is offline [for 6m 0s since 11:54:00]
  critical NodeDown: 1 guest without HA is off: vm:104 (db); nothing starts it before pve3 is back, and then only with "Start at boot"
  warning CephMonDown: Ceph monitor mon.pve3 is not in quorum
  warning CephOSDDown: osd.2 on pve3 is down
warning CephOSDDown: osd.1 on pve2 is down
warning CephPGsDegraded: 32 of 32 placement groups are degraded; Ceph has no place for a second copy until OSDs are back
warning NodeLossNotTolerated: the cluster does not survive the loss of pve1 or pve2
`},
		{"the monitors hold an election", func(s *cluster.State) {
			powerOff(s, "pve2", 15*time.Second)
			s.Ceph = &cluster.Ceph{Silent: true}
		}, `
critical NodeDown: pve2 is offline [for 15s since 11:59:45]
  unknown CephMonitorsUnreachable: Ceph does not answer yet; its monitors need up to 30 s for an election
  warning NodeLossNotTolerated: the cluster does not survive the loss of pve1 or pve3
`},
		{"quorum is lost", func(s *cluster.State) {
			powerOff(s, "pve2", time.Minute)
			powerOff(s, "pve3", time.Minute)
			s.Quorate = new(false)
			s.Ceph = &cluster.Ceph{Absent: true}
		}, `
critical ClusterQuorumLost: pve1 has no quorum: no guest can start, and nothing can be changed; ` +
			`nodes with HA guests reset themselves 60 s after the loss, and quorum returns only with 1 more vote
  critical NodeDown: pve2 is not reached
  critical NodeDown: pve3 is not reached, and 1 guest there may be off: vm:104 (db)
`},
		{"the reader is cut off from all but Ceph", func(s *cluster.State) {
			s.Quorate = new(false)
			s.Answers = []cluster.Answer{{Node: "pve1", API: true, Quorate: s.Quorate, Cluster: s.Name}, {Node: "pve2"}, {Node: "pve3"}}
			s.SourceNode = ""
		}, `
critical ClusterQuorumLost: no node that answers has quorum: no guest can start there, and nothing can be changed; ` +
			`nodes with HA guests reset themselves 60 s after the loss
  warning NodeDoesNotAnswer: pve2 does not answer, neither its API nor SSH, but it answers on another network
  warning NodeDoesNotAnswer: pve3 does not answer, neither its API nor SSH, but it answers on another network, and 1 guest there may still run: vm:104 (db)
`},
		{"an HA guest does not start", func(s *cluster.State) { s.Guests[0].Status = "stopped" }, `
warning GuestDown: HA guest vm:100 (web) should be started, but does not run on pve1; HA tries to start it
`},
		{"the manager of Ceph does not answer", func(s *cluster.State) { s.Ceph.NoPGs = true }, `
unknown CephNoActiveMgr: the placement groups of Ceph: its manager does not answer
`},
		{"a VM stays paused after its migration", func(s *cluster.State) {
			s.Halted = []cluster.HaltedVM{{VMID: "100", Status: "paused", AfterMigration: time.Minute}, {VMID: "104", Status: "paused"}}
		}, `
critical VMPausedAfterMigration: vm:100 (web) has been paused since its migration; ` +
			`it stays paused until you resume it [for 1m 0s since 11:59:00]
`},
		{"storages and disks", func(s *cluster.State) {
			s.Storages = []cluster.Storage{
				{Name: "thin", Node: "pve2", Type: "lvmthin", Content: "images", Available: true, Size: 100 << 30, Used: 99 << 30},
				{Name: "thick", Node: "pve2", Type: "lvm", Content: "images", Available: true, Size: 100 << 30, Used: 100 << 30},
				{Name: "nas", Node: "pve1", Content: "backup", Shared: true},
				{Name: "nas", Node: "pve2", Content: "backup", Shared: true, Available: true, Size: 100},
			}
			s.Nodes[2].RootSize = 100 << 30
			s.Nodes[2].RootUsed = 95 << 30
			s.Disks = []cluster.Disk{{Node: "pve1", Path: "/dev/sda", Wear: pve.Float{V: 0.9, Known: true}}}
		}, `
critical StorageFull: storage thin on pve2 is full: 99 % of 100.0 GiB are used; guests stop when they write and no space is left
warning StorageUnavailable: storage nas is not available on pve1
risk StorageNearFull: the root file system of pve3 is nearly full: 95 % of 100.0 GiB are used
risk DiskWearOut: /dev/sda on pve1 is nearly worn out: 10 % of its life is left
`},
		{"local pools and a lost disk", func(s *cluster.State) {
			s.Disks = []cluster.Disk{{Node: "pve1", Path: "/dev/sda", Lost: true}}
			s.LocalPools = []cluster.LocalPool{
				{Node: "pve1", Name: "rpool", ZFSState: "degraded"},
				{Node: "pve2", Name: "rpool", ZFSState: "online"},
				{Node: "pve2", Name: "tank", ZFSState: "suspended"},
				{Node: "pve3", Name: "pve/data", ThinMetadata: 0.9},
				{Node: "pve3", Name: "vg/dead", ThinFailed: true},
			}
		}, `
critical ZFSPoolUnavailable: ZFS pool tank on pve2 is suspended
critical ThinPoolMetadataFull: thin pool vg/dead on pve3 has failed, or its metadata is full
warning DiskLost: /dev/sda on pve1 is missing or cannot be read
warning ZFSPoolDegraded: ZFS pool rpool on pve1 is degraded
risk ThinPoolMetadataNearFull: the metadata of thin pool pve/data on pve3 is 90 % full
`},
		{"a cluster that cannot lose a node has a risk", func(s *cluster.State) { s.Guests[0].Memory = 40 << 30 }, `
risk NodeLossNotTolerated: the cluster does not survive the loss of pve1
risk HAFailoverImpossible: if pve1 fails, these HA guests may not start on another node: vm:100 (web)
`},
		{"alerts", func(s *cluster.State) {
			s.Ceph.OSDs[1].Up = false
			s.Ceph.Checks = []cluster.Check{{Code: "BLUEFS_SPILLOVER", Muted: true}}
			s.Disks = []cluster.Disk{{Node: "pve1", Path: "/dev/sda", Failing: true}}
			since := s.At.Add(-10 * time.Minute)
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{
				{Code: cluster.CephOSDDown, Severity: cluster.Warning, Daemon: "osd.1", Node: "pve2", Since: since, Firing: true, Silenced: true},
				{Code: cluster.CephSlowOps, Severity: cluster.Warning, Summary: "only an effect", Since: since, Firing: true, Inhibited: true},
				{Code: cluster.CephHealthWarning, Severity: cluster.Warning, Summary: "accepted", Since: since, Firing: true},
				{Code: cluster.DiskFailing, Severity: cluster.Warning, Node: "pve1", Since: since, Firing: true},
				{Code: cluster.VMPausedAfterMigration, Severity: cluster.Critical, Guest: cluster.Guest{ID: "vm:104"}, Summary: "It is paused", Since: since, Firing: true},
			}})
		}, `
critical VMPausedAfterMigration: vm:104 (db): It is paused [for 10m 0s since 11:50:00, alert VMPausedAfterMigration fires]
warning CephOSDDown: osd.1 on pve2 is down [for 10m 0s since 11:50:00, alert CephOSDDown is silenced]
warning DiskFailing: /dev/sda on pve1 is failing according to SMART; replace it [for 10m 0s since 11:50:00, alert DiskFailing fires]
`},
		{"the pager cannot be read", func(s *cluster.State) {
			s.Unread = map[cluster.Part]error{cluster.PartPager: errors.New("pve2: no answer")}
		}, `
unknown NotRead: the alerts of the pager: pve2: no answer
`},
		{"own Prometheus cannot be read", func(s *cluster.State) { s.Unread = map[cluster.Part]error{cluster.PartAlerts: errors.New("no answer")} }, `
unknown NotRead: the alerts: no answer
`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := named()
			tt.do(&s)
			if d := cmp.Diff(tt.want, lines(s)); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestABackfillIsStillAnObstacle(t *testing.T) {
	s := named()
	s.Ceph.Unclean = 12
	if all := forecast.Obstacles(s); len(all) != 1 || all[0].Code != cluster.PGsNotClean || !Of(s).Healthy() {
		t.Errorf("obstacles %+v, verdict %s", all, lines(s))
	}
}

func TestConditionsShowNothingGoodThatIsNotKnown(t *testing.T) {
	for _, tt := range []struct {
		name           string
		do             func(s *cluster.State)
		guest, storage string // vm:104 on pve3, and a storage in Ceph
	}{
		{"healthy", func(*cluster.State) {}, "running", "available"},
		{"the first node has been off for five minutes", func(s *cluster.State) {
			powerOff(s, "pve1", 6*time.Minute)
			s.Storages[0].Available = false
		}, "running", "available"},
		{"its node is off", func(s *cluster.State) { powerOff(s, "pve3", time.Minute) }, "node is offline", "available"},
		{"pvestatd hangs", func(s *cluster.State) { s.Guests[1].Status = "unknown" }, "unknown", "available"},
		{"no quorum", func(s *cluster.State) { s.Quorate = new(false) }, "unknown", "unknown"},
		{"inactive placement groups", func(s *cluster.State) { s.Ceph.CountPGs("down", 1) }, "running", "I/O is blocked"},
		{"an alert of another node", func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.VMStoppedByError, Severity: cluster.Critical, Guest: cluster.Guest{ID: "vm:104"}}}})
		}, "stopped by an error", "available"},
	} {
		s := named()
		for _, node := range s.NodeNames() {
			s.Storages = append(s.Storages, cluster.Storage{Name: "rbd", Node: node, Type: "rbd", Shared: true, Available: true})
		}
		tt.do(&s)
		guest := GuestConditions(s, Problems(s))[1].Text
		if storage := StorageConditions(s)[0].Text; guest != tt.guest || storage != tt.storage {
			t.Errorf("%s: the guest is %q, the storage %q", tt.name, guest, storage)
		}
	}
}

// alertSeverities returns the severity of each shipped alert.
func alertSeverities(t *testing.T) map[string]string {
	files, _ := filepath.Glob("../../../alerts/rules/*.yaml")
	all := map[string]string{}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var file struct {
			Groups []struct {
				Rules []struct {
					Alert  string
					Labels struct{ Severity string }
				}
			}
		}
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}
		for _, g := range file.Groups {
			for _, r := range g.Rules {
				all[r.Alert] = r.Labels.Severity
			}
		}
	}
	return all
}

// usedNames returns the identifiers in the code of sourceFiles, except in the list of codes.
func usedNames(t *testing.T) map[string]bool {
	files := sourceFiles()
	used := map[string]bool{}
	for _, name := range files {
		if name == "../codes.go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if id, ok := node.(*ast.Ident); ok {
				used[id.Name] = true
			}
		}
	}
	return used
}

func TestEachCriticalAlertHasAProblem(t *testing.T) {
	severities := alertSeverities(t)
	used := usedNames(t)
	for _, check := range cephhealth.Checks() {
		used[check.Alert] = true
	}
	properties, err := rulegen.ReadProperties()
	if err != nil {
		t.Fatal(err)
	}

	for alert, severity := range severities {
		lacksProblem := severity == "critical" && !used[alert]
		hasReason := properties[alert].NoProblem != ""
		switch {
		case lacksProblem && !hasReason:
			t.Errorf("%s is critical, but the page would say healthy: add a problem with this code (see CONTRIBUTING.md), "+
				"or give the reason in no_problem in alerts/source", alert)
		case hasReason && !lacksProblem:
			t.Errorf("%s has a problem, or is not critical: remove no_problem from alerts/source", alert)
		}
	}
}

func TestCodesAreNamesOfAlerts(t *testing.T) {
	text, err := os.ReadFile("../codes.go")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(text), "const (\n")
	list, _, _ = strings.Cut(list, ")")
	severities := alertSeverities(t)
	for line := range strings.Lines(list) {
		if words := strings.Fields(line); severities[words[0]] == "" || words[3] != `"`+words[0]+`"` {
			t.Errorf("run make rules, or move this code to those without an alert: %s", line)
		}
	}
}

func TestALostNodeExplainsOnlyAlertsThatBeganAfterItsLoss(t *testing.T) {
	for ago, want := range map[time.Duration]bool{time.Minute: true, 5 * time.Minute: false} {
		s := named()
		powerOff(&s, "pve3", 2*time.Minute)
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: "HAMigrationFailed", Severity: cluster.Warning, Node: "pve3", Since: s.At.Add(-ago), Firing: true}}})
		p, _ := lookup.First(Problems(s), func(p cluster.Problem) bool { return p.Code == "HAMigrationFailed" })
		if p.Code == "" || p.IsEffect() != want {
			t.Errorf("since %s: the problem is %+v", ago, p)
		}
	}
}

func TestTheGuestsOfANodeThatIsUpInCephAreNotCalledOff(t *testing.T) {
	const mayRun, off = "1 guest without HA may still run", "1 guest without HA is off"
	const probablyOff = "1 guest without HA is probably off"
	for name, c := range map[string]struct {
		change func(*cluster.Ceph)
		want   string
	}{
		"its monitor is in quorum":         {func(c *cluster.Ceph) { c.MonNodes = append(c.MonNodes, "pve3") }, mayRun},
		"it has only OSDs":                 {func(*cluster.Ceph) {}, mayRun},
		"its OSDs are down":                {func(c *cluster.Ceph) { c.OSDs[2].Up = false }, off},
		"its OSDs cannot be marked down":   {func(c *cluster.Ceph) { c.Flags = []string{"nodown"} }, probablyOff},
		"its OSDs are not marked down yet": {func(c *cluster.Ceph) { c.MonsDown = []cluster.Monitor{{Name: "pve3", Node: "pve3"}} }, probablyOff},
	} {
		s := named()
		s.Nodes[2].Online = false
		s.Answers = []cluster.Answer{{Node: "pve3"}}
		s.Ceph.MonNodes = []string{"pve1", "pve2"}
		c.change(s.Ceph)
		if got := lines(s); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q in:%s", name, c.want, got)
		}
	}
}

func TestASecondLossIsUnknownUntilCephHasNoticedTheFirst(t *testing.T) {
	s := named()
	s.Votes = clustertest.VotesOf("pve1", "pve2", "pve3", "pve4", "pve5")
	s.Votes.Present--
	delete(s.Votes.Members, "pve5")
	s.Nodes = append(s.Nodes, cluster.Node{Name: "pve4", Online: true, HA: pve.HANodeOnline, Memory: 32 << 30}, cluster.Node{Name: "pve5"})
	s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve5", Up: true, In: true})
	if got, want := forecast.NodeLoss(s, "pve2").Unknown, "Ceph still counts the OSDs of an offline node as up"; got != want {
		t.Errorf("just after the loss of pve5: got %q, want %q", got, want)
	}
	if planned, all := forecast.PlannedLoss(s, "pve2").Unknown, forecast.ClusterUnknown(s, "pve2"); planned != forecast.NodeLoss(s, "pve2").Unknown || all != planned {
		t.Errorf("PlannedLoss has %q, and ClusterUnknown %q", planned, all)
	}
	s.Ceph.Needed["pve1"] = true
	if got := forecast.NodeLoss(s, "pve1"); got.AlsoUnknown == "" {
		t.Errorf("a reason that users can accept hides what is unknown: %+v", got)
	}
	s.Ceph.OSDs[3].Up = false
	if got := forecast.NodeLoss(s, "pve2"); got.Unknown != "" || len(got.Reasons) > 0 {
		t.Errorf("Ceph has noticed the loss, and does not need pve2: got %+v", got)
	}
}
