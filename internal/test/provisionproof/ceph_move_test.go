package provisionproof

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestAHalfMovedCephIsNotTakenForAMovedOne(t *testing.T) {
	testkit.Slow(t)
	const old, moved = "10.0.10.0/24", "10.50.0.0/24"
	w := runningWorld(t, 0)
	setConf := func(networks string) {
		if err := w.Fake.SetNetwork(pvesim.Network{CephPublic: networks, CephCluster: networks}); err != nil {
			t.Fatal(err)
		}
	}
	want := func(state, text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("%s: no %q in\n%s", state, part, text)
			}
		}
	}
	plan := func() string {
		s, out := commandSession(t, w)
		_, _ = s.Plan(t.Context(), "", false) // the text has the result
		return out.String()
	}

	w.Spec.Spec.Networks["fabric"] = spec.Network{CIDR: netip.MustParsePrefix(moved), Ceph: "none"}
	for i, n := range w.Spec.Spec.Nodes {
		n.NICs["fabric"] = spec.NIC{Address: netip.MustParseAddr(fmt.Sprint("10.50.0.", 11+i)), Port: "eno2"}
	}
	apply(t, w)

	setConf(moved + ", " + old)
	want("the file has the old network", plan(), "ceph.conf lists network 10.50.0.0/24 before network 10.0.10.0/24")

	for name, role := range map[string]string{"mgmt": "none", "fabric": "public+cluster"} {
		network := w.Spec.Spec.Networks[name]
		network.Ceph = role
		w.Spec.Spec.Networks[name] = network
	}
	for _, conf := range []string{moved + ", " + old, moved} {
		setConf(conf)
		want(conf, plan(), "9 daemons of Ceph run outside of network fabric (10.50.0.0/24): mon.pve1 at 10.0.10.11", "osd.0 at 10.0.10.11")
		want(conf, importedBySession(t, w), "subnet 10.50.0.0/24 in public_network of Ceph: the file has only 10.0.10.0/24, in which daemons run")
		if s, out := commandSession(t, w); exitCode(s.Verify(t.Context(), nil)) == 0 {
			t.Errorf("%s: verify passes:\n%s", conf, out)
		}
	}

	output(t, w, 1, "systemctl restart ceph-osd@0 ceph-osd@1")
	w.Fake.Advance(time.Minute)
	want("the OSDs of pve1 have moved", plan(), "7 daemons of Ceph run outside")

	if err := w.Fake.SetCephNetwork(moved); err != nil {
		t.Fatal(err)
	}
	if text := plan(); strings.Contains(text, "ceph-init") || !strings.Contains(text, "Nothing to change") {
		t.Errorf("all daemons have moved:\n%s", text)
	}
}

func exitCode(code int, _ error) int { return code }
