package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"
)

// A prometheusConfig has the entries of prometheus.yml that the recipe for a token adds. Other settings of a job are in Rest.
type prometheusConfig struct {
	RuleFiles []string    `yaml:"rule_files"`
	Jobs      []recipeJob `yaml:"scrape_configs"`
}

type recipeJob struct {
	Name     string                `yaml:"job_name"`
	Interval string                `yaml:"scrape_interval"`
	Static   []map[string][]string `yaml:"static_configs"`
	Rest     map[string]yaml.Node  `yaml:",inline"`
}

func TestAllDocumentsHaveOneJobForAToken(t *testing.T) {
	want := prometheusConfig{
		RuleFiles: []string{"core.yaml"},
		Jobs:      []recipeJob{{Name: "quorate", Interval: "15s", Static: []map[string][]string{{"targets": {"localhost:9921"}}}}},
	}

	pages := manualPages(t)
	compose, err := os.ReadFile("../../examples/compose/prometheus.yml")
	if err != nil {
		t.Fatal(err)
	}

	for name, examples := range map[string][]string{
		"the README": yamlExamples(pages["README.md"]),
		"chapter 2":  yamlExamples(pages["docs/02-install.md"]),
		"chapter 4":  yamlExamples(pages["docs/04-prometheus.md"]),
		"Compose":    {string(compose)},
	} {
		i := slices.IndexFunc(examples, func(text string) bool { return strings.Contains(text, "localhost:9921") })
		if i < 0 {
			t.Fatalf("%s has no job for a token", name)
		}

		var got prometheusConfig
		if err := yaml.Unmarshal([]byte(examples[i]), &got); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// recipeCommands returns the commands in the blocks of a section, and those that a step "Run" has between backticks.
func recipeCommands(t *testing.T, page, heading string) (all []string) {
	t.Helper()
	section := mentions(t, page, `(?s)## `+heading+`\n(.*?)\n##`)[0]

	var lines []string
	for _, block := range fencedBlock.FindAllStringSubmatch(section, -1) {
		if block[2] == "" {
			lines = append(lines, strings.Split(strings.TrimSpace(block[3]), "\n")...)
		}
	}
	for line := range strings.Lines(section) {
		if strings.Contains(line, ". Run `") {
			lines = append(lines, mentions(t, line, "`([^`]+)`")...)
		}
	}

	for _, line := range lines {
		line, _, _ = strings.Cut(line, " #")
		for command := range strings.SplitSeq(line, "&&") {
			all = append(all, strings.TrimSpace(command))
		}
	}
	return all
}

func TestTheREADMEHasTheCommandsOfChapter2(t *testing.T) {
	pages := manualPages(t)
	got := recipeCommands(t, pages["README.md"], "Monitor your cluster with a token")

	// The README describes the step for Alertmanager in words.
	want := slices.DeleteFunc(recipeCommands(t, pages["docs/02-install.md"], "With only a token"), func(command string) bool {
		return strings.HasSuffix(command, "/alertmanager.yml")
	})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
