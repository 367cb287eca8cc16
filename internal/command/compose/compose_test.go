package compose

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/test/testkit"
)

const topic = "ntfy://ntfy.sh/k7Qw2xVb9LmZ"

// A container has the mounts of the service prepare.
type container struct{ Settings }

func newContainer(t *testing.T) *container {
	t.Helper()
	c := &container{Settings{Root: t.TempDir(), ListenAddress: ":9921", PageHost: "192.0.2.7", Log: slog.New(slog.DiscardHandler)}}
	c.put(t, prometheusInput, example(t, "compose/prometheus.yml"))
	c.put(t, notifyInput, topic+"\n")
	c.put(t, alertmanagerInput, "\n")
	return c
}

func example(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../examples/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (c *container) put(t *testing.T, name, text string) {
	t.Helper()
	if err := (&stack{Settings: c.Settings}).write(name, []byte(text)); err != nil {
		t.Fatal(err)
	}
}

func (c *container) get(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(c.Root + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (c *container) run(t *testing.T) {
	t.Helper()
	if err := WriteFiles(t.Context(), c.Settings); err != nil {
		t.Fatal(err)
	}
}

// outputs returns the written files by their paths.
func (c *container) outputs(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, pattern := range []string{"/generated/*/*.*", retentionFile, "/state/*.json", "/state/login/*"} {
		paths, _ := filepath.Glob(c.Root + pattern) // the patterns are valid
		for _, path := range paths {
			all[path] = c.get(t, strings.TrimPrefix(path, c.Root))
		}
	}
	return all
}

// A job is what Prometheus gets.
type job struct{ Target, Cluster, Link, Rules string }

func (c *container) job(t *testing.T) job {
	t.Helper()
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(c.get(t, prometheusDir+"/prometheus.yml")), &root); err != nil {
		t.Fatal(err)
	}
	config := root.Content[0]
	jobs := yamledit.Items(config, "scrape_configs")
	group := yamledit.Items(jobs[0], "static_configs")[0]
	if len(jobs) != 1 || yamledit.Text(group, "labels", "job") != "quorate" {
		t.Errorf("the stored series would not continue with %s", yamledit.Canonical(yamledit.Sequence(jobs...)))
	}

	var rules []string
	for _, file := range yamledit.Items(config, "rule_files") {
		c.get(t, prometheusDir+"/"+file.Value)
		rules = append(rules, file.Value)
	}
	slices.Sort(rules)
	return job{
		Target:  yamledit.Items(group, "targets")[0].Value,
		Cluster: yamledit.Text(group, "labels", "cluster"),
		Link:    yamledit.Text(yamledit.Items(config, "alerting", "alert_relabel_configs")[0], "replacement"),
		Rules:   strings.Join(rules, " "),
	}
}

func TestPrometheusGetsTheSettingsOfEnvAndKeepsThoseOfItsFile(t *testing.T) {
	testkit.Slow(t)
	const odd = "it's \"a\" $(id) `id` \\n \\1 & | %s}}] # /é"
	const link = "https://192.0.2.7:9921/"
	for name, tt := range map[string]struct {
		cluster, listen, host, heartbeat, notify string
		edits                                    []string
		want                                     job
	}{
		"no setting":     {want: job{"localhost:9921", "pve", link, "core.yaml"}},
		"a name of YAML": {cluster: "null", want: job{"localhost:9921", "null", link, "core.yaml"}},
		"an odd name":    {cluster: odd, want: job{"localhost:9921", odd, link, "core.yaml"}},
		"CRLF":           {cluster: "home\r\n", edits: []string{"\n", "\r\n"}, want: job{"localhost:9921", "home", link, "core.yaml"}},
		"own heartbeat":  {heartbeat: "on", want: job{"localhost:9921", "pve", link, "core.yaml heartbeat.yaml"}},
		"a typo in that": {heartbeat: "of", want: job{"localhost:9921", "pve", link, "core.yaml"}},
		"a heartbeat":    {notify: "heartbeat https://hc-ping.com/a", want: job{"localhost:9921", "pve", link, "core.yaml quorate-heartbeat.yaml"}},
		"a team":         {notify: "tag:web " + topic + "-web", want: job{"localhost:9921", "pve", link, "core-teams.yaml core.yaml"}},
		"only localhost": {listen: "127.0.0.1:9921", want: job{"localhost:9921", "pve", "https://127.0.0.1:9921/", "core.yaml"}},
		"one address":    {listen: "[2001:db8::7]:80", want: job{"[2001:db8::7]:80", "pve", "https://[2001:db8::7]:80/", "core.yaml"}},
		"a host name":    {listen: "0.0.0.0:9931", host: "mon.example.com", want: job{"localhost:9931", "pve", "https://mon.example.com:9931/", "core.yaml"}},
		"an edited file": {
			cluster: "home",
			edits:   []string{"cluster: pve", "cluster: own, status_page: 'https://proxy/'", "[core.yaml]", "[core.yaml, heartbeat.yaml]", "localhost:9921", "127.0.0.1:9921"},
			want:    job{"127.0.0.1:9921", "own", "https://proxy/", "core.yaml heartbeat.yaml"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newContainer(t)
			c.Cluster = tt.cluster
			c.Heartbeat = tt.heartbeat
			if tt.listen != "" {
				c.ListenAddress = tt.listen
				c.PageHost = tt.host
			}
			c.put(t, notifyInput, topic+"\n"+tt.notify)
			c.put(t, prometheusInput, strings.NewReplacer(tt.edits...).Replace(example(t, "compose/prometheus.yml")))

			c.run(t)
			if diff := cmp.Diff(tt.want, c.job(t)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestAFurtherRunKeepsThePasswordsTheCAAndTheRetention(t *testing.T) {
	c := newContainer(t)
	c.run(t)
	c.put(t, retentionFile, "--storage.tsdb.retention.size=1MB\n")
	before := c.outputs(t)

	c.run(t)
	if diff := cmp.Diff(before, c.outputs(t)); diff != "" {
		t.Error(diff)
	}
}

func TestEachProgramGetsTheLoginOfAlertmanager(t *testing.T) {
	c := newContainer(t)
	c.run(t)
	password := c.get(t, prometheusDir+"/quorate-alertmanager.password")

	watch, err := alertpath.ParseSettings([]byte(c.get(t, watchFile)))
	if err != nil || watch.Stack.Password != password || !cmp.Equal(watch.Stack.Addresses, []string{topic}) {
		t.Errorf("the watch has %+v, %v", watch, err)
	}
	for file, want := range map[string]string{
		prometheusDir + "/prometheus.yml": "password_file: quorate-alertmanager.password",
		grafanaDir + "/quorate.yaml":      "url: http://127.0.0.1:9093\n    basicAuth: true\n    basicAuthUser: quorate-pager\n    secureJsonData:\n      basicAuthPassword: " + password + "\n",
	} {
		if text := c.get(t, file); !strings.Contains(text, want) {
			t.Errorf("%s lacks %q:\n%s", file, want, text)
		}
	}
}

func TestOwnReceiversNeedNoAddressAndGetTheInhibitions(t *testing.T) {
	c := newContainer(t)
	c.put(t, notifyInput, "\n")
	c.put(t, alertmanagerInput, strings.ReplaceAll("\n"+example(t, "alertmanager.yml"), "\n", "\r\n")+"\n") // from a .env with CRLF
	c.run(t)

	config := c.get(t, alertmanagerConfig)
	inhibitions := strings.Count(string(alerts.CoreInhibitions()), "source_matchers")
	if !strings.Contains(config, "to: me@example.com") || strings.Count(config, "source_matchers") != inhibitions {
		t.Errorf("Alertmanager gets:\n%s", config)
	}
}

func TestTheRulesGetTheAlertsFileAndOutlastAMistakeInIt(t *testing.T) {
	c := newContainer(t)
	c.put(t, alertsInput, "alerts: [")
	c.run(t)
	if !strings.Contains(c.get(t, prometheusDir+"/core.yaml"), "alert: NodeDown") {
		t.Error("a mistake at the first start leaves no rules")
	}

	for _, text := range []string{"alerts:\n  StorageNearFull: {for: 47m}\n", "alerts: ["} {
		c.put(t, alertsInput, text)
		c.run(t)
		if !strings.Contains(c.get(t, prometheusDir+"/core.yaml"), "for: 47m") {
			t.Errorf("after %q, the rules lack the wait", text)
		}
	}
}

func TestAMistakeIsNamedAndChangesNoFile(t *testing.T) {
	testkit.Slow(t)
	shipped := example(t, "compose/prometheus.yml")
	for _, tt := range []struct{ file, text, want string }{
		{notifyInput, "#" + topic, "write your address into QUORATE_NOTIFY"},
		{notifyInput, "day " + topic, "nobody would get a critical alert"},
		{notifyInput, "ntfy://ntfy.sh/TOPIC", "QUORATE_NOTIFY in .env: replace TOPIC"},
		{notifyInput, "\nnonsense://SECRET", "QUORATE_NOTIFY in .env: line 2"},
		{alertmanagerInput, "route: [SECRET", "ALERTMANAGER_CONFIG in .env: "},
		{prometheusInput, strings.Replace(shipped, ":9921", ":1", 1), "restore its target localhost:9921"},
		{prometheusInput, strings.Replace(shipped, ":9093", ":1", 1), "no alert would be sent"},
		{prometheusInput, strings.Replace(shipped, ":9093'", ":9093', 'other:9093'", 1), "another Alertmanager would get the password"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			t.Parallel()
			c := newContainer(t)
			c.run(t)
			before := c.outputs(t)

			c.put(t, tt.file, tt.text)
			if err := WriteFiles(t.Context(), c.Settings); err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "SECRET") {
				t.Errorf("got %v", err)
			}
			if diff := cmp.Diff(before, c.outputs(t)); diff != "" {
				t.Error(diff)
			}
		})
	}
}
