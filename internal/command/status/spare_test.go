package status

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStatusFollowsTheAlertsFileOfThisMachine(t *testing.T) {
	for _, tt := range []struct {
		name, file string
		hasHA      bool
		crashes    bool
		isHealthy  bool
		want       string
	}{
		{name: "a spare is shut down", file: "spareNodes: [pve5]", isHealthy: true, want: "pve5 is a spare"},
		{name: "with HA", file: "spareNodes: [pve5]", hasHA: true, isHealthy: true, want: "pve5 is a spare"},
		{name: "a spare has crashed", file: "spareNodes: [pve5]", crashes: true, want: "pve5 is offline"},
		{name: "another node is the spare", file: "spareNodes: [pve4]", want: "pve5"},
		{name: "a mistake", file: "spareNode: [pve5]", want: "/etc/quorate/pve/alerts.yaml"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := &lab{operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 5) })}
			l.Fake.AddTask(5, "startall", "", "root@pam", "OK", time.Hour, time.Second)
			if tt.hasHA {
				useHA(t, l)
			}
			if tt.crashes {
				l.LoseNode(5)
			} else {
				l.Fake.RunCommand(5, "systemctl poweroff", "")
			}
			l.Fake.Advance(10 * time.Minute)
			l.Cluster.AlertsFile = &operation.AlertsFile{Path: "/etc/quorate/pve/alerts.yaml", Text: []byte(tt.file)}

			if r, text := statusOf(t, l); r.OK() != tt.isHealthy || !strings.Contains(text, tt.want) {
				t.Errorf("want healthy %t and %q:\n%s", tt.isHealthy, tt.want, text)
			}
		})
	}
}

func TestABulkShutdownOfGuestsExcusesNoLaterCrashOfASpare(t *testing.T) {
	for name, runOn := range map[string]func(*lab){
		"a later task":               func(l *lab) { l.Fake.AddTask(5, "aptupdate", "", "root@pam", "OK", time.Hour, time.Second) },
		"the status of its HA agent": func(l *lab) { useHA(t, l) },
	} {
		t.Run(name, func(t *testing.T) {
			l := &lab{operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 5) })}
			l.Fake.AddTask(5, "stopall", "", "root@pam", "OK", 2*time.Hour, time.Second)
			runOn(l)
			l.LoseNode(5)
			l.Fake.Advance(10 * time.Minute)
			l.Cluster.AlertsFile = &operation.AlertsFile{Path: "alerts.yaml", Text: []byte("spareNodes: [pve5]")}

			if r, text := statusOf(t, l); r.OK() || !strings.Contains(text, "pve5 is offline") {
				t.Errorf("the crash is not reported:\n%s", text)
			}
		})
	}
}

func useHA(t *testing.T, l *lab) {
	t.Helper()
	if err := errors.Join(l.Fake.AddVM(pvesim.Guest{VMID: 900, Node: 1, Name: "web"}), l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:900"})); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
}
