package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/exporter/webconfig"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	fencedBlock = regexp.MustCompile("(?ms)^( *)```(\\w*)\n(.*?)^ *```")
	firstKey    = regexp.MustCompile(`^(?:#.*\n)*( *(?:- )?\w+):\s`)

	// inlineSection matches a section of the cluster file inside a sentence, such as `pve: {upgrade: true}`.
	inlineSection = regexp.MustCompile("`((?:pve|ha|backup|monitoring)[\\w.]*: \\{[^`]*)`")
)

// yamlExamples returns the YAML blocks of a page. A block without a language counts if it begins with a key, unless it is an error message.
func yamlExamples(page string) (all []string) {
	for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
		indent, language := block[1], block[2]
		text := strings.ReplaceAll("\n"+block[3], "\n"+indent, "\n")[1:]
		isUnmarked := language == "" && firstKey.MatchString(text) && !strings.HasPrefix(text, "quorate:")
		if language == "yaml" || language == "yml" || isUnmarked {
			all = append(all, text)
		}
	}
	return all
}

func TestEachYAMLExampleOfTheManualIsValid(t *testing.T) {
	pages := manualPages(t)
	cluster := yamlExamples(pages["docs/guides/build-cluster.md"])[0]

	for name, page := range pages {
		for _, example := range yamlExamples(page) {
			t.Run(name, func(t *testing.T) { checkYAMLExample(t, cluster, example) })
		}
		for _, found := range inlineSection.FindAllStringSubmatch(page, -1) {
			t.Run(name, func(t *testing.T) { validateExample(t, cluster+"  "+found[1]+"\n") })
		}
	}
}

// checkYAMLExample selects a reader by the first key of the example. A part of a cluster file is put into the complete file cluster.
func checkYAMLExample(t *testing.T, cluster, example string) {
	key := ""
	if found := firstKey.FindStringSubmatch(example); found != nil {
		key = found[1]
	}

	switch {
	case key == "apiVersion":
		validateExample(t, example)
	case strings.HasPrefix(example, "# yaml-language-server:"):
		validateExample(t, example+cluster)
	case key == "    scheme": // further settings of the core's job
		checkPrometheusExample(t, testkit.CoreConfig(t, "../../docs/04-prometheus.md")+example)
	case key == "    discord_configs": // a part of a receiver
		checkAlertmanagerExample(t, "route: {receiver: a}\nreceivers:\n  - name: a\n"+example)
	case strings.HasPrefix(key, "  "): // a section of spec
		validateExample(t, cluster+example)
	case key == "networks":
		validateExample(t, withExampleNetworks(cluster, example))
	case key == "nics":
		validateExample(t, withExampleNICs(cluster, example))
	case key == "nodes", key == "bonds", key == "osds":
		validateExample(t, withExampleNode(t, cluster, example))
	case key == "guests", key == "containers":
		const wholeKey = "AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"
		validateExample(t, cluster+"  "+strings.NewReplacer("\n", "\n  ", "AAAA…", wholeKey).Replace(example))
	case key == "alerts", key == "groups", key == "subjects", key == "spareNodes":
		checkAlertsExample(t, example)
	case key == "tls_server_config":
		checkWebExample(t, example)
	case key == "rule_files", key == "scrape_configs", key == "alerting":
		checkPrometheusExample(t, example)
	case key == "- alert":
		checkAlertSourceExample(t, example)
	default:
		t.Errorf("no reader for this example; add one to checkYAMLExample:\n%s", example)
	}
}

func saveExample(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "example.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func validateExample(t *testing.T, text string) {
	if code, out, errs := quorateProvision("validate", "-f", saveExample(t, text)); code != 0 {
		t.Errorf("validate exits with %d:\n%s%s\n%s", code, out, errs, text)
	}
}

// withExampleNICs replaces the NICs of the first node. The example has only the storage network, in a subnet of its own.
func withExampleNICs(cluster, example string) string {
	before, rest, _ := strings.Cut(strings.ReplaceAll(cluster, "10.10.10.", "10.15.15."), "nics:")
	_, after, _ := strings.Cut(rest, "\n")
	nics := example + "  mgmt: {address: 192.168.1.11, port: eno1}"
	return before + strings.ReplaceAll(nics, "\n", "\n      ") + "\n" + after
}

// withExampleNode gives the first node the fields of an example. That has fields of a node, or a list nodes: with one entry.
func withExampleNode(t *testing.T, cluster, example string) string {
	type fields = map[string]yaml.Node
	type section struct {
		Nodes []fields `yaml:"nodes"`
		Rest  fields   `yaml:",inline"`
	}
	var part section
	var file struct {
		Spec section `yaml:"spec"`
		Rest fields  `yaml:",inline"`
	}
	if err := errors.Join(yaml.Unmarshal([]byte(cluster), &file), yaml.Unmarshal([]byte(example), &part)); err != nil {
		t.Fatal(err)
	}

	for _, node := range append(part.Nodes, part.Rest) {
		maps.Copy(file.Spec.Nodes[0], node)
	}
	text, err := yaml.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// withExampleNetworks returns a cluster file with the networks of an example, and three nodes like its node pve1.
func withExampleNetworks(cluster, example string) string {
	head, _, _ := strings.Cut(cluster, "  networks:")
	_, node, _ := strings.Cut(example, "\nnodes:\n")
	for _, n := range []string{"2", "3"} {
		example += strings.NewReplacer("pve1", "pve"+n, ".21\n", ".2"+n+"\n", ".11,", ".1"+n+",").Replace(node)
	}
	return head + "  " + strings.ReplaceAll(example, "\n", "\n  ")
}

func checkAlertsExample(t *testing.T, example string) {
	config, err := alertconfig.Parse([]byte(example))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := config.Apply(metricname.DefaultNames(), nil); err != nil {
		t.Error(err)
	}
}

func checkWebExample(t *testing.T, example string) {
	const restOfHash = "9TfO14DRNpd5n5pzCRLBhua9vS0HCqJZWjGuKEWKG4WcBeyutGb9C"
	file, err := webconfig.Parse("web.yml", []byte(strings.ReplaceAll(example, "…", restOfHash)))
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Check(); err != nil {
		t.Error(err)
	}
}

func checkAlertmanagerExample(t *testing.T, config string) {
	amtool := testkit.Program(t, "amtool", "prometheus-alertmanager")
	if out, err := exec.CommandContext(t.Context(), amtool, "check-config", saveExample(t, config)).CombinedOutput(); err != nil {
		t.Errorf("%v: %s\n%s", err, out, config)
	}
}

// checkPrometheusExample runs promtool. Debian 12 has Prometheus 2.42, which lacks scrape_config_files, so that key is checked here.
func checkPrometheusExample(t *testing.T, example string) {
	var config struct {
		Includes []string             `yaml:"scrape_config_files,omitempty"`
		Rest     map[string]yaml.Node `yaml:",inline"`
	}
	if err := yaml.Unmarshal([]byte(example), &config); err != nil {
		t.Fatal(err)
	}
	rest, err := yaml.Marshal(config.Rest)
	if err != nil {
		t.Fatal(err)
	}

	promtool := testkit.Program(t, "promtool", "prometheus")
	check := exec.CommandContext(t.Context(), promtool, "check", "config", "--syntax-only", saveExample(t, string(rest)))
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// checkAlertSourceExample checks that the example has only fields that the source of the storage alerts has too.
func checkAlertSourceExample(t *testing.T, example string) {
	var rules []map[string]yaml.Node
	if err := yaml.Unmarshal([]byte(example), &rules); err != nil {
		t.Fatal(err)
	}
	source, err := fs.ReadFile(alerts.Source(), "backups.yaml")
	if err != nil {
		t.Fatal(err)
	}

	for _, rule := range rules {
		for field := range rule {
			if !strings.Contains(string(source), " "+field+": ") {
				t.Errorf("no alert has the field %s", field)
			}
		}
	}
}
