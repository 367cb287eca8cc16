package provisionproof

import (
	"bytes"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

func TestAStoredPlanThatStopsAGuestIsApplied(t *testing.T) {
	w := machinesFor(t, busyFile(t), pvesim.V93)
	apply(t, w)
	w.Fake.Advance(2 * time.Minute)
	w.Spec = busyFile(t, "state: started", "state: stopped")

	saved, err := engine.ReadPlan(bytes.NewReader(stored.Read(t, "24f8d7a6/plan.json")))
	must(t, err)
	s, _, _ := newSession(t, w, provision.FormatText)
	_, err = s.Apply(t.Context(), saved)
	must(t, err)
	expect(t, w, showPlan, operation.ExitOK, "Nothing to change")
}

// Without the stored answer, the run would refuse until the user chooses again.
func TestAStoredNoSecureStillCounts(t *testing.T) {
	w := newQuickWorld(t, pvesim.V93)
	w.Spec.Spec.Monitoring.Exporter.Secure = new(false)
	apply(t, w)

	w.Spec.Spec.Monitoring.Exporter.Secure = nil
	for i := range w.Spec.NodeNames() {
		w.Fake.SetFile(i+1, theSettings, string(stored.Read(t, "24f8d7a6/cluster.conf")))
	}
	expect(t, w, plainApply, operation.ExitOK)
	wantSecure(t, w, false)
}

// The cluster file is the import of the cluster after the plan.
func TestAStoredPlanAndClusterFileWithAContainerAgree(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	imported := parseFile(t, string(stored.Read(t, "b245259e/cluster.yaml")))
	w.Spec = imported
	expect(t, w, verifyFile, operation.ExitVerify, "create HA resource ct:201 (dns) (max_relocate 2, max_restart 3)", "vm:100,ct:201")

	w.Spec = busyFile(t, "  backup:", "  containers: [{vmid: 201, ha: {group: web, maxRestart: 3, maxRelocate: 2}}]\n  backup:")
	saved, err := engine.ReadPlan(bytes.NewReader(stored.Read(t, "b245259e/plan.json")))
	must(t, err)
	s, _, _ := newSession(t, w, provision.FormatText)
	_, err = s.Apply(t.Context(), saved)
	must(t, err)

	w.Spec = imported
	expect(t, w, verifyFile, operation.ExitOK)
}
