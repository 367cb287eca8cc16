package connect

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// withPrivateCA gives the nodes certificates from a CA that is not that of the cluster, and returns that CA.
func (w *world) withPrivateCA() string {
	ca := string(w.clusters[0].CAPEM())
	w.clusters[0].ReplaceCA()
	return ca
}

func (w *world) wantNoFingerprint() {
	w.t.Helper()
	w.wantWorking("pve", 3)
	wantText(w.t, w.connect(""), "Nothing to change.")
	if flags := w.read("/etc/quorate/pve/flags"); strings.Contains(flags, flagFingerprint) {
		w.t.Errorf("a renewal would lose a node:\n%s", flags)
	}
}

func TestTheFirstRunAsksForAPrivateCAUntilItGetsTheRightOne(t *testing.T) {
	w := newWorld(t)
	w.write("/root/other.pem", string(w.addCluster(pvesim.Options{Nodes: 1}).CAPEM()), 0o644)
	w.write("/root/ca.pem", "\ufeff"+strings.ReplaceAll(w.withPrivateCA(), "\n", "\r\n"), 0o644)
	w.write("/root/notes", "no certificate", 0o644)

	answers := []string{"/root/missing", "/root/notes", "/root/other.pem", "/root/ca.pem"}
	r := w.newRun(w.host(1))
	r.Ask = func(string) (answer string, _ error) {
		answer, answers = answers[0], answers[1:]
		return w.Path(answer), nil
	}
	must(t, w.attempt(r, (*Run).Connect)())
	wantText(t, w.output, "no such file", "notes has no certificate of a CA", "other.pem makes the certificate of no node valid")
	w.wantNoFingerprint()
}

func TestTheAdviceForAPrivateCAWorksWithoutATerminal(t *testing.T) {
	w := newWorld(t)
	w.write("/root/ca.cer", string(pve.ParseCertificates([]byte(w.withPrivateCA()))[0].Raw), 0o644)
	r := w.newRun(w.host(1))
	advice.Follow(t, "add --ca-file with the certificate of its CA", w.noteOf(r, "--ca-file"), func(advice.Reason) { r.CAFile = w.Path("/root/ca.cer") })
	w.wantNoFingerprint()
}

// issue returns a certificate for 127.0.0.1 with the chain of its issuer, or a root CA if issuer is nil.
func issue(t *testing.T, name string, isCA bool, issuer *tls.Certificate) *tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour), IsCA: isCA, BasicConstraintsValid: true,
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	must(t, err)
	leaf, err := x509.ParseCertificate(der)
	must(t, err)
	return &tls.Certificate{Leaf: leaf, PrivateKey: key, Certificate: append([][]byte{der}, issuer.Certificate...)}
}

func TestACAThatTheNodeSendsIsTrustedWithoutAQuestion(t *testing.T) {
	w := newWorld(t)
	root := issue(t, "Root", true, nil)
	intermediate := issue(t, "Intermediate", true, root)
	own := issue(t, "pve1", false, intermediate)
	proxy := httptest.NewUnstartedServer(nil)
	proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	proxy.TLS = &tls.Config{Certificates: []tls.Certificate{*own}}
	proxy.StartTLS()
	defer proxy.Close()

	r := w.newRun(w.host(1))
	api, err := r.logIn(t.Context(), r.Node)
	must(t, err)
	defer r.logOut()
	info := clusterInfo{api: api, members: pve.Members{Node: "pve1", Nodes: []pve.Member{{Name: "pve1"}}}}
	info.members.Nodes[0].Online.V = true
	find := func(ofNode *tls.Certificate) (apiSettings, error) {
		text, err := json.Marshal(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ofNode.Leaf.Raw})))
		must(t, err)
		body := `{"data": [{"filename": "pveproxy-ssl.pem", "pem": ` + string(text) + `}]}`
		defer w.clusters[0].Inject(pvesim.Rule{Path: "/nodes/pve1/certificates/info", Status: 200, Body: body})()
		return findURLs(t.Context(), urlFinder{cluster: info, node: proxy.Listener.Addr().String(), system: poolOf(nil)}, instance{}, nil)
	}

	s, err := find(own)
	must(t, err)
	if cas := pve.ParseCertificates(s.ca); len(cas) != 1 || !cas[0].Equal(root.Leaf) || valuesOf(s.lines, flagFingerprint) != nil {
		t.Errorf("the exporter gets %+v", s)
	}
	if s, err := find(issue(t, "pve1", false, nil)); err == nil {
		t.Errorf("the CA of another machine at the node's address is trusted: %+v", s)
	}
}
