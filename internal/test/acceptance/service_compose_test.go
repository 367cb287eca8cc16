package acceptance

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const grafanaPassword = "only-for-this-test"

// filledInEnv returns env.example as a user would fill it in, with a page that only this machine reaches, and the chat that it names.
func filledInEnv(t *testing.T, site *tokenSite) (string, *chat) {
	t.Helper()
	ntfy := startChat(t, "ntfy", `{"id": "a"}`, showInNtfy)
	edits := requiredEdits(site.token, site.CAPEM())
	edits[`#ntfy://ntfy.sh/TOPIC`] = strings.Replace(ntfy.url, "http", "ntfy", 1) + "/" + ntfyTopic + "?scheme=http"
	edits[`':9921'`] = "'127.0.0.1:9921'"
	return editedEnv(t, site.withURLs(readExample(t, "compose/env.example"), "https://pve%d:8006"), edits), ntfy
}

// loseANode waits until Prometheus has the healthy cluster, cuts the power of a node, and waits for the message.
func loseANode(t *testing.T, site *tokenSite, ntfy *chat) {
	t.Helper()
	site.awaitSeries(t, `sum(quorate_remote_node_up{cluster="home"}) == 3 and count(ceph_osd_up == 1) == 6`)
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	ntfy.await(t, nodeDownTitle)
}

func TestTheCommandsOfComposeSendALostNodeToTheReceiver(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
	env, ntfy := filledInEnv(t, site)

	compose := newBareCompose(t, env)
	compose.prepare(t)
	for _, service := range []string{"exporter", "prometheus", "alertmanager"} {
		compose.start(t, service)
	}
	site.prometheus = prom.Direct(compose.ports.Replace("http://localhost:9090"), "")
	loseANode(t, site, ntfy)

	password, err := os.ReadFile(compose.volumes + "/prometheus-config/quorate-alertmanager.password")
	if err != nil {
		t.Fatal(err)
	}
	alertmanager := compose.ports.Replace("http://" + secure.PagerUser + ":" + string(password) + "@127.0.0.1:9093")
	check := exec.CommandContext(t.Context(), program(t), "check", "--prometheus", site.prometheus.Prometheus, "--alertmanager", alertmanager)
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("check: %v\n%s", err, out)
	}
}

// Docker would create a missing source as an empty directory.
func TestComposeMountsOnlyFilesOfTheSource(t *testing.T) {
	file := readComposeFile(t)
	for name, service := range file.Services {
		for _, volume := range service.Volumes {
			source, _, _ := strings.Cut(volume, ":")
			_, isNamed := file.Volumes[source]
			if _, err := os.Stat(filepath.Join(composeDir, source)); err != nil && !isNamed {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestTheExampleOfAlertmanagerIsValidWithTheInhibitions(t *testing.T) {
	joined := write(t, "alertmanager.yml", readExample(t, "alertmanager.yml")+readExample(t, "../alerts/core-inhibit-rules.yml"))
	out, err := exec.CommandContext(t.Context(), testkit.Program(t, "amtool", "prometheus-alertmanager"), "check-config", joined).CombinedOutput()
	if err != nil || !regexp.MustCompile(`[1-9]\d* inhibit rules\s+- 2 receivers`).Match(out) {
		t.Errorf("%v\n%s", err, out)
	}
}

// The containers have the network of this machine, so they reach the simulator and the receiver on its loopback addresses.
func TestComposeRunsInDocker(t *testing.T) {
	if os.Getenv("QUORATE_DOCKER") == "" {
		t.Skip("needs Docker, and the ports of compose.yaml: run `make test-docker`")
	}
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
	text, ntfy := filledInEnv(t, site)
	env := write(t, "env", text)

	// The project has its own name, so that "down" cannot remove the volumes of a stack that this machine uses.
	compose := func(args ...string) error {
		cmd := exec.Command("docker", append([]string{"compose", "--project-name", "quorate-test", "--env-file", env}, args...)...)
		cmd.Dir = composeDir
		out, err := cmd.CombinedOutput()
		t.Logf("docker compose %s\n%s", strings.Join(args, " "), out)
		return err
	}
	t.Cleanup(func() {
		if err := errors.Join(compose("logs", "--tail", "40"), compose("down", "--volumes")); err != nil {
			t.Error(err)
		}
	})
	if err := compose("up", "--detach", "--build"); err != nil {
		t.Fatal(err)
	}

	site.prometheus = prom.Direct("http://localhost:9090", "")
	loseANode(t, site, ntfy)
	if err := compose("exec", "-T", "exporter", "quorate", "check", "--prometheus", "http://localhost:9090", "--test-alert"); err != nil {
		t.Error("check: ", err)
	}
	ntfy.await(t, testMessageTitle)
	if err := compose("exec", "-T", "exporter", "test", "-e", "/state/faults.0"); err != nil {
		t.Error("the exporter cannot write to its volume: ", err)
	}

	awaitInGrafana(t, "/api/datasources/uid/quorate-prometheus/health")
	awaitInGrafana(t, "/api/alertmanager/quorate-alertmanager/api/v2/silences")
	dashboards, err := filepath.Glob("../../../dashboards/json/*.json")
	if err != nil || len(dashboards) == 0 {
		t.Fatalf("no dashboards: %v", err)
	}
	for _, file := range dashboards {
		awaitInGrafana(t, "/api/dashboards/uid/"+strings.TrimSuffix(filepath.Base(file), ".json"))
	}
}

// awaitInGrafana waits until the Grafana of compose.yaml answers a path with the status 200.
func awaitInGrafana(t *testing.T, path string) {
	t.Helper()
	polling.Eventually(t, func() error { return wantStatusOK("http://admin:" + grafanaPassword + "@localhost:3000" + path) })
}
