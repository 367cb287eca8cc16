package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A webhook is a receiver of Alertmanager.
type webhook struct {
	url string

	mu     sync.Mutex
	firing []string // the summaries of the alerts that it has got
}

func startWebhook(t *testing.T) *webhook {
	w := &webhook{}
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		var message struct {
			Alerts []struct {
				Status      string
				Annotations struct{ Summary string }
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			http.Error(response, err.Error(), http.StatusBadRequest)
			return
		}

		w.mu.Lock()
		defer w.mu.Unlock()
		for _, alert := range message.Alerts {
			if alert.Status == "firing" {
				w.firing = append(w.firing, alert.Annotations.Summary)
			}
		}
	}))
	t.Cleanup(server.Close)

	w.url = server.URL
	return w
}

func (w *webhook) await(t *testing.T, summary string) {
	t.Helper()
	polling.Eventually(t, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if got := strings.Join(w.firing, "\n"); !strings.Contains(got, summary) {
			return fmt.Errorf("the receiver has no message with %q, only %q", summary, got)
		}
		return nil
	})
}

const grafanaPassword = "only-for-this-test"

// filledInEnv returns env.example as a user would fill it in, with a webhook in place of the mail address.
func filledInEnv(t *testing.T, site *tokenSite, receiver *webhook) string {
	t.Helper()
	text := site.withURLs(readExample(t, "compose/env.example"), "https://pve%d:8006")
	for pattern, value := range map[string]string{
		`monitor@pve!quorate=SECRET`:             site.token,
		`(?s)-----BEGIN.*CERTIFICATE-----\n`:     string(site.CAPEM()),
		`    email_configs:\n(?:      .*\n|\n)+`: fmt.Sprintf("    webhook_configs: [{url: %q}]\n", receiver.url),
		`QUORATE_CLUSTER='pve'`:                  "QUORATE_CLUSTER='home'",
		`GRAFANA_PASSWORD=''`:                    "GRAFANA_PASSWORD='" + grafanaPassword + "'",
	} {
		placeholder := regexp.MustCompile(pattern)
		if !placeholder.MatchString(text) {
			t.Fatalf("env.example has no %s", pattern)
		}
		text = placeholder.ReplaceAllLiteralString(text, value)
	}
	return text
}

// loseANode waits until Prometheus has the healthy cluster, cuts the power of a node, and waits for the message.
func loseANode(t *testing.T, site *tokenSite, receiver *webhook) {
	t.Helper()
	site.awaitSeries(t, `sum(quorate_remote_node_up{cluster="home"}) == 3 and count(ceph_osd_up == 1) == 6`)
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	receiver.await(t, "Node pve3 is offline")

	status, err := site.prometheus.Status(t.Context())
	if err != nil || !strings.Contains(status.Config.Original, `alertname=~"NodeDown|NodeNotBack"`) {
		t.Errorf("Alertmanager lacks the inhibitions of the core: %v\n%s", err, status.Config.Original)
	}
}

func TestTheCommandsOfComposeSendALostNodeToTheReceiver(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
	receiver := startWebhook(t)

	compose := newBareCompose(t, filledInEnv(t, site, receiver))
	for _, service := range []string{"exporter", "prometheus", "alertmanager"} {
		compose.start(t, service)
	}
	site.prometheus = prom.Direct(compose.ports.Replace("http://localhost:9090"), compose.ports.Replace("http://localhost:9093"))

	loseANode(t, site, receiver)
	if out, err := exec.CommandContext(t.Context(), program(t), "check", "--prometheus", site.prometheus.Prometheus).CombinedOutput(); err != nil {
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

func TestComposeHasTheRouteAndTheReceiverOfTheExample(t *testing.T) {
	example := readExample(t, "alertmanager.yml")
	inEnv := envValues(readExample(t, "compose/env.example"))["ALERTMANAGER_CONFIG"]
	if diff := cmp.Diff(paced(t, example), paced(t, inEnv)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(paced(t, withChats(t, example)), paced(t, withChats(t, inEnv))); diff != "" {
		t.Error(diff)
	}
}

func TestComposeOpensTheStatusPageOnlyOnRequest(t *testing.T) {
	const setting = "QUORATE_LISTEN_ADDRESS='127.0.0.1:9921'\n"
	example := readExample(t, "compose/env.example")
	for name, tt := range map[string]struct{ env, want string }{
		"the example":              {example, "127.0.0.1:9921"},
		"an .env without it":       {strings.Replace(example, setting, "", 1), "127.0.0.1:9921"},
		"the setting of the guide": {strings.Replace(example, setting, "QUORATE_LISTEN_ADDRESS=':9921'\n", 1), ":9921"},
	} {
		c := bareCompose{composeFile: readComposeFile(t), env: envValues(tt.env)}
		command := c.interpolate(strings.Join(c.Services["exporter"].Command, " "))
		if strings.Count(command, "--web.listen-address") != 1 || !slices.Contains(strings.Fields(command), "--web.listen-address="+tt.want) {
			t.Errorf("with %s, the exporter runs as %q", name, command)
		}
	}
}

func TestComposeGivesPrometheusTheSettingsOfEnv(t *testing.T) {
	const odd = "it's \"a\" $(id) `id` \\n \\1 & | %s}}] # /é"
	shipped := readExample(t, "compose/prometheus.yml")
	edited := strings.NewReplacer("cluster: pve", "cluster: pve-home", "[core.yaml]", "[core.yaml, heartbeat.yaml]").Replace(shipped)
	example := envValues(readExample(t, "compose/env.example"))

	for _, tt := range []struct {
		config         string
		env            map[string]string
		cluster, rules string
	}{
		{shipped, nil, "pve", "core.yaml"},
		{shipped, example, "pve", "core.yaml"},
		{shipped, map[string]string{"QUORATE_CLUSTER": "null", "QUORATE_HEARTBEAT": "on"}, "null", "core.yaml heartbeat.yaml"},
		{shipped, map[string]string{"QUORATE_CLUSTER": odd}, odd, "core.yaml"},
		{shipped, map[string]string{"QUORATE_CLUSTER": "home\r\n"}, "home", "core.yaml"},
		{shipped, map[string]string{"QUORATE_HEARTBEAT": "of"}, "pve", "core.yaml"},
		{edited, nil, "pve-home", "core.yaml heartbeat.yaml"},
		{edited, example, "pve-home", "core.yaml heartbeat.yaml"},
	} {
		cluster, rules := clusterAndRules(t, configOfCompose(t, tt.config, tt.env))
		if cluster != tt.cluster || rules != tt.rules {
			t.Errorf("got the cluster %q and the rules %q, want %q and %q", cluster, rules, tt.cluster, tt.rules)
		}
	}
}

// configOfCompose returns the path of the configuration with which Compose starts Prometheus, given prometheus.yml and the values of .env.
func configOfCompose(t *testing.T, config string, values map[string]string) string {
	t.Helper()
	c := bareCompose{composeFile: readComposeFile(t), env: values, ports: strings.NewReplacer(), bin: t.TempDir()}
	if err := os.WriteFile(c.bin+"/prometheus", []byte("#!/bin/sh\necho \"${1#--config.file=}\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	root, argv, env := c.prepare(t, "prometheus")
	writeBelow(t, root+"/etc/prometheus/prometheus.yml", config)

	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Env = env
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("with %q: %v", values, err)
	}
	return strings.TrimSpace(string(out))
}

// clusterAndRules returns the cluster of the first target in a configuration of Prometheus, and the names of the rule files that it finds.
func clusterAndRules(t *testing.T, path string) (cluster, rules string) {
	t.Helper()
	var config struct {
		Rules []string `yaml:"rule_files"`
		Jobs  []struct {
			Groups []struct{ Labels map[string]string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	text, err := os.ReadFile(path)
	if err := errors.Join(err, yaml.Unmarshal(text, &config)); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}

	var names []string
	for _, pattern := range config.Rules {
		files, _ := filepath.Glob(filepath.Join(filepath.Dir(path), pattern)) // a bad pattern matches nothing
		for _, file := range files {
			names = append(names, filepath.Base(file))
		}
	}
	return config.Jobs[0].Groups[0].Labels["cluster"], strings.Join(names, " ")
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
	receiver := startWebhook(t)
	env := write(t, "env", filledInEnv(t, site, receiver))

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

	site.prometheus = prom.Direct("http://localhost:9090", "http://localhost:9093")
	loseANode(t, site, receiver)
	if err := compose("exec", "-T", "exporter", "quorate", "check", "--prometheus", "http://localhost:9090", "--test-alert"); err != nil {
		t.Error("check: ", err)
	}
	receiver.await(t, "Test alert of Quorate")
	if err := compose("exec", "-T", "exporter", "test", "-e", "/state/faults.0"); err != nil {
		t.Error("the exporter cannot write to its volume: ", err)
	}

	awaitInGrafana(t, "/api/datasources/uid/quorate-prometheus/health")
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
