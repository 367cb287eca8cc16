package packaging

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A composeService is a service of compose.yaml.
type composeService struct {
	Entrypoint, Command []string
	Environment         map[string]string
}

// forEachGrafana runs a test with the service grafana of each compose.yaml.
func forEachGrafana(t *testing.T, test func(*testing.T, composeService)) {
	for _, name := range []string{"compose/compose.yaml", "../examples/compose/compose.yaml"} {
		var file struct{ Services map[string]composeService }
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) { test(t, file.Services["grafana"]) })
	}
}

// runEntryPoint returns the output of Grafana's entry point. A mock stands for a Grafana whose user admin has the password stored. It is
// not ready at the first request. Its command line tool prints its arguments and its input.
func runEntryPoint(t *testing.T, grafana composeService, given, stored string) string {
	t.Helper()
	testkit.Program(t, "curl", "curl")
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		switch {
		case requests.Add(1) == 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.URL.Path != "/api/health" && (user != "admin" || password != stored):
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()

	host, port, _ := strings.Cut(server.Listener.Addr().String(), ":")
	adapt := strings.NewReplacer("$$", "$", ":3000", ":"+port, "sleep 1", ":", "exec /run.sh", "wait; echo started")
	script := `grafana() { echo "$*: $(cat)"; }` + "\n" + adapt.Replace(strings.Join(grafana.Command, ""))
	argv := append(slices.Clone(grafana.Entrypoint), script)
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GF_SERVER_HTTP_ADDR=" + host, "GF_SECURITY_ADMIN_PASSWORD=" + given}
	out, _ := cmd.CombinedOutput() // the output shows a failure
	return string(out)
}

// With an empty password, Grafana would use its default, which is admin.
func TestNoGrafanaOfComposeStartsWithTheDefaultPassword(t *testing.T) {
	forEachGrafana(t, func(t *testing.T, grafana composeService) {
		if value := grafana.Environment["GF_SECURITY_ADMIN_PASSWORD"]; !strings.HasPrefix(value, "${GRAFANA_PASSWORD:?") {
			t.Errorf("Compose accepts an empty password in %q", value)
		}
		if out := runEntryPoint(t, grafana, "admin", "admin"); strings.Contains(out, "started") {
			t.Errorf("with the password admin: %s", out)
		}
	})
}

func TestAnUpgradedGrafanaLosesOnlyTheDefaultPassword(t *testing.T) {
	forEachGrafana(t, func(t *testing.T, grafana composeService) {
		for stored, want := range map[string]string{
			"admin":          "cli admin reset-admin-password --password-from-stdin: a b $c\nstarted\n",
			"the user's own": "started\n",
		} {
			if got := runEntryPoint(t, grafana, "a b $c", stored); got != want {
				t.Errorf("with the stored password %q, the output is %q, want %q", stored, got, want)
			}
		}
	})
}

func TestTheEntryPointFindsGrafanaOnEachKindOfAddress(t *testing.T) {
	forEachGrafana(t, func(t *testing.T, grafana composeService) {
		adapt := strings.NewReplacer("$$", "$", "exec /run.sh", "wait")
		script := `curl() { echo "$*"; }; grafana() { cat; }` + "\n" + adapt.Replace(strings.Join(grafana.Command, ""))

		for address, host := range map[string]string{"0.0.0.0": "0.0.0.0", "::": "[::]", "fd00::7": "[fd00::7]", "[::1]": "[::1]"} {
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GF_SERVER_HTTP_ADDR=" + address, "GF_SECURITY_ADMIN_PASSWORD=new"}
			if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), " http://"+host+":3000/api/user\n") {
				t.Errorf("with the address %s, the requests are %q (%v)", address, out, err)
			}
		}
	})
}

// Grafana has no TLS, so its password must not cross a network by default.
func TestGrafanaOfComposeListensOnlyOnLocalhost(t *testing.T) {
	forEachGrafana(t, func(t *testing.T, grafana composeService) {
		if got := grafana.Environment["GF_SERVER_HTTP_ADDR"]; got != "${GRAFANA_LISTEN_ADDRESS:-127.0.0.1}" {
			t.Errorf("the address is %q", got)
		}
	})
}
