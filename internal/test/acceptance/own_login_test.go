package acceptance

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestServeMakesALoginThatOutlastsARestart(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 1)
	state := t.TempDir()
	address := testkit.Address(t)
	flags := slices.Concat(site.flags, []string{"--state.dir=" + state, "--web.listen-address=" + address, "--web.login=127.0.0.1"})

	var password, ca []byte // of the first start
	for _, start := range []string{"first", "second"} {
		t.Run(start, func(t *testing.T) {
			startInDir(t, state, slices.Concat([]string{program(t), "serve"}, flags))
			get := func(login string) (string, error) {
				trusted := x509.NewCertPool()
				trusted.AppendCertsFromPEM(ca)
				client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: trusted}}}
				return bodyOf(client.Get("https://" + login + address + "/"))
			}

			polling.Eventually(t, func() (err error) {
				if start == "first" {
					password, _ = os.ReadFile(state + "/login/password") // the request fails until both exist
					ca, _ = os.ReadFile(state + "/login/page-ca.pem")
				}
				_, err = get("admin:" + strings.TrimSpace(string(password)) + "@")
				return err
			})
			if _, err := get(""); err == nil || !strings.Contains(err.Error(), "401") {
				t.Errorf("without a login, the page answers: %v", err)
			}
			wantRedirectOfBrowsers(t, address)
		})
	}
}

// wantRedirectOfBrowsers opens the link of a message from the time before the login.
func wantRedirectOfBrowsers(t *testing.T, address string) {
	t.Helper()
	link := "://" + address + "/?node=pve3"
	for accept, want := range map[string]string{"text/html,*/*;q=0.8": "307 https" + link, "*/*": "400 "} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http"+link, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", accept)
		request.Header.Set("Cookie", strings.Repeat("a", 4000)) // more than the first read of TLS
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if got := fmt.Sprint(response.StatusCode, " ", response.Header.Get("Location")); got != want {
			t.Errorf("HTTP for %s gets %q, want %q", accept, got, want)
		}
	}
}

func TestServeRefusesALoginThatItCannotMake(t *testing.T) {
	for flags, want := range map[string]string{
		"--web.login=https://a":                   "write only a host name or an IP address",
		"--web.login=a --web.config.file=web.yml": "leave out that flag, or --web.config.file",
		"--web.login=a --pve.etc=/":               "quorate setup --secure",
	} {
		args := append([]string{"serve", "--state.dir=" + t.TempDir(), "--pve.url=https://127.0.0.1:1"}, strings.Fields(flags)...)
		if out, err := exec.CommandContext(t.Context(), program(t), args...).CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v\n%s", flags, err, out)
		}
	}
}
