package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func wantCertificatesOfTheCA(t *testing.T, w *World) {
	t.Helper()
	ca := pve.ParseCertificates([]byte(output(t, w, 1, "cat /etc/pve/pve-root-ca.pem")))[0]
	for i := 1; i <= w.Fake.Size(); i++ {
		shown, err := nodes.CertificateShown(t.Context(), w.Fake.Node(i).Addr())
		must(t, err)
		if err := shown.CheckSignatureFrom(ca); err != nil {
			t.Errorf("pve%d: %v", i, err)
		}
	}
}

func TestAllMembersGetCertificatesOfACAThatAJoinHasReplaced(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	if w.Fake.EtcPVE(1)["pve-root-ca.pem"] == string(w.Fake.CAPEM()) {
		t.Fatal("no join has replaced the CA")
	}
	wantCertificatesOfTheCA(t, w)
}

func TestAMachineThatNeverKnewTheOldCAReachesTheMembers(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	w.Fake.ReplaceCA()
	w.Certificates = &nodes.Certificates{}
	expect(t, w, plainApply, operation.ExitOK, "renew the certificate of the API", "3 changes made")
	wantCertificatesOfTheCA(t, w)
}
