package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// commandsOf returns the commands that make would run for these arguments, each in one line.
func commandsOf(t *testing.T, args ...string) string {
	t.Helper()
	flags := []string{"-C", "..", "--no-print-directory", "--dry-run"}
	cmd := exec.CommandContext(t.Context(), "make", append(flags, args...)...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool { // the arguments of the make that runs this test
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains([]string{"MAKEFLAGS", "PART", "ONLY"}, name)
	})
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("make --dry-run %s: %v\n%s", args, err, out)
	}
	return strings.ReplaceAll(string(out), "\\\n", "")
}

// findInFiles returns the first group of each match in the files of the repository that the globs select.
func findInFiles(t *testing.T, pattern string, globs ...string) (all []string) {
	t.Helper()
	wanted := regexp.MustCompile(pattern)
	for _, glob := range globs {
		names, err := filepath.Glob(filepath.Join("..", glob))
		if err != nil || len(names) == 0 {
			t.Fatalf("no file matches %s: %v", glob, err)
		}

		for _, name := range names {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range wanted.FindAllSubmatch(text, -1) {
				all = append(all, string(match[1]))
			}
		}
	}
	return all
}

func allTargets(t *testing.T) []string {
	return findInFiles(t, `(?m)^([a-z-]+):`, "Makefile", ".ci/*.mk")
}

func TestEachDocumentedTargetExists(t *testing.T) {
	targets := allTargets(t)
	documented := findInFiles(t, "(?m)(?:`|run: )make ([a-z-]*[a-z])(?:[` ]|$)", "*.md", "docs/*.md", "docs/*/*.md", ".github/workflows/*")
	if len(documented) == 0 {
		t.Fatal("the docs name no target")
	}

	for _, name := range documented {
		if !slices.Contains(targets, name) {
			t.Errorf("the docs name `make %s`, which does not exist", name)
		}
	}
}

func TestMakeTestNamesEachOfItsPackages(t *testing.T) {
	var packages []string
	for _, word := range strings.Fields(commandsOf(t, "core-tests") + commandsOf(t, "core-rules")) {
		if strings.HasPrefix(word, "./") {
			packages = append(packages, word)
		}
	}
	if len(packages) == 0 {
		t.Fatal("make test names no package")
	}

	for _, name := range packages {
		// A pattern such as ./internal/... is no folder, so it has no tests either.
		if tests, _ := filepath.Glob(filepath.Join("..", name, "*_test.go")); len(tests) == 0 {
			t.Errorf("make test names %s, which is not a package with tests", name)
		}
	}
}

// A target fails if it runs no test at all. This test also finds one renamed test among several.
func TestTargetsSelectTestsThatExist(t *testing.T) {
	testkit.Slow(t)
	selections := regexp.MustCompile(`.* -run '(\^Test[^']*)'.*`).FindAllStringSubmatch(commandsOf(t, allTargets(t)...), -1)
	if len(selections) == 0 {
		t.Fatal("no target selects tests")
	}

	for _, selection := range selections {
		command, patterns := selection[0], alternatives(selection[1])
		if strings.Contains(command, ".ci/select ") { // its part can be empty; a target of the release check has the same pattern
			continue
		}
		if !strings.Contains(command, ".ci/tests-ran ") {
			t.Errorf("this command passes without running a test; begin it with $(SELECT):\n%s", command)
		}

		var tests []string
		for _, dir := range regexp.MustCompile(` (?:\./|-C )(\S+)`).FindAllStringSubmatch(command, -1) {
			own := findInFiles(t, `(?m)^func (Test\w+)\(`, dir[1]+"/*_test.go")
			if !slices.ContainsFunc(own, regexp.MustCompile(strings.Join(patterns, "|")).MatchString) {
				t.Errorf("this command selects no test of %s:\n%s", dir[1], command)
			}
			tests = append(tests, own...)
		}

		for _, pattern := range patterns {
			if !slices.ContainsFunc(tests, regexp.MustCompile(pattern).MatchString) {
				t.Errorf("%s matches no test of this command:\n%s", pattern, command)
			}
		}
	}
}

// alternatives splits a pattern of -run, and drops its subtests: "^Test(A|B)/x" gives "^TestA" and "^TestB".
func alternatives(pattern string) (all []string) {
	if group := regexp.MustCompile(`^(.*)\(([^()]*)\)(.*)$`).FindStringSubmatch(pattern); group != nil {
		for choice := range strings.SplitSeq(group[2], "|") {
			all = append(all, alternatives(group[1]+choice+group[3])...)
		}
		slices.Sort(all)
		return slices.Compact(all)
	}

	for choice := range strings.SplitSeq(pattern, "|") {
		test, _, _ := strings.Cut(choice, "/")
		all = append(all, test)
	}
	return all
}

func TestChaosGivesItsListToTheTest(t *testing.T) {
	command := commandsOf(t, "chaos-alerts", "LIST=/found.txt")
	if _, ofTest, _ := strings.Cut(command, " -args "); !strings.Contains(ofTest, "-list '/found.txt'") {
		t.Errorf("go test takes -list for itself, unless it follows -args:\n%s", command)
	}
}

func TestGitHubRunsEachStageOfCI(t *testing.T) {
	stages := strings.Fields(strings.Join(findInFiles(t, `ALL_STAGES := (.*)`, ".ci/tests.mk"), ""))
	jobs := strings.Split(strings.Join(findInFiles(t, `stage: \[(.*)\]`, ".github/workflows/test.yml"), ""), ", ")
	if !slices.Equal(stages, jobs) {
		t.Errorf("make test-all has the stages %v, but .github/workflows/test.yml has %v", stages, jobs)
	}
}

func TestCIRunsEachPackageOnce(t *testing.T) {
	testkit.Slow(t)
	list := exec.CommandContext(t.Context(), "go", "list", "-find", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}", "../...")
	packages, err := list.Output()
	if err != nil || len(packages) == 0 {
		t.Fatalf("go list found no package: %v", err)
	}

	for _, stages := range [][]string{{"long-touched"}, {"long-sample"}, {"slow-model", "slow-provisioning", "slow-others"}} {
		runs := map[string]int{}
		for word := range strings.FieldsSeq(commandsOf(t, append(stages, "core-tests")...)) {
			runs[strings.Trim(word, "'")]++
		}
		for name := range strings.FieldsSeq(string(packages)) {
			if n := runs[strings.Replace(name, "github.com/quorate/quorate", ".", 1)]; n != 1 {
				t.Errorf("core-tests and %v have %s %d times", stages, name, n)
			}
		}
	}
}

func TestTheRaceDetectorRunsWhereGoroutinesAre(t *testing.T) {
	stages := map[string][]string{}
	for _, stage := range []string{"race-services", "race-packages", "race-scenarios"} {
		for word := range strings.FieldsSeq(commandsOf(t, stage)) {
			stages[word] = append(stages[word], stage)
		}
	}

	for name, want := range map[string]string{
		"./collector":                 "race-services",
		"./internal/exporter/server":  "race-services",
		"./internal/operation/runner": "race-services",
		"./internal/pager/relay":      "race-services",
		"./internal/source/qemu":      "race-services",
		"./provision/engine":          "race-packages",
		"./internal/command/rolling":  "race-scenarios",
		"./internal/cluster/verdict":  "",
	} {
		if got := strings.Join(stages[name], " "); got != want {
			t.Errorf("%s is in the stages %q, want %q", name, got, want)
		}
	}
}

func TestTheReleaseCheckRunsWholeWhatCISelectsFrom(t *testing.T) {
	listed := findInFiles(t, `(?m)^\w+ +\w+ +make +(\S+)`, ".ci/release-tests/*")
	for _, target := range []string{"short-labs", "slow-model", "slow-provisioning", "slow-others", "race-services", "race-commands"} {
		if !slices.Contains(listed, target) {
			t.Errorf("no list of the release check has `make %s`", target)
		}
	}

	commands := commandsOf(t, "race", "race-commands")
	for _, stage := range allTargets(t) {
		isStage := strings.HasPrefix(stage, "race-") && !slices.Contains(listed, stage)
		if isStage && !regexp.MustCompile(`\.ci/stages .*`+stage).MatchString(commands) {
			t.Errorf("neither `make race` nor `make race-commands` runs %s", stage)
		}
	}
}

func TestGitHubRunsEachPartOfTheReleaseCheck(t *testing.T) {
	lists, err := os.ReadDir("../.ci/release-tests")
	if err != nil {
		t.Fatal(err)
	}
	var parts []string
	for _, list := range lists {
		parts = append(parts, list.Name())
	}

	jobs := strings.Split(strings.Join(findInFiles(t, `part: \[(.*)\]`, ".github/workflows/release-check.yml"), ""), ", ")
	if !slices.Equal(parts, jobs) {
		t.Errorf("the release check has the parts %v, but .github/workflows/release-check.yml has %v", parts, jobs)
	}
}

func TestTheGateChecksEachGeneratedFile(t *testing.T) {
	gate := commandsOf(t, "generated")
	checked := regexp.MustCompile(regexp.MustCompile(`-run '([^']*)'`).FindStringSubmatch(gate)[1])

	generators := regexp.MustCompile(` (\./\S+) -run '([^']*)' -update`).FindAllStringSubmatch(commandsOf(t, "docs"), -1)
	if len(generators) == 0 {
		t.Fatal("`make docs` runs no test")
	}

	for _, generator := range generators {
		dir, writes := generator[1], regexp.MustCompile(generator[2])
		for _, test := range findInFiles(t, `(?m)^func (Test\w+)\(`, dir+"/*_test.go") {
			isChecked := checked.MatchString(test) && slices.Contains(strings.Fields(gate), dir)
			if writes.MatchString(test) && !isChecked {
				t.Errorf("`make docs` runs %s of %s: add it to `make generated`", test, dir)
			}
		}
	}
}

func TestCIBeginsWithTheGateAndCallsMakeTest(t *testing.T) {
	if commands := commandsOf(t, "test-all"); !strings.Contains(commands, ".ci/stages gate test ") {
		t.Error(commands)
	}
}
