package acceptance

import (
	"crypto/tls"
	"crypto/x509"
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
		})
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
