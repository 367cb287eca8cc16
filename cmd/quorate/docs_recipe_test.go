package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A prometheusConfig has the entries of prometheus.yml that a recipe adds. Other settings of a job are in Rest.
type prometheusConfig struct {
	RuleFiles []string    `yaml:"rule_files"`
	Jobs      []recipeJob `yaml:"scrape_configs"`
}

type recipeJob struct {
	Name     string         `yaml:"job_name"`
	Interval string         `yaml:"scrape_interval"`
	Static   []targetGroup  `yaml:"static_configs"`
	Rest     map[string]any `yaml:",inline"`
}

type targetGroup struct {
	Targets []string          `yaml:"targets"`
	Labels  map[string]string `yaml:"labels"`
}

func parseRecipe(t *testing.T, text string) (config prometheusConfig) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		t.Fatal(err)
	}
	return config
}

// The test reads all pages, so it also fails for a further copy of a job.
func TestAllDocumentsHaveTheSameJobs(t *testing.T) {
	forNodes := parseRecipe(t, testkit.CoreConfig(t, "../../docs/04-prometheus.md"))
	forToken := prometheusConfig{
		RuleFiles: []string{"core.yaml"},
		Jobs:      []recipeJob{{Name: "quorate", Interval: "15s", Static: []targetGroup{{Targets: []string{"localhost:9921"}}}}},
	}
	forTwoTokens := prometheusConfig{Jobs: slices.Clone(forToken.Jobs)}
	forTwoTokens.Jobs[0].Static = []targetGroup{
		{Targets: []string{"localhost:9921"}, Labels: map[string]string{"cluster": "pve"}},
		{Targets: []string{"localhost:9931"}, Labels: map[string]string{"cluster": "lab"}},
	}
	want := map[string][]prometheusConfig{
		"README.md":             {forToken},
		"docs/01-token.md":      {forToken, forTwoTokens},
		"docs/04-prometheus.md": {forNodes},
		"Compose":               {forToken},
	}

	compose, err := os.ReadFile("../../examples/compose/prometheus.yml")
	if err != nil {
		t.Fatal(err)
	}
	got := map[string][]prometheusConfig{"Compose": {parseRecipe(t, string(compose))}}
	for name, page := range manualPages(t) {
		for _, example := range yamlExamples(page) {
			if strings.Contains(example, "job_name") {
				got[name] = append(got[name], parseRecipe(t, example))
			}
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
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

func TestTheREADMEHasTheCommandsOfChapter1(t *testing.T) {
	pages := manualPages(t)
	got := recipeCommands(t, pages["README.md"], "Monitor your cluster with a token")

	// The README describes the step for Alertmanager in words.
	want := slices.DeleteFunc(recipeCommands(t, pages["docs/01-token.md"], "Set up the exporter and its alerts"), func(command string) bool {
		return strings.HasSuffix(command, "/alertmanager.yml")
	})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
