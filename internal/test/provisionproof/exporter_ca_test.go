package provisionproof

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

const anyNameNote = "can sign any name"

// monitoringWith runs the steps of `quorate setup` with some flags.
func monitoringWith(flags steps.Flags) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.Flags = flags
		s.Options.Target = []string{"monitoring", "exporter", "pager"}
		return s.Apply(ctx, nil)
	}
}

// storeUnlimitedCA gives a cluster the secrets that earlier releases made.
func storeUnlimitedCA(t *testing.T, w *World) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Quorate CA of small"}, NotBefore: w.Now().AddDate(-1, 0, 0), NotAfter: w.Now().AddDate(49, 0, 0),
		KeyUsage: x509.KeyUsageCertSign, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	certDER, err := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	must(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	text := fmt.Sprintf(`{"version": 1, "ca": %q, "caKey": %q, "login": "the-login-of-the-pagers"}`,
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
	if code, _, stderr := w.Fake.RunCommand(1, "tee "+secure.SecretsFile, text); code != 0 {
		t.Fatal(stderr)
	}
}

// refusal returns why a client with some CAs refuses the certificate of a node for a host.
func refusal(w *World, trusted string, node int, host string) error {
	text, _, _ := w.Fake.FileOf(node, secure.Dir+"/exporter.pem")
	pair, err := tls.X509KeyPair([]byte(text), []byte(text))
	if err != nil {
		return err
	}
	trust, err := secure.ClientTLS([]byte(trusted))
	if err != nil {
		return err
	}
	_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: trust.RootCAs, DNSName: host, CurrentTime: w.Now()})
	return err
}

// monitoringGaps says which of three pagers and exporters do not run, or cannot read one of the exporters.
func monitoringGaps(w *World, exporters int) error {
	var gaps []error
	for i := 1; i <= 3; i++ {
		for unit, path := range map[string]string{"quorate": secure.CAFile, "quorate-prometheus": install.CAFile} {
			if _, runs := w.Fake.Runs(i, unit); !runs {
				gaps = append(gaps, fmt.Errorf("%s does not run on pve%d", unit, i))
			}
			trusted, _, _ := w.Fake.FileOf(i, path)
			for node := 1; node <= exporters; node++ {
				if err := refusal(w, trusted, node, secure.ServerName); err != nil {
					gaps = append(gaps, fmt.Errorf("%s on pve%d cannot read pve%d: %w", unit, i, node, err))
				}
			}
		}
	}
	return errors.Join(gaps...)
}

// runInterrupted kills a command again and again, each time later, until a run ends by itself. The monitoring
// must work before each change.
func runInterrupted(t *testing.T, w *World, run command) {
	t.Helper()
	for allowed := 1; allowed < 50; allowed += 2 {
		ctx, kill := context.WithCancel(t.Context())
		made := 0
		o := start(ctx, t, w, run, func(what string, reads bool) error {
			if reads {
				return nil
			}
			if err := monitoringGaps(w, 3); err != nil {
				t.Errorf("before %s: %v", what, err)
			}
			if made++; made > allowed {
				kill()
			}
			return ctx.Err()
		})
		kill()
		must(t, monitoringGaps(w, 3))
		if made <= allowed {
			o.must(t, operation.ExitOK)
			return
		}
	}
	t.Fatal("the command does not come to an end")
}

func TestACAOfAnEarlierReleaseIsReplacedWithoutAGap(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	expect(t, w, applyEdited(func(s *provision.Session) { s.Secure = new(false) }), operation.ExitOK)
	setup := monitoringWith(steps.Flags{})
	refused(t, w, monitoringWith(steps.Flags{RotateCA: true}), "the cluster has none")
	storeUnlimitedCA(t, w)
	expect(t, w, setup, operation.ExitOK)
	old := output(t, w, 1, "cat "+secure.CAFile)

	w.Program = built("an upgrade")
	if o := expect(t, w, setup, operation.ExitOK, "--rotate-ca"); strings.Count(o.said, anyNameNote) != 1 {
		t.Errorf("an upgrade does not warn once:\n%s", o.said)
	}
	if o := expect(t, w, setup, operation.ExitOK, "Nothing to change"); strings.Contains(o.said, anyNameNote) {
		t.Errorf("the next run warns again:\n%s", o.said)
	}

	runInterrupted(t, w, monitoringWith(steps.Flags{RotateCA: true}))
	both := output(t, w, 1, "cat "+secure.CAFile)
	if strings.Count(both, "BEGIN CERTIFICATE") != 2 || !strings.HasSuffix(both, old) {
		t.Fatalf("the nodes trust\n%s", both)
	}
	expect(t, w, setup, operation.ExitOK, "Nothing to change", "--drop-old-ca", "your own Prometheus")
	w.Fake.RunCommand(1, "tee "+secure.PasswordFile, "another long password\n")
	expect(t, w, setup, operation.ExitOK, "write the certificate and the login")
	for node := 1; node <= 3; node++ {
		if err := refusal(w, old, node, secure.ServerName); err != nil {
			t.Errorf("a Prometheus that has only the old CA cannot read pve%d: %v", node, err)
		}
	}

	runInterrupted(t, w, monitoringWith(steps.Flags{DropOldCA: true}))
	for node := 1; node <= 3; node++ {
		must(t, refusal(w, both, node, fmt.Sprint("pve", node)))
		for _, path := range []string{secure.CAFile, install.CAFile} {
			if have := output(t, w, node, "cat "+path); have != strings.TrimSuffix(both, old) {
				t.Errorf("%s on pve%d has\n%s", path, node, have)
			}
		}
	}
	expect(t, w, setup, operation.ExitOK, "Nothing to change")
	w.Program = built("another upgrade")
	if o := expect(t, w, setup, operation.ExitOK); strings.Contains(o.said, anyNameNote) || strings.Contains(o.said, "--drop-old-ca") {
		t.Errorf("after the replacement, an upgrade prints\n%s", o.said)
	}
}

// threeOfFourWithTLS builds a cluster with TLS beside a fourth machine, which is then in w.Spec too. It returns the CA.
func threeOfFourWithTLS(t *testing.T) (w *World, ca string) {
	t.Helper()
	all := smallFile(t, pvesim.V93, 4, oneOSD, monitored)
	w = machinesFor(t, all, pvesim.V93)
	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, monitored)
	apply(t, w)
	expect(t, w, monitoringWith(steps.Flags{Secure: new(true)}), operation.ExitOK)

	w.Spec = all
	return w, output(t, w, 1, "cat "+secure.CAFile)
}

// wantTrusted checks that the pagers read all four nodes, and that a Prometheus with some CAs does.
func wantTrusted(t *testing.T, w *World, trusted string) {
	t.Helper()
	must(t, monitoringGaps(w, 4))
	for node := 1; node <= 4; node++ {
		if err := refusal(w, trusted, node, secure.ServerName); err != nil {
			t.Errorf("the user's Prometheus cannot read pve%d: %v", node, err)
		}
	}
}

func TestANewNodeOrAddressNeedsANewCAOnlyForBrowsers(t *testing.T) {
	testkit.Slow(t)
	const browsersWarn = "browsers warn of the certificate of "
	w, old := threeOfFourWithTLS(t)
	setup := monitoringWith(steps.Flags{})

	expect(t, w, addNode(4, 3, ""), operation.ExitOK, browsersWarn+"pve4 at 10.0.10.14", "has no target for pve4, add one")
	wantTrusted(t, w, old)
	if have := output(t, w, 4, "cat "+secure.CAFile); have != old {
		t.Errorf("pve4 trusts\n%s", have)
	}
	if o := expect(t, w, setup, operation.ExitOK, "Nothing to change"); strings.Contains(o.said, browsersWarn) {
		t.Errorf("the next run repeats the note:\n%s", o.said)
	}

	w.Spec.Spec.Nodes[1].Management = netip.MustParseAddr("10.0.10.22")
	expect(t, w, setup, operation.ExitOK)
	wantTrusted(t, w, old)

	// Until the user has copied the new CA and dropped the old one, no run may give a node a certificate from the new one.
	expect(t, w, monitoringWith(steps.Flags{RotateCA: true}), operation.ExitOK)
	expect(t, w, setup, operation.ExitOK, "Nothing to change")
	wantTrusted(t, w, old)

	expect(t, w, monitoringWith(steps.Flags{DropOldCA: true}), operation.ExitOK)
	next := output(t, w, 1, "cat "+secure.CAFile)
	wantTrusted(t, w, next)
	must(t, errors.Join(refusal(w, next, 4, "pve4"), refusal(w, next, 4, "10.0.10.14"), refusal(w, next, 2, "10.0.10.22")))
}

func TestANodeCanJoinWithANewCA(t *testing.T) {
	testkit.Slow(t)
	w, old := threeOfFourWithTLS(t)
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.RotateCA = true
		return s.Plan(ctx, "", false)
	}, operation.ExitOK, "--rotate-ca` makes these changes")
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.RotateCA = true
		return addNode(4, 3, "")(ctx, s)
	}, operation.ExitOK, "has no target for pve4", "again to your browsers", "Then: run `quorate setup --drop-old-ca`")
	must(t, monitoringGaps(w, 4))
	must(t, refusal(w, old, 1, secure.ServerName)) // the user's Prometheus still reads the other nodes
	for _, host := range []string{"pve4", "10.0.10.14"} {
		must(t, refusal(w, output(t, w, 1, "cat "+secure.CAFile), 4, host))
	}

	// A new address, while the first replacement is not finished.
	w.Spec.Spec.Nodes[1].Management = netip.MustParseAddr("10.0.10.22")
	expect(t, w, monitoringWith(steps.Flags{RotateCA: true}), operation.ExitOK, "create a new CA")
	must(t, monitoringGaps(w, 4))
	expect(t, w, monitoringWith(steps.Flags{DropOldCA: true}), operation.ExitOK)
	must(t, refusal(w, output(t, w, 1, "cat "+secure.CAFile), 2, "10.0.10.22"))
}
