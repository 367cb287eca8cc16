package remote

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestTheAdviceForAllURLsIsOneLineOfTheLog(t *testing.T) {
	t.Parallel()
	ca := sign(t, caTemplate("Proxmox Virtual Environment", "PVE Cluster Manager CA"), nil)
	var servers []server
	for _, name := range []string{"pve1", "pve2", "pve3"} {
		servers = append(servers, server{url: name, certificate: sign(t, serverTemplate(name+".lan"), ca)})
	}
	c := connect(t, pve.TLSConfig{}, servers...)

	const cause = "pve1:8006, pve2:8006, pve3:8006: the certificate is not trusted: its CA is not among the system's CAs, " +
		"and it is not valid for the host in the URL"
	const want = `level=WARN msg="cannot use these URLs" reason=tls err="` + cause +
		"; copy /etc/pve/pve-root-ca.pem from the node, and set --pve.ca-file to the copy; use the name of the certificate, if it leads to " +
		"the same node: --pve.url=https://pve1.lan:8006 --pve.url=https://pve2.lan:8006 --pve.url=https://pve3.lan:8006" +
		lastResort + ` --pve.fingerprint=FP --pve.fingerprint=FP"` + "\n"
	if got := withoutFingerprints(runLogged(t, c).next(t)); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}

	// Each collector logs this error.
	if _, err := c.Resources(t.Context()); err == nil || err.Error() != cause+" (`quorate check` shows the repair)" {
		t.Errorf("the error of a read is: %v", err)
	}
}

func TestUnderTheUnitTheLogSaysHowToApplyTheAdvice(t *testing.T) {
	t.Setenv("CREDENTIALS_DIRECTORY", "/run/credentials/quorate@pve.service")
	c := connect(t, withCAFile([]byte("missing")), server{url: "pve1", certificate: sign(t, serverTemplate("pve1"), nil)})

	const want = `leave out --pve.ca-file; after a change of the token, the CA or the flags (one in each line), restart this service"` + "\n"
	if got := runLogged(t, c).next(t); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestAURLIsLoggedOnlyWhenItChanges(t *testing.T) {
	t.Parallel()
	var status atomic.Int32
	certificate := sign(t, serverTemplate("pve1"), nil)
	c := connect(t, withCAFile(pemOf(certificate)), server{"pve1", certificate, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(status.Load()))
		answerAs(w, "pve1")
	}})
	lines := make(logLines, 100)
	log := newURLLog(slog.New(slog.NewTextHandler(lines, nil)))

	for _, code := range []int32{200, 401, 401, 403, 403, 200, 200} {
		status.Store(code)
		log.report(c.Views())
	}

	if len(lines) != 3 {
		t.Fatalf("the log has %d entries, want 3", len(lines))
	}
	for _, want := range []string{"pveum user token list", "pveum acl modify", "this URL works again"} {
		if got := lines.next(t); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAHostThatRejectsTheTokenOfAnotherURLNeedsItsOwnExporter(t *testing.T) {
	t.Parallel()
	certificate := sign(t, serverTemplate("alpha", "beta"), nil)
	reject := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }
	for want, alpha := range map[string]http.HandlerFunc{"needs its own exporter": nil, "create a token": reject} {
		c := connect(t, withCAFile(pemOf(certificate)), server{"alpha", certificate, alpha}, server{"beta", certificate, reject})

		if got := c.Views()[1].Failure().Repair(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheAdviceWithoutAConnectionNamesThePortAndTheProxy(t *testing.T) {
	const (
		port  = "a URL without a port means port 8006: for a reverse proxy, add :443; "
		proxy = "HTTPS_PROXY is not used: the exporter needs a direct connection; "
		usual = "check that this is the address of a node's web interface, and run `systemctl status pveproxy pvedaemon pve-cluster` there"
	)
	t.Setenv("https_proxy", "")
	for _, tt := range []struct{ url, proxy, want string }{
		{"https://pve.example.org", "", port + usual},
		{"2001:db8::1", "", port + usual},
		{"https://pve.example.org:8006", "", usual},
		{"[2001:db8::1]:443", "http://user:password@proxy.example.org", proxy + usual},
	} {
		t.Setenv("HTTPS_PROXY", tt.proxy)

		if got := connect(t, pve.TLSConfig{}, server{url: tt.url}).Views()[0].Failure().Repair(); got != tt.want {
			t.Errorf("for %s: got %q, want %q", tt.url, got, tt.want)
		}
	}
}

// Proxmox VE puts the search domain of a node into its certificate. The advice prints that name, which is often not in DNS.
func TestTheAdviceForAnUnknownNameIsToMakeItKnown(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "")
	t.Setenv("https_proxy", "")
	c, err := New(pve.Config{
		Endpoints: []string{"pve1.lan"},
		Auth:      pve.Auth{TokenID: "monitor@pve!quorate", TokenSecret: pve.NewSecret("secret")},
		Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Name: "pve1.lan", Err: "no such host", IsNotFound: true}}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	const want = "check the name in the URL; if DNS does not have it, add it to /etc/hosts, or write the IP address, as `docker run` needs"
	if got := c.Views()[0].Failure().Repair(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheLogWarnsOfALoadBalancer(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	certificate := sign(t, serverTemplate("pve1", "balancer"), nil)
	balance := func(w http.ResponseWriter, _ *http.Request) { answerAs(w, []string{"pve1", "pve2"}[requests.Add(1)%2]) }
	c := connect(t, withCAFile(pemOf(certificate)), server{"pve1", certificate, nil}, server{"balancer", certificate, balance})
	c.Views()

	if got := runLogged(t, c).next(t); !strings.Contains(got, "as behind a load balancer") || !strings.HasSuffix(got, " url=balancer:8006\n") {
		t.Errorf("the first entry is %q", got)
	}
}

func TestTheErrorOfManyURLsNamesThree(t *testing.T) {
	c := connect(t, pve.TLSConfig{}, server{url: "a"}, server{url: "b"}, server{url: "c"}, server{url: "d"})

	const want = "a:8006, b:8006, c:8006: connection refused; 4 URLs fail in all (`quorate check` shows the repair)"
	if _, err := c.Choose(t.Context()); err == nil || err.Error() != want {
		t.Errorf("got %v", err)
	}
}
