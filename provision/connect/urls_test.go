package connect

import (
	"crypto/x509"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestACertificateIsTrustedByTheClustersCAOrAPublicOneOrElseByItsFingerprint(t *testing.T) {
	w := newWorld(t)
	c := w.clusters[0]
	issuer := pve.ParseCertificates(c.CAPEM())
	r := w.newRun(w.host(1))
	api, err := r.logIn(t.Context(), r.Node)
	must(t, err)
	defer r.fleet.Close()

	find := func(i instance, system ...*x509.Certificate) (flagsFile, []byte) {
		info, err := readCluster(t.Context(), api)
		must(t, err)
		s, err := findURLs(t.Context(), urlFinder{cluster: info, node: r.Node, system: poolOf(system)}, i, nil)
		must(t, err)
		flags := flagsFile{block: s.lines}
		if got := flags.values(flagURL); !slices.Equal(got, []string{"https://" + c.Node(1).Addr(), "https://" + c.Node(2).Addr(), "https://" + c.Node(3).Addr()}) {
			t.Errorf("the URLs are %v", got)
		}
		return flags, s.ca
	}

	if flags, ca := find(instance{}); string(ca) != string(c.CAPEM()) || flags.values(flagFingerprint) != nil {
		t.Errorf("with the cluster's CA: %s\n%s", flags.text(), ca)
	}

	c.ReplaceCA() // the certificates are now from another CA
	if flags, ca := find(instance{}, issuer...); ca != nil || flags.values(flagFingerprint) != nil {
		t.Errorf("with a public CA: %s\n%s", flags.text(), ca)
	}
	other := w.addCluster(pvesim.Options{Nodes: 1}).CAPEM()
	if _, ca := find(instance{ca: other}, issuer...); !slices.ContainsFunc(pve.ParseCertificates(ca), issuer[0].Equal) {
		t.Errorf("the CA file of the user lacks the public CA:\n%s", ca)
	}
	if flags, _ := find(instance{}); !slices.Contains(flags.values(flagFingerprint), c.Node(2).Fingerprint()) {
		t.Errorf("with an unknown CA: %s", flags.text())
	}
}

func TestTheNamesOfACertificateAreTriedOnlyForTheirNode(t *testing.T) {
	for _, tt := range []struct{ names, want []string }{
		{[]string{"pve1.example.org", "pve2.example.org"}, []string{"192.0.2.2:8006", "pve2.example.org:8006", "pve2:8006"}},
		{[]string{"*.example.org", "example.org"}, []string{"192.0.2.2:8006", "pve2.example.org:8006", "pve2:8006"}},
		{[]string{"host.example.org"}, []string{"192.0.2.2:8006", "host.example.org:8006", "pve2:8006"}},
	} {
		if got := (urlFinder{}).addresses(pve.Member{Name: "pve2", IP: "192.0.2.2"}, &x509.Certificate{DNSNames: tt.names}); !slices.Equal(got, tt.want) {
			t.Errorf("%v: got %v, want %v", tt.names, got, tt.want)
		}
	}
}
