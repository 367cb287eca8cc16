package shutdown

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAGuestThatLeavesTheHAStateErrorLateDoesNotStayDisabled(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V84)
	l.switchOff()
	if err := l.Fake.SetHAState("vm:100", "stopped"); err != nil {
		t.Fatal(err)
	}
	const stuck = `{"data":{"quorum":{"node":"pve1","quorate":"1"},"lrm_status":{},"manager_status":{"master_node":"pve1","timestamp":1,
		"node_status":{"pve1":"online"},"service_status":{"vm:100":{"state":"error","node":"pve1"}}}}}`
	repair := l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/ha/status/manager_status", Status: 200, Body: stuck})
	for i := range l.Fake.Size() {
		if err := l.Fake.SetNodeDown(i+1, false); err != nil {
			t.Fatal(err)
		}
	}
	l.Restart()
	l.after(haTimeout+5*time.Minute, repair)
	if _, err := Resume(t.Context(), l.Cluster, "pve1"); err != nil {
		t.Fatal(err)
	}
	repair()
	l.asBefore()
	if !l.Reported("vm:100 is disabled in HA") {
		t.Error("the disabled guest was not named")
	}
}

// While a resource in the state recovery defers the disarm, the master neither drops commands nor removes ignored resources.
func TestTheStartArmsAMasterThatKeepsAStopCommand(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.powerOn(1, 2, 3)
	const deferred = `{"data":{"quorum":{"node":"pve1","quorate":"1"},"lrm_status":{},"manager_status":{"master_node":"pve1","timestamp":1,
		"disarm":{"state":"disarming","mode":"ignore"},"node_status":{"pve1":"online"},"service_status":{
		"vm:100":{"state":"started","node":"pve1","cmd":["stop","60"]},"vm:101":{"state":"recovery","node":"pve2"}}}}}`
	drop := l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/ha/status/manager_status", Status: 200, Body: deferred})
	l.OnEvent("arm HA", func() {
		drop()
		if s, _ := l.State().HA.Service("vm:100"); s.Requested != "ignored" {
			t.Errorf("HA would stop vm:100, whose request is %q", s.Requested)
		}
	})
	l.timedStart(nil)
	l.asBefore()
}
