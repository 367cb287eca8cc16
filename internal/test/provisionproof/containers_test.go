package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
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
