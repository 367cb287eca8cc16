package provisionproof

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheFileHasTheHASettingsOfAContainer(t *testing.T) {
	containers := func(list string) []string { return []string{"  backup:", "  containers: [" + list + "]\n  backup:"} }
	const dns = "{vmid: 201, ha: {group: web, maxRestart: 3}}"

	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V93} {
		t.Run(string(v), func(t *testing.T) {
			major := []string{"major: 9", "major: " + string(v[0])}
			w := busyWorld(t, v, major...)
			w.Spec = busyFile(t, append(containers(dns), major...)...)
			expect(t, w, applyYes(""), operation.ExitOK, "create HA resource ct:201 (dns)")
			if state, _ := w.Fake.ServiceState("ct:201"); state != "started" {
				t.Errorf("ct:201 is %q", state)
			}

			w.Spec = parseFile(t, importedBySession(t, w))
			if o := expect(t, w, verifyFile, operation.ExitOK); strings.Contains(o.said, "ct:201") {
				t.Errorf("the imported file lacks something of the container:\n%s", o.said)
			}

			output(t, w, 1, "pvesh delete /cluster/ha/resources/ct:201")
			expect(t, w, verifyFile, operation.ExitVerify, "create HA resource ct:201 (dns)", "max_restart 3")

			// vm:200 is no container, and no guest has the VMID 300.
			w.Spec = busyFile(t, append(containers("{vmid: 200, ha: {group: web}}, {vmid: 300, ha: {}}"), major...)...)
			expect(t, w, planText, operation.ExitOK, "ct:200 does not exist", "ct:300 does not exist")
		})
	}
}

func TestAGuestWithALocalDiskIsNotPutUnderHA(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	output(t, w, 1, "pvesh create /storage --storage own --type dir --path /mnt/own --content images,rootdir")
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 202, Node: 2, Name: "wiki", Storage: "own", DiskBytes: 1 << 30, Container: true}))
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 203, Node: 2, Name: "old", Storage: "own", DiskBytes: 1 << 30}))
	w.Fake.Advance(time.Minute)

	w.Spec = busyFile(t, "  guests:\n", "  guests:\n    - {vmid: 203, name: old, node: pve2, ha: {state: started}}\n")
	refusedFor(t, w, "", "HAFailoverImpossible", "cannot create HA resource vm:203 (old)", "--accept failover")

	w.Spec = busyFile(t, "  backup:", "  containers: [{vmid: 202, ha: {state: started}}]\n  backup:")
	refusedFor(t, w, "", "HAFailoverImpossible", "cannot create HA resource ct:202 (wiki)", "ct:202 (wiki) gets no failover", "its local disk")
	expect(t, w, planWith("--accept failover"), operation.ExitOK)

	var run command = applyYes("")
	advice.Follow(t, "give them a restricted group", attempt(t, w, &run), func(advice.Reason) {
		w.Spec = busyFile(t, "groups: [", "groups: [{name: own, nodes: {pve2: 1}, restricted: true}, ",
			"  backup:", "  containers: [{vmid: 202, ha: {state: started, group: own}}]\n  backup:")
	})
}
