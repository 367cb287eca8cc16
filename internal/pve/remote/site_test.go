package remote

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// sign makes a certificate with its chain. Without an issuer, it signs itself. By default it is valid from 2020 to 2100.
func sign(t *testing.T, template x509.Certificate, issuer *tls.Certificate) *tls.Certificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template.NotBefore = cmp.Or(template.NotBefore, newYear(2020))
	template.NotAfter = cmp.Or(template.NotAfter, newYear(2100))
	issuer = cmp.Or(issuer, &tls.Certificate{Leaf: &template, PrivateKey: key})

	der, err := x509.CreateCertificate(rand.Reader, &template, issuer.Leaf, public, issuer.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: append([][]byte{der}, issuer.Certificate...), PrivateKey: key, Leaf: leaf}
}

func newYear(year int) time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }

func caTemplate(name string, organization ...string) x509.Certificate {
	return x509.Certificate{Subject: pkix.Name{CommonName: name, Organization: organization}, IsCA: true, BasicConstraintsValid: true}
}

func serverTemplate(hosts ...string) (template x509.Certificate) {
	template.Subject.CommonName = "node"
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return template
}

func pemOf(all ...*tls.Certificate) (text []byte) {
	for _, c := range all {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf.Raw})...)
	}
	return text
}

// A server is what answers at a URL of a test.
type server struct {
	url         string
	certificate *tls.Certificate // nil: the connection is refused
	handler     http.HandlerFunc // nil: it answers as pve1
}

func answerAs(w http.ResponseWriter, node string) {
	fmt.Fprintf(w, `{"data":[{"type":"cluster","name":"lab","quorate":1},{"type":"node","name":%q,"local":1,"nodeid":1,"online":1}]}`, node)
}

// connect returns a Cluster with the URLs of servers. They all listen on the loopback address, so no name is resolved.
func connect(t *testing.T, trusted pve.TLSConfig, servers ...server) *Cluster {
	t.Helper()
	listeners := map[string]string{} // by the address in the URL
	config := pve.Config{Auth: pve.Auth{TokenID: "monitor@pve!quorate", TokenSecret: pve.NewSecret("secret")}, TLS: trusted}
	config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if listeners[address] == "" {
			return nil, syscall.ECONNREFUSED
		}
		return new(net.Dialer).DialContext(ctx, network, listeners[address])
	}
	for _, s := range servers {
		config.Endpoints = append(config.Endpoints, s.url)
	}

	c, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)

	for i, s := range servers {
		if s.certificate == nil {
			continue
		}
		if s.handler == nil {
			s.handler = func(w http.ResponseWriter, _ *http.Request) { answerAs(w, "pve1") }
		}

		api := httptest.NewUnstartedServer(s.handler)
		api.Config.ErrorLog = log.New(io.Discard, "", 0)
		api.TLS = &tls.Config{Certificates: []tls.Certificate{*s.certificate}}
		api.StartTLS()
		t.Cleanup(api.Close)
		listeners[c.endpoints[i].client.Address()] = api.Listener.Addr().String()
	}
	return c
}

func withCAFile(text []byte) pve.TLSConfig {
	return pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: text}.Read}
}

// runLogged runs c until the test ends, and returns its log.
func runLogged(t *testing.T, c *Cluster) logLines {
	lines := make(logLines, 100)
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(t.Context(), slog.New(slog.NewTextHandler(lines, nil))) }) // it never fails
	t.Cleanup(running.Wait)
	return lines
}

func (l logLines) next(t *testing.T) string {
	t.Helper()
	select {
	case line := <-l:
		return line
	case <-time.After(time.Minute):
		t.Fatal("the log has no further entry")
		return ""
	}
}

func withoutFingerprints(text string) string {
	return regexp.MustCompile(`[0-9A-F:]{95}`).ReplaceAllString(text, "FP")
}
