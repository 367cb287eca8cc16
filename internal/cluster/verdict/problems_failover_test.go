package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestAFailedFailoverIsAnEffectOfItsLostNode(t *testing.T) {
	const (
		failed    = "\n  critical HAFailoverFailed: failover of vm:100 (web) from pve3 failed: "
		inError   = failed + "it is in state error on pve1 (its start on pve1 failed, class of the error: storage)"
		unrelated = "\ncritical HAServiceError: HA guest vm:100 (web) is in state error on pve1"
	)
	pager := &cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.HAFailoverFailed, Severity: cluster.Critical, Node: "pve3", Guest: cluster.Guest{ID: "vm:100"}, Firing: true}}}
	watched := map[string]string{"vm:100": "pve3"}

	for name, tt := range map[string]struct {
		state    pve.HAState
		lostWith map[string]string
		pager    *cluster.AlertState
		want     string
	}{
		"only the status of the lost LRM shows it": {state: "error", want: inError},
		"the exporter has watched it":              {state: "error", lostWith: watched, want: inError},
		"the guest has run since":                  {state: "error", lostWith: map[string]string{}, want: unrelated},
		"HA still tries":                           {state: "started", lostWith: watched, want: "\nwarning GuestDown: HA guest vm:100"},
		"HA has tried for too long":                {state: "started", pager: pager, want: failed + "it does not run on pve1"},
	} {
		s := named()
		powerOff(&s, "pve3", 7*time.Minute)
		s.HA.Nodes = []pve.HANode{{Name: "pve3", State: pve.HANodeUnknown}}
		s.HA.LRMs[len(s.HA.LRMs)-1].Started = []string{"vm:100"}
		s.HA.Services = []pve.HAService{{SID: "vm:100", Known: true, Node: "pve1", State: tt.state, Requested: pve.HARequestStarted}}
		s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "stopped"}})
		s.GuestFailures = []cluster.GuestFailure{cluster.NewGuestFailure("qemu/100", "pve1", "storage", s.At)}
		s.LostWith = tt.lostWith
		s.SetAlertState(tt.pager)

		if got := lines(s); !strings.Contains(got, tt.want) {
			t.Errorf("%s: %s\nwant %s", name, got, tt.want)
		}
	}
}

// GuestDown is pending while HA tries to start a guest, and can still be so when HA has given up.
func TestAGuestInStateErrorIsListedOnce(t *testing.T) {
	for name, lostWith := range map[string]map[string]string{"after a failover": {"vm:100": "pve3"}, "on its own node": {}} {
		s := named()
		s.HA.Services = []pve.HAService{{SID: "vm:100", Known: true, Node: "pve1", State: "error", Requested: pve.HARequestStarted}}
		s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "stopped"}})
		s.LostWith = lostWith
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{
			{Code: cluster.GuestDown, Severity: cluster.Critical, Node: "pve1", Guest: cluster.Guest{ID: "vm:100"}},
		}})

		story := strings.Join(StoryOf(s, cluster.Alert{}).Lines, "\n")
		if strings.Count(story, "vm:100") != 1 || !strings.Contains(story, "state error") {
			t.Errorf("%s, want one line about the state error:\n%s", name, story)
		}
	}
}

func TestAFailedStartHasTheReasonOfTheForecast(t *testing.T) {
	files := map[string]string{
		"storage.cfg":      "dir: local\n\tcontent iso,images\n\nlvmthin: thin\n\tcontent images\n",
		"ha/resources.cfg": "vm: 100\n",
	}
	iso := pve.Settings{"ide2": "local:iso/debian.iso,media=cdrom"}
	disk := pve.Settings{"scsi0": "thin:vm-100-disk-0"}
	failedOver := map[string]string{"vm:100": "pve3"}

	for name, tt := range map[string]struct {
		config      pve.Settings
		lostWith    map[string]string
		class, want string
	}{
		"an ISO image":              {iso, failedOver, "storage", ": local:iso/debian.iso (ide2) does not exist on pve1"},
		"a bridge, on its own node": {pve.Settings{"net0": "virtio,bridge=vmbr9"}, map[string]string{}, "network", ": the bridge vmbr9 (net0) does not exist on pve1"},
		"a local disk":              {disk, failedOver, "storage", ": its local disk thin:vm-100-disk-0 (scsi0) is not replicated"},
		"a disk on its own node":    {disk, map[string]string{}, "storage", ", class of the error: storage"},
		"another kind of error":     {disk, failedOver, "memory", ", class of the error: memory"},
	} {
		s := named()
		s.HA.Services = []pve.HAService{{SID: "vm:100", Known: true, Node: "pve1", State: "error", Requested: pve.HARequestStarted}}
		s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "stopped"}})
		s.GuestFailures = []cluster.GuestFailure{cluster.NewGuestFailure("qemu/100", "pve1", tt.class, s.At)}
		s.LostWith = tt.lostWith
		s.Storages = []cluster.Storage{{Name: "local", Node: "pve1", Available: true}, {Name: "thin", Node: "pve1", Available: true}}
		s.Failover = &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(files,
			map[pve.GuestID]pve.GuestNeeds{pve.IDOfVM(100): pve.NeedsOf("qemu", "pve1", tt.config)})}
		s.Failover.Nodes = map[string]pve.NodeOffer{"pve1": {Has: map[string]bool{"local:iso/debian.iso": false, "vmbr9": false}}}

		if got, want := lines(s), "(its start on pve1 failed"+tt.want+")"; !strings.Contains(got, want) {
			t.Errorf("%s: %s\nwant %s", name, got, want)
		}
	}
}

// The repair begins with `ha-manager set --state disabled`. The state error and both alerts end only later.
func TestAFailedFailoverStaysOneProblemWithItsTimeWhileItsGuestIsDisabled(t *testing.T) {
	s := named()
	s.HA.Services = []pve.HAService{{SID: "vm:100", Known: true, Node: "pve1", State: pve.HAServiceError, Requested: pve.HARequestDisabled}}
	s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "stopped"}})

	lostAt := s.At.Add(-20 * time.Minute)
	failover := cluster.Alert{Code: cluster.HAFailoverFailed, Severity: cluster.Critical, Node: "pve3", Guest: cluster.Guest{ID: "vm:100"}}
	failover.Firing = true
	failover.OnlySeen = true
	failover.Since = lostAt
	inError := failover
	inError.Code = cluster.HAServiceError
	inError.Node = ""
	inError.Inhibited = true
	inError.Since = lostAt.Add(8 * time.Minute)
	s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{failover, inError}})

	got := Of(s).Problems
	if len(got) != 1 || got[0].Code != cluster.HAFailoverFailed || !got[0].Since.Equal(lostAt) {
		t.Errorf("the problems are %+v, want only the failed failover, since %s", got, lostAt)
	}
}
