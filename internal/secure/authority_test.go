package secure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func nodeAt(name, address string) Node { return Node{Name: name, Addr: netip.MustParseAddr(address)} }

func secretsFor(t *testing.T, nodes ...Node) Secrets {
	t.Helper()
	s, err := NewSecrets("home", nodes, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func keyPairOf(t *testing.T, s Secrets, n Node) []byte {
	t.Helper()
	return []byte(filesOf(t, s, n, time.Now())[KeyPairFile])
}

// signedFor returns a certificate and a key for any name or address, made with the key of the CA.
func signedFor(t *testing.T, s Secrets, host string) []byte {
	t.Helper()
	ca, caKey, err := s.authority()
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: ServerName}, NotBefore: ca.NotBefore, NotAfter: time.Now().Add(year),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = []net.IP{ip}
	} else {
		template.DNSNames = []string{host}
	}
	cert, key, err := sign(template, ca, caKey)
	if err != nil {
		t.Fatal(err)
	}
	return append(cert, key...)
}

func parsePair(t *testing.T, keyPair []byte) tls.Certificate {
	t.Helper()
	pair, err := tls.X509KeyPair(keyPair, keyPair)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

func serve(t *testing.T, keyPair []byte, handler http.Handler) (address string) {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are expected
	server.TLS = &tls.Config{Certificates: []tls.Certificate{parsePair(t, keyPair)}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func tempFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func runProgram(t *testing.T, program string, args ...string) error {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// A verifier returns why a client that trusts some CAs refuses a certificate for a host.
type verifier func(t *testing.T, trusted string, keyPair []byte, host string) error

func verifyWithGo(t *testing.T, trusted string, keyPair []byte, host string) error {
	trust, err := ClientTLS([]byte(trusted))
	if err != nil {
		t.Fatal(err)
	}
	_, err = parsePair(t, keyPair).Leaf.Verify(x509.VerifyOptions{Roots: trust.RootCAs, DNSName: host})
	return err
}

func verifyWithOpenSSL(t *testing.T, trusted string, keyPair []byte, host string) error {
	flag := "-verify_hostname"
	if net.ParseIP(host) != nil {
		flag = "-verify_ip"
	}
	return runProgram(t, "openssl", "verify", "-purpose", "sslserver", "-CAfile", tempFile(t, trusted), flag, host, tempFile(t, string(keyPair)))
}

// verifyWithCurl connects only to a server on loopback, whatever the host is.
func verifyWithCurl(t *testing.T, trusted string, keyPair []byte, host string) error {
	return runProgram(t, "curl", "--disable", "--silent", "--show-error", "--globoff", "--noproxy", "*", "--cacert", tempFile(t, trusted),
		"--connect-to", "::"+serve(t, keyPair, http.NotFoundHandler()), "https://"+net.JoinHostPort(host, "9921"))
}

func withEachClient(t *testing.T, test func(*testing.T, verifier)) {
	for name, verify := range map[string]verifier{"Go": verifyWithGo, "openssl": verifyWithOpenSSL, "curl": verifyWithCurl} {
		t.Run(name, func(t *testing.T) { test(t, verify) })
	}
}

func TestClientsAcceptTheCertificatesOfTheNodes(t *testing.T) {
	nodes := []Node{nodeAt("pve1", "10.0.0.11"), nodeAt("example", "203.0.113.7"), nodeAt("PVE-3", "2001:db8::3"), nodeAt("mapped", "::ffff:10.0.0.14"), {Name: "pve5"}}
	s := secretsFor(t, nodes...)
	withEachClient(t, func(t *testing.T, verify verifier) {
		for _, n := range nodes {
			hosts := []string{ServerName, n.Name}
			if n.Addr.IsValid() {
				hosts = append(hosts, n.Addr.Unmap().String())
			}
			keyPair := keyPairOf(t, s, n)
			for _, host := range hosts {
				if err := verify(t, s.CA, keyPair, host); err != nil {
					t.Errorf("%s as %s: %v", n.Name, host, err)
				}
			}
		}
	})
}

func TestTheKeyOfTheCACannotPoseAsAnotherSite(t *testing.T) {
	for name, c := range map[string]struct {
		node    Node
		foreign []string
	}{
		"a private address":          {nodeAt("pve1", "10.0.0.11"), []string{"bank.example", "router", "xpve1", "10.0.0.1", "203.0.113.7", "2001:db8::1"}},
		"a top-level domain, public": {nodeAt("example", "203.0.113.7"), []string{"bank.example", "www.bank.example", "a." + ServerName, "203.0.113.6"}},
		"only an address of IPv6":    {nodeAt("pve1", "2001:db8::3"), []string{"2001:db8::2", "203.0.113.7"}},
		"an address that is unknown": {Node{Name: "pve1"}, []string{"203.0.113.7", "2001:db8::1"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := secretsFor(t, c.node)
			withEachClient(t, func(t *testing.T, verify verifier) {
				if err := verify(t, s.CA, signedFor(t, s, c.node.Name), c.node.Name); err != nil {
					t.Fatalf("the name of the node is refused: %v", err)
				}
				for _, host := range c.foreign {
					err := verify(t, s.CA, signedFor(t, s, host), host)
					if text := fmt.Sprint(err); !strings.Contains(text, "subtree violation") && !strings.Contains(text, "not authorized to sign") {
						t.Errorf("%s is not refused by a name constraint: %v", host, err)
					}
				}
			})
		})
	}
}

func TestANodeThatIsNewerThanTheCAGetsTheNamesThatTheCAPermits(t *testing.T) {
	s := secretsFor(t, nodeAt("pve1", "10.0.0.11"))
	for name, c := range map[string]struct {
		node              Node
		accepted, refused []string
	}{
		"a new node":         {nodeAt("pve4", "10.0.0.14"), nil, []string{"pve4", "10.0.0.14"}},
		"a new name":         {nodeAt("pve2", "10.0.0.11"), []string{"10.0.0.11"}, []string{"pve2"}},
		"a new address":      {nodeAt("pve1", "2001:db8::1"), []string{"pve1"}, []string{"2001:db8::1"}},
		"a name with a dot":  {Node{Name: "a.pve1"}, nil, []string{"a.pve1"}},
		"an unknown address": {Node{Name: "pve4"}, nil, []string{"pve4"}},
	} {
		t.Run(name, func(t *testing.T) {
			if s.Covers(c.node) {
				t.Error("the CA covers the node")
			}
			stored := keyPairOf(t, s, c.node)
			if !s.isValidFor(stored, c.node, time.Now()) {
				t.Error("the next run would replace the certificate")
			}
			yearly, err := new(Renewer).KeyPair(stored, time.Now(), readable(s))
			if err != nil {
				t.Fatal(err)
			}

			withEachClient(t, func(t *testing.T, verify verifier) {
				for _, host := range append(c.accepted, ServerName) {
					if err := errors.Join(verify(t, s.CA, stored, host), verify(t, s.CA, yearly, host)); err != nil {
						t.Errorf("as %s: %v", host, err)
					}
				}
				for _, host := range c.refused {
					if verify(t, s.CA, yearly, host) == nil {
						t.Errorf("the certificate is valid for %s", host)
					}
				}
			})
		})
	}
}

// The new CA covers the node, but the user's Prometheus may not have it yet.
func TestANewNodeKeepsItsCertificateUntilTheOldCAIsDropped(t *testing.T) {
	first, added := nodeAt("pve1", "10.0.0.11"), nodeAt("pve4", "10.0.0.14")
	old := secretsFor(t, first)
	keyPair := keyPairOf(t, old, added)
	next, err := old.WithNewCA("home", []Node{first, added}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if !next.isValidFor(keyPair, added, time.Now()) {
		t.Error("the certificate is replaced while the old CA is trusted")
	}

	next.OldCAs = ""
	if next.isValidFor(keyPair, added, time.Now()) {
		t.Error("the certificate stays after the old CA was dropped")
	}
}

func TestClientsAcceptBothCAsDuringAReplacement(t *testing.T) {
	n := nodeAt("pve1", "10.0.0.11")
	old := secretsFor(t, n)
	next, err := old.WithNewCA("home", []Node{n}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if next.Login != old.Login || next.CAKey == old.CAKey {
		t.Error("the login has changed, or the key has not")
	}
	withEachClient(t, func(t *testing.T, verify verifier) {
		for _, s := range []Secrets{old, next} {
			if err := verify(t, next.Trusted(), keyPairOf(t, s, n), ServerName); err != nil {
				t.Error(err)
			}
		}
	})
}

// The replacement of a CA relies on this: it does not restart the pagers.
func TestPrometheusUsesANewCAWithoutARestart(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "prometheus", "prometheus")
	n := nodeAt("pve1", "10.0.0.11")
	old := secretsFor(t, n)
	next, err := old.WithNewCA("home", []Node{n}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var oldScrapes, nextScrapes atomic.Int64
	exporter := func(s Secrets, scrapes *atomic.Int64) string {
		return serve(t, keyPairOf(t, s, n), http.HandlerFunc(func(http.ResponseWriter, *http.Request) { scrapes.Add(1) }))
	}
	waitFor := func(what string, scrapes *atomic.Int64, count int64) {
		poll := testkit.Poll{Every: 50 * time.Millisecond, Limit: 2 * time.Minute}
		poll.Until(t, "Prometheus to read the exporter with the "+what+" CA", func() bool { return scrapes.Load() >= count })
	}
	caFile := tempFile(t, old.Trusted())
	config := fmt.Sprintf("scrape_configs: [{job_name: x, scrape_interval: 1s, scheme: https, tls_config: {ca_file: %q, server_name: %s}, static_configs: [{targets: [%q, %q]}]}]",
		caFile, ServerName, exporter(old, &oldScrapes), exporter(next, &nextScrapes))
	prometheus := exec.Command("prometheus", "--config.file="+tempFile(t, config), "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
	if err := prometheus.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = prometheus.Process.Kill()
		_ = prometheus.Wait() // it reports the signal
	}()
	waitFor("old", &oldScrapes, 2)
	if nextScrapes.Load() > 0 {
		t.Fatal("Prometheus accepts a CA that it does not have")
	}
	if err := os.Rename(tempFile(t, next.Trusted()), caFile); err != nil {
		t.Fatal(err)
	}
	waitFor("new", &nextScrapes, 1)
	waitFor("old", &oldScrapes, oldScrapes.Load()+2)
}
