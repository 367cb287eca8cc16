package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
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
	first := targetGroup{Targets: []string{"localhost:9921"}, Labels: map[string]string{"cluster": "pve"}}
	forToken := prometheusConfig{
		RuleFiles: []string{"core.yaml"},
		Jobs:      []recipeJob{{Name: "quorate", Interval: "15s", Static: []targetGroup{first}}},
	}

	// If the label vanished in the change from a token to the package, ClusterUnreachable would fire for a day.
	forNodes.Jobs[0].Static[0].Labels = first.Labels

	want := map[string][]prometheusConfig{
		guideByHand:             {forToken},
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

// recipeSection returns the text below a heading, up to the next one.
func recipeSection(t *testing.T, page, heading string) string {
	t.Helper()
	return mentions(t, page, `(?s)## `+heading+`\n(.*?)\n##`)[0]
}

// recipeCommands returns the commands in the blocks of a section, and those that a step "Run" has between backticks.
func recipeCommands(t *testing.T, page, heading string) (all []string) {
	t.Helper()
	section := recipeSection(t, page, heading)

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

const guideByHand = "docs/reference/token-service.md"

// The headings of the steps for a token.
const (
	stepsOfREADME   = "Monitor your cluster with a token"
	stepsOfChapter1 = "Set up the exporter and its alerts"
	stepsByHand     = stepsOfChapter1
)

func TestTheREADMEHasTheCommandsOfChapter1(t *testing.T) {
	pages := manualPages(t)
	want := recipeCommands(t, pages["docs/01-token.md"], stepsOfChapter1)
	if diff := cmp.Diff(want, recipeCommands(t, pages["README.md"], stepsOfREADME)); diff != "" {
		t.Error(diff)
	}
}

func TestEachRecipeHasTheFlagForRestartsWithItsFile(t *testing.T) {
	const step = "`--rules.alert.for-grace-period=0s` to `ARGS` in `/etc/default/prometheus`"
	pages := manualPages(t)
	for name, heading := range map[string]string{
		guideByHand:             stepsByHand,
		"docs/04-prometheus.md": "Check the setup",
	} {
		if !strings.Contains(recipeSection(t, pages[name], heading), step) {
			t.Errorf("%s: %q lacks %s", name, heading, step)
		}
	}
}

// Each command runs twice, because a user repeats steps, and the second backup must not replace the first. A question of cp gets no answer.
func TestNoCopyInTheStepsForATokenLosesAFileOfTheUser(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the steps are for Linux")
	}
	const copyCommand = "(?m)(?:`|^ *)((?:cp|cat|mv) [^`\n]*/etc/prometheus(?:[^`\n]*&&\n)?[^`\n]*)"
	dir := t.TempDir()
	own := []string{"alertmanager.yml", "core.yaml", "heartbeat.yaml"}
	for _, file := range own {
		if err := os.WriteFile(filepath.Join(dir, file), []byte("my "+file), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	pages := manualPages(t)
	for _, name := range []string{guideByHand, "docs/upgrade.md"} {
		for _, command := range mentions(t, pages[name], copyCommand) {
			for range 2 {
				shell := exec.CommandContext(t.Context(), "bash", "-c", strings.ReplaceAll(command, "/etc/prometheus", dir))
				shell.Dir = "../.."
				out, err := shell.CombinedOutput()
				if !strings.Contains(string(out), dir) {
					t.Errorf("%s: %q does not name the file that exists: %v\n%s", name, command, err, out)
				}
			}
		}

		for _, file := range own {
			if err := exec.CommandContext(t.Context(), "grep", "-rqx", "my "+file, dir).Run(); err != nil {
				t.Errorf("%s: the user's %s is lost: %v", name, file, err)
			}
		}
	}
}
