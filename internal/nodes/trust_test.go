package nodes

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// machines are three nodes: SSH servers that show their CA, and an API with a certificate of it.
type machines struct {
	ssh   [3]*server
	ca    [3]*testkit.CA
	api   [3]*httptest.Server
	shown [3]atomic.Pointer[tls.Certificate]
}

func newMachines(t *testing.T, client ssh.PublicKey) *machines {
	m := &machines{}
	for i := range m.ssh {
		m.ca[i] = testkit.NewCA(t)
		m.ssh[i] = newServer(t, client, func(command string, _ []byte, out io.Writer) (int, bool) {
			if command != ReadFile(caFile).Line() {
				return 1, false
			}
			_, _ = out.Write(m.ca[i].PEM)
			return 0, false
		})
		m.show(t, i, m.ca[i])
		m.api[i] = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"data":[]}`)
		}))
		m.api[i].Config.ErrorLog = log.New(io.Discard, "", 0)
		m.api[i].TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return &tls.Config{Certificates: []tls.Certificate{*m.shown[i].Load()}}, nil
		}}
		m.api[i].StartTLS()
		t.Cleanup(m.api[i].Close)
	}
	return m
}

// show gives a node's API a new certificate.
func (m *machines) show(t *testing.T, i int, ca *testkit.CA) {
	c := ca.Certificate(t, time.Now().Add(time.Hour))
	m.shown[i].Store(&c)
	if m.api[i] != nil {
		m.api[i].CloseClientConnections()
	}
}

func (m *machines) fleet(t *testing.T, cfg FleetConfig) *Fleet {
	t.Helper()
	for i, name := range []string{"pve1", "pve2", "pve3"} {
		cfg.Hosts = append(cfg.Hosts, Host{Name: name, SSH: m.ssh[i].addr, API: strings.TrimPrefix(m.api[i].URL, "https://")})
	}
	cfg.Via, cfg.Pin, cfg.SSH.User = ViaAPI, PinFirstUse, "root"
	cfg.TokenID, cfg.Token = "monitor@pve!quorate", pve.NewSecret("secret")
	f, err := NewFleet(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// askAll runs some commands on all nodes at the same time.
func askAll(t *testing.T, f *Fleet) []error {
	errs := make([]error, 9)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			errs[i] = f.API([]string{"pve1", "pve2", "pve3"}[i%3]).Do(t.Context(), "GET", "/cluster/status", nil, new([]struct{}))
		})
	}
	wg.Wait()
	return errs
}

func (m *machines) connections() (n int32) {
	for _, s := range m.ssh {
		n += s.conns.Load()
	}
	return n
}

func TestNewMachinesAreConfirmedOnceAndNeedOneConnectionEach(t *testing.T) {
	key, pub := newSSHKey(t)
	m := newMachines(t, pub)
	dir := t.TempDir()
	known, state := filepath.Join(dir, "ssh", "known_hosts"), filepath.Join(dir, "state", "certificates.pem")
	asked := 0
	for range 2 { // the second run finds what the first has learned
		certs, err := OpenCertificates(state)
		if err != nil {
			t.Fatal(err)
		}
		f := m.fleet(t, FleetConfig{SSH: SSHConfig{Key: key, KnownHosts: []string{known}}, Certificates: certs, Confirm: func(keys []HostKey) error {
			asked++
			if len(keys) != 3 || keys[1].Node != "pve2" || keys[1].Fingerprint != ssh.FingerprintSHA256(m.ssh[1].key) {
				t.Errorf("asked about %+v", keys)
			}
			return nil
		}})
		if err := errors.Join(askAll(t, f)...); err != nil {
			t.Fatal(err)
		}
	}
	if asked != 1 || m.connections() != 3 {
		t.Errorf("asked %d times, with %d connections; want 1 and 3", asked, m.connections())
	}
}

func TestNewMachinesThatNobodyConfirmsAreToldInOneMessage(t *testing.T) {
	key, pub := newSSHKey(t)
	m := newMachines(t, pub)
	f := m.fleet(t, FleetConfig{SSH: SSHConfig{Key: key}})
	for _, err := range append(askAll(t, f), askAll(t, f)...) {
		var e *UnknownHostsError
		if !errors.As(err, &e) || len(e.Keys) != 3 || !strings.Contains(err.Error(), "--accept-new-host-keys") || !Unreachable(err) || Passing(err) {
			t.Fatalf("got %v", err)
		}
	}
	if n := m.connections(); n != 3 {
		t.Errorf("%d connections, want one a machine", n)
	}
}

func TestARefusedLoginIsNotTriedAgain(t *testing.T) {
	key, _ := newSSHKey(t)
	_, other := newSSHKey(t)
	m := newMachines(t, other)
	f := m.fleet(t, FleetConfig{SSH: SSHConfig{Key: key}, Confirm: func(keys []HostKey) error {
		if keys[0].Type == "certificate" {
			return errors.New("no")
		}
		return nil
	}})
	for _, err := range append(askAll(t, f), askAll(t, f)...) {
		var e *LoginError
		if !errors.As(err, &e) || !Unreachable(err) || Passing(err) {
			t.Fatalf("got %v", err)
		}
	}
	if n := m.connections(); n != 3 {
		t.Errorf("%d connections, want one a machine", n)
	}
}

// TestANodeThatJoinsGetsACertificateOfTheCluster and is believed without a question, while its API shows the old
// and the new one in turn.
func TestANodeThatJoinsGetsACertificateOfTheCluster(t *testing.T) {
	key, pub := newSSHKey(t)
	m := newMachines(t, pub)
	f := m.fleet(t, FleetConfig{SSH: SSHConfig{Key: key}, Confirm: func([]HostKey) error { return nil }})
	for _, ca := range []*testkit.CA{m.ca[1], m.ca[0], m.ca[1], m.ca[0]} {
		m.show(t, 1, ca)
		if err := errors.Join(askAll(t, f)...); err != nil {
			t.Fatal(err)
		}
	}
	m.show(t, 1, testkit.NewCA(t))
	if err := f.API("pve2").Do(t.Context(), "GET", "/version", nil, nil); !pve.IsKind(err, pve.TLS) {
		t.Errorf("a certificate that no node vouches for: %v", err)
	}
}
