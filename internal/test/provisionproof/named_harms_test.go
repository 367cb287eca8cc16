package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestADangerousOptionOfCephNeedsAFlag(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	set := func(config string) { w.Spec = busyFile(t, "release: squid,", "release: squid, config: {"+config+"},") }

	for config, why := range map[string]string{
		"global: {ms_bind_ipv4: false}":          "it changes the addresses of Ceph",
		"global: {cluster_network: 10.9.9.0/24}": "it changes the addresses of Ceph",
		"global: {auth_client_required: none}":   "it changes the authentication of Ceph",
		"osd: {osd_memory_target: 900G}":         "1 daemon would take all",
	} {
		set(config)
		refused(t, w, applyYes(""), why, "--accept ceph-option")
	}

	set("osd: {osd_memory_target: 6G}, mon: {auth_allow_insecure_global_id_reclaim: false}")
	expect(t, w, applyYes(""), operation.ExitOK)
	set("global: {ms_bind_ipv6: false}")
	var run command = applyYes("")
	advice.Follow(t, "correct ceph.config in the file", attempt(t, w, &run), func(advice.Reason) { run = applyYes("--accept ceph-option") })
	expect(t, w, applyYes(""), operation.ExitOK, "Nothing to change")
}

func TestASmallerMTUNamesTheGuestsOfItsBridge(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "bridge: vmbr0, corosyncLink", "bridge: vmbr0, mtu: 9000, corosyncLink")
	w.Spec = busyFile(t, "bridge: vmbr0, corosyncLink", "bridge: vmbr0, mtu: 1500, corosyncLink")
	expect(t, w, planText, operation.ExitChanges, "vm:100 (db) can lose its network: vmbr0 gets the smaller MTU 1500")
}

func TestTheRemovalOfANodeNamesItsBackupJobBeforehand(t *testing.T) {
	const job = "  backup: {jobs: [{id: local, schedule: \"02:00\", storage: local, node: pve4, all: true}]}\n"
	w := machinesFor(t, smallFile(t, pvesim.V93, 4, oneOSD, job), pvesim.V93)
	apply(t, w)

	o := expect(t, w, removeNode("pve4", "pve4"), operation.ExitOK, "backup job local: write another node")
	if plan, _, _ := strings.Cut(o.said, " to create, "); !strings.Contains(plan, "backup job local runs only on pve4") {
		t.Errorf("the plan does not name the job:\n%s", plan)
	}
}

func TestTheEnterpriseRepositoryNeedsASubscription(t *testing.T) {
	w := machinesFor(t, busyFile(t, "repository: no-subscription", "repository: enterprise"), pvesim.V93)
	refused(t, w, applyYes(""), "the node has no active subscription", "write repository: no-subscription")

	w.Spec = busyFile(t, "repository: no-subscription", "repository: leave")
	expect(t, w, applyYes("--target hosts,network,cluster-create,join"), operation.ExitOK)
	if text := importedBySession(t, w); strings.Contains(text, "repository: enterprise") {
		t.Errorf("the nodes have no subscription:\n%s", text)
	}
}
