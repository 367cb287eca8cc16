package provisionproof

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// planToApply saves a plan, and returns its text and `apply --plan` for it.
func planToApply(t *testing.T, w *World) (string, func(context.Context, *provision.Session) (int, error)) {
	t.Helper()
	s, _, _ := newSession(t, w, provision.FormatJSON)
	_, text, err := savedPlan(t, s)
	must(t, err)
	saved, err := engine.ReadPlan(strings.NewReader(text))
	must(t, err)
	return text, func(ctx context.Context, s *provision.Session) (int, error) { return s.Apply(ctx, saved) }
}

func TestASavedPlanIsJudgedByTheClusterOfToday(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")
	byHand(t, w, "POST /cluster/ha/resources sid=ct:201")
	text, applySaved := planToApply(t, w)
	if words := strings.Join(strings.Fields(text), " "); !strings.Contains(words, `"impacts": [ { "kind": "move", "guest": "vm:100",`) {
		t.Errorf("the file does not name the guest:\n%s", text)
	}
	// The change is the same, but it now restarts a container.
	byHand(t, w, "PUT /cluster/ha/rules/web type=node-affinity resources=vm:100,ct:201")
	refused(t, w, applySaved, "has changed since the plan")

	w.Spec = busyFile(t, inRacks()...)
	_, applySaved = planToApply(t, w)
	must(t, w.Fake.CrashOSD(2, false))
	w.Fake.Advance(2 * time.Minute)
	gateRefuses(t, w, applySaved, "CephNotHealthy", "cannot change the rack", "OSD_DOWN")
}

func TestASavedPlanDeletesOnlyTheBackupsThatItNames(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "all: true", "all: true, prune: {daily: 7}")
	s, _, _ := newSession(t, w, provision.FormatJSON)
	setFlags(s, "--accept backups-deleted")
	_, text, err := savedPlan(t, s)
	must(t, err)
	saved, err := engine.ReadPlan(strings.NewReader(text))
	must(t, err)

	w.Fake.AddBackups("nas", 100, 10)
	refused(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		setFlags(s, "--accept backups-deleted")
		return s.Apply(ctx, saved)
	}, "vm:100 (db) loses 4 backups", "has changed since the plan")
}

func TestAPlanWithATokenSaysThatItNamesNoGuests(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	token := auditorToken(t, w)
	w.Spec = busyFile(t, "all: true", "vmids: [100]")
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Spec.UseToken(spec.SecretEnv("PVE_TOKEN"))
		s.Resolver = tokenSecret{token: token}
		return s.Plan(ctx, "", false)
	}, operation.ExitOK, "vmid 100) (with a token, its effect on guests and backups is not checked;")
}

func TestAnUnknownNameInNodesIsRefused(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")
	expect(t, w, applyYes("--nodes pve1,pv2"), operation.ExitUsage, "--nodes: the cluster has no node pv2; its nodes are pve1, pve2, pve3")
}
