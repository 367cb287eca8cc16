package packaging

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// commandsOf returns the commands that make would run for a target.
func commandsOf(t *testing.T, target string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "make", "-C", "..", "--no-print-directory", "--dry-run", target).CombinedOutput()
	if err != nil {
		t.Fatalf("make --dry-run %s: %v\n%s", target, err, out)
	}
	return string(out)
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

// go test passes if -run matches nothing. So a renamed test would leave make test without notice.
func TestMakeTestNamesTestsThatExist(t *testing.T) {
	commands := commandsOf(t, "core-rules")
	for _, target := range []string{"lab-tour", "lab-main-job"} {
		commands += commandsOf(t, target)
	}

	names := regexp.MustCompile(`\^(Test\w+)\$`).FindAllStringSubmatch(commands, -1)
	if len(names) != 5 {
		t.Fatalf("make test names %d tests, want 3 of the rules and 2 labs:\n%s", len(names), commands)
	}

	for _, name := range names {
		search := exec.CommandContext(t.Context(), "grep", "-rqF", "--include=*_test.go", "func "+name[1]+"(", "..")
		if err := search.Run(); err != nil {
			t.Errorf("make test names %s, which does not exist: %v", name[1], err)
		}
	}
}
