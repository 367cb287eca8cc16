package acceptance

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// TestLabImportReadsClassesAndRules imports what an admin has set up by hand in a real Ceph. Proxmox VE is simulated.
func TestLabImportReadsClassesAndRules(t *testing.T) {
	testkit.ReleaseOnly(t)
	r := newRepairLab(t, 1, "pve1", 16)
	ceph := func(commands ...string) {
		for _, command := range commands {
			if _, err := r.l.CephCLI(t.Context(), strings.Fields(command)...); err != nil {
				t.Fatal(err)
			}
		}
	}

	ceph("auth get client.bootstrap-osd", // the advice for a logical volume needs this key
		"osd crush rm-device-class osd.0 osd.1 osd.2", "osd crush set-device-class quick osd.0 osd.1 osd.2",
		"osd crush add-bucket archive root", "osd crush rule create-replicated elsewhere archive host",
		"osd crush rule create-replicated my-rule default osd quick", "osd pool set data crush_rule my-rule",
		"osd pool set data bulk true", "osd pool set data target_size_ratio 0.5", "osd pool set-quota data max_objects 9000",
		"osd erasure-code-profile set code k=2 m=1 crush-failure-domain=host crush-device-class=quick",
		"osd pool create cold-data 8 8 erasure code", "osd pool create cold-metadata 8", "osd pool create odd 8 8 replicated elsewhere")
	r.c.follows.Store(true)
	if err := r.w.Fake.FollowCrush(); err != nil {
		t.Fatal(err)
	}

	asItIs := func(s nodes.Set) nodes.Set { return s }
	var text []byte
	_, _, err := start(t, r.w, asItIs, func(s *provision.Session) (int, error) {
		c, err := s.Import(t.Context())
		if err == nil {
			text, err = spec.Marshal(c)
		}
		return 0, err
	})
	if err != nil {
		t.Fatal(err)
	}

	flat := strings.Join(strings.Fields(string(text)), " ")
	for _, want := range []string{
		"S00101, deviceClass: quick}", "failureDomain: osd deviceClass: quick", "failureDomain: host deviceClass: quick erasure: {k: 2, m: 1}",
		"# the CRUSH rule elsewhere of pool odd", "# other settings of pool data: target_size_ratio, bulk, quota",
	} {
		if !strings.Contains(flat, want) {
			t.Errorf("the import lacks %q:\n%s", want, text)
		}
	}

	if r.w.Spec, err = spec.Parse("imported.yaml", text); err != nil {
		t.Fatal(err)
	}
	code, said, err := start(t, r.w, asItIs, func(s *provision.Session) (int, error) { return s.Plan(t.Context(), "", true) })
	if code != operation.ExitOK {
		t.Errorf("plan: exit code %d, %v\n%s", code, err, said)
	}
}
